package statecmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Session is one turn of a task. A command uses it to read its input, to open stacks and to report. The command changes the opened stacks
// in memory. Their state is written only when the turn returns nil or calls Checkpoint.
//
// Opening a stack acquires its lock, except in a dry run, and reads its state once per turn. A Session is not safe for concurrent use.
type Session struct {
	Request request.Request
	// Planner has the stores and the providers.
	Planner planner.Planner
	Clock   clock.Clock
	// DryRun is true if the run holds no locks and saves no state. The command must not change anything in AWS.
	DryRun bool
	// Report is sent to the caller as JSON. If it is nil, the report of the previous turn is kept.
	Report any

	runner Runner
	header runlog.Header
	file   *taskFile
	opened []*Stack
	memo   any
	again  time.Duration
	// creates is true if this turn may write the first state of a stack.
	creates bool
	// waiting describes the lock that has ended this turn, if one has.
	waiting *runlog.Waiting
	// began is set if the task belongs to a deployment.
	began time.Time
}

// maxDiagnostics limits the diagnostics that a run keeps, because they are stored in its header, whose size is limited. Errors are still
// added until there are twice as many.
const maxDiagnostics = 100

func (s *Session) taskOptions() request.Task { return *cmp.Or(s.Request.Options.Task, &request.Task{}) }

// age is the time since the task began, which does not include a wait for approval.
func (s *Session) age() time.Duration {
	began := cmp.Or(s.began, s.header.CreatedAt)
	if s.runner.Approved != nil {
		began = cmp.Or(s.header.StartedAt, s.Clock.Now())
	}
	return max(s.Clock.Now().Sub(began), 0)
}

// Input decodes the command's input. It refuses an unknown field, which may have been meant to restrict the command.
func (s *Session) Input(into any) error {
	raw := s.taskOptions().Input
	if len(raw) == 0 {
		return nil
	}
	if err := input.DecodeKnown(raw, into); err != nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_submission", Summary: "the input of " + string(s.header.Command) + " can't be read", Detail: err.Error(),
			Next: "Use the release of Slipway that the control plane has.",
		}}
	}
	return nil
}

// Memo loads the value that this run last saved into pointer, and includes that value in every later save.
func (s *Session) Memo(pointer any) error {
	s.memo = pointer
	if len(s.file.Memo) == 0 {
		return nil
	}
	return runstore.Unmarshal(s.file.Memo, pointer)
}

// Again requests another turn after a delay of at least a second. The run keeps the locks of its stacks.
func (s *Session) Again(after time.Duration) { s.again = max(after, time.Second) }

// Note reports problems to the caller, without duplicates. If one is an error, the run fails, but its work is still saved.
func (s *Session) Note(problems ...diag.Diagnostic) {
	for _, d := range problems {
		room := maxDiagnostics
		if d.Severity == diag.Error {
			room += maxDiagnostics
		}
		if len(s.file.Diagnostics) < room && !slices.Contains(s.file.Diagnostics, d) {
			s.file.Diagnostics = append(s.file.Diagnostics, d)
		}
	}
}

// Partial warns about work that was skipped, and makes the result PARTIAL.
func (s *Session) Partial(d diag.Diagnostic) {
	d.Severity = diag.Warning
	s.file.Partial = true
	s.Note(d)
}

// Token returns a client token that depends only on the run and on parts.
func (s *Session) Token(parts ...string) string {
	return runstore.IdempotencyToken(s.header.RunID, runstore.Digest(parts...), string(s.header.Command), 1)
}

// Stacks opens the stacks of the request, in its order.
func (s *Session) Stacks(ctx context.Context) ([]*Stack, error) {
	var all []*Stack
	for _, requested := range s.Request.Stacks {
		st, err := s.Stack(ctx, requested.StackRef)
		if err != nil {
			return nil, err
		}
		all = append(all, st)
	}
	return all, nil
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

// nestedSuffix matches what follows a stack's name in the name of a nested stack. It is strict because the name is used in S3 keys.
var nestedSuffix = lazy.Regexp(`^(~[A-Za-z0-9]+)*$`)

// StackEvenIfDamaged is like Stack, but a damaged state is not an error. The caller finds it in Stack.Damage.
func (s *Session) StackEvenIfDamaged(ctx context.Context, ref addrs.StackRef) (*Stack, error) {
	name := ref.Name
	at := slices.IndexFunc(s.Request.Stacks, func(requested request.Stack) bool {
		inner, within := strings.CutPrefix(name, requested.Name)
		return within && nestedSuffix().MatchString(inner) && cmp.Or(ref.Account, requested.Account) == requested.Account &&
			partition.Region(cmp.Or(ref.Region, requested.Region)) == partition.Region(requested.Region)
	})
	if at < 0 {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "stack_not_found", Summary: fmt.Sprintf("stack %q is not part of the run", name),
			Next: "Name that stack too.",
		}}
	}
	requested := s.Request.Stacks[at]
	if requested.Name != name {
		requested = request.Stack{StackRef: requested.State().Named(name).StackRef, AccountPrefix: requested.AccountPrefix, DisplayName: name, Role: requested.Role}
	}
	if i := slices.IndexFunc(s.opened, func(st *Stack) bool { return st.StackRef == requested.StackRef }); i >= 0 {
		return s.opened[i], nil
	}
	if !slices.Contains(s.file.Held, requested.State()) {
		if err := s.lock(ctx, requested.State()); err != nil {
			return nil, err
		}
	}
	st := &Stack{Stack: requested, session: s, Working: &workingstate.State{}}
	if err := st.loadOwn(ctx); err != nil {
		return nil, err
	}
	if err := st.check(ctx); err != nil {
		return nil, err
	}
	s.opened = append(s.opened, st)
	return st, nil
}

// Family returns a stack and all of its nested stacks that have state, parents first.
func (s *Session) Family(ctx context.Context, st *Stack) ([]*Stack, error) {
	return familyOf(ctx, st, s.Stack)
}

// familyOf is Family with the function that opens a nested stack.
func familyOf(ctx context.Context, st *Stack, open func(context.Context, addrs.StackRef) (*Stack, error)) ([]*Stack, error) {
	family := []*Stack{st}
	for _, id := range slices.Sorted(maps.Keys(st.Working.Record.Resources)) {
		if !workingstate.IsNested(st.Working.Record.Resources[id]) {
			continue
		}
		inner, err := open(ctx, st.NestedRef(id))
		if err != nil {
			return nil, err
		}
		if inner.RequireDeployed() != nil {
			continue
		}
		more, err := familyOf(ctx, inner, open)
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
	var all []*Stack
	for _, st := range requested {
		absent := st.RequireDeployed()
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
