package driftrecord

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// This file has what checks, deploys and state commands do to a record. Each change is idempotent.

// Reading is what a check has learned about some resources of one stack or nested stack.
type Reading struct {
	Stack addrs.StackRef
	// Entries are all resources in the state that was compared.
	Entries map[string]*state.Resource
	// Compared has the resources that were read, by logical ID, with the properties that could not be compared. Found has those that differ.
	Compared map[string][]string
	Found    []Finding
	// Unread has the logical IDs of the resources whose read has failed or does not count.
	Unread []string
}

// Checked records what a check has read. The run may report its readings in several calls.
func (s Store) Checked(ctx context.Context, run string, now time.Time, readings []Reading) error {
	families := map[addrs.StackRef][]Reading{}
	var stacks []addrs.StackRef
	for _, reading := range readings {
		outermost := addrs.Outermost(reading.Stack)
		if families[outermost] == nil {
			stacks = append(stacks, outermost)
		}
		families[outermost] = append(families[outermost], reading)
	}

	return parallel.Each(stacks, func(stack addrs.StackRef) error {
		return s.edit(ctx, stack, func(r *Record) { r.addCheck(run, now.UTC(), families[stack]) })
	})
}

func (r *Record) addCheck(run string, now time.Time, readings []Reading) {
	hasRead := slices.ContainsFunc(readings, func(reading Reading) bool { return len(reading.Compared) > 0 })
	hasFailed := slices.ContainsFunc(readings, func(reading Reading) bool { return len(reading.Unread) > 0 })
	if hasFailed && !hasRead && r.Run != run {
		return
	}

	if r.Run != run {
		r.Run = run
		r.Time = now
		r.Unread = nil
	}
	for _, reading := range readings {
		r.addReading(reading, now)
	}
}

func (r *Record) addReading(reading Reading, now time.Time) {
	stack := reading.Stack.Name
	differs := collections.Set(collections.Map(reading.Found, func(f Finding) string { return f.LogicalID }))
	r.Findings = slices.DeleteFunc(r.Findings, func(f Finding) bool {
		gaps, compared := reading.Compared[f.LogicalID]
		inGap := slices.ContainsFunc(f.Properties, func(name string) bool { return slices.Contains(gaps, name) })
		replaced := f.Stack == stack && compared && (differs[f.LogicalID] || !inGap)
		return replaced || f.hasLeft(stack, reading.Entries)
	})

	for _, f := range reading.Found {
		f.Run = r.Run
		f.Time = now
		r.Findings = append(r.Findings, f)
	}
	for _, id := range reading.Unread {
		if at := (Address{stack, id}); !slices.Contains(r.Unread, at) {
			r.Unread = append(r.Unread, at)
		}
	}
}

// Writes is what a deploy, a rollback or a destroy has done to one stack or nested stack.
type Writes struct {
	Stack addrs.StackRef
	// Entries are the resources that the stack has now. A rollback can still return to those in Cleanup.
	Entries map[string]*state.Resource
	Cleanup []state.OldHalf
	// Written has the logical IDs of the resources that the run may have changed, and Created has those that it has created.
	Written, Created map[string]bool
}

// Wrote marks the findings of the resources that a run has written, and drops those of the resources that it has removed.
func (s Store) Wrote(ctx context.Context, w Writes) error {
	return s.edit(ctx, w.Stack, func(r *Record) {
		r.Findings = slices.DeleteFunc(r.Findings, w.ends)
		for i, f := range r.Findings {
			if f.Stack == w.Stack.Name && w.Written[f.LogicalID] {
				r.Findings[i].Written = true
			}
		}
	})
}

func (w Writes) ends(f Finding) bool {
	if f.Stack == w.Stack.Name && f.Deleted && w.Created[f.LogicalID] {
		return true
	}

	mayReturn := slices.ContainsFunc(w.Cleanup, func(old state.OldHalf) bool { return f.describes(old.Resource) && !old.Retained })
	return f.hasLeft(w.Stack.Name, w.Entries) && !mayReturn
}

// Saved is the state that a state command has given a stack or a nested stack. Entries is nil if it has removed the state.
type Saved struct {
	Stack   addrs.StackRef
	Entries map[string]*state.Resource
}

// Rearranged carries the findings of the resources that have moved among some states, and drops those of the resources that have left
// them. It adds a finding to its new record before it removes it from the old one.
func (s Store) Rearranged(ctx context.Context, states []Saved) error {
	var stacks []addrs.StackRef
	for _, saved := range states {
		if outermost := addrs.Outermost(saved.Stack); !slices.Contains(stacks, outermost) {
			stacks = append(stacks, outermost)
		}
	}
	records, err := parallel.Map(stacks, func(stack addrs.StackRef) (*Record, error) { return s.Of(objectstore.Fresh(ctx), stack) })
	if err != nil {
		return err
	}

	arrivals := map[addrs.StackRef][]Finding{}
	var sources []addrs.StackRef
	for i, stack := range stacks {
		gone := slices.DeleteFunc(cmp.Or(records[i], &Record{}).Findings, func(f Finding) bool { return !f.hasLeftAny(stack, states) })
		for _, f := range gone {
			if to, moved := f.follow(stack, states); moved {
				arrivals[to] = append(arrivals[to], f)
			}
		}
		if len(gone) > 0 || (records[i] != nil && isRemoved(stack, states)) {
			sources = append(sources, stack)
		}
	}

	if err := parallel.Each(stacks, func(stack addrs.StackRef) error { return s.receive(ctx, stack, arrivals[stack]) }); err != nil {
		return err
	}
	return parallel.Each(sources, func(stack addrs.StackRef) error {
		if isRemoved(stack, states) {
			return s.Forget(ctx, stack)
		}
		return s.edit(ctx, stack, func(r *Record) {
			r.Findings = slices.DeleteFunc(r.Findings, func(f Finding) bool { return f.hasLeftAny(stack, states) })
		})
	})
}

func (s Store) receive(ctx context.Context, stack addrs.StackRef, arrivals []Finding) error {
	if len(arrivals) == 0 {
		return nil
	}
	return s.edit(ctx, stack, func(r *Record) {
		for _, f := range arrivals {
			isSame := func(other Finding) bool { return other.Address == f.Address && other.PhysicalID == f.PhysicalID }
			if !slices.ContainsFunc(r.Findings, isSame) {
				r.Findings = append(r.Findings, f)
			}
		}
	})
}

func isRemoved(stack addrs.StackRef, states []Saved) bool {
	return slices.ContainsFunc(states, func(saved Saved) bool { return saved.Stack == stack && saved.Entries == nil })
}

// hasLeftAny is hasLeft for those of some states that belong to the finding's outermost stack.
func (f Finding) hasLeftAny(outermost addrs.StackRef, states []Saved) bool {
	return slices.ContainsFunc(states, func(saved Saved) bool {
		return addrs.Outermost(saved.Stack) == outermost && f.hasLeft(saved.Stack.Name, saved.Entries)
	})
}

// follow gives the finding the address that its resource has among some states, and returns the outermost stack of that.
func (f *Finding) follow(from addrs.StackRef, states []Saved) (to addrs.StackRef, found bool) {
	for _, saved := range states {
		if saved.Stack.Account != from.Account || saved.Stack.Region != from.Region {
			continue
		}

		for _, id := range slices.Sorted(maps.Keys(saved.Entries)) {
			if entry := saved.Entries[id]; f.describes(entry) {
				f.Address = Address{saved.Stack.Name, id}
				f.ConstructPath = entry.ConstructPath()
				return addrs.Outermost(saved.Stack), true
			}
		}
	}
	return to, false
}
