package run

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// proceedFor is how long an invocation of the planner keeps beginning further steps. A step that begins later gets an invocation of its
// own, so that it has all of the function's time.
const proceedFor = 20 * time.Second

// maxEnds limits how often one invocation passes through the end of an inline run. The last steps of a deployment have no time limit, so a
// deployment whose header can no longer be written, as after a takeover, would otherwise repeat its last decision forever.
const maxEnds = 5

// proceeded is the planner's response to admit, open, next and close.
type proceeded struct {
	step.Step
	// Stack is the stack of the step's run, for people who look at the execution. It is empty for a deployment.
	Stack string `json:"stack,omitempty"`
	// Result is the result of the run, if the step is its last one.
	Result string `json:"result,omitempty"`
	// Closed lists the runs that have ended in this invocation.
	Closed []Ended `json:"closed,omitempty"`
}

// invocation is what one step of the planner passes to the next one in the same invocation.
type invocation struct {
	// header is the header that the last step has written. The next step need not read it, because its own writes are conditional.
	header *runlog.Header
	// planned is the deployment's plan of its only stack.
	planned *planner.Stack
	// reads has the objects that the deployment's plan has read.
	reads *planner.Reads
	// unchanged has the deployment's plans of the stacks that have nothing to do and need no second plan, by the ID of their runs.
	unchanged map[string]*planner.Stack
	// base is the context with which each step begins. prefetched has those of the steps whose reads have started early.
	base       context.Context
	prefetched map[stepID]context.Context
	// background has the work that no step waits for. The invocation does, because Lambda may freeze the process afterwards.
	background sync.WaitGroup
}

type invocationKey struct{}

// invocationOf returns the invocation that takes consecutive steps. It returns nil elsewhere, such as in the recovery of a run.
func invocationOf(ctx context.Context) *invocation {
	inv, _ := ctx.Value(invocationKey{}).(*invocation)
	return inv
}

// readsOfPlan returns the reads of the deployment's plan if this invocation has made it, and otherwise an empty set. No operation has run
// since such a plan, because an invocation ends before a wave.
func (inv *invocation) readsOfPlan() *planner.Reads {
	if inv.reads == nil {
		return new(planner.Reads)
	}
	return inv.reads
}

// planOfUnchanged returns the plan that this invocation has made for the stack of a run, or nil if the stack has to be planned again.
func (inv *invocation) planOfUnchanged(runID string) *planner.Stack {
	return cmp.Or(inv.unchanged[runID], inv.planned)
}

// handOn gives a header that was just written to the next step.
func (inv *invocation) handOn(h runlog.Header) {
	if inv != nil {
		inv.header = &h
	}
}

// takeHeader returns the header of a run if the last step has handed it on. It returns it only once.
func (inv *invocation) takeHeader(runID string) (h runlog.Header, ok bool) {
	if inv == nil || inv.header == nil {
		return h, false
	}
	h = *inv.header
	inv.header = nil
	return h, h.RunID == runID
}

// proceed takes the requested step, and then every further step that needs neither a wave nor a wait. That includes the steps of an inline
// stack run, which uses the execution of its deployment, and the last steps of that deployment. Only those last steps begin
// later than limit after the first one.
//
// Each step stores its outcome as if it had an invocation of its own. A repeated invocation therefore passes through the same steps, and
// returns the same response.
func (e *Engine) proceed(ctx context.Context, in PlannerInput, limit time.Duration) (proceeded, error) {
	inv := &invocation{prefetched: map[stepID]context.Context{}}
	defer inv.background.Wait()
	ctx = context.WithValue(ctx, invocationKey{}, inv)
	inv.base = ctx
	began := e.Clock.Now()
	var closed []Ended
	ends := map[string]int{}
	// The state machine must not get a step of the deployment after its inline run, because the execution may be that run's successor.
	finishing := false
	for {
		h, s, err := e.takeStep(ctx, in)
		if err != nil {
			return proceeded{}, err
		}
		next := PlannerInput{RunID: s.RunID, Execution: in.Execution}
		switch {
		case s.Kind == step.Open:
			next.Action = ActionOpen
		case s.Kind == step.Next && !e.isTask(h.Command):
			s.Decision = 1 // a repeated invocation must not skip the decision that the first one has stored
			next.Action = ActionNext
			next.Decision = s.Decision
		case startsInline(s):
			s = step.Step{RunID: s.Items[0].ChildRun, Kind: step.Open}
			next.Action = ActionOpen
			next.RunID = s.RunID
		case s.Kind == step.Done:
			next.Action = ActionClose
		case s.Kind == step.Ended && in.Action == ActionAdmit: // a query
			return proceeded{Step: s}, nil
		case s.Kind == step.Ended || s.Kind == step.Refused:
			if ends[s.RunID]++; ends[s.RunID] > maxEnds {
				return proceeded{}, fmt.Errorf("run %s has ended, but its deployment can't record that", s.RunID)
			}
			closed = append(closed, Ended{RunID: s.RunID, Result: string(resultOf(h, s))})
			if !h.Inline {
				// A repeated invocation finds the run closed in an earlier step, so the response leaves out that step's numbers.
				last := step.Step{RunID: s.RunID, Kind: s.Kind}
				return proceeded{Step: last, Stack: h.Stack.Name, Result: string(resultOf(h, s)), Closed: closed}, nil
			}
			parent, err := e.runs().Header(ctx, h.Parent)
			if err != nil {
				return proceeded{}, err
			}
			inv.handOn(parent)
			next = PlannerInput{Action: ActionNext, RunID: parent.RunID, Decision: parent.Decision + 1}
			finishing = true
		default:
			return proceeded{Step: s, Stack: h.Stack.Name, Closed: closed}, nil
		}
		if !finishing && e.Clock.Now().Sub(began) > limit {
			return proceeded{Step: s}, nil
		}
		in = next
	}
}

// startsInline reports whether a deployment's step starts an inline stack run.
func startsInline(s step.Step) bool {
	return s.Kind == step.Wave && len(s.Items) == 1 && s.Items[0].Inline
}

// takeStep takes one step, and returns the header of its run, which is empty for an admission. It returns the end of a run as a step.
func (e *Engine) takeStep(ctx context.Context, in PlannerInput) (h runlog.Header, s step.Step, err error) {
	if in.Action == ActionAdmit {
		s, err = e.Admit(ctx, in)
		return h, s, err
	}
	if err := e.memory().AwaitSave(ctx, in.RunID); err != nil {
		return h, s, err
	}
	if h, err = e.ownHeader(ctx, in); err != nil {
		return h, s, err
	}
	switch in.Action {
	case ActionOpen:
		s, err = e.open(ctx, h)
	case ActionNext:
		s, err = e.next(ctx, h, in)
	default:
		h, err = e.close(ctx, h)
		s = (step.Step{RunID: in.RunID, Kind: step.Ended})
		if h.Result == runlog.ResultFailed {
			s.Kind = step.Refused
		}
	}
	return h, s, err
}

// resultOf returns the result of a run after its last step. h may have been read before that step.
func resultOf(h runlog.Header, last step.Step) runlog.Result {
	switch {
	case h.Result != "":
		return h.Result
	case last.Kind == step.Refused:
		return runlog.ResultFailed
	}
	return runlog.ResultSucceeded
}
