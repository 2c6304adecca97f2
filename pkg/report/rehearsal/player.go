package rehearsal

import (
	"cmp"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/stacklimit"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// simulator runs one simulation of a deployment.
type simulator struct {
	Input
	failing resource
	slow    bool
	stacks  map[string]*simulatedStack
}

// simulatedStack is the state of one stack during the simulation.
type simulatedStack struct {
	plan.StackView
	outcome          string
	done, rolledBack []*timed
	irreversible     []plan.Irreversible
	// start and rollbackStart are the times at which the stack's deploy and its rollback begin.
	start, rollbackStart time.Duration
}

func newSimulator(in Input, failing resource, slow bool) *simulator {
	p := &simulator{Input: in, failing: failing, slow: slow, stacks: map[string]*simulatedStack{}}
	for _, v := range in.Plan {
		p.stacks[keyOf(v)] = &simulatedStack{StackView: v, outcome: NotBegun}
	}
	return p
}

// deployment simulates the top-level stacks.
func (p *simulator) deployment() []*timed {
	var ops []plan.Operation
	before := map[string][]string{}
	for _, v := range p.Plan {
		if v.Nested != nil {
			continue
		}
		op := plan.Operation{ID: keyOf(v), Phase: plan.PhaseForward}
		for _, name := range v.Outline.After {
			op.DependsOn = append(op.DependsOn, before[name]...)
		}
		// A stack refers to a dependency by its name, or by "account/region/name" if several stacks have that name. The map "before"
		// therefore gets an entry for both forms.
		ops, before[v.Stack], before[op.ID] = append(ops, op), append(before[v.Stack], op.ID), []string{op.ID}
	}
	fits := func(running []*timed, next plan.Operation) bool {
		sizes := []int{p.size(p.stacks[next.ID])}
		for _, t := range running {
			sizes = append(sizes, p.size(p.stacks[t.ID]))
		}
		most := stacklimit.Concurrency(p.Options)
		return stacklimit.Allows(p.Options, 0, sizes) && (most == 0 || most >= plan.MapWidth || len(sizes) <= most)
	}
	return scheduleWithin(ops, fits, p.startOfStack, func(op plan.Operation) (time.Duration, bool) {
		return p.deploy(p.stacks[op.ID])
	})
}

// startOfStack is the startRule of the top-level stacks. Overhead.Fixed covers a stack that has waited for no operation.
func (p *simulator) startOfStack(t *timed) time.Duration {
	if t.start == 0 {
		return 0
	}
	return t.start + p.Overhead.Stack
}

// startIn returns the startRule for one schedule of a stack's operations.
func (p *simulator) startIn(s *simulatedStack) startRule {
	free := map[int]time.Duration{}
	return func(t *timed) time.Duration {
		start := t.start
		if start > 0 {
			start += p.Overhead.Operation
		}
		if resourcetype.IsStack(t.Type) {
			start += p.Overhead.Nested
		}
		if parent, takesTurns := s.Outline.Parents[t.LogicalID]; takesTurns && p.Overhead.Turn > 0 {
			start = max(start, free[parent])
			free[parent] = start + p.Overhead.Turn
		}
		return start
	}
}

// size returns the number of operations of a stack and its nested stacks.
func (p *simulator) size(s *simulatedStack) int {
	size := len(s.Outline.Operations)
	for _, op := range s.Outline.Operations {
		if inner := p.nestedStack(s, op); inner != nil {
			size += p.size(inner)
		}
	}
	return size
}

func (p *simulator) width() int {
	return min(cmp.Or(p.Options.Concurrency, plan.MapWidth), plan.MapWidth)
}

// nestedStack returns the nested stack that an operation works on, or nil for any other resource.
func (p *simulator) nestedStack(s *simulatedStack, op plan.Operation) *simulatedStack {
	if op.ID != op.LogicalID && op.Undoes != op.LogicalID {
		return nil
	}
	return p.stacks[keyOf(plan.StackView{Account: s.Account, Region: s.Region, Stack: state.NestedStackName(s.Stack, op.LogicalID)})]
}

// deploy simulates one stack, including its rollback if it fails.
func (p *simulator) deploy(s *simulatedStack) (took time.Duration, failed bool) {
	s.done = schedule(s.Outline.Operations, p.width(), p.startIn(s), func(op plan.Operation) (time.Duration, bool) {
		if p.failing == (resource{keyOf(s.StackView), op.LogicalID}) {
			return p.durationOf(s, op), true
		}
		if inner := p.nestedStack(s, op); inner != nil {
			return p.deploy(inner)
		}
		return p.durationOf(s, op), false
	})
	switch at := slices.IndexFunc(s.done, func(t *timed) bool { return t.failed }); {
	case s.Undecided != "" || s.Nested != nil && s.Nested.Undecided != "":
		s.outcome = NotCompared
	case at < 0:
		s.outcome = Deployed
	case s.done[at].Phase == plan.PhaseCleanup || s.Nested != nil && s.Nested.Gone:
		s.outcome = LeftBehind
	case p.Options.NoRollback || s.Outline.NoRollback:
		s.outcome = Failed
		return length(s.done), true
	default:
		return length(s.done) + p.rollBack(s), true
	}
	return length(s.done), false
}

// rollBack simulates the rollback of a stack. It ignores the stack's cleanup operations, which delete old resources. In a real deploy they
// would not have started, because a nested stack defers them until its parent has finished.
func (p *simulator) rollBack(s *simulatedStack) time.Duration {
	s.done = slices.DeleteFunc(s.done, func(t *timed) bool { return t.Phase == plan.PhaseCleanup })
	stateful := map[string]bool{}
	outcomes := map[string]plan.Outcome{}
	for _, c := range s.Changes {
		stateful[c.LogicalID] = c.Stateful
	}
	for _, t := range s.done {
		// own is true if the operation failed and the rollback of this stack has to clean up after it. That is not needed if the resource
		// is a nested stack, because a nested stack that fails has already rolled itself back.
		own := t.failed && p.nestedStack(s, t.Operation) == nil
		outcomes[t.ID] = plan.Outcome{Succeeded: !t.failed, Touched: own, Gone: own && t.DeleteFirst, Stateful: stateful[t.LogicalID]}
	}
	back := plan.BuildRollback(plan.Plan{Operations: s.Outline.Operations}, outcomes)
	s.outcome = RolledBack
	s.irreversible = back.Irreversible
	s.rolledBack = schedule(back.Operations, p.width(), p.startIn(s), func(op plan.Operation) (time.Duration, bool) {
		if inner := p.nestedStack(s, op); inner != nil && op.Action != plan.ActionForget {
			return p.rollBack(inner), false
		}
		return p.durationOf(s, op), false
	})
	return length(s.rolledBack)
}

// calls maps each plan action to the provider operation that determines its latency. For example, a replacement takes as long as a CREATE.
var calls = map[plan.Action]string{plan.ActionCreate: "CREATE", plan.ActionReplace: "CREATE", plan.ActionUpdate: "UPDATE", plan.ActionDelete: "DELETE"}

// mayNeed reports whether another create or update waits for an operation, or whether an output may read its result. A plan does not say
// from which resource an unknown output comes.
func (s *simulatedStack) mayNeed(op plan.Operation) bool {
	follows := func(other plan.Operation) bool {
		return other.Phase == plan.PhaseForward && slices.Contains(other.DependsOn, op.ID)
	}
	return slices.ContainsFunc(s.Outline.Operations, follows) || slices.ContainsFunc(s.Outputs, func(o diff.OutputChange) bool { return o.Unknown })
}

func (p *simulator) durationOf(s *simulatedStack, op plan.Operation) time.Duration {
	wait := p.Options.Wait
	switch {
	case op.Await:
		wait = provider.WaitFull
	case wait == provider.WaitNone && resourcetype.Of(op.Type).UnusableEarly && s.mayNeed(op):
		wait = provider.WaitDefault
	}
	one := func(action plan.Action) time.Duration {
		route := cmp.Or(s.Outline.Routes[op.ID], s.Outline.Routes[op.LogicalID])
		takes, slow := p.Latency(op.Type, calls[action], route, wait)
		if p.slow {
			takes = slow
		}
		if p.Overhead.Polls && route != string(provider.RouteCloudControl) && !provider.IsCustom(op.Type) {
			return resourcetype.NoticedAfter(op.Type, takes)
		}
		return takes
	}
	switch {
	case calls[op.Action] == "", op.Action == plan.ActionDelete && op.Speculative, resourcetype.IsStack(op.Type):
		return 0
	case op.Action == plan.ActionReplace && op.DeleteFirst:
		return one(plan.ActionDelete) + one(op.Action)
	}
	return one(op.Action)
}

// setStartTimes sets the start times of a stack and of its nested stacks.
func (p *simulator) setStartTimes(s *simulatedStack, start time.Duration) {
	s.start = start
	for _, t := range s.done {
		if inner := p.nestedStack(s, t.Operation); inner != nil {
			p.setStartTimes(inner, start+t.start)
		}
	}
	p.setRollbackTimes(s, start+length(s.done))
}

func (p *simulator) setRollbackTimes(s *simulatedStack, back time.Duration) {
	s.rollbackStart = back
	for _, t := range s.rolledBack {
		if inner := p.nestedStack(s, t.Operation); inner != nil {
			p.setRollbackTimes(inner, back+t.start)
		}
	}
}

// path returns the critical path of a stack's deploy, including its nested stacks.
func (p *simulator) path(s *simulatedStack) (steps []Step) {
	for _, t := range slowest(s.done) {
		if inner := p.nestedStack(s, t.Operation); inner != nil {
			steps = append(steps, p.path(inner)...)
		} else {
			steps = append(steps, s.steps([]*timed{t}, s.start)...)
		}
	}
	return steps
}

func (s *simulatedStack) steps(list []*timed, from time.Duration) (steps []Step) {
	for _, t := range list {
		steps = append(steps, Step{
			Stack: s.Stack, Account: s.Account, LogicalID: t.LogicalID, Type: t.Type, Action: t.Action, Wave: t.wave,
			Start: (from + t.start).Seconds(), Seconds: (t.end - t.start).Seconds(), Fails: t.failed,
		})
	}
	slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Or(a.Wave-b.Wave, cmp.Compare(a.Start, b.Start)) })
	return steps
}

func (s *simulatedStack) result() Stack {
	out := Stack{
		Stack: s.Stack, Account: s.Account, Region: s.Region, Outcome: s.outcome,
		Steps: s.steps(s.done, s.start), Rollback: s.steps(s.rolledBack, s.rollbackStart), Irreversible: s.irreversible,
	}
	seen := map[string]bool{}
	for _, t := range s.done {
		seen[t.LogicalID] = true
	}
	for _, op := range s.Outline.Operations {
		if !seen[op.LogicalID] {
			out.NotBegun = append(out.NotBegun, op.LogicalID)
			seen[op.LogicalID] = true
		}
	}
	return out
}
