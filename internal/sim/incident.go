package sim

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/rollout/callbacktest"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	rollouts "github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// incident is a simulation in which a deploy hangs, and people try to get out of it.
type incident struct {
	*world
	tiers []*tier
	// revertsHang is true while the earlier versions don't become stable either.
	revertsHang bool
	// waiting is true once an operation of the latest command has waited for a workload for longer than a healthy one needs.
	waiting bool
	// open has the headers of the open runs at the time sampledAt, and closed has the IDs of the other runs.
	open      []runlog.Header
	closed    map[string]bool
	sampledAt time.Time
	stops     stops
	// deleted has the physical IDs of the resources whose delete has begun.
	deleted map[string]bool
	// story is nil in a random incident.
	story      *story
	checkpoint checkpoint
}

// tier is what an incident adds to each stack. The workload uses the configuration, which each version replaces, like a task definition.
// The client depends on the workload, and the neighbor does not.
type tier struct {
	link
	stack            *stack
	client, neighbor *resource
	// oldConfig is the previous configuration, if the template still has it.
	oldConfig *resource
}

// withIncident prepares an incident, and returns the function that plays it.
func withIncident(w *world) func() {
	in := &incident{world: w, closed: map[string]bool{}, deleted: map[string]bool{}, sampledAt: start, stops: newStops()}
	w.incident = in
	w.lagging = w.log
	w.onDelete = in.checkDelete
	w.stacks = w.stacks[:min(len(w.stacks), 2)]
	if last := w.stacks[len(w.stacks)-1]; last.child == nil && w.rng.IntN(5) == 0 {
		last.child = newStack(w.rng, state.NestedStackName(last.name, "Kid"), nil)
		last.child.outer = last
	}
	for _, s := range w.all() {
		in.addTier(s)
	}

	// Other tools ignore the mark of an unfinished resource. The people of an incident force locks themselves.
	w.s.faults.rate[SecondWriter] = 0
	w.s.faults.rate[ForceUnlock] = 0
	w.impatientDestroys = maxImpatientDestroys
	w.s.beforeStep = func() {
		in.sample()
		w.injectFaultsBetweenSteps()
	}
	if w.rng.IntN(3) == 0 {
		w.stopFaults()
	}
	return in.play
}

func (in *incident) addTier(s *stack) {
	workload := &resource{id: workloadID, typ: workloadKinds[in.rng.IntN(4)%len(workloadKinds)].name}
	t := &tier{
		link:     newLink(in.useOf(s, workload), s, workload),
		stack:    s,
		client:   &resource{id: "Client", typ: parameterType},
		neighbor: &resource{id: "Neighbor", typ: parameterType},
	}
	in.tiers = append(in.tiers, t)

	// The first resource is the stack's output, and the parameter of its nested stack.
	s.resources = []*resource{s.resources[0], t.workload, t.client, t.neighbor}
	if in.rng.IntN(3) == 0 {
		slices.Reverse(s.resources[:2])
	}

	if t.use == fromParent {
		t.holder = s.outer
		t.config.id = "Kid" + configID
		t.holder.resources = slices.Insert(t.holder.resources, 0, t.config)
	} else {
		s.resources = slices.Insert(s.resources, 2, t.config)
	}
	if t.setting != nil {
		s.resources = slices.Insert(s.resources, 2, t.setting)
	}
	t.connectAll()
}

// useOf chooses how a workload gets its configuration. Most services get it in a way that no dependency shows.
func (in *incident) useOf(s *stack, workload *resource) use {
	if workload.typ != serviceType {
		return byReference
	}

	uses := []use{byReference, throughParameter, byText, afterNewID}
	if s.outer != nil {
		uses = append(uses, fromParent, fromParent)
	}
	u := uses[hashed(in.seed, s.name, "use")>>32%uint64(len(uses))]
	in.recordSituation(string(u))
	return u
}

func (t *tier) connectAll() {
	t.connect()
	t.client.refs = []string{t.workload.id, t.workload.id} // Ref and Fn::GetAtt
}

// switchConfig gives the configuration a new logical ID. If keepsOld is true, the old one stays in the template until the next edit.
func (t *tier) switchConfig(keepsOld bool) {
	if keepsOld {
		t.oldConfig = new(*t.config)
		t.holder.resources = slices.Insert(t.holder.resources, 1, t.oldConfig)
	}
	t.config.id = strings.TrimRight(t.config.id, digits) + number(t.workload.text)
}

