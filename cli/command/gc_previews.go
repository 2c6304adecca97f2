package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/core/stackgroup"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/unused"
)

// collectPreviews lists the previews, and with --delete destroys those that have expired. If destroying a preview fails, it continues with
// the others.
func (env *environment) collectPreviews(ctx context.Context, plane Plane, f gcFlags) error {
	if f.Delete && plane.Capabilities().Reports != nil {
		return usage("a control plane destroys its expired previews itself", "To destroy one now, run `slipway destroy --group NAME`.")
	}
	if err := env.awaitSetupChecks(ctx, plane); err != nil {
		return err
	}
	all, err := env.readGroups(ctx, plane, "")
	if err != nil {
		return err
	}
	now := cmp.Or(plane.Capabilities().Clock, env.clock).Now()
	doc := views.UnusedDocument{Deleted: f.Delete, Unused: []unused.Asset{}, Previews: []stackgroup.Status{}}
	var lines []string
	var failed error
	for _, g := range all {
		if !g.Preview || !slices.ContainsFunc(g.Stacks, func(e stackgroup.Entry) bool { return cmp.Or(env.scope.account, e.Account) == e.Account }) {
			continue
		}
		status := stackgroup.Status{Name: g.Name, Expires: g.Expires, State: "active"}
		status.Stacks = collections.Map(g.Stacks, func(e stackgroup.Entry) string { return e.Name })
		if g.Expired(now) {
			status.State = "expired"
		}
		if g.Expired(now) && f.Delete {
			err := env.destroyExpired(ctx, plane, g.Name, f)
			if ctx.Err() != nil {
				return cmp.Or(err, ctx.Err())
			}
			if _, reported := errors.AsType[exitError](err); !reported {
				env.streams.Diagnostics(diag.From(err))
			}
			status.State = "destroyed"
			if err != nil {
				status.State = "failed"
				failed = exitError{exitFailed}
			}
		}
		doc.Previews = append(doc.Previews, status)
		lines = append(lines, fmt.Sprintf("%-9s  %s  %s: %s", status.State, expiryText(g), g.Name, strings.Join(status.Stacks, ", ")))
	}
	if f.JSON {
		return cmp.Or(views.WriteJSON(env.streams.Out, doc), failed)
	}
	if len(lines) == 0 {
		env.streams.Notice("There are no previews.")
	}
	for _, line := range lines {
		env.streams.Text("%s", line)
	}
	return failed
}

// destroyExpired destroys an expired preview with an ordinary destroy run. That run checks the expiry again while holding each stack's
// lock. The plan and the result go to standard error, because the gc command treats them as progress output.
func (env *environment) destroyExpired(ctx context.Context, plane Plane, name string, f gcFlags) error {
	among := env.selectorOfScope()
	among.scope.region = "" // A preview expires in all its regions.
	g, stacks, err := env.stacksOfGroup(ctx, plane, name, among, true)
	switch {
	case err != nil:
		return err
	case len(g.Stacks) == 0:
		return stackgroup.Index{Objects: plane.States().Objects, States: statesOf(plane)}.Forget(ctx, g)
	case len(stacks) == 0:
		return nil
	}
	out := env.streams.Out
	defer func() { env.streams.Out = out }()
	env.streams.Out = env.streams.Err
	return env.change(ctx, plane, nil, stacks, changeFlags{Yes: f.Yes, Concurrency: defaultConcurrency}, change{
		command: runlog.CommandDestroy, options: run.Options{Group: stackgroup.Spec{Name: name, Preview: true, IfExpired: true}},
	})
}
