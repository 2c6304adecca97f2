package sim

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload/uploadtest"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

const (
	account = "111111111111"
	region  = "eu-west-1"
)

// A simulation goes through these phases in order. Faults are injected only in the first.
const (
	phaseFaults     = iota
	phaseRecovered  // the faults have stopped, and all runs have ended or been recovered
	phaseRedeployed // the last version has been deployed again
)

// These constants set how rare two special kinds of simulation are.
const (
	// A simulation has a 1 in 128 chance that the scheduled job that recovers interrupted deploys also runs whenever a deploy ends.
	eagerSweep = 128
	// A simulation has a 1 in 32 chance that some Step Functions executions can never be started, however often the start is retried.
	refusing = 32
)

// These constants name rare situations, called scenarios. A long test run fails unless its simulations have produced each of them.
const (
	ZombieAfterAbort = "zombie after abort"
	DuplicateNext    = "concurrent duplicate Next"
	OtherTool        = "cdkd-like second writer"
	StaleIndex       = "stale index"
	LostLock         = "lost lock"
	NewAndUnheardOf  = "something new is not known yet"
	NameAtRest       = "a free name is still taken"
	SeveralAccounts  = "several accounts"
	LegacyUpdated    = "legacy state updated"
	LegacyDestroyed  = "legacy state destroyed"
	StateMoved       = "legacy state moved"
	ShownDelete      = "a delete is compared with a plan"
	FailedDelete     = "a delete fails for a whole command"
)

// Options limits the faults of a simulation. The zero value allows all of them.
type Options struct {
	// Faults is the maximum number of faults. 0 means no limit, and -1 means no faults.
	Faults int
	// Skip has the sequence numbers of the faults to suppress.
	Skip map[int]bool
	// Coverage, if not nil, counts the calls at each call site.
	Coverage *Coverage
	// Rollout, if true, makes the simulation run one rollout (a staged deploy to several environments) instead of separate deploy commands.
	Rollout bool
	// Race, if true, makes two rollouts (staged deploys to several environments) and an ordinary deploy compete for one stack.
	Race bool
	// scenario, if set, lets a test customize a new simulation. It returns the function that performs the simulated users' actions.
	scenario func(*world) func()
}

// Result is the outcome of one simulation.
type Result struct {
	Seed uint64
	// Violation is the name of the invariant that failed, or "" if all hold. The Why field has the details.
	Violation, Why string
	// Steps and Elapsed are the simulation's length, in scheduler steps and in virtual time.
	Steps   int
	Elapsed time.Duration
	// Faults is the total number of injected faults.
	Faults int
	// Counts is the number of injected faults of each kind.
	Counts [numFaults]int
	// Scenarios is the set of situations that occurred in the simulation, among those that the tests must cover.
	Scenarios map[string]bool
	history   []step
	start     time.Time
}

// world holds the complete state of one simulation.
type world struct {
	seed    uint64
	s       *scheduler
	objects *memory.Objects
	log     runlog.Store
	// lagging is an earlier copy of the run log. Listings read it to simulate an index that is out of date.
	lagging runlog.Store
	// writeBehind is true if the run log is in the object store and is written in the background, as with --direct.
	writeBehind bool
	// seen maps each resource operation, as "runID/opID", to the version of its entry that watchLog last checked. watchLog uses it to skip
	// unchanged operations.
	seen          map[string]int64
	executions    *asl.MemoryStore
	executionHost *executionHost
	hosts         map[string]*executionHost
	// states reads the current state directly, bypassing the scheduler and fault injection.
	states *state.Store
	// environments lists the accounts and regions in use. The first is that of the state bucket.
	environments []environment
	// clouds holds the resources of each environment.
	clouds map[environment]*cloud
	// legacy is true if the simulation's first command uses release 0.2.0 to deploy to the second account. oldRelease is true until that
	// command has finished.
	legacy, oldRelease bool
	access             *accessLog
	// rng is the random source for the simulated users' actions.
	rng    *rand.Rand
	stacks []*stack
	// nestedRand is the random source for changes to nested stacks.
	nestedRand *rand.Rand
	// manualRollback is true if automatic rollback is disabled. The user's commands then alternate between a deploy that fails after replacing
	// a resource, and a rollback.
	manualRollback bool
	local          bool
	// history is the engine's limit on the number of events in the history of a Step Functions execution.
	history   int
	published map[string]bool
	creates   map[string]int
	// startRefused is true once a fault has rejected an execution for good.
	startRefused       atomic.Bool
	executionHostCount int
	ids                int
	instances          atomic.Int64
	runs               int
	commands           int
	// shown holds the approved plan of each deployment, keyed by deploymentOf(runID).
	shown map[string]*shownPlan
	// onDelete is an optional hook with which a test can check every deletion of a resource.
	onDelete func(runID string, t *liveResource)
	// forced is the set of force-unlocked stacks, keyed by stack ID.
	forced map[string]bool
	// unlocked has the runs whose lock was removed by force. The value is true if their recovery had not begun by then.
	unlocked map[string]bool
	// removedLocks has the runs that have owned a lock when it was removed by force, even if their headers were not stored yet.
	removedLocks map[string]bool
	// otherToolStacks is the set of stacks that another tool is currently working on.
	otherToolStacks map[string]bool
	// touched is the set of resources that have been changed by cdkd, another CDK deploy tool, which second.go simulates.
	touched         map[string]bool
	uploads         uploadtest.Bucket
	secrets         secrets
	approvals       approvals
	queue           queue
	inbox           inbox
	freezes         freezes
	duplicates      []duplicateInvocation
	rolloutScenario *rolloutScenario
	race            *race
	incident        *incident
	violation       string
	why             string
	finished        bool
	// impatientDestroys counts the destroys that users have started right after an abort.
	impatientDestroys int
	// changedAfterRecovery has the IDs of the resources that a late call of a force-unlocked run has changed after that run was closed.
	changedAfterRecovery []string
}

