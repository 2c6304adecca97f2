package statecmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/tasks"
	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Stack is a stack that a task has opened.
type Stack struct {
	request.Stack
	// Ledger has the record. Its Record, Masked and Cleanup are saved when it says that they have changed.
	Ledger *workingstate.State
	// Generation is what the sidecar will say of the record.
	Generation state.Generation
	// Remove has the record deleted, with all that stands beside it.
	Remove bool
	// Damage is why the record can't be read. The ledger is empty then.
	Damage error

	session *Session
	told    []runlog.Event
}

// Files returns the stack's files in the state bucket.
func (st *Stack) Files() stackstate.Files { return st.session.Planner.States.Of(st.State()) }

// NestedRef returns the identity of the nested stack that one of its resources is.
func (st *Stack) NestedRef(logicalID string) runlog.StackRef {
	return nested.RefOf(st.StackRef, logicalID)
}

// loadOwn loads the stack's state and makes sure that it is not another account's. If an earlier release stored another account's stack
// under the key of a stack of the bucket's own account, a task that creates state moves it away. Any other task gets an empty address.
func (st *Stack) loadOwn(ctx context.Context) error {
	if err := st.load(ctx); err != nil {
		return err
	}
	s, l, outermost := st.session, st.Ledger, st.Name == state.OutermostStack(st.Name)
	if !outermost && l.Sidecar.Next.Account == "" {
		return nil // a nested stack belongs to its parent's account
	}
	occupant, err := st.Files().Occupant(ctx, l.Stands, l.Sidecar, s.Request.Options.StateAccount)
	switch {
	case err != nil:
		return err
	case occupant == "" && s.DryRun:
		return nil
	case occupant == "":
		return st.Files().Confirm(ctx, l.StateETag+l.SidecarETag != "")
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
	l, err := workingstate.Load(ctx, st.Files())
	if st.Damage = nil; state.IsDamaged(err) {
		st.Damage = err
		l, err = workingstate.Blank(ctx, st.Files())
	}
	if err != nil {
		return err
	}
	*st.Ledger, st.Remove = *l, false
	st.Generation = *cmp.Or(l.Generation, &state.Generation{})
	st.Generation.Account = st.Account
	return nil
}

// check refuses a stack whose role can't be assumed, and one that has changed since the dry run.
func (st *Stack) check(ctx context.Context) error {
	s, key, etag := st.session, runstore.StackID(st.StackRef), st.Ledger.StateETag
	if h := st.Ledger.Stands.Handover(); h != nil && s.Request.Command == tasks.DriftRevert {
		return h.Refusal(st.Name, diag.Error) // the resources may be CloudFormation's
	}
	if _, checked := s.file.Report.Seen[key]; checked {
		return nil
	}
	if was, shown := s.asked().Seen[key]; shown && was != etag {
		return st.Refusal("", "the state of stack "+st.Name+" has changed since it was shown", "Run the command again.")
	}
	if s.Planner.Roles != nil {
		problem, err := s.Planner.Roles.Check(st.Context(ctx), st.Account)
		if err != nil {
			return err
		}
		if problem != nil {
			return diag.Diagnostics{*problem}.InStack(st.Name)
		}
	}
	if s.file.Report.Seen == nil {
		s.file.Report.Seen = map[string]string{}
	}
	s.file.Report.Seen[key] = etag
	return nil
}

// Refusal is an error about the stack, or about one of its resources.
func (st *Stack) Refusal(id, summary, next string) diag.Diagnostics {
	return diag.Diagnostics{{Severity: diag.Error, Stack: st.Name, LogicalID: id, Summary: summary, Next: next}}
}

// Context is that of calls to AWS for the stack.
func (st *Stack) Context(ctx context.Context) context.Context {
	return st.Acting(ctx, st.session.header.RunID)
}

// Begin gives a record that is new its version, its instance id and its parent.
func (st *Stack) Begin(ctx context.Context) error {
	who, err := st.session.Planner.Identities.Identify(ctx, st.State(), st.Ledger.Stands, st.session.Request.Options.StateFormat)
	if err != nil {
		return err
	}
	if i := strings.LastIndexByte(st.Name, '~'); i >= 0 {
		who.Parent, who.LogicalID = st.Name[:i], st.Name[i+1:]
	}
	who.Begin(st.Ledger)
	return nil
}

// Deployed refuses a stack without a record.
func (st *Stack) Deployed() error {
	if st.Ledger.Stands != nil || st.Damage != nil {
		return nil
	}
	return st.Refusal("", fmt.Sprintf("no state of stack %q in %s of account %s", st.Name, st.Region, st.Account), "`slipway state list` shows the stacks that have been deployed.")
}

// Settled refuses a stack in the midst of something that relies on its record as it is.
func (st *Stack) Settled(ctx context.Context) error {
	if h := st.Ledger.Stands.Handover(); h != nil {
		return h.Refusal(st.Name, diag.Error)
	}
	moving, err := st.Files().Refactoring(ctx)
	if err != nil {
		return err
	}
	if moving || len(st.Ledger.Record.Moves()) > 0 {
		return st.Refusal("", "resources of stack "+st.Name+" are being moved to or from another stack", "Run cdkd refactor again: it finishes the move.")
	}
	j, _, err := st.Files().LoadJournal(ctx)
	if state.IsNotFound(err) {
		return nil
	}
	if err != nil || !slices.ContainsFunc(j.Segments, func(seg state.Segment) bool { return len(seg.Operations) > 0 }) {
		return err
	}
	return st.Refusal("", "a deploy of stack "+st.Name+" has failed and was not rolled back", "Deploy it again, or run `slipway rollback "+state.OutermostStack(st.Name)+"`.")
}

// Call returns the provider of a recorded resource, and a request about it. What the provider answers is not masked.
func (st *Stack) Call(id string, r *state.Resource) (provider.Provider, provider.Request, error) {
	p, _, err := st.session.Planner.Providers.For(r.ResourceType, provider.Route(r.ProvisionedBy), nil)
	if err != nil {
		err = &provider.Error{Kind: provider.KindUnsupported, Message: err.Error()}
	}
	return p, provider.Request{
		Stack: st.Name, Region: st.Region, Account: st.Account, LogicalID: id, Type: r.ResourceType,
		PhysicalID: r.PhysicalID, Previous: r.Properties, Attributes: r.Attributes,
	}, err
}

// Veil knows the secrets of a recorded resource. It is safe for concurrent use.
func (st *Stack) Veil(ctx context.Context, r *state.Resource) secrets.Redactor {
	return st.session.Planner.Sealing.Veil(st.Context(ctx), r)
}

// Read reads a live resource, masked where its state has secrets. also names properties to read although the template does not set
// them. It is safe for concurrent use.
func (st *Stack) Read(ctx context.Context, id string, r *state.Resource, also ...string) (provider.Snapshot, error) {
	p, req, err := st.Call(id, r)
	if err != nil {
		return provider.Snapshot{}, err
	}
	req.AlsoRead = also
	if len(r.Properties) == 0 {
		// A provider reads all there is of a resource that it is told nothing of. Its deploy has known the generated name.
		req.Previous = maps.Clone(r.ObservedProperties)
		maps.DeleteFunc(req.Previous, func(name string, _ any) bool { return !slices.Contains(req.Schema().CreateOnly, name) })
	}
	found, err := p.Read(st.Context(ctx), req)
	veil := st.Veil(ctx, r)
	found.Properties, found.Attributes = veil.Properties(found.Properties), veil.Attributes(found.Attributes)
	return found, veil.Failure(err)
}

// Tell adds an event to the stack's story, with the next save. A dry run that was asked for tells nothing.
func (st *Stack) Tell(ev runlog.Event) {
	if !st.session.asked().DryRun {
		ev.Time = st.session.Clock.Now().UTC()
		st.told = append(st.told, ev)
	}
}
