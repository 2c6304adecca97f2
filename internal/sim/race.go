package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	rollouts "github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// race holds the data of a simulation in which two rollouts and a hotfix compete for one stack. This file simulates the users, and
// raceoracle.go checks the result.
type race struct {
	// racers lists all rollouts, in the order in which users started them.
	racers []*racer
	// hotfix stands for all deploys and destroys that are not part of a rollout.
	hotfix *racer
	// deployments holds all requested deploys, by run ID.
	deployments map[string]deployment
	// writes lists the changes to the stack's resources, in order.
	writes []cloudWrite
	// discarded is the number of leading entries of writes that a user has agreed to lose, by approving a revert to an earlier version. The
	// revert's own changes count among those entries.
	discarded int
	// requested has the IDs of all runs that rollouts have requested, including plans.
	requested map[string]bool
	// versions is the number of app versions so far. requests is the number of retries and reverts that users may still request.
	versions, requests int
	// supersede is true if the flows have "supersede: true".
	supersede bool
	// stepsAsk is true if the deploy steps have an approval level, and so are bound to their own plans.
	stepsAsk bool
}

// racer is one of the parties that compete to deploy the stack. It is either a rollout (a staged deploy to several environments) or
// race.hotfix, which stands for all changes made outside of rollouts.
type racer struct {
	id, kind string
	// of points to the original rollout if this rollout is a retry, and is nil otherwise.
	of *racer
	// app is the version of the stack that the rollout deploys. It is nil if the rollout reverts to an earlier version.
	app *stack
	// age orders the rollouts: a newer rollout has a greater value. A retry keeps the value of the failed rollout, unless the user allows the
	// retry to overwrite newer changes.
	age int
	// start is the moment at which the rollout began.
	start moment
	// stepPlan identifies the changes that the rollout last computed for a deploy. revertPlan identifies those that it last computed for a
	// revert to an earlier version.
	stepPlan, revertPlan planned
	// planFailed is true if an earlier attempt to create a plan failed.
	planFailed bool
	// failing is true if the rollout's smoke test fails. The flag "retried" is set once a user has retried the rollout.
	failing, retried bool
	// deployed is true once a deploy step has succeeded. revertApproved is true once a user has tried to approve a revert of the rollout.
	deployed, revertApproved bool
}

const forcedRetry = "a retry with --allow-stale"

// String implements fmt.Stringer.
func (r *racer) String() string { return strings.TrimSpace(r.kind + " " + r.id) }

// prepareRace sets up a simulation in which several rollouts (staged deploys) compete for one small stack. It turns off the fault that
// force-unlocks a stack, because Slipway can't guarantee the order of writes after that.
func (w *world) prepareRace() {
	s := w.stacks[0]
	s.resources = s.resources[:2]
	s.child = nil
	w.stacks = []*stack{s}
	w.lagging = w.log
	w.s.faults.rate[ForceUnlock] = 0
	// Lower the rates of these faults. A simulation of competing rollouts is long, so at the usual rates they would disrupt most rollouts.
	w.s.faults.rate[SecondWriter] /= 4
	w.s.faults.rate[Abort] /= 4
	w.race = &race{hotfix: &racer{kind: "a deploy without a rollout"}, deployments: map[string]deployment{}, requested: map[string]bool{}}
	w.race.supersede = w.seed%4 == 1
}

// playRace runs a simulation in which two rollouts and a hotfix compete for one stack.
func (w *world) playRace() {
	live := w.stacks[0]
	if w.rng.IntN(6) > 0 {
		w.deployFirstVersion(live)
	}
	older := w.nextVersion(live)
	newer := w.nextVersion(live)
	hotfix := w.nextVersion(live)
	if len(w.race.racers) > 0 && w.rng.IntN(5) < 2 {
		newer = live
	}
	todo := []func(){func() { w.beginRelease("the older rollout", older) }, func() { w.beginRelease("the newer rollout", newer) }}
	// If a hotfix changes the stack during a rollout, the rollout usually fails because it is out of date. Many simulations therefore deploy
	// the hotfix before the rollouts start or after they end.
	hotfixRound := []int{0, w.rng.IntN(8), w.rng.IntN(16), 60}[w.rng.IntN(4)]
	w.race.requests = w.rng.IntN(3)
	for round := 0; len(todo) > 0 || hotfix != nil || w.rolloutOpen(); round++ {
		if round == 60 {
			w.stopFaults()
		}
		if hotfix != nil && (round == hotfixRound || len(todo) == 0 && !w.rolloutOpen()) {
			w.deployHotfix(hotfix)
			hotfix = nil
			w.pause(time.Duration(w.rng.IntN(2)*w.rng.IntN(10)) * time.Second)
		}
		if len(todo) > 0 && w.rng.IntN(4) > 0 {
			todo[0]()
			todo = todo[1:]
		}
		for _, i := range w.rng.Perm(len(w.race.racers)) {
			w.actOnRollout(w.race.racers[i])
		}
		w.endRound(round)
	}
	w.finishRollouts(w.checkRace)
}

