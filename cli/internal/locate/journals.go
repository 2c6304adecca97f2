package locate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// journals lists the stacks that have a rollback journal. It first recovers the selected stacks.
func (s Scope) journals(ctx context.Context, plane Plane, selected func(addrs.StackRef) bool) ([]addrs.StateAddress, error) {
	if recoverDead := plane.Capabilities().Recover; recoverDead != nil {
		// An interrupted deploy has no rollback journal until the run is recovered.
		if err := recoverDead(ctx, selected); err != nil {
			return nil, err
		}
	}
	states := StatesOf(plane)
	return s.List(ctx, states, states.ListJournals, "")
}

// OnlyJournaled chooses the stack to roll back if the user names none: the single stack whose rollback journal (its list of changes to
// revert) has work left.
func (s Scope) OnlyJournaled(ctx context.Context, plane Plane, among Filter, revertFailed bool) ([]*assembly.Stack, error) {
	if plane.Capabilities().Reports != nil {
		return s.named(ctx, plane, nil)
	}
	var candidates []addrs.StackRef // An interrupted deploy that is not selected has no journal yet, but has to be listed too.
	journals, err := s.journals(ctx, plane, func(stack addrs.StackRef) bool {
		if s.Has(stack) && !among.Has(stack) {
			candidates = append(candidates, stack)
		}
		return among.Has(stack)
	})
	if err != nil {
		return nil, err
	}
	journals = slices.DeleteFunc(journals, func(at addrs.StateAddress) bool {
		if state.OutermostStack(at.Name) != at.Name {
			return true // a nested stack is rolled back with its parent
		}
		return isRolledBack(ctx, StatesOf(plane).Of(at), revertFailed)
	})
	candidates = append(candidates, Identities(journals)...)
	slices.SortFunc(candidates, stackgroup.Compare)
	stacks, err := among.Choose(collections.Map(slices.Compact(candidates), StackAt))
	if err != nil || len(stacks) == 0 {
		return nil, err
	}
	if slices.ContainsFunc(stacks, func(s *assembly.Stack) bool { return s.Name != stacks[0].Name }) {
		return nil, severalJournals(RefsOf(stacks))
	}
	return stacks[:1], Unambiguous(stacks[0].Name, RefsOf(stacks))
}

// isRolledBack reports whether a stack's rollback journal has no work left. After a complete rollback, the journal still lists the
// operations that failed. Those count as work only with --revert-failed.
func isRolledBack(ctx context.Context, files stackstate.Files, revertFailed bool) bool {
	j, _, unread := files.LoadJournal(ctx) // If the rollback journal can't be read, the run reports the error.
	incomplete := func(seg state.Segment) bool {
		return seg.Reason != state.ReasonRollbackClean || len(seg.Operations) > 0
	}
	return !revertFailed && unread == nil && len(j.Segments) > 0 && !slices.ContainsFunc(j.Segments, incomplete)
}

// Journaled returns those of the named stacks that have a rollback journal (a list of the changes that a failed deploy left to revert).
func (s Scope) Journaled(ctx context.Context, plane Plane, names []string) ([]*assembly.Stack, error) {
	if plane.Capabilities().Reports != nil {
		return s.named(ctx, plane, names)
	}
	journals, err := s.journals(ctx, plane, func(stack addrs.StackRef) bool {
		return s.Has(stack) && slices.ContainsFunc(names, func(name string) bool { return state.OutermostStack(name) == stack.Name })
	})
	if err != nil {
		return nil, err
	}
	states := StatesOf(plane)
	var stacks []*assembly.Stack
	for _, name := range names {
		found := slices.DeleteFunc(slices.Clone(journals), func(at addrs.StateAddress) bool { return at.Name != name })
		// If the stack has no rollback journal (no list of changes to revert), select it anyway if it is locked. The rollback then reports
		// who holds the lock.
		if len(found) == 0 {
			if found, err = s.Locks(ctx, states, name); err != nil {
				return nil, err
			}
		}
		if err := cmp.Or(s.OneAccount(ctx, states, name, found), Unambiguous(name, Identities(found))); err != nil {
			return nil, err
		}
		if len(found) > 0 {
			stacks = append(stacks, StackAt(found[0].StackRef))
		} else if _, err := s.Find(ctx, states, name); err != nil {
			return nil, err
		}
	}
	return stacks, nil
}

// named resolves the names of the stacks to roll back, if the command uses a control plane. In that mode the CLI can't read a stack's
// rollback journal (its list of changes to revert). The run checks later whether each stack has one.
func (s Scope) named(ctx context.Context, plane Plane, names []string) ([]*assembly.Stack, error) {
	if len(names) == 0 {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "ambiguous_stack", Summary: "no stack was named",
			Detail: "callers of a control plane can't read the rollback journals, so Slipway can't choose a stack",
			Next:   "Name the stacks.",
		}}
	}
	var stacks []*assembly.Stack
	for _, name := range names {
		ref, err := s.Guess(ctx, plane, name)
		if err != nil {
			return nil, err
		}
		stacks = append(stacks, StackAt(ref))
	}
	return stacks, nil
}

func severalJournals(refs []addrs.StackRef) error {
	var list []string
	names := addrs.Of(refs...)
	for _, ref := range refs {
		list = append(list, fmt.Sprintf("%s (%s)", ref.Name, names.Environment(ref)))
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "ambiguous_stack", Summary: "several stacks can be rolled back", Detail: strings.Join(list, ", "),
		Next: "Name the stacks to roll back.",
	}}
}
