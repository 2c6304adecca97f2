package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/waits"
)

func newForceUnlock(inv *invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "force-unlock STACK",
		Short: "Remove a stack's lock, and give up its run",
		Long: `Force-unlock is the last way out of a run that does not end. Try "slipway cancel" first. A run whose process was
killed needs neither, because the next deploy recovers it.

It removes the stack's lock, and gives up the operations that the run still waits for. AWS may go on with them, so the
output names what may be left in the account. Then deploy again, or use "slipway rollback". For a run of a control
plane, it needs --direct and an administrator's credentials.

It also removes the lock of another tool, such as cdkd, but can't stop that tool. Make sure that it has ended, because
two concurrent deploys of one stack can lose track of resources.`,
		Example:           `  slipway force-unlock guestbook-web --local`,
		Args:              oneArgument("the name of a STACK"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runForceUnlock(cmd.Context(), inv, args) },
	}
}

func runForceUnlock(ctx context.Context, inv *invocation, args []string) (err error) {
	b, stack, err := inv.connectToStack(ctx, args[0])
	if err != nil {
		return err
	}
	defer b.close(&err)
	if b.plane.Capabilities().Reports != nil {
		named := addrs.StackRef{Account: b.selector.Scope.Account, Region: b.selector.Scope.Region, Name: stack}
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "unsupported_in_mode", Summary: "the callers of a control plane can't remove a lock",
			Detail: "it is in the control plane's state bucket",
		}}.WithNext("An administrator can run ", diag.Slipway("force-unlock").On(named).Flags("--direct"), ".")
	}

	states := locate.StatesOf(b.plane)
	locks, err := b.selector.Scope.Locks(ctx, states, stack)
	if err := cmp.Or(err, locate.Unambiguous(stack, locate.Identities(locks))); err != nil {
		return err
	}
	var held *state.StandingLock
	var left diag.Diagnostics
	if len(locks) > 0 {
		if err := b.selector.Scope.OneAccount(ctx, states, stack, locks); err != nil {
			return err
		}
		left = revokeHolder(ctx, b, locks[0])
		if held, err = states.Of(locks[0]).ForceUnlock(ctx); err != nil {
			return err
		}
	}
	if held == nil {
		return diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "stack_not_locked",
			Summary:  fmt.Sprintf("stack %q is not locked", stack),
			Detail:   "there is no lock of that name" + b.selector.Scope.String(),
		}}.WithNext("Check the name: ", diag.Slipway("state list"), " shows the stacks and their locks.")
	}
	where := locate.Scope{Region: locks[0].Region}
	if locks[0].Account != states.Account() || b.selector.Scope.Account != "" {
		where.Account = locks[0].Account
	}
	inv.Streams.Text("Unlocked stack %s%s, which was held by %s.", stack, where, describeLock(*held))
	inv.Streams.Diagnostics(left)
	return nil
}

// revokeHolder fences the run that holds a lock, and returns warnings about what that leaves. The lock is removed even if the fence fails,
// because the run notices its loss before each wave.
func revokeHolder(ctx context.Context, b *backend, at addrs.StateAddress) diag.Diagnostics {
	revoke := b.plane.Capabilities().Revoke
	held, err := locate.StatesOf(b.plane).Of(at).ReadLock(ctx)
	runID, ours := layout.RunOfOwner(held.Owner)
	if revoke == nil || err != nil || !ours {
		return nil
	}

	warnings := b.leftBehindBy(ctx, runID, at.StackRef)
	if err := revoke(ctx, runID); err != nil {
		warnings = append(warnings, diag.Diagnostic{
			Severity: diag.Warning, Code: "cancel_failed", Stack: at.Name, Summary: "run " + runID + " could not be stopped",
			Detail: err.Error(),
		})
	}
	return warnings
}

// leftBehindBy returns a warning that names what a run may leave in the account if it is given up now, or nil if that is nothing.
func (b *backend) leftBehindBy(ctx context.Context, runID string, stack addrs.StackRef) diag.Diagnostics {
	open, err := waits.Of(ctx, b.plane.Log(), runID)
	knowsLeaves := err == nil
	if errors.Is(err, runlog.ErrNotFound) && b.global.Direct {
		open, err = b.waitsOnControlPlane(ctx, runID)
	}
	if err == nil && len(open) == 0 {
		return nil
	}

	lines := collections.Map(open, leftBehindByOperation)
	if err != nil {
		lines = append(lines, "its operations can't be read here, and AWS may go on with them")
	}
	if !knowsLeaves {
		lines = append(lines, "if it was updating an Auto Scaling group or a Lambda alias, scaling processes may stay suspended, and a canary may keep running")
	}
	return diag.Diagnostics{{
		Severity: diag.Warning, Code: codes.OutcomeUnknown, Stack: stack.Name, Summary: "run " + runID + " is given up, and may leave changes in the account",
		Detail: strings.Join(lines, "\n"),
		Next:   "Check them in AWS. Then deploy again or roll back, in the mode that started the run.",
	}}
}

func leftBehindByOperation(w waits.Wait) string {
	switch action := w.Action; {
	case w.Leaves != "":
		return w.Name() + " may leave " + w.Leaves
	case resourcetype.IsCustom(w.Type):
		return w.Name() + " may still be running in its handler"
	case w.PhysicalID == "" && (action == plan.ActionCreate || action == plan.ActionReplace):
		return w.Name() + " may leave a resource that the state does not list"
	}
	return w.Name() + " may go on in AWS"
}

// controlPlanePatience limits the search for a run in the control plane, which may be the thing that is broken.
const controlPlanePatience = 10 * time.Second

// waitsOnControlPlane returns the open operations of a control plane's run, as far as its events show them.
func (b *backend) waitsOnControlPlane(ctx context.Context, runID string) ([]waits.Wait, error) {
	ctx, cancel := context.WithTimeout(ctx, controlPlanePatience)
	defer cancel()

	g := *b.global
	g.Direct = false
	plane, err := b.Open(ctx, g)
	if err != nil {
		return nil, err
	}

	open, err := waits.Of(ctx, plane.Log(), runID)
	return open, errors.Join(err, plane.Close())
}

// describeLock describes a lock's holder, operation and expiry.
func describeLock(l state.StandingLock) string {
	if l.Unreadable {
		return "an unreadable lock"
	}
	who := cmp.Or(l.Owner, "an unknown owner")
	if l.Operation != "" {
		who += " for " + l.Operation
	}
	return who + " until " + time.UnixMilli(l.ExpiresAt).UTC().Format("2006-01-02 15:04:05 UTC")
}
