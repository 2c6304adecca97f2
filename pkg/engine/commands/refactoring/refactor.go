package refactoring

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// location is a logical ID in a stack, either in its state or in its template.
type location struct {
	stack *task.Stack
	id    string
}

func (p location) String() string { return p.stack.Name + "." + p.id }

func (p location) recorded() *state.Resource {
	return workingstate.Entry(p.stack.Working.Persisted, p.id)
}

// refactoring is one turn of a refactor.
type refactoring struct {
	session *task.Session
	input   tasks.RefactorInput
	roots   []*task.Stack
	// held lists the stacks of the request from which the refactor may take nothing.
	held []addrs.StackRef
	// stacks lists the stacks that have state or a template. drafts has the drafts of those with a template.
	stacks []*task.Stack
	drafts map[*task.Stack]*draft.Stack
	byRef  map[addrs.StackRef]*task.Stack
	// locators give the resources of each account and region their addresses.
	locators map[addrs.StackRef]moves.Locator
	// ofDeploy is true if a deploy applies the moves. fromFile has those that the app's file names.
	ofDeploy bool
	fromFile map[tasks.Move]bool
	matcher
	followers *followers
	// done are the given moves that this environment has already made.
	done []moves.Use
}

// Refactor moves resources in the state to another logical ID or stack, after their constructs have moved. It applies the moves of the
// mapping, the due ones of the app's file, and those that it can infer with certainty. It changes only state, and changes all stacks
// atomically. Its report also has the stateful resources that a deploy would still drop or create.
func Refactor(ctx context.Context, s *task.Session) error {
	var in tasks.RefactorInput
	if err := s.Input(&in); err != nil {
		return err
	}
	return (&refactoring{session: s}).run(ctx, in)
}

func (r *refactoring) run(ctx context.Context, in tasks.RefactorInput) (err error) {
	s := r.session
	if r.roots, err = s.Stacks(ctx); err != nil {
		return err
	}
	r.input = in
	if in.Write {
		s.Request.Moves.Entries = in.File
	}
	r.holdBack(in)
	if err := s.OpenNested(ctx, r.roots); err != nil {
		return err
	}
	if err := r.draft(ctx, nil); err != nil {
		return err
	}
	r.locators = map[addrs.StackRef]moves.Locator{}
	for at, inventory := range r.inventories() {
		r.locators[at] = moves.NewLocator(inventory.Declared, inventory.Deployed)
	}
	if in.Moves, err = r.addNamed(in.Moves, in.Entries, in.Below); err != nil {
		return err
	}
	if !in.Only {
		if in.Moves, err = r.addDue(ctx, in.Moves); err != nil {
			return err
		}
	}
	if r.mapped, err = r.mapping(in.Moves); err != nil {
		return err
	}
	if err := r.match(ctx, in.Only); err != nil {
		return err
	}
	left := r.remainder()
	report := tasks.EditReport{Edits: []tasks.Edit{}, Remaining: r.describe(left)}
	if !in.Only {
		r.warnOfUndecided()
		if report.OtherStacks, err = r.checkOutside(ctx, left, in.Ignored); err != nil {
			return err
		}
	}
	r.warnOfNestedStacks()
	if in.Write {
		return r.reportEntries(ctx, report)
	}
	r.warnOfPairs()
	if err := s.LockOwners(ctx); err != nil {
		return err
	}
	return r.apply(ctx, report)
}

func (r *refactoring) draft(ctx context.Context, claim func(context.Context, *draft.Stack, *draft.Resource) (*state.Resource, error)) error {
	// A claim looks at other stacks, so the earlier drafts stay until they are replaced.
	if r.drafts == nil {
		r.drafts = map[*task.Stack]*draft.Stack{}
	}
	var stacks []*task.Stack
	walk := draft.Builder{Session: r.session, Sources: r.roots, Claim: claim}
	for _, st := range r.roots {
		if st.TemplateKey != "" { // Otherwise the stack has left the app, or is empty.
			root, err := walk.Stack(ctx, st)
			if err != nil {
				return err
			}
			for _, d := range root.Family() {
				stacks = append(stacks, d.Stack)
				r.drafts[d.Stack] = d
			}
		}
		recorded, err := r.session.Family(ctx, st)
		if err != nil {
			return err
		}
		stacks = append(stacks, slices.DeleteFunc(recorded, func(st *task.Stack) bool { return r.drafts[st] != nil })...)
	}
	r.stacks = stacks
	r.byRef = map[addrs.StackRef]*task.Stack{}
	for _, st := range stacks {
		r.byRef[st.StackRef] = st
	}
	return nil
}

// removedFromApp reports whether the app is known to no longer have a resource at this location.
func (r *refactoring) removedFromApp(p location) bool {
	if d := r.drafts[p.stack]; d != nil {
		return d.Template != nil && d.Wanted[p.id] == nil
	}
	return !slices.ContainsFunc(r.stacks, func(parent *task.Stack) bool {
		inside := parent.Account == p.stack.Account && parent.Region == p.stack.Region && strings.HasPrefix(p.stack.Name, parent.Name+"~")
		return inside && r.drafts[parent] != nil && r.drafts[parent].Template == nil
	})
}

