package selftest

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Direct is the self-test of --direct. It deploys one stack with the user's own credentials, and needs only the state bucket.
type Direct struct{ Test }

// directSteps adds a step to those with queues. It meets what a first deploy most often fails on: the permission to create roles, a role
// that has not propagated yet, and the response of a handler. It comes last, so that the other steps also work without those permissions.
func directSteps() []step {
	return append(queueSteps(), step{
		name: "custom resource", resources: withHandler, want: runlog.Counts{Created: 4, Unchanged: 2},
		manages: "IAM roles, Lambda functions and S3 buckets",
	})
}

// Run performs the self-test. Before changing anything, it calls the confirm callback, and stops if that returns an error. It cleans up
// even if ctx is cancelled.
func (d *Direct) Run(ctx context.Context, confirm func(stacks []string) error) ([]finding.Check, error) {
	r := route{
		name: "direct", stack: StackPrefix + randomHex(), steps: directSteps(), start: d.deploy,
		state: func() objectstore.Store { return d.Plane.States().Objects }, statePrefix: d.Plane.States().OwnPrefix(), deployer: "Your credentials",
	}
	if err := d.reportLeftovers(ctx, r); err != nil {
		return nil, err
	}
	if err := confirm([]string{r.stack}); err != nil {
		return nil, err
	}
	err := d.runRoutes(ctx, r)
	return d.checks, err
}

// reportLeftovers warns of the stacks of other self-tests, which stay if a process is killed. It does not destroy them, because such a test
// may still be running.
func (d *Direct) reportLeftovers(ctx context.Context, r route) error {
	files, err := r.state().List(ctx, strings.TrimSuffix(layout.State.Prefix(r.statePrefix, StackPrefix), "/"), objectstore.Bounds{})
	if err != nil {
		return err
	}
	for _, file := range files {
		for _, entry := range []*layout.Entry{layout.State, layout.StackLock} {
			stack := entry.Value(file.Key, "stack")
			region := entry.Value(file.Key, "region")
			c := finding.Check{
				Name: checkName + ": earlier test", Verdict: finding.Warning, Detail: "stack " + stack + " in " + region + " has not been destroyed",
			}.WithNext("Unless that test is still running, run ", d.destroyCommand(stack, region), ".")
			if stack != "" && !slices.ContainsFunc(d.checks, func(known finding.Check) bool { return known.Detail == c.Detail }) {
				d.checks = append(d.checks, c)
			}
		}
	}
	return nil
}
