package run

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A deployment applies its due moves with the code of `slipway refactor`, in these steps:
//
//  1. It makes the refactor in memory, and plans from that state. A plan run ends here.
//  2. It passes the gate with that plan, and stores a movesFile.
//  3. It makes the refactor under the locks of its stacks, which changes all states or none.
//  4. It plans again from the saved state, without another approval. The runs of its stacks are bound to the first plan.
//
// The moves stay if the deploy then fails or is rolled back.

// movesFile is slipway/runs/{id}/moves.json. Once it exists, the deployment has passed its gate.
type movesFile struct {
	Version int          `json:"version"`
	Moves   []tasks.Move `json:"moves"`
	// Stacks are those of the refactor.
	Stacks []request.Stack `json:"stacks"`
	// PlanRun is the run whose plan binds the deployment, if any. Seen then has the ETags of the states that the plan began with.
	PlanRun string            `json:"planRun,omitempty"`
	Seen    map[string]string `json:"seen,omitempty"`
	Began   time.Time         `json:"began"`
	// Constructs names what moves, as "OLD to NEW". Counts has the counts of each stack by its ID. Release 0.6.0 has stored neither.
	Constructs []string                      `json:"constructs,omitempty"`
	Counts     map[string]request.MoveCounts `json:"counts,omitempty"`

	// notes are the warnings of the finished refactor.
	notes diag.Diagnostics
}

// dueMoves is what step 1 has found.
type dueMoves struct {
	movesFile
	reuses []moves.Link
	uses   []moves.Use
}

func mayMove(req request.Request) bool {
	return req.Command == runlog.CommandDeploy && req.Moves.MayBeDue()
}

// refactorOf returns the request of a deployment's refactor.
func refactorOf(req request.Request, f movesFile) request.Request {
	if req.Command == runlog.CommandDeploy {
		req.Moves.Prepared = nil // They would turn off the check for unfinished operations.
	}
	req.Command = tasks.Refactor
	req.Of = ""
	req.Stacks = f.Stacks
	req.Options.Lenient = false
	req.Options.Task = &request.Task{Templates: true, Seen: f.Seen}
	return req
}

// draftMoves is step 1. It makes the planner start from the moved state, and adds to the request what the moves need and change.
func (e deploymentRun) draftMoves(ctx context.Context, h runlog.Header, req *request.Request, planning *planner.Planner) (dueMoves, error) {
	if !req.Moves.MayBeDue() {
		return dueMoves{}, nil
	}
	due, err := e.draft(planning.Reads.In(ctx), h, req, planning)
	if err == nil {
		return due, nil
	}
	planning.Moves.Refused, err = runstore.AsDiagnostics(err)
	return dueMoves{}, err
}

func (e deploymentRun) draft(ctx context.Context, h runlog.Header, req *request.Request, planning *planner.Planner) (due dueMoves, err error) {
	var found planner.DueMoves
	if !planner.Reverts(*req) {
		if found, err = e.Commands.FindDueMoves(ctx, e.states(), *req); err != nil || found.Refused != nil {
			return due, cmp.Or(err, found.Refused.Err())
		}
	}
	due.reuses = found.Reuses
	due.uses = found.Uses
	list := slices.Concat(req.Moves.Prepared, found.Moves)
	if len(list) == 0 {
		return due, nil
	}
	sources, err := e.sourcesOutside(ctx, *req, list)
	if err != nil {
		return due, err
	}
	due.Stacks = slices.Concat(req.Stacks, sources)
	var made planner.MovePlan
	drafted, err := e.taskRunner().Draft(ctx, h, refactorOf(*req, due.movesFile), func(ctx context.Context, s *task.Session) (err error) {
		made, err = e.Commands.Move(ctx, s, list)
		return err
	})
	if err != nil || len(made.Moves) == 0 {
		return due, err
	}
	due.Moves = list
	due.Constructs = collections.Map(planner.MovedConstructs(made.Moves), describeMoved)
	due.Seen = drafted.Seen
	planning.Moves = made
	planning.States = drafted.States
	planning.Facts.States = drafted.States
	planning.Identities.States = drafted.States
	planning.Journal.States = drafted.States
	planning.Exports.States = drafted.States
	req.Stacks = withMoved(req.Stacks, drafted.Moved)
	req.Moves.Sources = sources
	req.DemandMoveApprovals(movingStacks(made.Moves))
	return due, nil
}

