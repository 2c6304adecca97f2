package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/core/option"
	"github.com/slipway-cdk/slipway/internal/core/stackgroup"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// rollbackFlags are the flags of rollback.
type rollbackFlags struct {
	change changeFlags
	given  option.Given
}

func newRollback(inv *invocation) *cobra.Command {
	f := &rollbackFlags{}
	cmd := &cobra.Command{
		Use:   "rollback [STACK…]",
		Short: "Roll back failed or interrupted deploys",
		Long: `Rollback reverts the changes of failed or interrupted deploys, newest first. It deletes created resources, restores
updated ones, and switches back to the original resource after a replacement. It can't restore a deleted resource, and
reports that. To revert a deploy that succeeded, deploy the previous version instead.

It reads the stack's rollback journal, which Slipway and cdkd share, and is safe to run again. With a STACK it needs
no app. Without one it rolls back the only stack that has changes to revert; beside a cdk.json, only the app's stacks
count. If a resource is left behind, the result is PARTIAL.
Changes that could not be reverted stay in the journal for another attempt.`,
		Example: `  # Roll back the last failed deploy of a stack
  slipway rollback guestbook-web --local

  # See what would be rolled back
  slipway rollback guestbook-web --dry-run --local

  # Also revert partial changes of failed operations, but skip one resource
  slipway rollback guestbook-web --revert-failed --orphan TableCD117FA1 --yes --local`,
		Annotations:       map[string]string{jsonShape: jsonResult},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runRollback(cmd.Context(), inv, f, args) },
	}
	f.change.register(cmd, "rollback")
	addOptionFlags(cmd, "rollback", &f.given)
	return cmd
}

func runRollback(ctx context.Context, inv *invocation, f *rollbackFlags, args []string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	finder := b.plane
	if f.change.DryRun {
		finder = readOnlyPlane{b.plane, inv.streams}
	}
	stacks, err := b.addresses.eachStack(ctx, finder, args, scope.journaled)
	if len(args) == 0 {
		stacks, err = b.selector.scope.onlyJournaled(ctx, finder, b.addresses.selectorOfApp(ctx), f.given.RevertFailed)
	}
	if err != nil {
		return err
	}
	if len(stacks) == 0 {
		return nothingToRollBack(inv.streams, args, f.change.JSON)
	}
	deployed := b.addresses.readResources(ctx, stacks, f.given.Orphans)
	for i, address := range f.given.Orphans {
		if deployed.isLiteral(address) {
			continue
		}
		if f.given.Orphans[i], err = sharedLogicalID(deployed.list, "--orphan", address); err != nil {
			return err
		}
	}
	if err := f.change.check(inv.streams, f.given); err != nil {
		return err
	}
	c := &change{backend: b, command: runlog.CommandRollback, desired: desired{stacks: stacks}, options: f.given, flags: f.change}
	return c.run(ctx)
}

// journals lists the stacks that have a rollback journal. It first recovers the selected stacks.
func (s scope) journals(ctx context.Context, plane Plane, selected func(runlog.StackRef) bool) ([]runlog.StateAddress, error) {
	if recoverDead := plane.Capabilities().Recover; recoverDead != nil {
		// An interrupted deploy has no rollback journal until the run is recovered.
		if err := recoverDead(ctx, selected); err != nil {
			return nil, err
		}
	}
	states := statesOf(plane)
	return s.list(ctx, states, states.ListJournals, "")
}

