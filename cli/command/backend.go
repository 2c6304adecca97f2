package command

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/resume"
)

// backend is a command's open Plane, with the means to find stacks in it. A command that gets one from a connect method has to close it.
type backend struct {
	*invocation
	// plane is nil only after connectIfChosen or connectForApp.
	plane plane.Plane
	// selector chooses among the app's stacks. It has the command's scope, and the default account and region of stacks.
	selector *locate.Selector
	// addresses finds the stacks and resources that the command line names.
	addresses *locate.Addresses
}

func newBackend(inv *invocation, plane plane.Plane) *backend {
	b := &backend{invocation: inv, plane: plane}
	b.selector = &locate.Selector{Streams: inv.Streams, Plane: plane, Scope: scopeOf(inv.cmd, inv.global)}
	b.addresses = &locate.Addresses{Selector: b.selector, App: inv.app, AppFlags: inv.addressFlags, Pull: b.pull, Purpose: purposeOf(inv.cmd)}
	return b
}

// purposeOf returns what a command does with a deployed stack that it names.
func purposeOf(cmd *cobra.Command) locate.Purpose {
	switch given := cmd.Flags().Changed; commandName(cmd) {
	case "outputs", "logs", "invoke", "exec", "state pull", "state browse":
		return locate.ToRead
	case "state versions":
		return locate.ToReadHistory
	case "events":
		if given("cdkd") {
			return locate.ToReadHistory
		}
	case "drift":
		if given("accept") || given("revert") {
			return locate.ToChange
		}
		return locate.ToRead
	case "rollback", "events prune", "state mv", "state rm", "state push", "state restore":
		return locate.ToChange
	}
	return locate.ToFindRuns
}

// listingOnce lets a short command look up the stacks that it names with one listing: of their runs with a control plane, and otherwise of
// the states. A command that goes on running, or that changes the states itself, gets the plane as it is.
func listingOnce(cmd *cobra.Command, p plane.Plane) plane.Plane {
	name := commandName(cmd)
	switch {
	case p.Capabilities().Reports != nil && purposeOf(cmd) != locate.ToFindRuns && name != "state browse":
		return locate.ListingRunsOnce(p)
	case p.Capabilities().Reports == nil && slices.Contains([]string{"outputs", "events", "state show", "state pull", "runs list"}, name):
		return locate.ListingStatesOnce(p)
	}
	return p
}

// connect opens the Plane of the mode that the flags select.
func (inv *invocation) connect(ctx context.Context) (*backend, error) {
	return inv.connectWith(ctx, *inv.global)
}

// connectWith is like connect, for a command that chooses the mode itself.
func (inv *invocation) connectWith(ctx context.Context, g GlobalFlags) (*backend, error) {
	plane, err := inv.Open(ctx, g)
	if err != nil {
		return nil, markIfModeNeeded(err)
	}
	b := newBackend(inv, listingOnce(inv.cmd, resume.Wrap(plane, func(message diag.Text) { inv.Streams.Notice("%s", message) })))
	can := b.plane.Capabilities()
	if b.selector.Home, err = homeOf(ctx, b.plane, &g); err != nil {
		b.close(&err)
		return nil, err
	}
	if region := b.selector.Home.PlaneRegion; region != "" {
		inv.mode = inv.mode.WithPlaneIn(region)
	}
	if can.StateBucket != "" {
		inv.mode = inv.mode.WithLocksIn(can.StateBucket)
	}
	if can.WatchUploads != nil {
		can.WatchUploads(func() (func(done, total int64), func()) { return inv.Streams.Upload(inv.Clock.Now) })
	}
	return b, nil
}

// connectIfChosen is for commands that can work without a Plane. With --local or --direct, it still opens the Plane, to get the app's
// default account. Otherwise the backend has none.
func (inv *invocation) connectIfChosen(ctx context.Context) (*backend, error) {
	if !inv.global.Local && !inv.global.Direct {
		return newBackend(inv, nil), nil
	}
	return inv.connect(ctx)
}

// connectForApp is for commands that only run the app, and so must work without credentials. It opens only the sandbox.
func (inv *invocation) connectForApp(ctx context.Context) (*backend, error) {
	if inv.global.Local {
		return inv.connect(ctx)
	}
	return newBackend(inv, nil), nil
}

// connectToStack is like connect, for a command that works on one deployed stack. It converts address (a stack's name or construct path) to
// the stack's name. It also limits the backend to that stack's account and region.
func (inv *invocation) connectToStack(ctx context.Context, address string) (*backend, string, error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return nil, "", err
	}
	within, name, err := b.addresses.OnePlace(ctx, address)
	if err != nil {
		b.close(&err)
		return nil, "", err
	}
	b.selector.Scope = within
	return b, name, nil
}

// close closes the Plane. result points to the command's error, which close sets if the command has succeeded but the Plane can't be closed.
func (b *backend) close(result *error) {
	if b.plane == nil {
		return
	}
	if *result == nil || errors.As(*result, new(exitError)) {
		b.saySimulated()
	}
	closing := b.plane.Close()
	if *result == nil {
		*result = closing
	}
	// The Plane may be able to explain the underlying cause of the error.
	if explain := b.plane.Capabilities().Explain; explain != nil {
		*result = explain(*result)
	}
}

// awaitSetupChecks waits for the checks that started in the background when the Plane (the backend that executes the command) was opened.
// They run while the app synthesizes. It prints their warnings and errors.
func (b *backend) awaitSetupChecks(ctx context.Context) error {
	wait := b.plane.Capabilities().Ready
	if wait == nil {
		return nil
	}
	found, err := wait(ctx)
	b.Streams.Diagnostics(found)
	return err
}
