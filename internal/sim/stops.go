package sim

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file times the stopping runs of an incident. It learns that a run is stopping from what people and providers do, and not from the
// engine's own signals.

const (
	stopsPromptly = "a stopping run closes within a minute, apart from the waits that it has to keep"
	endsWaits     = "a stopping run ends its waits for workloads within a minute, even if it has to keep others"
)

// The reasons why a run is stopping. Each is also a scenario.
const (
	stoppedByCancel  = "a run is cancelled"
	stoppedByRollout = "a run's rollout is cancelled"
	stoppedByCommand = "a command needs the stack of a dead run"
	stoppedByUnlock  = "a run is unlocked by force"
	stoppedByFailure = "a run has a failure to roll back"
)

const (
	stopLimit = time.Minute
	// lastLook is how long a run that has lost its lock may look for the outcome of a request.
	lastLook = 30 * time.Second
	// faultAllowance is what one failed call or invocation may cost, in the pause before it is repeated.
	faultAllowance = 10 * time.Second
	// longestRetryPause replaces it if nothing at all happens after a fault, because a state machine backs off up to its MaxDelaySeconds.
	longestRetryPause = 60 * time.Second
)

// stopwatch measures the time for which a stopping run has had no reason to stay open.
type stopwatch struct {
	reason string
	since  time.Time
	// stopping is the time since then that no fault excuses. spent is the part of it without a wait that the run has to keep.
	stopping, spent time.Duration
}

// stops has the stopwatches of an incident.
type stops struct {
	// runs has them by run ID, and failures by the result of family.
	runs, failures map[string]*stopwatch
	// unstarted is true for a run if a fault has hit the last start of one of its executions.
	unstarted map[string]bool
	// unlocked has the time of the forced unlock of a family.
	unlocked map[string]time.Time
	// faults is the number of injected faults at the last sample.
	faults int
	// queued is the scheduler's time of queueing at the last sample.
	queued time.Duration
}

func newStops() stops {
	return stops{runs: map[string]*stopwatch{}, failures: map[string]*stopwatch{}, unstarted: map[string]bool{}, unlocked: map[string]time.Time{}}
}

// family identifies the runs of an outermost stack and its nested stacks in one deployment.
func family(root, stack string) string { return root + " " + state.OutermostStack(stack) }

func (s stops) expect(runID, reason string, now time.Time) {
	if s.runs[runID] == nil {
		s.runs[runID] = &stopwatch{reason: reason, since: now}
	}
}

// expectStop starts the stopwatches of all open runs.
func (in *incident) expectStop(reason string) {
	for _, h := range in.open {
		in.stops.expect(h.RunID, reason, in.s.time())
	}
}

// expectRolloutStop starts those of the rollout's runs.
func (in *incident) expectRolloutStop() {
	for _, h := range in.open {
		if !in.isByPerson(h) {
			in.stops.expect(h.RunID, stoppedByRollout, in.s.time())
		}
	}
}

func (in *incident) isByPerson(h runlog.Header) bool {
	return in.access.submitted[deploymentOf(h.RunID)] != nil
}

// noteFailure starts a stopwatch if a provider has rejected a request for good, in a deploy that rolls back.
func (in *incident) noteFailure(ctx context.Context, req provider.Request, err error) {
	of := in.requestOf(acting.Of(ctx).RunID)
	key := family(of.Root, req.Stack)
	rejected := provider.KindOf(err) == provider.KindInvalid && isBad(req.Properties, req.Type)
	if rejected && !req.Undoing && in.rollsBack(acting.Of(ctx).RunID) {
		in.stops.failures[key] = &stopwatch{reason: stoppedByFailure, since: in.s.time()}
	}
}

