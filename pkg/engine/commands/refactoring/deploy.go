package refactoring

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// ForDeploy is Refactor for the given moves of a deploy, and for the parts that follow them. It returns all that it has moved.
func ForDeploy(ctx context.Context, s *task.Session, due []tasks.Move) (planner.MovePlan, error) {
	r := &refactoring{session: s, ofDeploy: true, fromFile: collections.Set(due)}
	if err := r.run(ctx, tasks.RefactorInput{Moves: due, Only: true}); err != nil {
		return planner.MovePlan{}, err
	}
	if err := r.checkRights(ctx); err != nil {
		return planner.MovePlan{}, err
	}

	made := planner.MovePlan{AddedOutputs: map[addrs.StackRef][]string{}}
	for st, d := range r.drafts {
		made.AddedOutputs[st.StackRef] = d.AddedOutputs
	}
	made.Moves = collections.Map(r.moves, func(m move) planner.Move {
		return planner.Move{
			Account: m.to.stack.Account, Region: m.to.stack.Region, From: m.from.deployed(), To: r.arrival(m),
			PhysicalID: m.from.recorded().PhysicalID,
		}
	})
	return made, nil
}

func (p location) resource(entry *state.Resource) moves.Resource {
	return moves.Resource{Stack: p.stack.Name, LogicalID: p.id, Type: entry.ResourceType, Path: entry.ConstructPath()}
}

func (r *refactoring) arrival(m move) moves.Resource {
	return m.to.resource(r.drafts[m.to.stack].Added[m.to.id])
}

// addDue adds the due moves of the app's file to those that the user has given, as far as the refactor has their stacks. The deploy
// reports what is wrong with the others.
func (r *refactoring) addDue(ctx context.Context, given []tasks.Move) ([]tasks.Move, error) {
	due, err := FindDue(ctx, r.session.Planner.States, r.session.Request)
	r.fromFile = map[tasks.Move]bool{}
	named := map[string]bool{}
	for _, m := range given {
		named[m.From] = true
		named[m.To] = true
	}
	for _, m := range due.Moves {
		if _, missing := r.find(m, m.From); missing == nil && !named[m.From] && !named[m.To] {
			given = append(given, m)
			r.fromFile[m] = true
		}
	}
	return given, err
}

// isUncreated reports whether a stack's template is known, and creates nothing at a location. That is so under a false condition.
func (r *refactoring) isUncreated(p location) bool {
	d := r.drafts[p.stack]
	return d != nil && d.Template != nil && d.Wanted[p.id] == nil
}

// requireIdle refuses to change a stack on whose state an unfinished operation relies. The plan for a rollout's approvers leaves that
// check to the run that moves the resources.
func (r *refactoring) requireIdle(ctx context.Context, st *task.Stack) error {
	if !st.Working.Changed || len(r.session.Request.Moves.Prepared) > 0 {
		return nil
	}
	err := st.RequireIdle(ctx)
	if r.ofDeploy && err != nil && diag.From(err)[0].Code == codes.RollbackPending {
		pending := diag.From(err)
		pending[0].Detail = "a move is pending, and a later rollback would look for the resources at their old addresses"
		pending[0] = pending[0].WithNext("Run ", diag.Slipway("rollback").On(addrs.Outermost(st.StackRef)), ", or first deploy a commit without the move.")
		return pending
	}
	return err
}

// requireNoPostponed refuses to move a service out of a stack whose postponed deletes wait for it. That stack would no longer know of the
// service, and would delete what the old tasks use.
func (m move) requireNoPostponed() error {
	st := m.from.stack
	waiting := st.Working.PostponedFor(m.from.id)
	if len(waiting) == 0 {
		return nil
	}
	return st.Refusal(codes.DeletePostponed, m.from.id, "the resource can't leave its stack while the delete of "+strings.Join(waiting, ", ")+" waits for it",
		"First deploy a commit without the move, with ", diag.Slipway("deploy").On(addrs.Outermost(st.StackRef)).Flags("--full-wait"), ".")
}

// carryAssets notes in each outermost stack whose assets it has gained. A control plane then does not judge their publishers again.
// A new stack also keeps the asset storage of cdk bootstrap if a source does.
func (r *refactoring) carryAssets() {
	roots := map[addrs.StackRef]*task.Stack{}
	for _, st := range r.roots {
		roots[st.StackRef] = st
	}
	rootOf := func(p location) *task.Stack {
		return roots[addrs.StackRef{Account: p.stack.Account, Region: p.stack.Region, Name: state.OutermostStack(p.stack.Name)}]
	}
	for _, m := range r.moves {
		from := rootOf(m.from)
		to := rootOf(m.to)
		if to.Working.Persisted == nil && (to.CDKStorage || stackstate.KeepsCDKStorage(from.Generation)) {
			draft.KeepCDKStorage(to)
		}
		use := m.from.stack.Working.Sidecar.Assets
		if from == to || use == nil || len(use.Resources[m.from.id]) == 0 {
			continue
		}
		to.Generation = workingstate.WithMovedAssets(to.Generation, use.Resources[m.from.id], from.StackRef)
		to.Working.Changed = true
	}
}

// record remembers the moves under their sources, and under the other addresses of their chains in the app's file.
func (r *refactoring) record(ctx context.Context) error {
	req := r.session.Request
	own := collections.Set(collections.Map(r.roots, func(st *task.Stack) addrs.StackRef { return st.StackRef }))
	resolution := req.Moves.Resolve()
	preview := r.concernsPreview()
	earlier := func(m move) (addresses []moves.Address) {
		target := m.to.stack.StackRef
		target.Name = state.OutermostStack(target.Name)
		to := r.arrival(m)
		links := slices.DeleteFunc(slices.Clone(req.Moves.Links), func(l moves.Link) bool { return l.Target() != target || l.To.String() != to.String() })
		if m.from.risksData() { // The history would otherwise grow with each entry for each resource.
			links = append(links, resolution.LinksTo(target, to, true)...)
		}
		for _, l := range links {
			// A record makes deploys fail, so it needs the right to move that stack's resources.
			foreign := preview || l.Left == moves.ByPath || req.Moves.RightsFor(l.Source()).Denied != nil
			if own[l.Source()] || !foreign {
				addresses = append(addresses, l.From)
			}
		}
		return addresses
	}
	return r.session.RecordMoves(ctx, collections.Map(r.moves, func(m move) task.Moved {
		return task.Moved{
			Place: m.to.stack.StackRef, To: r.arrival(m), Entry: m.from.recorded(),
			Earlier: append(earlier(m), m.from.deployed().Address()),
		}
	}))
}