// duplicateInvocation holds the two processes of a duplicated function invocation.
type duplicateInvocation struct{ one, two *process }

var start = time.Date(2026, 11, 29, 21, 0, 0, 0, time.UTC)

// Prepare loads the data that all simulations share. Call it once before the first simulation, outside of any synctest bubble.
func Prepare() error {
	for _, k := range slices.Concat(kinds, workloadKinds, []kind{definitionKind}) {
		schema.Lookup(k.name)
	}
	_, err := machines()
	return err
}

// newWorld creates a simulation whose mode, app and fault rates are derived from the seed.
func newWorld(seed uint64, opts Options) *world {
	limit := opts.Faults
	switch {
	case limit == 0:
		limit = 1 << 30
	case limit < 0:
		limit = 0
	}
	w := &world{
		seed: seed, log: &memory.RunLog{}, executions: asl.NewMemoryStore(), hosts: map[string]*executionHost{},
		rng: rand.New(rand.NewPCG(seed, 1)), published: map[string]bool{}, creates: map[string]int{},
		unlocked: map[string]bool{}, removedLocks: map[string]bool{},
		forced: map[string]bool{}, otherToolStacks: map[string]bool{}, touched: map[string]bool{}, seen: map[string]int64{},
		shown:     map[string]*shownPlan{},
		secrets:   secrets{renamed: map[string]string{}, sealed: map[string]string{}, purged: map[string]bool{}},
		approvals: approvals{given: map[string]bool{}},
		queue:     queue{served: map[string]bool{}},
		inbox:     inbox{announced: map[string]string{}},
		freezes:   freezes{orders: map[string]order{}},
	}
	w.s = &scheduler{
		met: map[string]bool{}, now: start, syncedTo: start, choose: rand.New(rand.NewPCG(seed, 2)), coverage: opts.Coverage,
		order: rand.New(rand.NewPCG(seed, 7)), faults: newFaults(rand.New(rand.NewPCG(seed, 3)), limit, opts.Skip),
	}
	w.s.beforeStep = w.injectFaultsBetweenSteps
	w.s.eagerSweep = hashed(seed, "punctual")%eagerSweep == 0
	w.objects = &memory.Objects{Now: func() time.Time { return w.s.now }}
	w.states = &state.Store{Objects: w.objects, Account: account}
	w.environments = []environment{home}
	w.clouds = map[environment]*cloud{home: newCloud(w, home)}
	w.access = newAccessLog()
	w.chooseSettings()
	w.nest(rand.New(rand.NewPCG(seed, 5)))
	if opts.Race {
		w.prepareRace()
	} else if !opts.Rollout && opts.scenario == nil {
		w.addEnvironments(rand.New(rand.NewPCG(seed, 6)))
		w.chooseFeatures(rand.New(rand.NewPCG(seed, 8)))
	}
	w.putPolicy()
	w.addPastRuns(rand.New(rand.NewPCG(seed, 4)))
	return w
}

// Run runs the simulation for a seed. It must be called in a testing/synctest bubble.
func Run(seed uint64, opts Options) Result {
	w := newWorld(seed, opts)
	var scenario func()
	if opts.scenario != nil {
		scenario = opts.scenario(w)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		switch {
		case scenario != nil:
			scenario()
		case opts.Race:
			w.playRace()
		case opts.Rollout:
			w.rollOut()
		default:
			w.direct()
		}
	}()
	err := w.s.play(func() bool { return w.finished || w.violation != "" })
	if err != nil && w.violation == "" {
		w.violate("it comes to an end", "%v", err)
	}
	w.end(done)
	r := Result{
		Seed: seed, Violation: w.violation, Why: w.why, Steps: len(w.s.steps), Elapsed: w.s.now.Sub(start), Faults: w.s.faults.n,
		Counts: w.s.faults.count, Scenarios: w.s.met, history: w.s.steps, start: start,
	}
	return r
}

