package statecmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/input"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Session is one turn of a task. It is not safe for concurrent use.
type Session struct {
	Request request.Request
	// Planner has the stores and the providers.
	Planner planner.Planner
	Clock   clock.Clock
	// DryRun: no lock is held and no record saved. The kind must not write to AWS.
	DryRun bool
	// Report is for the caller, as JSON. nil keeps that of the turn before.
	Report any

	runner Runner
	header runlog.Header
	file   *file
	opened []*Stack
	memo   any
	again  time.Duration
	// creates is true if this turn may write the first state of a stack.
	creates bool
}

// mostNotes is how many problems of one severity a run keeps: they are in its header, whose size is limited.
const mostNotes = 100

func (s *Session) asked() request.Task { return *cmp.Or(s.Request.Options.Task, &request.Task{}) }

// age is the time since the task began, which does not include a wait for approval.
func (s *Session) age() time.Duration {
	began := s.header.CreatedAt
	if s.runner.Approved != nil {
		began = cmp.Or(s.header.StartedAt, s.Clock.Now())
	}
	return max(s.Clock.Now().Sub(began), 0)
}

// Input reads what the command was given. A member that is not known is refused: it may have been meant to narrow.
func (s *Session) Input(into any) error {
	raw := s.asked().Input
	if len(raw) == 0 {
		return nil
	}
	if err := input.DecodeKnown(raw, into); err != nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Summary: "the input of " + string(s.header.Command) + " can't be read", Detail: err.Error(),
			Next: "Use the release of Slipway that the control plane has.",
		}}
	}
	return nil
}

// Memo fills a value with what it was at the last save of this run, and has it saved with every later one.
func (s *Session) Memo(pointer any) error {
	if s.memo = pointer; len(s.file.Memo) == 0 {
		return nil
	}
	return runstore.Unmarshal(s.file.Memo, pointer)
}

// Again asks for another turn. The locks are kept.
func (s *Session) Again(after time.Duration) { s.again = max(after, time.Second) }

// Note tells the caller of problems, each once. With an error among them the run fails, though its work is saved.
func (s *Session) Note(problems ...diag.Diagnostic) {
	for _, d := range problems {
		room := mostNotes
		if d.Severity == diag.Error {
			room += mostNotes
		}
		if len(s.file.Diagnostics) < room && !slices.Contains(s.file.Diagnostics, d) {
			s.file.Diagnostics = append(s.file.Diagnostics, d)
		}
	}
}

// Partial warns of something that was left undone, and makes the result PARTIAL.
func (s *Session) Partial(d diag.Diagnostic) {
	d.Severity, s.file.Partial = diag.Warning, true
	s.Note(d)
}

// Token is a client token that is the same whenever this run asks with the same parts.
func (s *Session) Token(parts ...string) string {
	return runstore.IdempotencyToken(s.header.RunID, runstore.Digest(parts...), string(s.header.Command), 1)
}

// Stacks opens the stacks of the request, in its order.
func (s *Session) Stacks(ctx context.Context) ([]*Stack, error) {
	var all []*Stack
	for _, asked := range s.Request.Stacks {
		st, err := s.Stack(ctx, asked.StackRef)
		if err != nil {
			return nil, err
		}
		all = append(all, st)
	}
	return all, nil
}

// Stack opens a stack of the request, or one that is nested in one: no others were admitted. An empty account or region is any.
func (s *Session) Stack(ctx context.Context, ref runlog.StackRef) (*Stack, error) {
	st, err := s.Salvage(ctx, ref)
	if err != nil {
		return nil, err
	}
	return st, st.Damage
}

// nesting is what follows the name of a stack in that of a nested one. It becomes a part of keys.
var nesting = lazy.Regexp(`^(~[A-Za-z0-9]+)*$`)

// Salvage is Stack for a kind that can do with a damaged record.
func (s *Session) Salvage(ctx context.Context, ref runlog.StackRef) (*Stack, error) {
	name := ref.Name
	at := slices.IndexFunc(s.Request.Stacks, func(asked request.Stack) bool {
		inner, within := strings.CutPrefix(name, asked.Name)
		return within && nesting().MatchString(inner) && cmp.Or(ref.Account, asked.Account) == asked.Account &&
			state.Region(cmp.Or(ref.Region, asked.Region)) == state.Region(asked.Region)
	})
	if at < 0 {
		return nil, diag.Diagnostics{{Severity: diag.Error, Summary: fmt.Sprintf("stack %q is not part of the run", name), Next: "Name that stack too."}}
	}
	asked := s.Request.Stacks[at]
	if asked.Name != name {
		asked = request.Stack{StackRef: asked.State().Named(name).StackRef, AccountPrefix: asked.AccountPrefix, DisplayName: name, Role: asked.Role}
	}
	if i := slices.IndexFunc(s.opened, func(st *Stack) bool { return st.StackRef == asked.StackRef }); i >= 0 {
		return s.opened[i], nil
	}
	if !slices.Contains(s.file.Held, asked.State()) {
		if err := s.lock(ctx, asked.State()); err != nil {
			return nil, err
		}
	}
	st := &Stack{Stack: asked, session: s, Ledger: &workingstate.State{}}
	if err := st.loadOwn(ctx); err != nil {
		return nil, err
	}
	if err := st.check(ctx); err != nil {
		return nil, err
	}
	s.opened = append(s.opened, st)
	return st, nil
}

// Family is a stack and all that are nested in it and have a record, each before those in it.
func (s *Session) Family(ctx context.Context, st *Stack) ([]*Stack, error) {
	family := []*Stack{st}
	for _, id := range slices.Sorted(maps.Keys(st.Ledger.Record.Resources)) {
		if !IsNested(st.Ledger.Record.Resources[id]) {
			continue
		}
		inner, err := s.Stack(ctx, st.NestedRef(id))
		if err != nil {
			return nil, err
		}
		if inner.Ledger.Stands == nil {
			continue
		}
		more, err := s.Family(ctx, inner)
		if err != nil {
			return nil, err
		}
		family = append(family, more...)
	}
	return family, nil
}

// Families are those of all stacks of the request. One without a record is refused, or passed over.
func (s *Session) Families(ctx context.Context, skipAbsent bool) ([]*Stack, error) {
	asked, err := s.Stacks(ctx)
	if err != nil {
		return nil, err
	}
	var all []*Stack
	for _, st := range asked {
		absent := st.Deployed()
		if absent != nil && skipAbsent {
			continue
		}
		family, err := s.Family(ctx, st)
		if err := cmp.Or(absent, err); err != nil {
			return nil, err
		}
		all = append(all, family...)
	}
	return all, nil
}

// IsNested reports whether a resource is a stack with a record of its own.
func IsNested(r *state.Resource) bool {
	return r.ResourceType == runstore.NestedStack && r.ProvisionedBy != string(provider.RouteCloudControl)
}