// endRound sometimes starts a sweep, and then pauses. Late rounds have longer pauses.
func (w *world) endRound(round int) {
	if round%8 == 7 {
		w.startSweep(false)
	}

	// Vary the maximum pause. A deploy takes a few seconds, so only short pauses make runs overlap.
	longest := []time.Duration{100 * time.Millisecond, time.Second, 4 * time.Second}[w.rng.IntN(3)]
	w.pause(time.Duration(1+w.rng.Int64N(int64(longest))) + time.Duration(max(0, round-15)*max(0, round-15))*time.Second)
}

// deployFirstVersion runs a rollout without faults, so that the stack has a version to return to.
func (w *world) deployFirstVersion(app *stack) {
	w.suspendFaults(true)
	first := &racer{kind: "the first rollout", app: app}
	w.begin(first, w.raceOrder(raceStage("first", false)))
	w.quiesce()
	w.suspendFaults(false)
}

func (w *world) suspendFaults(off bool) {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	w.s.faults.off = off
}

// nextVersion returns a changed copy of an app. One property of the first resource has a different value in every version. A few versions
// fail to deploy.
func (w *world) nextVersion(of *stack) *stack {
	app := *of
	app.resources = nil
	for _, r := range of.resources {
		copied := *r
		copied.refs = slices.Clone(r.refs)
		app.resources = append(app.resources, &copied)
	}
	w.race.versions++
	app.serial += 10 * w.race.versions
	app.mutate(w.rng)
	if w.rng.IntN(8) == 0 {
		app.breakResource(w.rng)
	}
	app.resources[0].text = 100 * w.race.versions
	return &app
}

// raceStage returns a stage that deploys the stack and tests it.
func raceStage(name string, reverts bool) string {
	onFailure := ""
	if reverts {
		onFailure = `"on_failure":"revert",`
	}
	return fmt.Sprintf(`{"type":"com.gitlab.cd.steps.stage","name":%q,%s"steps":[
		{"type":"com.slipway.steps.deploy","environment":"e","options":{"forceStatefulRecreation":true,"allowHandlerChange":true}},
		{"type":"com.slipway.steps.smoke","function":"f"}]}`, name, onFailure)
}

// raceOrder returns the request that starts a rollout (a staged deploy) with the given steps, each a JSON object. With no steps, it returns
// the request for retrying or reverting an earlier rollout.
func (w *world) raceOrder(steps ...string) *rollouts.Order {
	o := &rollouts.Order{Caller: "me@host", Organization: "1", ApprovalTimeout: 1 << 20, Origin: rollouts.Origin{Account: account, Region: region}}
	if len(steps) == 0 {
		return o
	}
	name := w.stacks[0].name
	o.Stacks = []rollouts.Stack{{ID: name, Name: name}}
	o.Environments = map[string]any{"e": map[string]any{}}
	o.Functions = map[string]rollouts.Function{"f": {ARN: "f", Repeatable: true}}
	flow := fmt.Appendf(nil, `{"supersede":%t,"environments":{"e":{"services":{%q:{}}}},"steps":[%s]}`, w.race.supersede, name, strings.Join(steps, ","))
	if err := format.Unmarshal(flow, &o.Flow); err != nil {
		panic(err) // can't happen: the simulation itself generated this JSON
	}
	return o
}