// chooseSettings randomly chooses the simulation's settings, such as the mode and whether rollbacks are manual.
func (w *world) chooseSettings() {
	w.local = w.rng.IntN(3) == 0
	if w.writeBehind = w.local && hashed(w.seed, "far")%2 == 0; w.writeBehind {
		w.log = &objects.Store{Objects: w.objects}
	}
	w.manualRollback = w.rng.IntN(10) == 0
	w.clouds[home].slow = []float64{0, 0.1, 0.4}[w.rng.IntN(3)]
	w.clouds[home].strict = w.rng.IntN(3) == 0
	if w.rng.IntN(3) == 0 {
		w.history = 60 + w.rng.IntN(300)
	}
	for i := range 1 + w.rng.IntN(6)/3 + w.rng.IntN(2)*w.rng.IntN(2) {
		s := newStack(w.rng, "S"+number(i+1), w.stacks)
		if w.manualRollback {
			// Use a type that has an SDK provider and can be replaced.
			s.resources[0].typ = "AWS::SSM::Parameter"
			s.resources[0].policy = ""
			s.resources[0].replacePolicy = ""
		}
		w.stacks = append(w.stacks, s)
	}
	w.newExecutionHost(w.local)
}

// chooseFeatures decides whether the simulation uses secrets. If there is a control plane, it also decides whether to use approvals, a run
// queue and an inbox.
func (w *world) chooseFeatures(rng *rand.Rand) {
	if rng.IntN(3) == 0 {
		w.addSecrets()
	}
	if w.local {
		return
	}
	w.approvals.required = rng.IntN(4) == 0
	w.queue.limit = []int{0, 2, 4, 750}[rng.IntN(4)]
	w.inbox.used = rng.IntN(4) == 0
}

// addPastRuns fills the stacks' deployment history to its limit in some simulations, so that each new run evicts an old run. It has its
// own random source, so it doesn't affect the other choices that derive from the seed.
func (w *world) addPastRuns(rng *rand.Rand) {
	if rng.IntN(8) > 0 {
		return
	}
	for _, s := range w.stacks {
		if w.legacy && s.env == home {
			// Skip this stack. Slipway 0.2.0 will deploy a stack of the same name to a second account, and will store its state under the
			// same S3 keys.
			continue
		}
		store := w.storeAt(addrs.StateAddress{StackRef: s.ref(), AccountPrefix: s.env.account != account && !w.isLegacy(s.ref())})
		for i := range state.KeptDeployments {
			id := fmt.Sprintf("20260101T0000%02d000Z-00000000", i)
			run := state.DeploymentRun{RunID: id, Command: "deploy", StartedAt: "2026-01-01T00:00:00.000Z", Result: "SUCCEEDED"}
			if err := store.WriteDeployment(context.Background(), s.name, s.env.region, nil, run); err != nil {
				panic(err) // the in-memory store never fails
			}
		}
		w.noteCreator(s)
	}
}

// process creates a simulated process.
func (w *world) process(name string) *process {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	w.ids++
	return &process{s: w.s, id: w.ids, name: name, created: w.s.now, died: make(chan struct{})}
}

// maxSkew is the maximum clock skew.
const maxSkew = 10 * time.Second

// skew returns how far the clock of the named process is ahead of the true time. A negative value means that the clock is behind.
func (w *world) skew(name string) time.Duration {
	return time.Duration(int64(hashed(w.seed, "skew", name)%uint64(2*maxSkew.Milliseconds())))*time.Millisecond - maxSkew
}

// end stops all goroutines of the simulation.
func (w *world) end(done chan struct{}) {
	w.s.mu.Lock()
	for _, pl := range w.hosts {
		pl.p.dieLocked()
		for _, inv := range pl.running {
			inv.dieLocked()
		}
	}
	w.s.ending = true
	w.s.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(w.hosts)) {
		go w.hosts[name].executor.Close() //nolint:errcheck // Close always returns nil
	}
	w.s.drain()
	<-done
}

// violate records a violated invariant. It keeps only the first.
func (w *world) violate(what, why string, args ...any) {
	if w.violation == "" {
		w.violation = what
		w.why = fmt.Sprintf(why, args...)
		w.s.steps = append(w.s.steps, step{at: w.s.now, who: "invariant", method: what, detail: w.why})
	}
}

// recordSituation records that a situation which the tests must cover has occurred.
func (w *world) recordSituation(situation string) {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	w.s.met[situation] = true
}

// duplicate records that the two processes are duplicates of the same function invocation.
func (w *world) duplicate(one, two *process) {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	w.duplicates = append(w.duplicates, duplicateInvocation{one, two})
}