// departed returns the resources that a deploy would delete.
func (r *refactoring) departed() (gone []location) {
	for _, st := range r.stacks {
		for _, id := range slices.Sorted(maps.Keys(st.Working.Record.Resources)) {
			if p := (location{st, id}); !workingstate.IsNested(p.recorded()) && r.removedFromApp(p) {
				gone = append(gone, p)
			}
		}
	}
	return gone
}

// claim returns the entry that a wanted resource had at its old location, or nil if it has no match.
func (r *refactoring) claim(ctx context.Context, d *draft.Stack, want *draft.Resource) (*state.Resource, error) {
	r.drafts[d.Stack] = d
	to := location{d.Stack, want.LogicalID}
	from, found := r.source(to)
	if !found {
		return nil, nil
	}
	r.moves = append(r.moves, move{from, to})
	r.followers.taken[from] = true
	r.followers.note(from, to)
	moved := *from.recorded()
	moved.Dependencies = want.Record.Dependencies
	moved.SetConstructPath(d.PathOf(want))
	if customresource.StackID(&moved) == "" {
		customresource.SetStackID(&moved, customresource.DerivedStackID(from.stack.Account, from.stack.Region, from.stack.Name))
	}
	if provider.IsCustom(want.Type) {
		sealed, err := d.Places.Resealed(ctx, from.stack.StackRef, from.stack.Working.Masked, from.id)
		if err != nil {
			return nil, err
		}
		want.Digests = collections.Merge(want.Digests, sealed)
		lost := sealed == nil && secrets.HasMask(moved.Attributes) // The next deploy has to ask the handler for its secret response.
		if lost || customresource.HandlerChanges(&moved, want.Type, want.Record.Properties) || slices.Contains(want.Unknown, customresource.ServiceToken) {
			customresource.MarkMoved(&moved)
		}
	}
	carryAttributes(d, want, from)
	before, err := d.Places.ForStack(ctx, from.stack.StackRef, collections.Merge(from.stack.Working.Masked, d.MovedAttributes))
	if err != nil {
		return nil, err
	}
	for _, m := range want.Marks {
		_, same, err := before.Unchanged(ctx, from.id, m, &moved)
		if err != nil {
			return nil, err
		}
		if !same {
			delete(want.Digests, jsonvalue.Path(m.Path).Key())
		}
	}
	values, err := d.Places.MovedValues(ctx, from.stack.StackRef, workingstate.SecretsIn(from.stack.Working.Masked, from.id), want.Digests)
	maps.Copy(want.Digests, values)
	return &moved, err
}

// carryAttributes moves the digests of a resource's secret attributes with it. The resources that read such an attribute are drafted
// later, and then keep the value that they have.
func carryAttributes(d *draft.Stack, want *draft.Resource, from location) {
	digests := from.stack.Working.AttributeDigests(from.id)
	maps.Copy(want.Digests, digests)
	d.MovedAttributes = secrets.WithAttributes(d.MovedAttributes, want.LogicalID, digests)
	d.Places.Masked = secrets.WithAttributes(d.Places.Masked, want.LogicalID, digests)
	d.Input.Scope.Secret = d.Places.Scope().Secret
}

func (m move) edit() tasks.Edit {
	e := draft.DescribeEdit(m.from.stack, tasks.Moved, m.from.id, m.from.recorded())
	e.To = m.to.String()
	return e
}

func (r *refactoring) apply(ctx context.Context, report tasks.EditReport) error {
	for _, m := range r.moves {
		e := m.edit()
		e.ToPath = r.declared(m.to).DisplayPath()
		report.Edits = append(report.Edits, e)
		from := m.from.deployed()
		to := r.declared(m.to)
		m.from.stack.EmitMove(e, from, to)
		if m.from.stack == m.to.stack {
			m.from.stack.Working.Rename(m.from.id, m.to.id)
		} else {
			if err := m.requireNoPostponed(); err != nil {
				return err
			}
			m.to.stack.Working.CarryUnstable(m.from.stack.Working, m.from.id)
			m.to.stack.Working.CarryStale(m.from.stack.Working, m.from.id, m.to.id)
			m.from.stack.Working.Forget(m.from.id)
			m.to.stack.EmitMove(e, from, to)
		}
	}
	for _, st := range r.stacks {
		if d := r.drafts[st]; d != nil && len(d.Added) > 0 {
			d.Apply(false) // Only a deploy changes which stack has an export.
		}
		st.LeaveParts(func(id string) bool { return !r.removedFromApp(location{st, id}) })
	}
	if err := parallel.Each(r.stacks, func(st *task.Stack) error { return r.requireIdle(ctx, st) }); err != nil {
		return err
	}
	r.redirectReaders()
	r.carryAssets()
	if err := r.keepInPreview(ctx); err != nil {
		return err
	}
	r.session.Report = report
	return r.record(ctx)
}

func (r *refactoring) warn(code string, p location, summary, next string) {
	d := diag.Diagnostic{Severity: diag.Warning, Code: code, Stack: p.stack.Name, LogicalID: p.id, Summary: summary, Next: next}
	if slices.ContainsFunc(r.roots, func(st *task.Stack) bool { return st.Account != p.stack.Account }) {
		d.Account = p.stack.Account
	}
	r.session.Note(d)
}