// checkPoll checks that a stopping run does not go on waiting for a workload. The rollback after a failure waits as usual.
func (in *incident) checkPoll(ctx context.Context, req provider.Request) {
	runID := acting.Of(ctx).RunID
	watch := in.stops.runs[runID]
	if watch == nil && !req.Undoing {
		watch = in.stops.failures[family(in.requestOf(runID).Root, req.Stack)]
	}

	if watch != nil && watch.stopping > stopLimit && ctx.Err() == nil {
		in.violate(endsWaits, "%s, but run %s still waits for %s after %s", watch.reason, runID, req.LogicalID, in.s.time().Sub(watch.since))
	}
}

// interval is what has happened since the last sample, to all runs alike.
type interval struct {
	// faults is the number of injected faults. An outage is one fault, however many calls it fails.
	faults int
	// metOutage is true if an outage has failed a call. The pause before that call is repeated may outlast the outage.
	metOutage bool
	// queued is the time for which the processes have waited for each other.
	queued time.Duration
}

// charge returns how much of a time within the interval counts toward the limit. The result is negative if a part of the faults'
// allowance is left for later. A long pause excuses only itself.
func (i interval) charge(elapsed time.Duration) time.Duration {
	elapsed = max(elapsed-i.queued, 0)
	allowance := time.Duration(i.faults) * faultAllowance
	if i.faults > 0 || i.metOutage {
		allowance = max(allowance, min(elapsed, longestRetryPause))
	}
	return elapsed - allowance
}

// endInterval returns the interval since the last sample, and begins the next one.
func (in *incident) endInterval() interval {
	faults := 0
	for _, n := range in.s.faults.count {
		faults += n
	}
	writer := in.executionHost.writer
	ended := interval{
		faults:    faults - in.stops.faults,
		metOutage: writer != nil && !writer.outageMetAt.Before(in.sampledAt),
		queued:    in.s.queued - in.stops.queued,
	}

	in.stops.faults = faults
	in.stops.queued = in.s.queued
	return ended
}

// checkStops advances the stopwatches by the time since the last sample.
func (in *incident) checkStops() {
	last := in.endInterval()
	for _, h := range in.open {
		key := family(h.Root, h.Stack.Name)
		if h.Status == runlog.StatusSettling {
			delete(in.stops.failures, key) // A recovery does not roll back.
			if in.isAwaited(h) {
				in.stops.expect(h.RunID, stoppedByCommand, in.s.now)
			}
		}
		if watch := in.stops.failures[key]; watch != nil && !isNested(h.Stack.Name) {
			in.advance(watch, h, last)
		}

		watch := in.stops.runs[h.RunID]
		if watch == nil {
			continue
		}
		in.advance(watch, h, last)
		if watch.spent > stopLimit {
			in.violate(stopsPromptly, "%s, but run %s (%s %s) is %s after %s, of which %s have no excuse",
				watch.reason, h.RunID, h.Command, h.Stack.Name, h.Status, in.s.now.Sub(watch.since), watch.spent)
		}
	}
}

// isAwaited reports whether a person's later command has reached the stack of a run.
func (in *incident) isAwaited(h runlog.Header) bool {
	return h.Kind == runlog.KindStack && h.Status != runlog.StatusNew && slices.ContainsFunc(in.open, func(next runlog.Header) bool {
		waits := next.Stack == h.Stack && next.Root != h.Root && next.Status == runlog.StatusNew
		return waits && in.isByPerson(next) && in.unattendedUntil(next).Before(in.s.now)
	})
}

func (in *incident) advance(watch *stopwatch, h runlog.Header, last interval) {
	in.recordSituation(watch.reason)
	disturbed, kept := in.excuses(h)
	from := later(later(watch.since, in.sampledAt), disturbed)
	watch.stopping += last.charge(in.s.now.Sub(from))
	watch.spent += last.charge(in.s.now.Sub(later(from, kept)))
}