// sourcesOutside returns the stacks that give a resource to a deployment without being one of its own. They get the role of the target.
func (e deploymentRun) sourcesOutside(ctx context.Context, req request.Request, list []tasks.Move) (sources []request.Stack, _ error) {
	known := map[addrs.StackRef]request.Stack{}
	for _, s := range req.Stacks {
		known[s.StackRef] = s
	}
	for _, m := range list {
		stackOf := func(address string) addrs.StackRef {
			return addrs.StackRef{Account: m.Account, Region: m.Region, Name: moves.Named(address).Address().Stack}
		}
		ref := stackOf(m.From)
		if _, has := known[ref]; has {
			continue
		}
		at, err := e.states().Locate(ctx, ref, req.Options.StateAccount)
		if err != nil {
			return nil, err
		}
		known[ref] = request.Stack{StackRef: ref, AccountPrefix: at.AccountPrefix, DisplayName: ref.Name, Role: known[stackOf(m.To)].Role}
		sources = append(sources, known[ref])
	}
	return sources, nil
}

func withMoved(stacks []request.Stack, moved map[string]request.Moved) []request.Stack {
	return collections.Map(stacks, func(s request.Stack) request.Stack {
		if etags, changed := moved[runstore.StackID(s.StackRef)]; changed {
			s.Moved = &etags
		}
		return s
	})
}

// movingStacks returns the outermost stacks that the moves take resources from or give resources to.
func movingStacks(made []planner.Move) map[addrs.StackRef]bool {
	moving := map[addrs.StackRef]bool{}
	for _, m := range made {
		for _, ref := range []addrs.StackRef{m.Source(), m.Target()} {
			ref.Name = state.OutermostStack(ref.Name)
			moving[ref] = true
		}
	}
	return moving
}

