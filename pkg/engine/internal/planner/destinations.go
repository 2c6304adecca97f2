package planner

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// checksAtOnce limits the concurrent checks of buckets, repositories and CloudFormation stacks.
const checksAtOnce = 16

// destination is a bucket or repository that a deployment publishes to.
type destination struct {
	target asset.Target
	// ctx has the credentials that the first asset is published with.
	ctx context.Context
	// stacks are the indexes of the request's stacks that need it, and assets are the IDs of the assets that go there.
	stacks []int
	assets []string
	// err is the result of the check.
	err error
}

// destinationsOf lists the destinations of a request's assets, each once. It leaves out a destination that can't be resolved,
// because publishing reports that.
func destinationsOf(ctx context.Context, req request.Request) []*destination {
	assets := map[string]request.Asset{}
	for _, a := range req.Assets {
		assets[a.ID] = a
	}
	var all []*destination
	byTarget := map[asset.Target]*destination{}
	for i, s := range req.Stacks {
		for _, id := range s.Assets {
			for _, to := range assets[id].Asset.Destinations {
				ctx, target, err := asset.TargetOf(s.Acting(ctx, req.RunID), to, asset.Env{Account: s.Account, Region: s.Region})
				if err != nil {
					continue
				}
				d := byTarget[target]
				if d == nil {
					d = &destination{target: target, ctx: ctx}
					byTarget[target] = d
					all = append(all, d)
				}
				if !slices.Contains(d.stacks, i) {
					d.stacks = append(d.stacks, i)
				}
				d.assets = append(d.assets, id)
			}
		}
	}
	return all
}

// destinationCheck checks that the buckets and repositories of a deploy's assets exist. It runs in the background while the
// stacks are planned, so that it adds no round trip to the deploy.
type destinationCheck struct {
	req          request.Request
	destinations []*destination
	cancel       context.CancelFunc
	done         chan struct{}
}

// startDestinationCheck starts the check. It sends no request unless the command is a deploy, or the plan of one, that has assets.
// The caller must call stop.
func (planner Planner) startDestinationCheck(ctx context.Context, req request.Request) *destinationCheck {
	ctx, cancel := context.WithCancel(ctx)
	c := &destinationCheck{req: req, cancel: cancel, done: make(chan struct{})}
	if planner.Targets != nil && situationOf(req).command == runlog.CommandDeploy {
		c.destinations = destinationsOf(ctx, req)
	}
	if len(c.destinations) == 0 {
		close(c.done)
		return c
	}
	go func() {
		defer close(c.done)
		var group errgroup.Group
		group.SetLimit(checksAtOnce)
		for _, d := range c.destinations {
			group.Go(func() error {
				d.err = planner.Targets.CheckTarget(d.ctx, d.target)
				return nil
			})
		}
		_ = group.Wait() // each destination has its own error
	}()
	return c
}

// PrefetchDestinations starts the check while a request is being submitted, and returns a function that waits for it. A checker
// that remembers what it has found then needs no request when the same process plans the deploy.
func PrefetchDestinations(ctx context.Context, targets asset.TargetChecker, req request.Request) (wait func()) {
	c := Planner{Targets: targets}.startDestinationCheck(ctx, req)
	return func() {
		<-c.done
		c.cancel()
	}
}

// stop cancels the requests that are still running, and waits for them.
func (c *destinationCheck) stop() {
	c.cancel()
	<-c.done
}

func (d *deployment) checkDestinations() diag.Diagnostics { return d.destinations.problems(d.plans) }

// problems waits for the check. It returns an error for each destination that is missing and that no stack creates in time, and
// a warning for each that could not be checked. plans has the plan of every stack of the request, in the same order.
func (c *destinationCheck) problems(plans []*Stack) diag.Diagnostics {
	<-c.done
	var diags diag.Diagnostics
	for _, d := range c.destinations {
		if d.err == nil {
			continue
		}
		creator := creatorOf(d.target, plans)
		if creator >= 0 && !slices.Contains(d.stacks, creator) {
			continue
		}
		var missing *asset.MissingTargetError
		switch {
		case errors.As(d.err, &missing):
			diags = append(diags, inAccount(c.req.Stacks[d.stacks[0]], diag.Diagnostics{c.missing(d, missing, creator)})...)
		case !situationOf(c.req).displayed: // a diff publishes nothing, and often runs with read-only credentials
			diags = append(diags, inAccount(c.req.Stacks[d.stacks[0]], diag.Diagnostics{c.unchecked(d)})...)
		}
	}
	return diags
}

// missing describes a destination that does not exist. creator is the stack that creates it too late, or -1.
func (c *destinationCheck) missing(d *destination, err *asset.MissingTargetError, creator int) diag.Diagnostic {
	stack := c.req.Stacks[d.stacks[0]].Name
	out := diag.Diagnostic{
		Severity: diag.Error, Code: codes.AssetStorageMissing, Stack: stack, Summary: err.Summary(),
		Detail: "stack " + stack + " has assets that are published there",
	}.WithNext(err.Next)
	if len(d.stacks) > 1 {
		out.Detail = fmt.Sprintf("%d stacks have assets that are published there, starting with %s", len(d.stacks), stack)
	}
	if creator >= 0 {
		out.Stack = c.req.Stacks[creator].Name
		out.Detail = "stack " + out.Stack + " creates it, but the stack's own assets are published there before the stack is deployed"
		out.Next = "Move the " + d.target.String() + " to a stack that has no assets in it."
	}
	return out
}

