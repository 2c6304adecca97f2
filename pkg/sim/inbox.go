package sim

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/admission"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/trigger"
	"github.com/slipway-cdk/slipway/pkg/upload"
)

// The invariants of inboxes.
const (
	oneRunPerUpload = "every upload that the trigger has announced has exactly one run"
	lateUploadIdle  = "an upload that is announced after a newer one has begun changes nothing"
)

// The situations of inboxes that a thorough simulation must reach.
const (
	inboxChange = "an upload to an inbox changes a resource"
	lateUpload  = "an upload is announced after a newer one"
)

const inboxKey = "inbox/pipeline/app.zip"

// inbox follows the uploads to one key of an inbox. It identifies an upload by the deploymentOf value of its run, which increases with each
// upload.
type inbox struct {
	// used is true if a pipeline makes some of the history's deploys.
	used bool
	// announced has the uploads whose notice the trigger has stored. The value is what newest was at that time.
	announced map[string]string
	// newest is the newest upload that has changed a resource.
	newest string
}

// choosesInbox reports whether the pipeline makes a deploy. An upload can't be bound to a plan.
func (w *world) choosesInbox(id string, o order) bool {
	return w.inbox.used && !w.s.faults.off && o.command == runlog.CommandDeploy && o.planRun == "" && hashed(w.seed, "pipeline", id)%5 > 0
}

// uploadToInbox puts an order's archive into the inbox. Its event reaches the trigger once or twice, up to minutes later.
func (w *world) uploadToInbox(id string, at time.Time, o order) {
	files := w.synthesize(o.stacks)
	files.add(upload.OptionsFile, []byte(encodeJSON(admission.Options{Version: 1, Options: o.options})))
	event := trigger.Event{Time: at}
	event.Detail.Bucket.Name = uploadsBucket
	event.Detail.Object.Key = inboxKey
	event.Detail.Object.VersionID = w.uploads.Store(inboxKey, files.archive())
	event.Detail.Object.Sequencer = fmt.Sprintf("%X", 13+w.runs) // it gains a digit during the history
	for i := range 1 + int(hashed(w.seed, "deliveries", id)%3)/2 {
		delay := time.Millisecond << (hashed(w.seed, "delivery", id, number(i)) % 19)
		if hashed(w.seed, "overtaken", id)%3 == 0 {
			delay += 5 * time.Minute
		}
		go w.deliver(w.commandLine("trigger-"+number(w.runs)+"."+number(i)), event, delay)
	}
}

// deliver invokes the trigger once. If that dies between its notice and the start of the execution, the janitor has to start it.
func (w *world) deliver(p *process, event trigger.Event, delay time.Duration) {
	ctx := context.Background()
	_ = p.Sleep(ctx, delay) // the context never ends
	t := &trigger.Trigger{
		Objects: uploadsAPI{p, w}, Executions: stepFunctions{w.plane, p}, Notices: w.objectsOf(p),
		Bucket: uploadsBucket, Account: account, Machine: runMachine, Clock: p, Logger: cmp.Or(w.logger(), slog.New(slog.DiscardHandler)),
	}
	p.run(func() error {
		_, err := t.Handle(ctx, []byte(encodeJSON(event)))
		return err
	})
}

// outage reports whether a service is down for the whole of an upload's delivery or admission, so that the janitor has to step in.
func (w *world) outage(service, runID string) bool {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	_, fromInbox := w.inbox.announced[deploymentOf(runID)]
	return fromInbox && !w.s.faults.off && w.s.faults.limit > 0 && hashed(w.seed, "outage", service, runID)%13 == 0
}

// watchNotice is called when the trigger stores the notice of a run.
func (w *world) watchNotice(runID string) {
	id := deploymentOf(runID)
	if _, repeated := w.inbox.announced[id]; repeated {
		return
	}
	w.inbox.announced[id] = w.inbox.newest
	if w.inbox.newest > id {
		w.meet(lateUpload)
	}
}

// checkUploadOrder is called when a run changes a resource.
func (w *world) checkUploadOrder(runID string) {
	id := deploymentOf(runID)
	newest, fromInbox := w.inbox.announced[id]
	if !fromInbox {
		return
	}
	w.meet(inboxChange)
	if newest > id {
		w.violate(lateUploadIdle, "run %s changes a resource, and was announced after %s had changed one", runID, newest)
	}
	w.inbox.newest = max(w.inbox.newest, id)
}

// checkInbox is called when all runs have ended and the janitor has swept.
func (w *world) checkInbox(when string) {
	for _, id := range slices.Sorted(maps.Keys(w.inbox.announced)) {
		if n := len(w.runsOf(id)); n != 1 {
			w.violate(oneRunPerUpload, "%s: upload %s has %d runs", when, id, n)
		}
	}
}