// injectFaultsBetweenSteps injects the faults that can occur between any two steps: aborted executions, killed processes and the actions of other users.
func (w *world) injectFaultsBetweenSteps() {
	w.recordConcurrentDuplicates()
	if w.s.sweepDue {
		w.s.sweepDue = false
		w.startSweep(false)
	}
	f := w.s.faults
	if f.happens(Abort) {
		w.abort()
	}
	if f.happens(KillProcess) && w.executionHost.local && !w.executionHost.p.dead && !w.executionHost.p.noFaults {
		w.s.note(w.executionHost.p.name, "kill", "the process is gone")
		w.s.met["dead process"] = true
		w.executionHost.kill()
		// Killing the process may wake the simulation's main goroutine. Wait until it blocks again, because it must not run concurrently
		// with this function.
		synctest.Wait()
	}
	if f.happens(ForceUnlock) {
		w.forceUnlock(w.stacks[f.rng.IntN(len(w.stacks))])
	}
	if w.s.unlockDue {
		w.s.unlockDue = false
		for _, s := range w.stacks {
			w.forceUnlock(s)
		}
		w.abort()
	}
	if f.happens(SecondWriter) {
		w.secondWriter()
	}
}

// recordConcurrentDuplicates notes, for the test's coverage report, if two copies of the same Lambda invocation are running at the same
// time. Only invocations with the action "next" count.
func (w *world) recordConcurrentDuplicates() {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	w.duplicates = slices.DeleteFunc(w.duplicates, func(t duplicateInvocation) bool {
		both := t.one.began && t.two.began && !t.one.ended && !t.two.ended
		if both && !t.one.dead && !t.two.dead && t.one.action == "next" {
			w.s.met[DuplicateNext] = true
		}
		return t.one.ended && t.two.ended || t.one.dead || t.two.dead
	})
}

// maxImpatientDestroys limits the destroys that follow aborts. Each may be aborted in turn, so at a high rate of aborts they would multiply
// without end.
const maxImpatientDestroys = 10

// abort stops a random running Step Functions execution, like StopExecution. The Lambda invocations that it has started keep running.
func (w *world) abort() {
	running, err := w.executions.List(context.Background(), asl.Query{Machine: runMachine, Status: asl.StatusRunning})
	if err != nil || len(running) == 0 || w.executionHost.p.dead {
		return
	}
	x := running[w.s.faults.rng.IntN(len(running))]
	held := w.s.faults.rng.IntN(2) == 0
	impatient := w.s.faults.rng.IntN(3) == 0
	if held {
		x = w.holdCall(running, x)
	}
	w.s.note("somebody", "abort", x.Name)
	runID := runOf(x)
	w.s.mu.Lock()
	for _, inv := range w.executionHost.running {
		if w.access.shareExecution(runID, inv.runID) {
			inv.aborted = true
		}
	}
	w.s.mu.Unlock()
	if impatient && w.impatientDestroys < maxImpatientDestroys {
		w.impatientDestroys++
		// Simulate a user who destroys all stacks right after aborting the execution, without waiting for its recovery.
		stacks := w.stacks
		if w.oldRelease {
			stacks = stacksIn(second, stacks)
		}
		go w.submit(order{command: runlog.CommandDestroy, stacks: stacks})
	}
	executor := w.executionHost.executor
	go executor.Stop(context.Background(), x.ARN, "Aborted", "somebody has aborted it") //nolint:errcheck // the simulation continues even if Stop fails
}

// holdCall delays one pending call that would change a resource, and returns the Step Functions execution that made the call. If there is
// no such call, it returns the execution passed as other. The delay is under 30 seconds, so that the caller's exclusive right to the
// operation (its lease) does not expire.
func (w *world) holdCall(running []asl.Execution, other asl.Execution) asl.Execution {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	for _, g := range w.s.ready() {
		if g.kind&provides == 0 || g.kind&writes == 0 || g.late {
			continue
		}
		i := slices.IndexFunc(running, func(x asl.Execution) bool { return w.access.shareExecution(runOf(x), g.p.runID) })
		if i < 0 {
			continue
		}
		g.late = true
		g.p.zombie = true
		g.until = w.s.now.Add(time.Duration(5+w.s.faults.rng.IntN(25)) * time.Second)
		w.s.steps = append(w.s.steps, step{w.s.now, g.p.name, g.method, g.detail, Late, "held back"})
		return running[i]
	}
	return other
}

// newInstance returns a UUID for a newly created stack. It derives the UUID from the seed, so that the simulation is reproducible.
// The planner calls it for several stacks at once.
func (w *world) newInstance() string {
	id := uuid.NewHash(sha256.New(), uuid.Nil, fmt.Append(nil, w.seed, w.instances.Add(1)), 4)
	return id.String()
}