// beginRelease starts a rollout with randomly chosen steps. Most such rollouts have an approval step, and some deploy the stack twice.
func (w *world) beginRelease(kind string, app *stack) {
	const approval, wait = `{"type":"com.gitlab.cd.steps.approval"}`, `{"type":"com.gitlab.cd.steps.wait","seconds":2}`
	failing := w.rng.IntN(4) == 0
	stage := raceStage("production", w.rng.IntN(4) > 0)
	flows := [][]string{{stage}, {wait, stage}, {approval, stage}, {approval, stage}, {approval, stage}, {raceStage("staging", false), approval, stage}}
	w.begin(&racer{kind: kind, app: app, failing: failing}, w.raceOrder(flows[w.rng.IntN(len(flows))]...))
}

// begin starts the rollout r (a staged deploy to several environments). It repeats the start command until the command succeeds or is
// rejected. If r.age is 0, begin ranks r as the newest of the competing rollouts.
func (w *world) begin(r *racer, o *rollouts.Order) {
	w.pause(time.Millisecond) // give each rollout a distinct start time, because rollouts are ordered by that time in milliseconds
	w.race.racers = append(w.race.racers, r)
	r.id = fmt.Sprintf("2611292100000000%02d", len(w.race.racers))
	o.ID = r.id
	o.CreatedAt = w.s.time()
	isNew := r.age == 0
	if isNew {
		r.age = len(w.race.racers)
		r.start = w.moment()
	}
	w.s.note("somebody", "begins", r.String())
	rejected := false
	for done := false; !done; {
		done = w.asUser(func(e *durable.Engine) error {
			attempt := *o
			err := e.Begin(context.Background(), &attempt, rollouts.Secrets{})
			if _, rejected = errors.AsType[diag.Diagnostics](err); rejected {
				w.s.note("somebody", "is rejected", err.Error())
				return nil
			}
			return err
		})
	}
	if rejected {
		w.race.racers = w.race.racers[:len(w.race.racers)-1]
		if o.Revert == nil {
			w.violate("a rollout can be begun", "%s is rejected", r)
		}
		return
	}
	if isNew {
		// Count the rollout as starting now. The start command took some time, and a resource change during that time may be treated as
		// having happened before the start.
		r.start.writes = len(w.race.writes)
	}
	w.supervise(r.id)
}

// deployHotfix deploys a version without a rollout.
func (w *world) deployHotfix(app *stack) {
	w.restartCLI()
	options := request.Options{ForceStatefulRecreation: true, AllowHandlerChange: true, WaitForLock: 600 * w.rng.IntN(4), NoRollback: w.rng.IntN(4) == 0}
	w.submit(order{command: runlog.CommandDeploy, stacks: []*stack{app}, options: options})
}

// actOnRollout simulates a user's next action on a rollout. The user may approve it, retry it after a failure, or revert it after a success.
func (w *world) actOnRollout(r *racer) {
	s, _ := w.rolloutEvents(r.id)
	mayAsk := w.race.requests > 0 && r.app != nil
	switch n := w.rng.IntN(24); {
	case s.Approval != nil && n < 12:
		r.revertApproved = r.revertApproved || s.Approval.Reply == eventlog.RevertReply
		w.asUser(func(e *durable.Engine) error {
			return e.Decide(context.Background(), r.id, rollouts.Decision{Reply: s.Approval.Reply, Result: rollouts.Approve})
		})
	case !s.Over(), eventlog.HasReason(s.Failure, codes.Superseded):
	case s.Failure != nil && mayAsk && !r.retried && n < 8:
		o := w.raceOrder()
		retry := &racer{kind: "a retry", of: r, app: r.app}
		if o.Retry = (&rollouts.Retry{Of: r.id, AllowStale: n < 5}); o.Retry.AllowStale {
			retry.kind = forcedRetry
		} else {
			retry.age = r.age
			retry.start = r.start
		}
		r.retried = true
		w.race.requests--
		w.begin(retry, o)
	case s.Complete && mayAsk && r != w.race.racers[0] && n < 8:
		o := w.raceOrder()
		o.Revert = &rollouts.Revert{Environments: []string{"e"}}
		w.race.requests--
		w.begin(&racer{kind: "a revert"}, o)
	}
	if open, _ := (&durable.Engine{Runs: &run.Engine{Objects: w.objects}}).IsOpen(context.Background(), r.id); open {
		w.supervise(r.id)
	}
}

// racer returns the rollout with the given ID.
func (r *race) racer(id string) *racer {
	return r.racers[slices.IndexFunc(r.racers, func(one *racer) bool { return one.id == id })]
}
