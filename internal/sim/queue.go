package sim

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/runqueue"
)

// These are the invariants of the queue that limits concurrent deploys. A slot is one unit of the queue's capacity.
const (
	withinLimit      = "the queue grants no more slots than it has"
	waitsForCapacity = "a run that has joined the queue changes nothing before it has had slots"
	capacityReturned = "every slot of the queue is returned"
)

const queuedRun = "a run waits in the queue"

// queue holds what the simulation has seen of the control plane's queue, which limits how many deploys run at once.
type queue struct {
	// limit is the queue's capacity, or 0 if there is no queue.
	limit int
	// runs holds the queue's entries as of its last write.
	runs []runqueue.Entry
	// served says, for each command that has joined the queue, whether it has been allowed to start. The map key is deploymentOf(runID).
	served map[string]bool
	// sweeping is true while sweepWhileRunsWait is repeatedly running the scheduled job that recovers interrupted deploys.
	sweeping bool
}

func (q *queue) hasWaitingRun() bool {
	return slices.ContainsFunc(q.runs, func(e runqueue.Entry) bool { return e.Slots == 0 })
}

// watchQueue is called after each write of the queue that limits concurrent deploys. It checks that the queue has not exceeded its
// capacity, and records which deploys it has allowed to start.
func (w *world) watchQueue(body []byte) {
	var stored struct{ Runs []runqueue.Entry }
	q := &w.queue
	q.runs = must(&stored, json.Unmarshal(body, &stored)).Runs
	granted := 0
	for _, e := range q.runs {
		granted += e.Slots
		id := deploymentOf(e.RunID)
		q.served[id] = q.served[id] || e.Slots > 0
	}
	if granted > q.limit {
		w.violate(withinLimit, "%d of %d slots are granted: %+v", granted, q.limit, q.runs)
	}
	if q.hasWaitingRun() && !q.sweeping {
		w.recordSituation(queuedRun)
		q.sweeping = true
		go w.sweepWhileRunsWait(w.process("schedule"))
	}
}

// sweepWhileRunsWait runs the janitor, the scheduled job that recovers dead runs, while runs wait in the queue. If a run dies unnoticed,
// the runs behind it can start only after the janitor has run.
func (w *world) sweepWhileRunsWait(schedule *process) {
	for schedule.Sleep(context.Background(), 5*time.Minute) == nil && w.queue.hasWaitingRun() {
		w.startSweep(false)
	}
	w.queue.sweeping = false
}

// checkServed is called when a run changes a resource. It fails the simulation if the run is still waiting in the queue that limits
// concurrent deploys.
func (w *world) checkServed(runID string) {
	if served, joined := w.queue.served[deploymentOf(runID)]; joined && !served {
		w.violate(waitsForCapacity, "run %s changes a resource, and the queue is %+v", runID, w.queue.runs)
	}
}

// checkQueue checks that the run queue is empty after all runs have ended.
func (w *world) checkQueue(when string) {
	if len(w.queue.runs) > 0 {
		w.violate(capacityReturned, "%s: all runs have ended, and the queue still has %+v", when, w.queue.runs)
	}
}
