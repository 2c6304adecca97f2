//go:build emulators

package endtoend

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
)

const applyTeams = "slipway setup slipway/examples/teams/teams.yaml --yes"

func newCompanyOfItsOwn(t *testing.T) *company {
	if sample.Partial(t) {
		t.Skip("it installs a control plane of its own, so it runs only with SAMPLE=1")
	}
	return newCompany(t)
}

func TestSetupTakesOverAnInstallationOfTheScriptOfRelease0120(t *testing.T) {
	c := newCompanyOfItsOwn(t)
	c.must(os.CopyFS(filepath.Join(c.Dir, "released"), os.DirFS(filepath.Join("testdata", "teams-0.12.0"))))
	c.must(os.Symlink(filepath.Join(c.Dir, "infra"), filepath.Join(c.Dir, "released/infra")))

	// The rules have the IDs of all roles, and the external IDs.
	const rules = "slipway policy show --json | jq -e .policy.rules"
	c.Run("bash released/setup.sh && " + rules + " > before.json")

	c.says(0, applyTeams, "earlier rules decide", "(web in production)")

	c.Run(rules + ` | jq 'map(select(.name | startswith("setup: ") | not))' | cmp - before.json`)
	const identities = ` | jq '[.[] | .principals[], .roles[]?.externalId] | unique'`
	c.Run("cat before.json" + identities + " > identities.json")
	c.Run(rules + identities + " | cmp - identities.json")
	c.says(0, applyTeams, "There is nothing to change")
}

// Each attempt lives a little longer than the one before it, so the kills fall into every step.
func TestAKilledSetupFinishesWhenItIsRepeated(t *testing.T) {
	c := newCompanyOfItsOwn(t)

	kills := 0
	for c.Try(fmt.Sprintf("timeout --signal KILL %.2f %s", 0.3+0.15*float64(kills), applyTeams)) != 0 {
		if kills++; kills == 200 || strings.Contains(c.Output, "Error:") {
			t.Fatalf("attempt %d has failed:\n%s", kills, c.Output)
		}
	}
	t.Logf("the set-up has finished after %d kills", kills)

	c.says(0, applyTeams, "There is nothing to change")
	c.Run("slipway policy show > before.json")
	lockedDownAccount{T: t, cfg: c.config()}.shortenSweepInterval(descriptor.DefaultName)
	c.says(0, "slipway doctor --self-test --yes", "account "+c.dev+", rollback", "account "+c.prod+", rollback", "inbox, destroy")
	c.Run("slipway policy show | cmp - before.json")
}
