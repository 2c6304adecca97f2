package run_test

import (
	"context"
	"errors"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// machine is one execution of run.asl.json, one call at a time, so that a test can do anything between two calls.
type machine struct {
	w           *world
	name, runID string
	// next is the planner call to make, unless items are left.
	next  run.PlannerInput
	wave  step.Step
	items []step.Item
	tries int
	// twice makes every call twice, and compares what the planner answers.
	twice bool
	// slow gives each step of the planner an invocation of its own, as the product does after a step that has taken long. A test can then
	// act between two steps that would share an invocation, such as the last decision and the close.
	slow  bool
	ended bool
	// failed is why it has gone to the settle machine; result how the run has ended.
	failed error
	result string
	// steps are the planner's answers, in order.
	steps []step.Step
	// onItem, when set, may take the place of an item's call.
	onItem func(it step.Item) (skip bool)
}

// stop ends the execution where it stands, without a word.
func (m *machine) stop() { m.ended = true }

// step makes one call.
func (m *machine) step() {
	m.w.Helper()
	if len(m.items) > 0 {
		it := m.items[0]
		if m.onItem != nil && m.onItem(it) {
			m.items, m.tries = m.items[1:], 0
			return
		}
		if err := m.item(it); m.retry(err) {
			return
		}
		// An item catches its own errors.
		m.items, m.tries = m.items[1:], 0
		return
	}
	step, err := m.plan()
	if m.retry(err) {
		return
	}
	if err != nil {
		m.settle(err)
		return
	}
	m.tries = 0
	m.steps = append(m.steps, step)
	m.follow(step)
}

// buried stops the execution where it stands and has a janitor settle its run. It returns how long that was to wait.
func (m *machine) buried() time.Duration {
	m.w.Helper()
	m.stop()
	return m.w.settle(m.w.process("janitor"), m.runID)
}

// diesIn makes the provisioner call of an operation in a process that dies when it stores that the operation has this status.
func (m *machine) diesIn(op string, status runlog.OpStatus) {
	m.w.Helper()
	m.w.faults.killAt("put op "+op+" "+string(status), false)
	if _, err := m.provision(m.w.engine, op); err == nil {
		m.w.Errorf("the process has not died in %s", op)
	}
	m.w.faults.revive()
}

// proceed makes up to n calls, and reports whether the execution still runs. The calls are slow, so that a test which tries every n also
// reaches the points between the planner's steps.
func (m *machine) proceed(n int) bool {
	m.w.Helper()
	defer func(was bool) { m.slow = was }(m.slow)
	m.slow = true
	for range n {
		if !m.ended {
			m.step()
		}
	}
	return !m.ended
}

// planner returns the planner function of an engine.
func (m *machine) planner(e *run.Engine) func(context.Context, []byte) ([]byte, error) {
	if m.slow {
		return e.HandleSlowPlanner
	}
	return e.HandlePlanner
}

// slowly makes the remaining invocations of the planner slow.
func (m *machine) slowly() *machine {
	m.slow = true
	return m
}

// open takes the first step of a run, and not the decision that follows it.
func (m *machine) open() {
	m.w.Helper()
	m.proceed(1)
}

// untilClose makes calls until the next one closes the run.
func (m *machine) untilClose() {
	m.w.Helper()
	defer func(was bool) { m.slow = was }(m.slow)
	m.slowly().until(m.atClose)
}

// plan asks the planner.
func (m *machine) plan() (step.Step, error) {
	m.w.Helper()
	var current step.Step
	err := m.w.call(m.planner(m.w.engine), m.next, &current)
	if err == nil && m.twice {
		var again step.Step
		if err := m.w.call(m.planner(m.w.engine), m.next, &again); err != nil {
			m.w.Errorf("%s %d was answered, and fails when it is repeated: %v", m.next.Action, m.next.Decision, err)
		} else if d := cmp.Diff(current, again); d != "" {
			m.w.Errorf("%s %d is answered in another way the second time:\n%s", m.next.Action, m.next.Decision, d)
		}
	}
	return current, err
}

// retry reports whether the state machine repeats the call.
func (m *machine) retry(err error) bool {
	var failed *run.HandlerError
	if err == nil || !errors.As(err, &failed) || failed.Name != run.ErrorUnavailable || m.tries == 6 {
		return false
	}
	m.tries++
	m.w.faults.revive()
	m.w.clk.Advance(time.Duration(m.tries) * time.Second)
	return true
}

// follow does what a step says.
func (m *machine) follow(current step.Step) {
	m.w.Helper()
	m.next = run.PlannerInput{Action: run.ActionNext, RunID: current.RunID, Decision: current.Decision, Execution: m.next.Execution, Proceed: true}
	switch current.Kind {
	case step.Next:
	case step.Open:
		m.next.Action, m.next.Decision = run.ActionOpen, 0
	case step.Wave:
		if len(current.Items) == 0 || len(current.Items) > 200 {
			m.w.Errorf("a wave has %d items", len(current.Items))
		}
		m.wave, m.items = current, current.Items
	case step.Wait:
		if current.Seconds <= 0 {
			m.w.Errorf("a wait of %d seconds", current.Seconds)
		}
		if current.Decision < 1 {
			m.w.Errorf("after a wait decision %d is to be asked for", current.Decision)
		}
		m.w.clk.Advance(time.Duration(current.Seconds) * time.Second)
	case step.Continue:
		// The predecessor waits for the successor, so for everybody else this is one execution.
		m.next.Execution = current.Successor
	case step.Done:
		m.next.Action, m.next.Decision = run.ActionClose, 0
	case step.Ended:
		m.ended, m.result = true, string(runlog.ResultSucceeded)
	case step.Refused:
		m.ended, m.result = true, string(runlog.ResultFailed)
	default:
		m.w.Errorf("the planner answers %q", current.Kind)
		m.ended = true
	}
}

// item makes the call of one item of the wave.
func (m *machine) item(it step.Item) error {
	m.w.Helper()
	times := 1
	if m.twice {
		times = 2
	}
	var err error
	for range times {
		var status run.OperationStatus
		switch it.Kind {
		case "resource":
			err = m.w.call(m.w.engine.HandleProvisioner, run.ProvisionInput{
				RunID: m.wave.RunID, Wave: m.wave.Wave, Epoch: m.wave.Epoch, Slice: m.wave.Slice, Op: it.Op,
				LogicalID: it.LogicalID, Type: it.Type, Action: string(it.Action),
			}, &status)
		case "asset":
			err = m.w.call(m.w.engine.HandlePublisher, run.PublishInput{RunID: m.runID, Wave: m.wave.Wave, Epoch: m.wave.Epoch, Op: it.Op}, &status)
		case "stack":
			why, refused := m.w.unstartable[it.Execution]
			switch {
			case !refused:
				m.w.start(it.Execution, it.ChildRun)
			case why.Error != "":
				err = m.w.call(m.w.engine.HandlePlanner, run.PlannerInput{
					Action: run.ActionUnstarted, RunID: m.runID, Epoch: m.wave.Epoch, Op: it.Op, Refusal: &why, Execution: m.name,
				}, &status)
			}
		}
	}
	return err
}

// settle hands the run to the settle machine, which runs to its end at once.
func (m *machine) settle(err error) {
	m.w.Helper()
	m.ended, m.failed = true, err
	m.w.faults.revive()
	// The execution names the run of its last step, which may be an inline one.
	asked := &run.SettleOrder{Dead: m.next.Execution, Error: &run.Refusal{Error: "Runtime.ExitError"}}
	var s run.Settled
	equal(m.w, nil, m.w.call(m.w.engine.HandleJanitor, run.SettleInput{Action: run.ActionSettle, RunID: m.next.RunID, Asked: asked}, &s), "recovering: %v")
	if !s.Settled {
		m.w.settle(m.w.engine, s.RunID)
	}
	m.w.sound(m.runID)
}

// until makes calls until the next one is what the test waits for.
func (m *machine) until(what func() bool) {
	m.w.Helper()
	for range 20000 {
		if m.ended {
			m.w.Fatalf("run %s has ended before that: %s", m.runID, m.w.story(m.runID))
		}
		if what() {
			return
		}
		m.step()
	}
	m.w.Fatalf("run %s never comes to that: %s", m.runID, m.w.story(m.runID))
}

// atItem: the next call is this operation's.
func (m *machine) atItem(op string) func() bool {
	return func() bool { return len(m.items) > 0 && m.items[0].Op == op }
}

// atNext: the next call asks for a decision, after a wave.
func (m *machine) atNext() bool {
	return len(m.items) == 0 && m.next.Action == run.ActionNext && m.wave.Kind == step.Wave
}

// atClose: the next call closes the run. That happens only after a slow invocation.
func (m *machine) atClose() bool { return m.next.Action == run.ActionClose }

// provision makes one provisioner call of the current wave with a given engine.
func (m *machine) provision(e *run.Engine, op string) (run.OperationStatus, error) {
	m.w.Helper()
	var status run.OperationStatus
	err := m.w.call(e.HandleProvisioner, run.ProvisionInput{
		RunID: m.runID, Wave: m.wave.Wave, Epoch: m.wave.Epoch, Slice: m.wave.Slice, Op: op,
	}, &status)
	return status, err
}

// ask asks the planner for a decision.
func (m *machine) ask(e *run.Engine, decision int) (step.Step, error) {
	m.w.Helper()
	var step step.Step
	err := m.w.call(m.planner(e), run.PlannerInput{Action: run.ActionNext, RunID: m.runID, Decision: decision, Proceed: true}, &step)
	return step, err
}

// failure is the name under which the state machine sees an error.
func failure(err error) string {
	var failed *run.HandlerError
	if errors.As(err, &failed) {
		return failed.Name
	}
	return ""
}

var _ run.Executions = (*world)(nil)
