package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/callbacktest"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	rollouts "github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const rolloutID = "261129210000000001"

// rolloutScenario holds the data of a simulation with a single rollout.
type rolloutScenario struct {
	receiver *callbacktest.Receiver
	// outageStart is the start of a one-hour outage of the endpoint that receives the rollout's events.
	outageStart time.Time
	// called is the set of payloads with which the rollout's steps have invoked the fake Lambda function.
	called map[string]bool
	// interrupted is true once a user has tried to cancel or abort the rollout.
	interrupted bool
}

// rolloutOrder returns the spec of a rollout with a staging stage, an approval and a production stage. Each stage deploys the simulation's
// stacks and calls a function.
func (w *world) rolloutOrder() *rollouts.Order {
	o := &rollouts.Order{
		ID: rolloutID, Caller: "me@host", CreatedAt: start, Organization: "1", Callback: "https://receiver.test", ApprovalTimeout: 1 << 20,
		Environments: map[string]any{"e": map[string]any{}}, Functions: map[string]rollouts.Function{"f": {ARN: "f"}},
		Origin: rollouts.Origin{Account: account, Region: region},
	}
	var services []string
	for _, s := range w.stacks {
		o.Stacks = append(o.Stacks, rollouts.Stack{ID: s.name, Name: s.name})
		services = append(services, `"`+s.name+`":{}`)
	}
	const stage = `{"type":"com.gitlab.cd.steps.stage","name":%[1]q,"steps":[{"type":"com.slipway.steps.deploy","environment":"e"},
		{"type":"com.gitlab.cd.steps.wait","seconds":%d},{"type":"com.slipway.steps.smoke","function":"f","payload":{"in":%[1]q}}]}`
	flow := fmt.Appendf(nil, `{"environments":{"e":{"services":{%s}}},"steps":[%s,{"type":"com.gitlab.cd.steps.approval"},%s]}`,
		strings.Join(services, ","), fmt.Sprintf(stage, "staging", 60), fmt.Sprintf(stage, "production", 5))
	if err := format.Unmarshal(flow, &o.Flow); err != nil {
		panic(err) // can't happen: the simulation itself generated this JSON
	}
	return o
}

// rollOut simulates a rollout and its users. They watch its progress, submit each approval twice, and sometimes cancel the rollout.
func (w *world) rollOut() {
	ctx := context.Background()
	w.rolloutScenario = &rolloutScenario{receiver: callbacktest.New(rolloutID, "token"), called: map[string]bool{}}
	w.lagging = w.log
	if w.rng.IntN(3) == 0 {
		w.rolloutScenario.outageStart = start.Add(time.Duration(w.rng.IntN(120)) * time.Second)
	}
	for begun := false; !begun; {
		begun = w.asUser(func(e *durable.Engine) error { return e.Begin(ctx, w.rolloutOrder(), rollouts.Secrets{Token: "token"}) })
	}
	for round := 0; w.rolloutOpen(); round++ {
		if round == 40 {
			w.stopFaults()
		}
		w.interruptRollout()
		if s, _ := w.rolloutEvents(rolloutID); s.Approval != nil {
			for range 2 {
				w.asUser(func(e *durable.Engine) error {
					return e.Decide(ctx, rolloutID, rollouts.Decision{Reply: s.Approval.Reply, Result: rollouts.Approve})
				})
			}
		}
		w.supervise(rolloutID)
		if round%8 == 7 {
			w.startSweep(false)
		}
		w.pause(time.Duration(1+w.rng.IntN(20+20*round)) * time.Second)
	}
	w.finishRollouts(w.checkRollout)
}

// finishRollouts stops fault injection, lets the delayed calls proceed, and checks the outcome with the callback.
func (w *world) finishRollouts(judge func()) {
	w.quiesce()
	w.recover()
	w.next(phaseRedeployed)
	w.quiesce()
	w.recover()
	w.checkAfterRecovery("after the rollout")
	judge()
	w.s.mu.Lock()
	w.finished = true
	w.s.mu.Unlock()
}

func (w *world) rolloutOpen() bool {
	open, _ := w.objects.List(context.Background(), layout.RolloutFolder.Prefix()+"open/", objectstore.Bounds{})
	return len(open) > 0
}

// asUser is a helper that performs a user's action on the rollout. The action runs in a new process, which may crash. The result is true
// if the action succeeded.
func (w *world) asUser(do func(*durable.Engine) error) bool {
	w.restartCLI()
	pl := w.executionHost
	p := pl.invocation("somebody", []byte("{}"))
	p.noDelays = true
	done := make(chan bool, 1)
	go func() {
		defer close(done) // After the end of the simulation, a call ends this goroutine although its process has not died.
		defer pl.removeInvocation(p)
		defer p.ignorePanicIfDead()
		err := do(pl.rollouts(pl.engine(p), p))
		if !p.isDead() {
			done <- err == nil
		}
	}()
	select {
	case ok := <-done:
		return ok
	case <-p.died:
		return false
	}
}