// onlyJournaled chooses the stack to roll back if the user names none: the single stack whose rollback journal (its list of changes to
// revert) has work left. After a complete rollback, the journal still lists the operations that failed. Those count as work only with
// --revert-failed.
func (s scope) onlyJournaled(ctx context.Context, plane Plane, among selector, revertFailed bool) ([]*assembly.Stack, error) {
	if plane.Capabilities().Reports != nil {
		return s.named(ctx, plane, nil)
	}
	var candidates []runlog.StackRef // An interrupted deploy that is not selected has no journal yet, but has to be listed too.
	journals, err := s.journals(ctx, plane, func(stack runlog.StackRef) bool {
		if s.has(stack) && !among.has(stack) {
			candidates = append(candidates, stack)
		}
		return among.has(stack)
	})
	if err != nil {
		return nil, err
	}
	journals = slices.DeleteFunc(journals, func(at runlog.StateAddress) bool {
		if state.OutermostStack(at.Name) != at.Name {
			return true // a nested stack is rolled back with its parent
		}
		j, _, unread := statesOf(plane).Of(at).LoadJournal(ctx) // if the rollback journal can't be read, the run reports the error
		incomplete := func(seg state.Segment) bool {
			return seg.Reason != state.ReasonRollbackClean || len(seg.Operations) > 0
		}
		return !revertFailed && unread == nil && len(j.Segments) > 0 && !slices.ContainsFunc(j.Segments, incomplete)
	})
	candidates = append(candidates, identities(journals)...)
	slices.SortFunc(candidates, stackgroup.Compare)
	stacks, err := among.choose(collections.Map(slices.Compact(candidates), stackAt))
	if err != nil || len(stacks) == 0 {
		return nil, err
	}
	if slices.ContainsFunc(stacks, func(s *assembly.Stack) bool { return s.Name != stacks[0].Name }) {
		return nil, severalJournals(refsOf(stacks))
	}
	return stacks[:1], unambiguous(stacks[0].Name, refsOf(stacks))
}

// journaled returns those of the named stacks that have a rollback journal (a list of the changes that a failed deploy left to revert).
func (s scope) journaled(ctx context.Context, plane Plane, names []string) ([]*assembly.Stack, error) {
	if plane.Capabilities().Reports != nil {
		return s.named(ctx, plane, names)
	}
	journals, err := s.journals(ctx, plane, func(stack runlog.StackRef) bool {
		return s.has(stack) && slices.ContainsFunc(names, func(name string) bool { return state.OutermostStack(name) == stack.Name })
	})
	if err != nil {
		return nil, err
	}
	states := statesOf(plane)
	var stacks []*assembly.Stack
	for _, name := range names {
		found := slices.DeleteFunc(slices.Clone(journals), func(at runlog.StateAddress) bool { return at.Name != name })
		// If the stack has no rollback journal (no list of changes to revert), select it anyway if it is locked. The rollback then reports
		// who holds the lock.
		if len(found) == 0 {
			if found, err = s.locks(ctx, states, name); err != nil {
				return nil, err
			}
		}
		if err := cmp.Or(s.oneAccount(ctx, states, name, found), unambiguous(name, identities(found))); err != nil {
			return nil, err
		}
		if len(found) > 0 {
			stacks = append(stacks, stackAt(found[0].StackRef))
		} else if _, err := s.find(ctx, states, name); err != nil {
			return nil, err
		}
	}
	return stacks, nil
}

// named resolves the names of the stacks to roll back, if the command uses a control plane. In that mode the CLI can't read a stack's
// rollback journal (its list of changes to revert). The run checks later whether each stack has one.
func (s scope) named(ctx context.Context, plane Plane, names []string) ([]*assembly.Stack, error) {
	if len(names) == 0 {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Summary: "no stack was named", Detail: "callers of a control plane can't read the rollback journals, so Slipway can't choose a stack",
			Next: "Name the stacks.",
		}}
	}
	var stacks []*assembly.Stack
	for _, name := range names {
		ref, err := s.guess(ctx, plane, name)
		if err != nil {
			return nil, err
		}
		stacks = append(stacks, stackAt(ref))
	}
	return stacks, nil
}

func severalJournals(refs []runlog.StackRef) error {
	var list []string
	names := addrs.Of(refs...)
	for _, ref := range refs {
		list = append(list, fmt.Sprintf("%s (%s)", ref.Name, names.Environment(ref)))
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Summary: "several stacks can be rolled back", Detail: strings.Join(list, ", "),
		Next: "Name the stacks to roll back.",
	}}
}

// nothingToRollBack reports that no stack needs a rollback, which counts as success.
func nothingToRollBack(streams *views.Streams, names []string, asJSON bool) error {
	if asJSON {
		return views.WriteJSON(streams.Out, views.ResultDocument{
			Result: runlog.ResultSucceeded, Runs: []views.RunDocument{},
			Simulated: streams.Simulated,
		})
	}
	if len(names) == 0 {
		streams.Text("There is nothing to roll back: no failed deploy has left changes.")
		return nil
	}
	streams.Text("There is nothing to roll back in %s: its last deploy succeeded or was rolled back.", strings.Join(names, ", "))
	return nil
}