// recordEntries stores what a deployment's app shows about the entries of its stacks, such as that it has both addresses of one.
func (e deploymentRun) recordEntries(ctx context.Context, due dueMoves) error {
	reuses := map[addrs.StackRef][]moves.Reuse{}
	for _, l := range due.reuses {
		reuses[l.Source()] = append(reuses[l.Source()], l.Reuse())
	}
	uses := map[addrs.StackRef][]moves.Use{}
	for _, u := range due.uses {
		uses[u.Stack] = append(uses[u.Stack], u)
	}
	stacks := slices.AppendSeq(slices.Collect(maps.Keys(reuses)), maps.Keys(uses))
	slices.SortFunc(stacks, stackgroup.Compare)
	for _, stack := range slices.Compact(stacks) {
		err := e.states().UpdateMoves(ctx, stack, func(h *moves.History) {
			for _, r := range reuses[stack] {
				h.AddReuse(r)
			}
			h.Learn(uses[stack])
		})
		if awscall.Code(err) == "AccessDenied" {
			e.logger().WarnContext(ctx, "a later deploy may be refused, because s3:PutObject is denied", "error", err)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// beginMoves is the rest of step 2, and goes on with step 3. req has passed the gate with the plans, and stored is the request as it is stored.
func (e deploymentRun) beginMoves(ctx context.Context, h runlog.Header, stored, req request.Request, plans []*planner.Stack, due dueMoves) (step.Step, error) {
	refused, err := e.planner().CheckMovesShown(ctx, req, plans)
	if err == nil && refused == nil {
		refused, err = e.enterPreview(ctx, req)
	}
	if err != nil {
		return step.Step{}, err
	}
	if refused != nil {
		return e.refuse(ctx, h, refused)
	}
	f := due.movesFile
	f.Version = runstore.Version
	f.Counts = planner.CountMoves(plans)
	f.Began = e.Clock.Now().UTC()
	if f.PlanRun = req.PlanRun; f.PlanRun == "" {
		f.Seen = nil // The run may wait for a lock, and then starts from what it finds.
	}
	if err := runstore.PutOnce(ctx, e.Objects, layout.DueMoves.Key(h.RunID), &f); err != nil {
		return step.Step{}, err
	}
	return e.makePlan(ctx, h, stored)
}

// enterPreview adds the stacks that get their first state from a move to their preview, so that they expire with it in any case.
func (e deploymentRun) enterPreview(ctx context.Context, req request.Request) (diag.Diagnostics, error) {
	for _, s := range req.Stacks {
		if !req.Options.Group.Preview || s.Moved == nil || s.Moved.Before != "" {
			continue
		}
		own := req
		own.Stacks = []request.Stack{s}
		if refused, err := e.enterGroup(ctx, own); err != nil || refused.HasErrors() {
			return refused, err
		}
	}
	return nil, nil
}

// applyMoves is step 3. It returns nothing unless the deployment has begun its moves. It returns a step if they wait or have failed.
// Otherwise it prepares the request for step 4.
func (e deploymentRun) applyMoves(ctx context.Context, h *runlog.Header, req *request.Request) (*movesFile, *step.Step, error) {
	if !mayMove(*req) {
		return nil, nil, nil
	}
	var f movesFile
	if err := runstore.Get(ctx, e.Objects, layout.DueMoves.Key(h.RunID), &f); runstore.IsAbsent(err) {
		return nil, nil, nil
	} else if err != nil {
		return nil, nil, err
	}
	if err := e.copyReviews(ctx, h); err != nil {
		return nil, nil, err
	}
	kind := task.WaitingForMacros(func(ctx context.Context, s *task.Session) error {
		_, err := e.Commands.Move(ctx, s, f.Moves)
		return err
	})
	kind.Creates = true
	out, err := e.taskRunner().TurnOfDeployment(ctx, *h, refactorOf(*req, f), kind, f.Began)
	switch {
	case err != nil:
		return nil, nil, err
	case out.Again != nil:
		return nil, out.Again, e.returnCapacity(ctx, h.RunID)
	case out.Problems.HasErrors():
		held, err := e.refuseAtGate(ctx, out.Header, out.Problems)
		return nil, held, err
	}
	*h = out.Header
	req.Stacks = withMoved(req.Stacks, out.Moved)
	for _, s := range req.Stacks {
		if s.Moved != nil {
			s.Moved.Counts = f.Counts[runstore.StackID(s.StackRef)]
		}
	}
	req.ShowPlan = false
	f.notes = append(slices.DeleteFunc(out.Problems, func(d diag.Diagnostic) bool { return d.Code != codes.MovesNotRecorded }), f.note())
	return &f, nil, nil
}

// maxNotedMoves limits how many moves a run's warning names.
const maxNotedMoves = 10

func describeMoved(c moves.Construct) string {
	text := c.From.String() + " to " + c.To.String()
	if len(c.Members) > 1 {
		text += " (" + texts.Plural(len(c.Members), "resource") + ")"
	}
	return text
}

// note says what has moved, because that stays if the deploy fails.
func (f *movesFile) note() diag.Diagnostic {
	pairs := f.Constructs
	if len(pairs) == 0 {
		pairs = collections.Map(f.Moves, func(m tasks.Move) string { return m.From + " to " + m.To })
	}
	return diag.Diagnostic{
		Severity: diag.Warning, Code: codes.ResourcesMoved, Summary: "the deploy has moved " + texts.FirstFew(pairs, maxNotedMoves),
		Detail: "a rollback does not move them back",
	}
}

// warnings returns what a run reports about its moves. f may be nil.
func (f *movesFile) warnings() diag.Diagnostics {
	if f == nil {
		return nil
	}
	return f.notes
}

// endMoves completes or abandons the moves of a deployment that is about to be closed.
func (e deploymentRun) endMoves(ctx context.Context, h runlog.Header, req request.Request) error {
	if !mayMove(req) {
		return nil
	}
	return e.taskRunner().EndInDeployment(ctx, h)
}

// noteDeadMoves adds the warning about its moves to a deployment that has died after it had begun them, and before it had opened. Call it
// after endMoves.
func (e deploymentRun) noteDeadMoves(ctx context.Context, h *runlog.Header) error {
	noted := slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Code == codes.ResourcesMoved })
	if noted || h.Command != runlog.CommandDeploy {
		return nil
	}

	var f movesFile
	err := runstore.Get(ctx, e.Objects, layout.DueMoves.Key(h.RunID), &f)
	if runstore.IsAbsent(err) {
		return nil
	}
	if err != nil {
		return err
	}

	moved, err := e.taskRunner().SavedInDeployment(ctx, *h)
	if moved {
		h.Diagnostics = append(h.Diagnostics, f.note())
	}
	return err
}
