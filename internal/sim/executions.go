package sim

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"regexp"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/functionroles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/mode/shipped"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/carried"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

// The names of the Lambda functions and state machines. The ARNs are fake, and only need to be well-formed.
const (
	planner         = "planner"
	provisioner     = "provisioner"
	publisher       = "publisher"
	janitor         = "janitor"
	runMachine      = "arn:aws:states:eu-west-1:111111111111:stateMachine:run"
	recoveryMachine = "arn:aws:states:eu-west-1:111111111111:stateMachine:settle"
	rolloutFunction = "rollout"
	rolloutMachine  = "arn:aws:states:eu-west-1:111111111111:stateMachine:rollout"
	runExecutions   = "arn:aws:states:eu-west-1:111111111111:execution:run:"
)

// machines returns the production state machine definitions. They never change, so they are loaded once.
var machines = sync.OnceValues(func() (map[string]*asl.Machine, error) {
	return shipped.Machines(shipped.Names{
		Planner: planner, Provisioner: provisioner, Publisher: publisher, Janitor: janitor, Run: runMachine, Settle: recoveryMachine,
		RolloutFunction: rolloutFunction, Rollout: rolloutMachine,
	})
})

// executionHost runs state machine executions. It simulates one of two things. The first is Step Functions, which never dies and runs each
// task as a separate Lambda invocation. The second is a single --local or --direct process, which can die together with all its executions
// and invocations.
type executionHost struct {
	w        *world
	p        *process
	executor *asl.Executor
	local    bool
	// running are the invocations that have not ended.
	running []*process
	// work tracks the function invocations that are in progress in a simulated --local or --direct process.
	work run.AtWork
	// logCache caches the run log (the status, operations and events of each run) for all invocations on this host.
	logCache *carried.Memory
	// writeBehind is the store through which a --direct process writes in the background.
	writeBehind *behind.Store
	log         *objects.Store
	// writer is the simulated process that performs the background writes of the writeBehind store.
	writer *process
	// schedulerCaches holds the data that the deploy engine keeps in memory between invocations. There is one cache for each of the two
	// simulated warm Lambda execution environments.
	schedulerCaches [2]run.Memory
	searchCaches    [2]state.SearchCache
}

// newExecutionHost starts a simulated Step Functions service or, if local is true, a simulated CLI process.
func (w *world) newExecutionHost(local bool) *executionHost {
	w.executionHostCount++
	pl := &executionHost{w: w, local: local}
	name := "step functions"
	if local {
		name = "process-" + number(w.executionHostCount)
		pl.logCache = &carried.Memory{}
	}
	pl.p = w.process(name)
	pl.p.host = true
	if w.writeBehind {
		pl.enableWriteBehind()
	}
	definitions, err := machines()
	if err != nil {
		panic(err) // can't happen: other tests check the state machine definitions
	}
	pl.executor = &asl.Executor{
		Machines: definitions, Functions: pl, Store: executionStore{pl, w.executions}, Clock: pl.p,
		Rand: &seededSource{pl: pl}, Holder: pl.p.name,
	}
	pl.executor.Ended = pl.ended
	if local {
		pl.executor.Ended = pl.wakeParent
	}
	w.executionHost = pl
	w.hosts[pl.p.name] = pl
	return pl
}

// seededSource is a deterministic source of randomness.
type seededSource struct {
	pl    *executionHost
	rolls int
}

// Uint64 implements rand.Source.
func (d *seededSource) Uint64() uint64 {
	s := d.pl.w.s
	s.mu.Lock()
	defer s.mu.Unlock()
	d.rolls++
	return hashed(d.pl.w.seed, d.pl.p.name, number(d.rolls))
}

func hashed(seed uint64, parts ...string) uint64 {
	h := fnv.New64a()
	fmt.Fprint(h, seed)
	for _, p := range parts {
		_, _ = h.Write([]byte{0})
		_, _ = h.Write([]byte(p))
	}
	return h.Sum64()
}

// requestID matches the request ID in the cause of a service error. The items of a Map state generate request IDs in an unpredictable
// order, so the recorded history omits the IDs.
var requestID = regexp.MustCompile(` Request ID: [0-9a-f-]+;`)