// supervise simulates whatever watches over a running rollout. With a control plane, that is the scheduled recovery job (the janitor). With
// --local or --direct, it is a CLI command, which exits if the rollout's execution has failed.
func (w *world) supervise(id string) {
	w.asUser(func(e *durable.Engine) error {
		if !w.local {
			return e.Sweep(context.Background())
		}
		_, err := e.Resume(context.Background(), id, func() error { return w.executionHost.recoverWithoutExecution(e.Runs) })
		if err != nil && !errors.Is(err, errStore) {
			w.executionHost.kill()
		}
		return err
	})
}

// recoverWithoutExecution recovers the open runs whose execution has ended, as a command does before it resumes a rollout.
func (pl *executionHost) recoverWithoutExecution(runs *run.Engine) error {
	dead, err := runs.Dead(context.Background())
	for _, h := range dead {
		pl.recoverRun(h.RunID)
	}

	return err
}

// interruptRollout occasionally cancels the rollout or stops its execution.
func (w *world) interruptRollout() {
	ctx := context.Background()
	running, _ := w.executions.List(ctx, asl.Query{Machine: rolloutMachine, Status: asl.StatusRunning})
	switch n := w.rng.IntN(60); {
	case n == 0:
		w.rolloutScenario.interrupted = true
		w.asUser(func(e *durable.Engine) error { return e.Cancel(ctx, rolloutID, "somebody") })
	case n == 1 && len(running) > 0 && !w.local:
		w.rolloutScenario.interrupted = true
		_, err := w.executionHost.executor.Stop(ctx, running[0].ARN, "Aborted", "")
		w.s.note("somebody", "abort", running[0].Name+" "+outcome(err))
	}
}

func (w *world) rolloutEvents(id string) (s eventlog.Summary, events []eventlog.Event) {
	events, err := eventlog.Log{Store: w.log}.Events(context.Background(), id, 0)
	if err != nil {
		panic(err) // the in-memory store never fails
	}
	s.Add(events...)
	return s, events
}

// turnRetries is how often statemachine/rollout.asl.json repeats a turn that has crashed.
const turnRetries = 20

// checkRollout checks the rollout's events. Either they show that every step succeeded, or they stop early at a single failure with a
// known cause.
func (w *world) checkRollout() {
	s, events := w.rolloutEvents(rolloutID)
	var reported []string
	for _, e := range events {
		if e.Reported() {
			reported = append(reported, strings.TrimPrefix(e.Type, "com.gitlab.cd."))
		}
	}
	stage := "stage_started step_started " + strings.Repeat("service_started ", len(w.stacks)) + strings.Repeat("service_succeeded ", len(w.stacks)) +
		"step_succeeded step_started step_succeeded step_started step_succeeded stage_succeeded "
	whole := stage + "step_started approval_requested step_succeeded " + stage + "rollout_succeeded"
	got := strings.Join(reported, " ")
	end := rollout.RolloutSucceeded
	good := got == whole && len(w.rolloutScenario.called) == 2
	if f := s.Failure; f != nil {
		before, after, _ := strings.Cut(got, "step_failed")
		// The events before the failure must match the start of a successful rollout. One step deploys several stacks at once, so any of
		// those stacks may have emitted the event service_failed instead of service_succeeded.
		good = strings.HasPrefix(whole, strings.ReplaceAll(before, "service_failed ", "service_succeeded ")) && (after == "" || after == " stage_failed") && f.Error != ""
		end = f.Reason
	}
	end = end[strings.LastIndexByte(end, '.')+1:]
	// A rollout may legitimately fail because a stack changed after it began. Another tool may have changed the stack, or a user may have
	// destroyed it after aborting a run.
	overtaken := end == "stale" && (w.s.met[OtherTool] || w.runs > 0)
	// The state machine gives up if every attempt of one turn meets a fault.
	exhausted := end == "aborted" && w.s.faults.n > turnRetries
	switch {
	case !good || !s.Over() || s.Stage != nil || s.Step != nil || s.Service != nil:
		w.violate("a rollout succeeds once or describes its failure", "it is %s after %s", s.Status, got)
	case !slices.Equal(w.rolloutScenario.receiver.Events, reported):
		w.violate("the receiver has every event once, in order", "it has %v of %v", w.rolloutScenario.receiver.Events, reported)
	case s.Failure != nil && (end != "run_failed" && end != "outcome_unknown" || !w.hadFault()) && !w.rolloutScenario.interrupted && !overtaken && !exhausted:
		w.violate("a rollout fails for its work alone", "%+v", s.Failure)
	}
	w.s.met["rollout ends with "+end] = true
}
