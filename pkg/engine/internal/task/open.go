package task

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// Stacks opens the stacks of the request, and returns them in its order.
func (s *Session) Stacks(ctx context.Context) ([]*Stack, error) {
	return s.OpenIntact(ctx, collections.Map(s.Request.Stacks, func(requested request.Stack) addrs.StackRef { return requested.StackRef }))
}

// Stack opens a stack of the request, or a stack that is nested in one. It refuses other stacks, because the run was not admitted for them.
// An empty account or region matches any.
func (s *Session) Stack(ctx context.Context, ref addrs.StackRef) (*Stack, error) {
	st, err := s.StackEvenIfDamaged(ctx, ref)
	if err != nil {
		return nil, err
	}
	return st, st.Damage
}

// StackEvenIfDamaged is like Stack, but a damaged state is not an error. The caller finds it in Stack.Damage.
func (s *Session) StackEvenIfDamaged(ctx context.Context, ref addrs.StackRef) (*Stack, error) {
	stacks, err := s.OpenAll(ctx, []addrs.StackRef{ref})
	if err != nil {
		return nil, err
	}
	return stacks[0], nil
}

// OpenIntact is like OpenAll, but a damaged state is an error.
func (s *Session) OpenIntact(ctx context.Context, refs []addrs.StackRef) ([]*Stack, error) {
	stacks, err := s.OpenAll(ctx, refs)
	for _, st := range stacks {
		if st.Damage != nil {
			return nil, st.Damage
		}
	}
	return stacks, err
}

// OpenAll is StackEvenIfDamaged for several stacks, which it locks and loads concurrently.
func (s *Session) OpenAll(ctx context.Context, refs []addrs.StackRef) ([]*Stack, error) {
	known := map[addrs.StackRef]*Stack{}
	for _, st := range s.opened {
		known[st.StackRef] = st
	}

	var all, added []*Stack
	var unlocked []addrs.StateAddress
	for _, ref := range refs {
		requested, err := s.admitted(ref)
		if err != nil {
			return nil, err
		}
		if known[requested.StackRef] == nil {
			known[requested.StackRef] = &Stack{Stack: requested, session: s, Working: &workingstate.State{}}
			added = append(added, known[requested.StackRef])
			if !slices.Contains(s.file.Held, requested.State()) {
				unlocked = append(unlocked, requested.State())
			}
		}
		all = append(all, known[requested.StackRef])
	}
	if err := s.lock(ctx, unlocked...); err != nil {
		return nil, err
	}

	occupants, err := parallel.Map(added, func(st *Stack) (string, error) { return st.loadOwn(ctx) })
	if err != nil {
		return nil, err
	}
	for i, st := range added {
		if err := st.avoid(ctx, occupants[i]); err != nil {
			return nil, err
		}
		if err := st.check(ctx); err != nil {
			return nil, err
		}
		s.opened = append(s.opened, st)
	}
	return all, nil
}

// nestedSuffix matches what follows a stack's name in the name of a nested stack. It is strict because the name is used in S3 keys.
var nestedSuffix = lazy.Regexp(`^(~[A-Za-z0-9]+)*$`)

// admitted returns a stack of the request, or a stack that is nested in one.
func (s *Session) admitted(ref addrs.StackRef) (request.Stack, error) {
	name := ref.Name
	at := slices.IndexFunc(s.Request.Stacks, func(requested request.Stack) bool {
		inner, within := strings.CutPrefix(name, requested.Name)
		return within && nestedSuffix().MatchString(inner) && cmp.Or(ref.Account, requested.Account) == requested.Account &&
			partition.Region(cmp.Or(ref.Region, requested.Region)) == partition.Region(requested.Region)
	})
	if at < 0 {
		return request.Stack{}, diag.Diagnostics{{
			Severity: diag.Error, Code: "stack_not_found", Summary: fmt.Sprintf("stack %q is not part of the run", name),
			Next: "Name that stack too.",
		}}
	}

	requested := s.Request.Stacks[at]
	if requested.Name != name {
		requested = request.Stack{StackRef: requested.State().Named(name).StackRef, AccountPrefix: requested.AccountPrefix, DisplayName: name, Role: requested.Role}
	}
	return requested, nil
}

// OpenNested opens all stacks that are nested in some stacks. It opens those of the same depth concurrently.
func (s *Session) OpenNested(ctx context.Context, stacks []*Stack) (err error) {
	for len(stacks) > 0 && err == nil {
		var inner []addrs.StackRef
		for _, st := range stacks {
			inner = append(inner, st.nestedRefs()...)
		}
		if len(inner) == 0 {
			return nil
		}
		stacks, err = s.OpenIntact(ctx, inner)
	}
	return err
}

// nestedRefs returns the nested stacks that the stack's state has, sorted by logical ID.
func (st *Stack) nestedRefs() (refs []addrs.StackRef) {
	for _, id := range slices.Sorted(maps.Keys(st.Working.Record.Resources)) {
		if workingstate.IsNested(st.Working.Record.Resources[id]) {
			refs = append(refs, st.NestedRef(id))
		}
	}
	return refs
}

// Family returns a stack and all of its nested stacks that have state, parents first.
func (s *Session) Family(ctx context.Context, st *Stack) ([]*Stack, error) {
	return s.FamiliesOf(ctx, []*Stack{st})
}

// FamiliesOf returns the Family of each stack, one after another.
func (s *Session) FamiliesOf(ctx context.Context, stacks []*Stack) (all []*Stack, _ error) {
	if err := s.OpenNested(ctx, stacks); err != nil {
		return nil, err
	}

	for _, st := range stacks {
		family, err := FamilyOf(ctx, st, s.Stack)
		if err != nil {
			return nil, err
		}
		all = append(all, family...)
	}
	return all, nil
}

// FamilyOf is Family with the function that opens a nested stack.
func FamilyOf(ctx context.Context, st *Stack, open func(context.Context, addrs.StackRef) (*Stack, error)) ([]*Stack, error) {
	family := []*Stack{st}
	for _, ref := range st.nestedRefs() {
		inner, err := open(ctx, ref)
		if err != nil {
			return nil, err
		}
		if inner.RequireDeployed() != nil {
			continue
		}
		more, err := FamilyOf(ctx, inner, open)
		if err != nil {
			return nil, err
		}
		family = append(family, more...)
	}
	return family, nil
}

// Families returns the Family of every stack of the request. A stack without state is an error, unless skipAbsent is set.
func (s *Session) Families(ctx context.Context, skipAbsent bool) ([]*Stack, error) {
	requested, err := s.Stacks(ctx)
	if err != nil {
		return nil, err
	}

	for _, st := range requested {
		if absent := st.RequireDeployed(); absent != nil && !skipAbsent {
			return nil, absent
		}
	}
	return s.FamiliesOf(ctx, DeployedOf(requested))
}

// DeployedOf returns the stacks that have state.
func DeployedOf(stacks []*Stack) []*Stack {
	return slices.DeleteFunc(slices.Clone(stacks), func(st *Stack) bool { return st.RequireDeployed() != nil })
}