// excuses returns until when a fault keeps a run from stopping, and the end of the last wait that it has to keep.
func (in *incident) excuses(h runlog.Header) (disturbed, kept time.Time) {
	if writer := in.executionHost.writer; writer != nil {
		disturbed = writer.unreachableUntil
	}
	if slices.ContainsFunc(in.s.parked, func(g *gate) bool { return g.late && in.holdsUp(g.p, h) }) {
		return in.s.now, kept
	}

	endsWithDeployment := h.Kind == runlog.KindDeployment || in.wasNeverScheduled(h)
	for _, part := range in.open {
		related := endsWithDeployment || family(part.Root, part.Stack.Name) == family(h.Root, h.Stack.Name)
		if part.Root != h.Root || !related {
			continue
		}
		if in.stops.unstarted[part.RunID] {
			return in.s.now, kept
		}
		if !in.isAwaited(part) {
			disturbed = later(disturbed, in.unattendedUntil(part))
		}

		for _, op := range must(in.log.Ops(context.Background(), part.RunID)) {
			kept = later(kept, in.keptUntil(part, op))
			// Nobody can tell whether a function's invocation is alive, so a recovery waits for the lease of one that has died.
			if !in.local && part.Status == runlog.StatusSettling && !in.isInvoked(op.Lease.Holder) {
				disturbed = later(disturbed, op.Lease.Until)
			}
		}
	}
	return disturbed, kept
}

// wasNeverScheduled reports whether a deployment has not reached the run of one of its stacks. That run has no lock and changes nothing.
func (in *incident) wasNeverScheduled(h runlog.Header) bool {
	if h.Status != runlog.StatusNew || h.Parent != h.Root {
		return false
	}

	ops := must(in.log.Ops(context.Background(), h.Root))
	return !slices.ContainsFunc(ops, func(op runlog.Op) bool { return op.ChildRun == h.RunID })
}

// isInvoked reports whether the holder of a lease is an invocation that is still running.
func (in *incident) isInvoked(holder string) bool {
	return slices.ContainsFunc(in.executionHost.running, func(p *process) bool { return !p.dead && holder == p.function+"/"+p.name })
}

// holdsUp reports whether a run may have to wait for a process. One without a run may work for any.
func (in *incident) holdsUp(p *process, h runlog.Header) bool {
	root := in.requestOf(p.runID).Root
	return root == "" || root == h.Root || h.Status == runlog.StatusSettling
}

// unattendedUntil returns when the oldest live execution that works on a run or recovers it has started. Without one, it returns the
// current time, because the run waits for the janitor or the next command.
func (in *incident) unattendedUntil(h runlog.Header) time.Time {
	until := in.s.now
	for _, x := range must(in.executions.List(context.Background(), asl.Query{Status: asl.StatusRunning})) {
		of := in.requestOf(runOf(x))
		outer := isNested(h.Stack.Name) && len(of.Stacks) == 1 && family(of.Root, of.Stacks[0].Name) == family(h.Root, h.Stack.Name)
		attends := outer || (x.Machine == recoveryMachine && of.RunID == h.Root) || in.access.shareExecution(of.RunID, h.RunID)

		host := in.hosts[x.Holder].p
		if started := x.StartedAt.Add(-host.skew); attends && !host.dead && started.Before(until) {
			until = started
		}
	}
	return until
}

// keptUntil returns the end of an operation's requests to Cloud Control or to a handler.
func (in *incident) keptUntil(h runlog.Header, op runlog.Op) (until time.Time) {
	for _, api := range []string{"cc ", "custom "} {
		for _, stage := range []string{"", "-old", "-remnant"} {
			if r := in.clouds[home].tokens[api+op.Token+stage]; r != nil {
				until = later(until, r.ready)
			}
		}
	}

	// After a forced unlock, a run only looks for the outcome. It still follows a delete, which has no writes left.
	if at, forced := in.stops.unlocked[family(h.Root, h.Stack.Name)]; forced && op.Action != "delete" && until.After(at.Add(lastLook)) {
		return at.Add(lastLook)
	}
	return until
}
