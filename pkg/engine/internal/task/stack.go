package task

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/observer"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Stack is a stack that a task has opened. Changes to its fields take effect with the session's next save.
type Stack struct {
	request.Stack
	// Working is the stack's working state. Its Record, Masked and Cleanup are saved if it marks them as changed.
	Working *workingstate.State
	// Generation is what the sidecar will store about the state.
	Generation state.Generation
	// Remove makes the next save delete the state and the files that belong to it.
	Remove bool
	// Damage is the reason why the state or the sidecar can't be read. Working lacks what the damaged file has.
	Damage error
	// Schemas has the schemas that the task has read from the registry of the stack's account.
	Schemas schema.Registered

	session *Session
	events  []runlog.Event
	// SidecarDamage is set with Damage if the sidecar is damaged. Such a stack can be removed, but not saved.
	SidecarDamage error
}

// Files returns the stack's files in the state bucket.
func (st *Stack) Files() stackstate.Files { return st.session.Planner.States.Of(st.State()) }

// NestedRef returns the identity of the nested stack with the given logical ID.
func (st *Stack) NestedRef(logicalID string) addrs.StackRef {
	return nested.RefOf(st.StackRef, logicalID)
}

// loadOwn loads the stack's state. If that is the state of another account's stack, it returns that account. It changes only st.
func (st *Stack) loadOwn(ctx context.Context) (occupant string, err error) {
	if err := st.load(ctx); err != nil {
		return "", err
	}

	s := st.session
	l := st.Working
	if st.Name != state.OutermostStack(st.Name) && l.Sidecar.Next.Account == "" {
		return "", nil // a nested stack belongs to its parent's account
	}
	occupant, err = st.Files().Occupant(ctx, l.Persisted, l.Sidecar, s.Request.Options.StateAccount)
	if err != nil || occupant != "" || s.DryRun {
		return occupant, err
	}
	return "", st.Files().Confirm(ctx, l.StateETag+l.SidecarETag != "")
}

// avoid deals with the occupant that loadOwn has found, if any. If an earlier release stored another account's stack under the key of a
// stack of the bucket's own account, a task that creates state moves it away. Any other task gets an empty address.
func (st *Stack) avoid(ctx context.Context, occupant string) (err error) {
	s := st.session
	outermost := st.Name == state.OutermostStack(st.Name)
	switch {
	case occupant == "":
		return nil
	case st.Account != s.Planner.States.Account() || s.creates && !outermost:
		return st.Files().Occupied(occupant)
	case s.creates:
		if s.header, err = s.runner.Mover.MakeRoom(ctx, s.header, st.StackRef, occupant); err != nil {
			return err
		}
	default:
		st.AccountPrefix = true
	}
	return st.load(ctx)
}

func (st *Stack) load(ctx context.Context) error {
	l, err := workingstate.Load(st.Files().AheadOfLoad(ctx), st.Files())
	st.Damage = nil
	st.SidecarDamage = nil
	if state.IsDamaged(err) {
		st.Damage = err
		l, err = workingstate.Blank(ctx, st.Files())
	}
	if state.IsDamaged(err) { // Blank reads only the sidecar.
		st.SidecarDamage = err
		l, err = workingstate.WithoutSidecar(ctx, st.Files())
	}
	if err != nil {
		return err
	}
	*st.Working, st.Remove = *l, false
	st.Generation = *cmp.Or(l.Generation, &state.Generation{})
	st.Generation.Account = st.Account
	return nil
}

// onlyInBucket are the commands that send no request to a stack's account, which may have been closed.
var onlyInBucket = []runlog.Command{tasks.StateRemove, tasks.StateVersions, tasks.StateRestore}