// Invoke implements asl.Functions.
func (pl *executionHost) Invoke(ctx context.Context, function string, payload []byte) ([]byte, error) {
	v := pl.p.s.park(&gate{p: pl.p, method: "invoke." + function, detail: requestID.ReplaceAllString(string(payload), ""), kind: invokes})
	if v.fault == Throttled {
		pl.p.s.setOutcome(v.step, "throttled")
		return nil, &asl.FunctionError{Type: "Lambda.TooManyRequestsException", Message: "Rate exceeded"}
	}
	inv := pl.invocation(function, payload)
	pl.p.s.setOutcome(v.step, "as "+inv.name)
	failsAtOnce := v.fault == Lost && v.step%2 == 0
	if failsAtOnce {
		// Invoke is about to return an error while the function's handler is still starting, and the executor then cancels ctx. With
		// --local or --direct, the handler uses ctx, so it might or might not see the cancellation. Cancel ctx now, to keep the simulation
		// deterministic. A simulated Lambda function does not use ctx.
		cancelled, cancel := context.WithCancel(ctx)
		cancel()
		ctx = cancelled
	}
	result := pl.runHandler(ctx, inv, function, payload)
	if v.fault == Duplicate {
		twin := pl.invocation(function, payload)
		twin.name += "'"
		twin.duplicate = true
		pl.w.duplicate(inv, twin)
		pl.runHandler(ctx, twin, function, payload)
	}
	lost := &asl.FunctionError{Type: "Lambda.ServiceException", Message: "the answer was lost"}
	if failsAtOnce {
		return nil, lost // Simulate a lost response: Invoke fails, but a Lambda function that has started keeps running.
	}
	select {
	case a := <-result:
		if v.fault == Lost {
			return nil, lost
		}
		return a.body, a.err
	case <-inv.died:
		return nil, &asl.FunctionError{Type: "Runtime.ExitError", Message: "RequestId: " + inv.name + " Error: Runtime exited"}
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

type invokeResult struct {
	body []byte
	err  error
}

// invocation creates a named process for one invocation of a function.
func (pl *executionHost) invocation(function string, payload []byte) *process {
	var of struct {
		RunID, Execution, Action, Op string
		Decision                     int
	}
	_ = json.Unmarshal(payload, &of) // ignore the error, because the state machine always sends valid JSON
	what := function
	if of.Action != "" {
		what = of.Action
	}
	if of.Op != "" {
		what += " " + of.Op
	}
	inv := pl.w.process(what + " " + of.RunID[max(0, len(of.RunID)-4):])
	inv.name += "/" + number(inv.id)
	inv.runID = of.RunID
	inv.execution = of.Execution
	inv.function = function
	inv.action = of.Action
	inv.decision = of.Decision
	inv.noFaults = pl.p.noFaults
	pl.w.s.mu.Lock()
	defer pl.w.s.mu.Unlock()
	if pl.local {
		inv.skew = pl.p.skew
		inv.machine = pl
	} else if pl.w.s.faults.rate[Skew] > 0 && !pl.w.s.faults.off {
		if inv.skew = pl.w.skew(inv.name); inv.skew != 0 {
			pl.w.s.met["clock skew"] = true
		}
	}
	pl.adopt(inv)
	return inv
}

// adopt adds p to the processes that run on this host, so that killing the host also kills p.
func (pl *executionHost) adopt(p *process) {
	if pl.p.dead {
		p.dieLocked()
	}
	pl.running = append(pl.running, p)
}

// runHandler runs a function's handler. An in-process handler is cancelled when its task ends, but a Lambda function is not.
func (pl *executionHost) runHandler(ctx context.Context, inv *process, function string, payload []byte) <-chan invokeResult {
	e := pl.engine(inv)
	if !pl.local {
		ctx = functionroles.As(context.Background(), functionroles.Function(function))
	}
	pl.w.checkForSecrets("a payload", payload)
	out := make(chan invokeResult, 1)
	go func() {
		defer pl.removeInvocation(inv)
		if function == rolloutFunction {
			defer inv.ignorePanicIfDead()
		}
		if inv.duplicate && pl.local {
			// Both handlers share ctx and their process's caches. The first may end without any call, and ctx is then cancelled.
			inv.s.yield(inv, "duplicate")
		}
		body, err := pl.handler(e, inv, function)(context.WithValue(ctx, functionKey{}, function), payload)
		var failed *run.HandlerError
		if errors.As(err, &failed) {
			err = &asl.FunctionError{Type: failed.Name, Message: failed.Error()}
		}
		outcome := string(body)
		if err != nil {
			outcome = err.Error()
		}
		pl.w.checkForSecrets("a response", []byte(outcome))
		if !inv.isDead() { // a dead process sends no response
			pl.w.s.note(inv.name, "answers", outcome)
		}
		out <- invokeResult{body, err}
	}()
	return out
}

func (pl *executionHost) handler(e *run.Engine, inv *process, function string) func(context.Context, []byte) ([]byte, error) {
	switch function {
	case rolloutFunction:
		return func(ctx context.Context, payload []byte) ([]byte, error) {
			return durable.Handle(ctx, payload, pl.rollouts(e, inv).Do)
		}
	case planner:
		if inv.action == "admit" && pl.w.outage("Lambda", inv.runID) {
			return func(context.Context, []byte) ([]byte, error) { return nil, errStore }
		}
		return e.HandlePlanner
	case provisioner:
		return e.HandleProvisioner
	case publisher:
		return e.HandlePublisher
	}
	return e.HandleJanitor
}

// removeInvocation removes a finished invocation from the list of running invocations.
func (pl *executionHost) removeInvocation(inv *process) {
	pl.w.s.mu.Lock()
	defer pl.w.s.mu.Unlock()
	for i, r := range pl.running {
		// With --direct, a finished invocation stays in pl.running. It may have left work in the background, which must die with the CLI
		// process.
		if r == inv && pl.writeBehind == nil {
			pl.running = append(pl.running[:i], pl.running[i+1:]...)
			break
		}
	}
	inv.ended = true
}

// kill terminates a simulated process, together with its executions and invocations.
func (pl *executionHost) kill() {
	s := pl.w.s
	s.mu.Lock()
	pl.p.dieLocked()
	for _, inv := range pl.running {
		inv.dieLocked()
	}
	s.mu.Unlock()
	go pl.executor.Close() //nolint:errcheck // Close always returns nil
}

// ended simulates the EventBridge rule that starts recovery after an unsuccessful execution. The event may be lost.
func (pl *executionHost) ended(x asl.Execution) {
	if x.Machine != runMachine || x.Status == asl.StatusSucceeded {
		return
	}
	var of struct{ RunID string }
	if json.Unmarshal(x.Input, &of) != nil || pl.p.dead {
		return
	}
	go func() {
		p := pl.w.process("notice of " + x.Name)
		v := p.s.park(&gate{p: p, method: "notice", detail: x.Name + " " + string(x.Status), kind: notices})
		if v.fault == NoticeLost {
			p.s.setOutcome(v.step, "nobody hears")
			return
		}
		_, err := pl.executor.Start(context.Background(), recoveryMachine, "", []byte(`{"runId":"`+of.RunID+`"}`))
		p.s.setOutcome(v.step, outcome(err))
	}()
}

// executionStore is the execution store of one simulated CLI process, or of the simulated Step Functions service. It rejects the writes of
// a dead process.
type executionStore struct {
	pl *executionHost
	*asl.MemoryStore
}

var errDead = errors.New("the process is dead")

// Create implements asl.Store. It does not wait for the simulation's scheduler, because the executor holds a mutex during the call.
func (x executionStore) Create(ctx context.Context, e asl.Execution, first []asl.Event) (asl.Execution, bool, error) {
	s := x.pl.w.s
	s.mu.Lock()
	dead := x.pl.p.dead
	rate := s.faults.rate[Broken]
	off := s.faults.off || s.faults.n >= s.faults.limit
	tries := x.pl.w.creates[e.Name]
	x.pl.w.creates[e.Name]++
	s.mu.Unlock()
	if dead {
		return asl.Execution{}, false, errDead
	}
	x.pl.w.noteStart(e, true)
	if !off && !x.pl.p.noFaults && float64(hashed(x.pl.w.seed, "create", e.Name, number(tries))>>11)/(1<<53) < rate {
		return asl.Execution{}, false, errStore
	}
	if !off && !x.pl.p.noFaults && e.Machine == runMachine && hashed(x.pl.w.seed, "refusing")%refusing == 0 && hashed(x.pl.w.seed, "refuses", e.Name)%4 == 0 {
		x.pl.w.startRefused.Store(true)
		return asl.Execution{}, false, errStore // this injected failure depends only on the seed and the execution's name, so retries fail too
	}
	x.pl.w.noteStart(e, false)
	return x.MemoryStore.Create(ctx, e, first)
}

// hadFault reports whether any fault has been injected. The scheduler does not count an execution that can never be started.
func (w *world) hadFault() bool { return w.s.faults.n > 0 || w.startRefused.Load() }

func (w *world) noteStart(x asl.Execution, failed bool) {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	if w.incident != nil {
		w.incident.stops.unstarted[runOf(x)] = failed
	}
}

// Finish implements asl.Store.
func (x executionStore) Finish(ctx context.Context, arn string, o asl.Outcome, last []asl.Event) (e asl.Execution, err error) {
	x.pl.w.s.mu.Lock()
	dead := x.pl.p.dead
	x.pl.w.s.mu.Unlock()
	if dead {
		return asl.Execution{}, errDead
	}
	kind := starts
	if !x.pl.local {
		kind = 0 // inject no faults, because Step Functions stores its executions itself
	}
	err = x.pl.p.callOr(errDead, kind, "executions.Finish", arn[len(runExecutions)-4:]+" "+string(o.Status), storeFaults, func() error {
		e, err = x.MemoryStore.Finish(ctx, arn, o, last)
		return err
	})
	return e, err
}

// livenessChecker lets one simulated process check whether executions and lock holders are still alive. It implements run.Executions.
type livenessChecker struct {
	p *process
	w *world
}

// Running implements run.Executions. A stale read does not find an execution that has just started.
func (x livenessChecker) Running(ctx context.Context, name string) (bool, error) {
	v := x.p.s.park(&gate{p: x.p, method: "executions.Running", detail: name, kind: reads | lists})
	switch v.fault {
	case Broken:
		x.p.s.setOutcome(v.step, outcome(errStore))
		return false, errStore
	case CrashBefore:
		x.p.crash(v)
	}
	e, err := x.w.executions.Get(ctx, runExecutions+name)
	running := err == nil && e.Status == asl.StatusRunning
	if running && v.fault == Stale && !x.w.executionHost.local && x.p.s.time().Sub(e.StartedAt) < 5*time.Second {
		running = false
	}
	if h := x.w.hosts[e.Holder]; running && h != nil && h.local {
		running = !h.p.isDead()
	}
	if !running {
		x.w.access.noteDead(x.p, name)
	}
	x.p.s.setOutcome(v.step, fmt.Sprint(running))
	return running, nil
}

// HolderAlive implements run.Executions. It reports whether the process that holds a lock is still running. If the holder is a Lambda
// function, there is no way to tell, so the result is true.
func (x livenessChecker) HolderAlive(_ context.Context, holder string) bool {
	h := x.w.hosts[holder]
	return h == nil || !h.p.isDead()
}

// assets is a fake for publishing CDK assets. It uploads nothing, and only records the assets' IDs.
type assets struct {
	p *process
	w *world
}

// Publish implements run.Publisher.
func (a assets) Publish(_ context.Context, of assembly.Asset, _ asset.Env) (out asset.Outcome, err error) {
	err = a.p.call(provides, "assets.Publish", of.ID, storeFaults, func() error {
		a.w.s.mu.Lock()
		defer a.w.s.mu.Unlock()
		out.Status = asset.Published
		if a.w.published[of.ID] {
			out.Status = asset.Present
		}
		a.w.published[of.ID] = true
		return nil
	})
	return out, err
}

// PublishUpload implements run.UploadPublisher.
func (a assets) PublishUpload(ctx context.Context, _ request.Request, of assembly.Asset, env asset.Env) (asset.Outcome, error) {
	return a.Publish(ctx, of, env)
}

// JudgeAssets implements run.UploadPublisher. It accepts every asset, because the simulated assets have no content that could differ.
func (assets) JudgeAssets(_ context.Context, _ request.Request, _ assettrust.Moment, cases []assettrust.Case) ([]assettrust.Verdict, error) {
	return make([]assettrust.Verdict, len(cases)), nil
}

// noFacts is a stub for lookups of Availability Zones and parameters, which no simulated template needs.
type noFacts struct{}

// Zones implements run.Facts.
func (noFacts) Zones(_ context.Context, _, region string) ([]string, error) {
	return []string{region + "a"}, nil
}

// SSMParameter implements run.Facts.
func (noFacts) SSMParameter(context.Context, string, string, string) (string, error) {
	return "", errors.New("there is no such parameter")
}
