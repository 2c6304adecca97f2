package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/asset/unused"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// collectPreviews lists the previews, and with --delete destroys those that have expired. If destroying a preview fails, it continues with
// the others.
func collectPreviews(ctx context.Context, b *backend, f gcFlags) error {
	if f.Delete && b.plane.Capabilities().Reports != nil {
		return refusal("unsupported_in_mode", "a control plane destroys its expired previews itself",
			"To destroy one now, run ", diag.Slipway("destroy").Option("--group", "NAME"), ".")
	}
	if err := b.awaitSetupChecks(ctx); err != nil {
		return err
	}
	all, err := b.queryGroups(ctx, "")
	if err != nil {
		return err
	}
	if !all.Complete {
		defer b.Streams.Limited("previews")
	}
	now := cmp.Or(b.plane.Capabilities().Clock, b.Clock).Now()
	doc := views.UnusedDocument{Deleted: f.Delete, Unused: []unused.Asset{}, Previews: []stackgroup.Status{}}
	var lines []string
	var failed error
	for _, g := range all.Groups {
		if !g.Preview || !slices.ContainsFunc(g.Stacks, func(e stackgroup.Entry) bool { return cmp.Or(b.selector.Scope.Account, e.Account) == e.Account }) {
			continue
		}
		status := stackgroup.Status{Name: g.Name, Expires: g.Expires, State: "active"}
		status.Stacks = collections.Map(g.Stacks, func(e stackgroup.Entry) string { return e.Name })
		if g.Expired(now) {
			status.State = "expired"
		}
		if g.Expired(now) && f.Delete {
			err := destroyExpired(ctx, b, g.Name, f)
			if ctx.Err() != nil {
				return cmp.Or(err, ctx.Err())
			}
			if _, reported := errors.AsType[exitError](err); !reported {
				b.Streams.Diagnostics(diag.From(err))
			}
			status.State = "destroyed"
			if err != nil {
				status.State = "failed"
				failed = exitError{ExitFailed}
			}
		}
		doc.Previews = append(doc.Previews, status)
		lines = append(lines, fmt.Sprintf("%-9s  %s  %s: %s", status.State, expiryText(g), g.Name, strings.Join(status.Stacks, ", ")))
	}
	if f.JSON {
		return cmp.Or(views.WriteJSON(b.Streams.Out, doc), failed)
	}
	if len(lines) == 0 && all.Complete {
		b.Streams.Notice("There are no previews.")
	}
	for _, line := range lines {
		b.Streams.Text("%s", line)
	}
	return failed
}

// destroyExpired destroys an expired preview with an ordinary destroy run. That run checks the expiry again while holding each stack's
// lock. The plan and the result go to standard error, because the gc command treats them as progress output.
func destroyExpired(ctx context.Context, b *backend, name string, f gcFlags) error {
	among := b.selector.FilterOfScope()
	among.Scope.Region = "" // A preview expires in all its regions.
	g, stacks, err := stacksOfGroup(ctx, b, name, among, true)
	switch {
	case err != nil:
		return err
	case len(g.Stacks) == 0:
		return stackgroup.Index{Objects: b.plane.States().Objects, States: locate.StatesOf(b.plane)}.Forget(ctx, g)
	case len(stacks) == 0:
		return nil
	}
	out := b.Streams.Out
	defer func() { b.Streams.Out = out }()
	b.Streams.Out = b.Streams.Err
	c := &change{backend: b, command: runlog.CommandDestroy, desired: desired{stacks: stacks}, flags: changeFlags{Yes: f.Yes}}
	c.options.Group = stackgroup.Spec{Name: name, Preview: true, IfExpired: true}
	return c.run(ctx)
}
