package freeze

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Binds reports whether freezes apply to a command. A rollback is exempt, because it is the way out of a failed deploy.
func Binds(command runlog.Command) bool {
	return tasks.Changes(command) && command != runlog.CommandRollback
}

// Exempt reports whether a request may run during a freeze, whoever has made it.
func Exempt(req request.Request) bool {
	switch {
	case req.From == "": // No caller has uploaded it. It is from --direct, --local or the control plane's own schedule.
		return true
	case req.Audit != nil && req.Audit.Revert != nil: // Only the control plane can set this.
		return true
	case req.Command == runlog.CommandDeploy:
		return req.Options.AssetsOnly
	case req.Command == runlog.CommandDestroy:
		return false
	}

	// Only a state command honours this option.
	dryRun := req.Options.Task != nil && req.Options.Task.DryRun
	return dryRun || !Binds(req.Command)
}

// Requester returns the verified identity with which a request is looked up in Freeze.Except.
func Requester(req request.Request) string {
	return cmp.Or(req.Audit, &runlog.Audit{}).Principal
}

// Stacks returns the stacks that a request may change, with the pruned ones. The sources of its moves are known once it is planned.
func Stacks(req request.Request) []addrs.StackRef {
	return collections.Map(slices.Concat(req.Stacks, req.Moves.Sources), func(s request.Stack) addrs.StackRef { return s.StackRef })
}

// Find reads the stored admission policy, and returns the freeze that refuses a request now, or nil. It reads nothing for an exempt request.
// If the policy's freezes can't be used, the error is diag.Diagnostics.
func Find(ctx context.Context, objects objectstore.Store, clk clock.Clock, req request.Request) (*Match, error) {
	if Exempt(req) {
		return nil, nil
	}

	list, err := Read(ctx, objects)
	if err != nil {
		return nil, err
	}
	return list.Match(Requester(req), Stacks(req), clk.Now()), nil
}

// Warn returns the warning for the plan of a request that a freeze would refuse now, or else within a day. Its errors are those of Find.
func Warn(ctx context.Context, objects objectstore.Store, clk clock.Clock, req request.Request) (diag.Diagnostics, error) {
	if Exempt(req) {
		return nil, nil
	}

	list, err := Read(ctx, objects)
	if err != nil {
		return nil, err
	}

	now := clk.Now()
	refuses := "The control plane refuses this " + string(req.Command)
	if current := list.Match(Requester(req), Stacks(req), now); current != nil {
		return current.Diagnostics(diag.Warning, refuses+" until then."), nil
	}

	coming := list.next(Requester(req), Stacks(req), now)
	if coming == nil {
		return nil, nil
	}
	return coming.diagnostics(diag.Warning, "will be frozen from "+coming.From, refuses+" in that time, even if it was approved earlier."), nil
}

// Read returns the freezes of the stored admission policy, and those of the callers.
func Read(ctx context.Context, objects objectstore.Store) (List, error) {
	lists, err := parallel.Map([]func(context.Context, objectstore.Store) (List, error){ofPolicy, OfCallers},
		func(read func(context.Context, objectstore.Store) (List, error)) (List, error) {
			return read(ctx, objects)
		})
	return slices.Concat(lists...), err
}

// ofPolicy ignores the other fields of the admission policy, because package admission imports the engine.
func ofPolicy(ctx context.Context, objects objectstore.Store) (List, error) {
	obj, err := objects.Get(ctx, layout.PolicyKey)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the freezes of the admission policy: %w", err)
	}

	var policy struct {
		Freezes List `json:"freezes"`
	}
	text, err := input.JSON(obj.Body)
	if err == nil {
		err = input.Decode(text, &policy)
	}
	if err == nil {
		err = policy.Freezes.Validate()
	}
	if err != nil {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_admission_policy", Summary: "the freezes of the admission policy can't be read", Detail: err.Error(),
			Next: "An administrator of the control plane has to correct " + layout.PolicyKey + " in its state bucket.",
		}}
	}
	return policy.Freezes, nil
}