// check refuses a stack whose role can't be assumed, or whose state has changed since the dry run. The commands of
// onlyInBucket need no role.
func (st *Stack) check(ctx context.Context) error {
	s := st.session
	key := runstore.StackID(st.StackRef)
	etag := st.Working.StateETag
	if h := st.Working.Persisted.Handover(); h != nil && s.Request.Command == tasks.DriftRevert {
		return h.Refusal(st.String(), diag.Error) // The resources may belong to CloudFormation.
	}
	if _, checked := s.file.Report.Seen[key]; checked {
		return nil
	}
	if was, shown := s.taskOptions().Seen[key]; shown && was != etag {
		return st.Refusal(codes.StalePlan, "", "the state of stack "+st.Name+" has changed since it was shown", "Run the command again.")
	}
	if s.Planner.Roles != nil && !slices.Contains(onlyInBucket, s.Request.Command) {
		problem, err := s.Planner.Roles.Check(st.Context(ctx), st.Account)
		if err != nil {
			return err
		}
		if problem != nil {
			refusal := *problem
			refusal.Account = st.Account // Stacks of several accounts may have this name.
			return diag.Diagnostics{refusal}.InStack(st.Name)
		}
	}
	if s.file.Report.Seen == nil {
		s.file.Report.Seen = map[string]string{}
	}
	s.file.Report.Seen[key] = etag
	return nil
}

// Refusal returns an error about the stack or, if id is not empty, about one of its resources. next has the parts of diag.Say.
func (st *Stack) Refusal(code, id, summary string, next ...any) diag.Diagnostics {
	return diag.Diagnostics{{Severity: diag.Error, Code: code, Stack: st.Name, LogicalID: id, Summary: summary}}.WithNext(next...)
}

// Context returns the context for AWS requests on behalf of the stack.
func (st *Stack) Context(ctx context.Context) context.Context {
	return st.Acting(ctx, st.session.header.RunID)
}

// Begin gives a new state its format version, its instance ID and its parent.
func (st *Stack) Begin(ctx context.Context) error {
	stackID, err := st.session.Planner.Identities.Identify(ctx, st.State(), st.Working.Persisted, st.session.Request.Options.StateFormat)
	if err != nil {
		return err
	}
	if i := strings.LastIndexByte(st.Name, '~'); i >= 0 {
		stackID.Parent = st.Name[:i]
		stackID.LogicalID = st.Name[i+1:]
	}
	stackID.Begin(st.Working)
	return nil
}

// RequireDeployed returns an error if the stack has no state.
func (st *Stack) RequireDeployed() error {
	if st.Working.Persisted != nil || st.Damage != nil {
		return nil
	}
	return st.Refusal(codes.StackNotFound, "", fmt.Sprintf("no state of stack %q in %s of account %s", st.Name, st.Region, st.Account),
		diag.Slipway("state list"), " shows the stacks that have been deployed.")
}

// Observer returns the reader of the stack's live resources. Its methods need the result of Context.
func (st *Stack) Observer() observer.Stack {
	p := st.session.Planner
	return observer.Stack{StackRef: st.StackRef, Clock: st.session.Clock, Providers: p.Providers, Schemas: st.Schemas, Redactor: p.Sealing.RedactorFor}
}

// Call returns the provider of a resource in the state, and a request for that resource. The provider's responses are not redacted.
func (st *Stack) Call(id string, r *state.Resource) (provider.Provider, provider.Request, error) {
	return st.Observer().Call(id, r, nil)
}

// Redactor returns a redactor for the secrets of a resource in the state. It is safe for concurrent use.
func (st *Stack) Redactor(ctx context.Context, r *state.Resource) secrets.Redactor {
	return st.session.Planner.Sealing.RedactorFor(st.Context(ctx), r)
}

// Read reads a live resource, and redacts the values that are secret in its state. also names properties to read although the template does
// not set them. It is safe for concurrent use.
func (st *Stack) Read(ctx context.Context, id string, r *state.Resource, also ...string) (provider.Snapshot, error) {
	return st.Observer().Read(st.Context(ctx), id, r, also...)
}

// Emit queues an event for the stack's run. The next save writes it. If the user requested a dry run, the event is dropped.
func (st *Stack) Emit(ev runlog.Event) {
	if !st.session.taskOptions().DryRun {
		ev.Time = st.session.Clock.Now().UTC()
		st.events = append(st.events, ev)
	}
}
