// Package refactoring lets recorded resources follow their constructs: to another logical ID, into another stack. It changes records
// alone, and all of them as one.
package migrate

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/tasks"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// place is where a record has a resource, or a template wants one.
type place struct {
	stack *statecmd.Stack
	id    string
}

func (p place) String() string { return p.stack.Name + "." + p.id }

func (p place) recorded() *state.Resource { return workingstate.Entry(p.stack.Ledger.Stands, p.id) }

// refactoring is one turn.
type refactoring struct {
	session *statecmd.Session
	roots   []*statecmd.Stack
	// stacks have a record or a template; drafts are those of the latter.
	stacks []*statecmd.Stack
	drafts map[*statecmd.Stack]*Draft
	matcher
}

// Refactor moves what the mapping names, and what can only be one resource that has left its place.
func Refactor(ctx context.Context, s *statecmd.Session) (err error) {
	var in tasks.RefactorInput
	if err := s.Input(&in); err != nil {
		return err
	}
	r := &refactoring{session: s}
	if r.roots, err = s.Stacks(ctx); err != nil {
		return err
	}
	if err := r.draft(ctx, nil); err != nil {
		return err
	}
	if r.mapped, err = r.mapping(in.Moves); err != nil {
		return err
	}
	if !in.Only {
		r.index(r.departed())
	}
	for r.begin() {
		if err := r.draft(ctx, r.claim); err != nil {
			return err
		}
	}
	if err := s.LockOwners(ctx); err != nil {
		return err
	}
	return r.apply(ctx)
}

func (r *refactoring) draft(ctx context.Context, claim func(context.Context, *Draft, *Wanted) (*state.Resource, error)) error {
	r.stacks, r.drafts = nil, map[*statecmd.Stack]*Draft{}
	walk := Walk{Session: r.session, Claim: claim}
	for _, st := range r.roots {
		root, err := walk.Stack(ctx, st)
		if err != nil {
			return err
		}
		for _, d := range root.Family() {
			r.stacks, r.drafts[d.Stack] = append(r.stacks, d.Stack), d
		}
		recorded, err := r.session.Family(ctx, st)
		if err != nil {
			return err
		}
		r.stacks = append(r.stacks, slices.DeleteFunc(recorded, func(st *statecmd.Stack) bool { return r.drafts[st] != nil })...)
	}
	return nil
}

// left reports whether the app is known not to want a recorded resource in its place.
func (r *refactoring) left(p place) bool {
	if d := r.drafts[p.stack]; d != nil {
		return d.Template != nil && d.Wanted[p.id] == nil
	}
	return !slices.ContainsFunc(r.stacks, func(around *statecmd.Stack) bool {
		inside := around.Account == p.stack.Account && around.Region == p.stack.Region && strings.HasPrefix(p.stack.Name, around.Name+"~")
		return inside && r.drafts[around] != nil && r.drafts[around].Template == nil
	})
}

// departed are the resources that a deploy would delete.
func (r *refactoring) departed() (gone []place) {
	for _, st := range r.stacks {
		for _, id := range slices.Sorted(maps.Keys(st.Ledger.Record.Resources)) {
			if p := (place{st, id}); !statecmd.IsNested(p.recorded()) && r.left(p) {
				gone = append(gone, p)
			}
		}
	}
	return gone
}

// claim gives a wanted resource the record of the one that it was.
func (r *refactoring) claim(ctx context.Context, d *Draft, want *Wanted) (*state.Resource, error) {
	from, found := r.match(place{d.Stack, want.LogicalID}, want)
	if !found {
		return nil, nil
	}
	moved := *from.recorded()
	moved.Dependencies = want.Record.Dependencies
	if provider.IsCustom(want.Type) && secrets.HasMask(moved.Attributes) {
		// What reads its secret answer can't be told to be the same under another name: the next deploy asks again.
		moved.UnsettledProperties = []string{"ServiceToken"}
	}
	before, err := d.Places.As(ctx, from.stack.StackRef, from.stack.Ledger.Masked)
	if err != nil {
		return nil, err
	}
	for _, m := range want.Marks {
		_, same, err := before.Unchanged(ctx, from.id, m, &moved)
		if err != nil {
			return nil, err
		}
		if !same {
			delete(want.Digests, secret.Path(m.Path).Key())
		}
	}
	return &moved, nil
}

func (r *refactoring) apply(ctx context.Context) error {
	report := tasks.EditReport{Edits: []tasks.Edit{}}
	for _, m := range r.moves {
		e := DescribeEdit(m.from.stack, tasks.Moved, m.from.id, m.from.recorded())
		e.To = m.to.String()
		if report.Edits = append(report.Edits, EmitEdit(m.from.stack, e)); m.from.stack == m.to.stack {
			m.from.stack.Ledger.Rename(m.from.id, m.to.id)
		} else {
			m.from.stack.Ledger.Forget(m.from.id)
			EmitEdit(m.to.stack, e)
		}
		want := r.drafts[m.to.stack].Wanted[m.to.id]
		if action, _ := diff.Reassess(want.Schema, want.Type, m.from.recorded().Properties, want.Record.Properties); action == diff.ActionReplace {
			r.warn(m.to, "the next deploy would replace "+m.to.id+" all the same", "`slipway diff` shows why.")
		}
	}
	for _, st := range r.stacks {
		if d := r.drafts[st]; d != nil && len(d.Added) > 0 {
			d.Apply(false) // who exports what is for the deploy to change
		}
		if st.Ledger.Changed {
			if err := st.Settled(ctx); err != nil {
				return err
			}
		}
	}
	for _, m := range r.doubts {
		r.warn(m.to, "it is not certain which resource "+m.to.id+" was, so it is left out", "If it was "+m.from.id+", pass --move "+m.from.String()+"="+m.to.String()+".")
	}
	r.session.Report = report
	return nil
}

func (r *refactoring) warn(p place, summary, next string) {
	d := diag.Diagnostic{Severity: diag.Warning, Stack: p.stack.Name, LogicalID: p.id, Summary: summary, Next: next}
	if slices.ContainsFunc(r.roots, func(st *statecmd.Stack) bool { return st.Account != p.stack.Account }) {
		d.Account = p.stack.Account
	}
	r.session.Note(d)
}