func (in *incident) play() {
	if in.rng.IntN(4) > 0 {
		in.start(runlog.CommandDeploy, provider.WaitDefault)
		in.quiesce()
	}

	in.revertsHang = in.rng.IntN(3) == 0
	in.releaseBadVersion()
	if in.rng.IntN(6) == 0 {
		in.cancelRollout()
		in.respond()
	} else {
		in.start(runlog.CommandDeploy, in.anyWait())
	}
	if in.rng.IntN(3) == 0 {
		in.deployBadFixes()
	}
	for range 1 + in.rng.IntN(3) {
		in.watch()
		in.intervene()
		in.respond()
	}
	in.end()
}

// end stops what still runs, repairs the workloads, and checks that the app converges.
func (in *incident) end() {
	in.watch()
	in.cancelAll()

	in.revertsHang = false
	for _, t := range in.tiers {
		t.client.bad = false
	}
	in.quiesce()
	in.repairByHand()
	in.converge()
}

// deployBadFixes follows the bad version with fixes that hang too, and then rolls them all back.
func (in *incident) deployBadFixes() {
	for range 1 + in.rng.IntN(2) {
		in.watch()
		in.intervene()
		for _, t := range in.tiers {
			if t.workload.hangs {
				in.edit(t)
			}
		}
		in.start(runlog.CommandDeploy, in.anyWait())
	}

	in.watch()
	in.intervene()
	in.start(runlog.CommandRollback, in.anyWait())
}

func (in *incident) anyWait() provider.WaitMode {
	return []provider.WaitMode{provider.WaitDefault, provider.WaitFull, provider.WaitFull}[in.rng.IntN(3)]
}

// releaseBadVersion changes the app so that a workload hangs. Sometimes another resource fails meanwhile.
func (in *incident) releaseBadVersion() {
	bad := in.tiers[max(in.rng.IntN(len(in.tiers)), in.rng.IntN(len(in.tiers)))] // Nested stacks follow their parents.
	bad.workload.hangs = true
	for _, t := range in.tiers {
		if t == bad || in.rng.IntN(3) == 0 {
			in.edit(t)
		}
	}

	if in.rng.IntN(3) == 0 {
		in.tiers[in.rng.IntN(len(in.tiers))].neighbor.bad = true
	}
}

func (in *incident) edit(t *tier) {
	t.workload.text++
	t.client.text += in.rng.IntN(2)
	t.holder.resources = slices.DeleteFunc(t.holder.resources, func(r *resource) bool { return r == t.oldConfig })

	switch change := in.rng.IntN(3); {
	case change == 0:
	case t.use == byReference || t.use == afterNewID:
		t.config.replacements++
	default:
		t.switchConfig(change == 1)
	}

	switch change := in.rng.IntN(5); {
	case change == 0:
		t.workload.replacements++
	case change < 3 && t.use == afterNewID:
		t.workload.id = workloadID + number(t.workload.text)
	}
	t.connectAll()
}

// start submits a person's command for all stacks.
func (in *incident) start(command runlog.Command, wait provider.WaitMode) {
	in.commands++
	if in.local && in.executionHost.p.isDead() {
		in.expectStop(stoppedByCommand)
	}
	in.restartForChange()
	if in.local {
		in.recoverAbandoned()
	}

	in.waiting = false
	in.takeCheckpoint()
	in.submit(order{command: command, stacks: in.stacks, options: request.Options{
		Wait: wait, WaitForLock: 300, NoRollback: in.rng.IntN(4) == 0 && in.story == nil, ForceStatefulRecreation: true,
	}})
}

// recoverAbandoned recovers the runs that have lost their lock or their execution, as each command does without a control plane.
func (in *incident) recoverAbandoned() {
	ctx := context.Background()
	p := in.process("search for dead runs")
	p.noFaults = true
	var dead []runlog.Header
	p.run(func() (err error) {
		dead, err = in.separateEngine(p).Dead(ctx)
		return err
	})

	in.stopRuns(dead)
	pl := in.executionHost
	pl.whileAlive(func() {
		for _, h := range dead {
			pl.recoverRun(h.RunID)
		}
	})
}

// watch returns a while after the latest command has begun to hang, or when it has ended. Sometimes it returns at any earlier moment.
func (in *incident) watch() {
	in.pause(time.Duration(3000+in.rng.IntN(5000)) * time.Millisecond)
	if in.rng.IntN(6) == 0 {
		return
	}

	for i := 0; i < 60 && len(in.open) > 0 && !in.waiting; i++ {
		in.pause(10 * time.Second)
	}
	in.pause(time.Duration(in.rng.IntN(90_000)) * time.Millisecond)
}

// intervene does something about the open runs.
func (in *incident) intervene() {
	switch in.rng.IntN(10) {
	case 0:
		in.quiesce() // The wait reaches its limit.
	case 1, 2:
		in.killAll()
	case 3:
		in.killAll()
		in.unlockAll()
	case 4:
		in.unlockAll()
	default:
		in.cancelAll()
	}
}

