package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const resourcesCheck = "control plane: resources"

// drift compares the code and the resources of the control plane's own stack with that stack's state.
func (x *checkRun) drift(ctx context.Context, objects objectstore.Store, d descriptor.Descriptor) {
	stack := addrs.StackRef{Account: x.account, Region: d.Region, Name: bootstrap.StackName(x.Plane)}
	states := &state.Store{Objects: objects, Prefix: x.Bucket.Prefix}
	rec, _, err := states.Load(ctx, stack.Name, stack.Region)
	switch {
	case state.IsNotFound(err):
		x.addCheck(resourcesCheck, finding.Unknown, "its stack was not deployed with Slipway, or the state bucket is another one", "")
		x.addCheck(codeCheck, finding.Warning, "no digests are recorded in this state bucket, so the code can't be compared",
			"If you have installed with SAM or the CDK CLI, keep the code in a bucket that no execution role can write.")
		return
	case err != nil:
		x.addCheck(resourcesCheck, finding.Unknown, "its state can't be read: "+err.Error(), "")
		x.addCheck(codeCheck, finding.Warning, "the recorded digests can't be read, so the code can't be compared", "Run doctor as an administrator of the control plane.")
		return
	}

	x.concurrently(
		func(x *checkRun) { x.code(ctx, lambda.NewFromConfig(x.Config), rec.Resources) },
		func(x *checkRun) { x.compareResources(ctx, stack, rec.Resources) },
	)
}

// compareResources reads every resource of a stack, and compares it with its entry in the state.
func (x *checkRun) compareResources(ctx context.Context, stack addrs.StackRef, resources map[string]*state.Resource) {
	providers := x.Providers(x.account)
	ids := slices.Sorted(maps.Keys(resources))
	comparisons, _ := parallel.Map(ids, func(id string) (comparison, error) { // One failed read must not stop the others.
		return readAndCompare(ctx, providers, stack, id, resources[id]), nil
	})

	drifted := 0
	var unread, unsure []string
	for i, c := range comparisons {
		id := ids[i]
		subject := id + " (" + resources[id].ResourceType + ")"
		switch {
		case provider.IsNotFound(c.err):
			x.addCheck(resourcesCheck, finding.Failed, subject+" is gone",
				"Run ", addrs.RemoveCommand(stack, id).Flags("--force", "--direct"), ", and then ",
				diag.Slipway("bootstrap"), ". docs/control-plane/operating.md has the procedure.")
			drifted++
		case c.err != nil:
			unread = append(unread, id+": "+c.err.Error())
		}
		for _, property := range c.uncertain {
			unsure = append(unsure, id+"."+property)
		}
		for _, property := range c.differ {
			x.addCheck(resourcesCheck, finding.Warning, subject+": "+property+" is not what was deployed", "Revert the change, or deploy an update to the resource.")
			drifted++
		}
	}

	if len(unread) > 0 {
		x.addCheck(resourcesCheck, finding.Unknown, fmt.Sprintf("%d of %d could not be read: %s", len(unread), len(resources), strings.Join(unread, "; ")), "")
	}
	switch {
	case len(unsure) > 0:
		x.addCheck(resourcesCheck, finding.Unknown,
			"these could not be compared, because their properties can't be read or have another format: "+strings.Join(unsure, ", "), "Check them manually.")
	case drifted == 0 && len(unread) == 0:
		x.addCheck(resourcesCheck, finding.OK, fmt.Sprintf("all %d are as they were deployed", len(resources)), "")
	}
}

// comparison has the properties of a resource that differ from its state, and those that can't be compared. err is the error of its read.
type comparison struct {
	differ, uncertain []string
	err               error
}

func readAndCompare(ctx context.Context, providers *provider.Registry, stack addrs.StackRef, id string, r *state.Resource) comparison {
	p, route, err := providers.For(r.ResourceType, provider.Route(r.ProvisionedBy), nil)
	if err != nil {
		return comparison{err: err}
	}

	// Concurrent reads can exceed a service's rate limit. The providers then lower their rate.
	retries := backoff.Policy{First: time.Second, Step: time.Second, Attempts: 5, Interrupted: backoff.LastError}
	var live provider.Snapshot
	err = retries.Retry(ctx, clock.Real{}, provider.IsThrottled, func() (err error) {
		live, err = p.Read(ctx, provider.Request{
			Account: stack.Account, Region: stack.Region, Stack: stack.Name, LogicalID: id, Type: r.ResourceType,
			PhysicalID: r.PhysicalID, Previous: r.Properties, Attributes: r.Attributes,
		})
		return err
	})
	if err != nil {
		return comparison{err: err}
	}

	differ, uncertain := compare(r.ResourceType, route == provider.RouteSDK, r.Properties, live.Properties)
	return comparison{differ: differ, uncertain: uncertain}
}