// unchecked describes a destination whose check was denied or failed. The deploy goes on, because publishing may still work.
func (c *destinationCheck) unchecked(d *destination) diag.Diagnostic {
	s := c.req.Stacks[d.stacks[0]]
	out := diag.Diagnostic{
		Severity: diag.Warning, Stack: s.Name, Detail: d.err.Error(),
		Summary: "the asset " + d.target.String() + " in account " + d.target.Account + " could not be checked",
		Next:    "The deploy goes on. It fails when it publishes assets if the " + d.target.String() + " does not exist.",
	}
	if denied, ok := errors.AsType[*asset.CheckDeniedError](d.err); ok {
		principal := "the credentials that deploy"
		if role := asset.ForeignOf(d.ctx).Role; role != "" {
			principal = "role " + role
		} else if s.Role != nil {
			principal = "role " + s.Role.ARN
		}
		out.Next = "Allow " + denied.Action + " on it for " + principal + ". The deploy goes on without this check."
	}
	return out
}

// creatorOf returns the index of the plan that creates a target, itself or in a nested stack, or -1.
func creatorOf(t asset.Target, plans []*Stack) int {
	return slices.IndexFunc(plans, func(p *Stack) bool {
		if p.View.Account != t.Account || p.View.Region != t.Region {
			return false
		}
		return p.creates(t) || slices.ContainsFunc(p.Children, func(child *Stack) bool { return child.creates(t) })
	})
}

// creates reports whether the plan creates a bucket or repository with the target's name.
func (p *Stack) creates(t asset.Target) bool {
	stores := func(typeName string) bool { return resourcetype.Of(typeName).StoresFiles }
	property := "BucketName"
	name := t.Bucket
	if t.Repository != "" {
		stores = func(typeName string) bool { return resourcetype.Of(typeName).StoresImages }
		property = "RepositoryName"
		name = t.Repository
	}
	return slices.ContainsFunc(p.View.Changes, func(c diff.Change) bool {
		if !stores(c.Type) || c.Action != diff.ActionCreate && c.Action != diff.ActionReplace {
			return false
		}
		given, _ := p.desired[c.LogicalID][property].(string)
		return given == name
	})
}

// AwaitDestinations makes each asset of a deployment wait for the stack that creates its bucket or repository. plans are those
// that All returned, and children maps each stack to the ID of its run. It adds no dependency that would close a cycle.
func AwaitDestinations(ctx context.Context, operations []plan.Operation, req request.Request, plans []*Stack, children map[string]string) {
	byID := map[string]*plan.Operation{}
	for i := range operations {
		byID[operations[i].ID] = &operations[i]
	}
	for _, d := range destinationsOf(ctx, req) {
		creator := creatorOf(d.target, plans)
		if creator < 0 {
			continue
		}
		run := children[runstore.StackID(req.Stacks[creator].StackRef)]
		stack := slices.IndexFunc(operations, func(op plan.Operation) bool { return op.ChildRun == run })
		if stack < 0 {
			continue
		}
		before := map[string]bool{}
		markPrerequisites(byID, operations[stack].ID, before)
		for _, id := range d.assets {
			if op := byID[assetname.Operation(id)]; op != nil && !before[op.ID] && !slices.Contains(op.DependsOn, operations[stack].ID) {
				op.DependsOn = append(op.DependsOn, operations[stack].ID)
			}
		}
	}
}

// markPrerequisites marks every operation that the given one waits for, directly or not.
func markPrerequisites(byID map[string]*plan.Operation, id string, marked map[string]bool) {
	for _, other := range byID[id].DependsOn {
		if !marked[other] && byID[other] != nil {
			marked[other] = true
			markPrerequisites(byID, other, marked)
		}
	}
}

// checkReadiness checks only the roles and the asset storage of a deploy, and leaves no plans.
func (d *deployment) checkReadiness(ctx context.Context) error {
	req := d.req
	req.Of = runlog.CommandDeploy
	ready := &deployment{Planner: d.Planner, at: situationOf(req), req: req}
	for _, s := range req.Stacks {
		if more, err := d.judgePlan(s.Acting(ctx, req.RunID), beforeLoading, ready.at, req, s, nil); err != nil || more.HasErrors() {
			d.diags = inAccount(s, more)
			return err
		}
	}
	ready.destinations = d.startDestinationCheck(ctx, req)
	defer ready.destinations.stop()
	if err := ofDestinations.judge(ctx, ready.at, ready, &d.diags); err != nil || !d.diags.HasErrors() {
		return err
	}
	// One of the stacks may create what is missing.
	req.Options.Lenient = true
	plans, problems, err := d.inOrder(ctx, req)
	if err != nil || problems.HasErrors() {
		return err
	}
	ready.plans = plans
	d.diags = nil
	return ofDestinations.judge(ctx, ready.at, ready, &d.diags)
}
