package elasticsearch

import (
	"cmp"
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	es "github.com/aws/aws-sdk-go-v2/service/elasticsearchservice"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

const (
	version = "ElasticsearchVersion"
	// upgradeTimeout is how long an idle domain may still report its old version after the service has accepted an upgrade.
	upgradeTimeout = 5 * time.Minute
)

// upgrade changes the domain's version in place. The planner requests an upgrade only if the UpdatePolicy sets EnableVersionUpgrade, and
// otherwise replaces the domain. upgrade waits even with --no-wait, because the domain accepts no other change during an upgrade. A
// rollback keeps the new version.
func upgrade(ctx context.Context, c *call) error {
	const requested, idle = "upgrade", "idle"
	if c.Undoing {
		c.Irreversible("ElasticsearchVersion")
		return nil
	}
	wait := sdk.ErrBusy
	if c.Noted(requested) != "" {
		c.Sent()
		wait = sdk.ErrWait
	}
	status, err := get(ctx, c)
	if err != nil || busy(status) {
		c.Note(idle, "")
		return cmp.Or(err, wait)
	}
	switch live := aws.ToString(status.ElasticsearchVersion); {
	case live == c.Text(version):
		return nil
	case c.Noted(requested) == "":
		in := es.UpgradeElasticsearchDomainInput{DomainName: &c.PhysicalID, TargetVersion: new(c.Text(version))}
		if _, err := c.Client.UpgradeElasticsearchDomain(ctx, &in); err != nil {
			return err
		}
		c.Note(requested, "yes")
	case c.Since(idle) >= upgradeTimeout:
		return sdk.Broken("the domain still has version " + live + ": its upgrade history shows why it was not upgraded")
	}
	return sdk.ErrWait
}