// respond starts the next command.
func (in *incident) respond() {
	for _, t := range in.tiers {
		t.neighbor.bad = t.neighbor.bad && in.rng.IntN(3) == 0
		t.client.bad = false
	}

	command := runlog.CommandDeploy
	wait := in.anyWait()
	switch in.rng.IntN(14) { // The cases that are not listed deploy the same version again.
	case 0, 1, 2:
		command = runlog.CommandRollback
	case 3, 4:
		wait = provider.WaitNone
	case 5, 6:
		in.releaseFix()
	case 7:
		in.releaseBadVersion()
	case 8:
		in.repairByHand()
	case 9:
		command = runlog.CommandDestroy
	case 10, 11: // The fix works, but a dependent fails. No rollback may return to the version that hangs.
		for _, t := range in.tiers {
			t.client.bad = t.workload.hangs
		}
		in.releaseFix()
	}
	in.start(command, wait)
}

func (in *incident) releaseFix() {
	for _, t := range in.tiers {
		if t.workload.hangs {
			t.workload.hangs = false
			in.edit(t)
		}
	}
}

func (in *incident) repairByHand() {
	in.s.note("somebody", "repair", "nothing crashes any more")
	for _, t := range in.clouds[home].live {
		if t.health.crashing {
			t.health.crashing = false
			t.health.repairedAt = in.s.time()
		}
	}
}

// cancelAll cancels the open runs, and waits for them. It repeats the requests, because a fault may lose one.
func (in *incident) cancelAll() {
	for i := 0; i < 6 && len(in.open) > 0; i++ {
		requested := in.s.time()
		accepted := true
		open := in.open
		for _, h := range open {
			if !slices.ContainsFunc(open, func(other runlog.Header) bool { return other.RunID == h.Parent }) {
				in.s.note("somebody", "cancel", h.RunID)
				accepted = in.cancelRun(h.RunID) && accepted
			}
		}

		if accepted {
			for _, h := range open {
				in.stops.expect(h.RunID, stoppedByCancel, requested)
			}
		}
		in.pause(30 * time.Second)
	}
}

// killAll kills the process, or aborts the executions of a control plane.
func (in *incident) killAll() {
	in.s.note("somebody", "kill", in.executionHost.p.name)
	if in.local {
		in.executionHost.kill()
	} else {
		ctx := context.Background()
		for _, x := range must(in.executions.List(ctx, asl.Query{Machine: runMachine, Status: asl.StatusRunning})) {
			_, _ = in.executionHost.executor.Stop(ctx, x.ARN, "Aborted", "") // It may have ended with its parent.
		}
	}
	in.pause(time.Duration(3+in.rng.IntN(60)) * time.Second)
}

// unlockAll runs force-unlock for each locked stack.
func (in *incident) unlockAll() {
	ctx := context.Background()
	for _, s := range in.stacks {
		held, err := in.states.ReadLock(ctx, s.name, region)
		if err != nil {
			continue
		}

		runID, _ := layout.RunOfOwner(held.Owner)
		p := in.process("force-unlock of " + s.name)
		p.noFaults = true
		e := in.separateEngine(p)
		if !in.local {
			e.Log = &memory.RunLog{} // A command line can't read the run log of a control plane.
		}
		p.run(func() error { return e.Revoke(ctx, runID) })
		in.removeLock(s)
		in.stops.unlocked[family(in.requestOf(runID).Root, s.name)] = in.s.time()
		in.stops.expect(runID, stoppedByUnlock, in.s.time())
	}
}

// cancelRollout deploys the app in a rollout, and cancels that when it hangs.
func (in *incident) cancelRollout() {
	ctx := context.Background()
	in.rolloutScenario = &rolloutScenario{receiver: callbacktest.New(rolloutID, "token"), called: map[string]bool{}}
	in.pause(time.Minute) // With clock skew, the first deploy could otherwise count as the later one.
	o := in.rolloutOrder()
	o.CreatedAt = in.s.time()
	for begun := false; !begun; {
		begun = in.asUser(func(e *durable.Engine) error { return e.Begin(ctx, o, rollouts.Secrets{Token: "token"}) })
	}

	in.s.note("somebody", "rollout", rolloutID)
	in.waiting = false
	in.supervise(rolloutID)
	in.watch()
	for round := 0; in.rolloutOpen(); round++ {
		if round == 20 {
			in.stopFaults()
		}
		if in.asUser(func(e *durable.Engine) error { return e.Cancel(ctx, rolloutID, "somebody") }) {
			in.expectRolloutStop()
		}
		in.supervise(rolloutID)
		if round%8 == 7 {
			in.startSweep(false)
		}
		in.pause(time.Duration(20+10*round) * time.Second)
	}
}
