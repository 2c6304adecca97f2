package sim

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/trigger"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These are the invariants for an inbox, which is an S3 prefix where every uploaded cloud assembly starts a deploy.
const (
	oneRunPerUpload    = "every upload that the trigger has announced has exactly one run"
	lateUploadIdle     = "an upload that is announced after a newer one of its stacks has begun changes nothing"
	newestUploadWins   = "an inbox's stacks have the newest upload that was admitted and succeeded"
	coveredBySuccessor = "every superseded upload has a newer successor with all of its stacks"
)

// The inbox scenarios that a long test run must cover.
const (
	inboxChange      = "an upload to an inbox changes a resource"
	lateUpload       = "an upload is announced after a newer one"
	supersededUpload = "an upload is superseded"
)

const inboxKey = "inbox/pipeline/app.zip"

// inbox tracks the uploads to one object key in an inbox, which is an S3 prefix where each uploaded cloud assembly starts a deploy. An
// upload's ID is deploymentOf(runID) of the run that it starts. Later uploads have greater IDs.
type inbox struct {
	// used is true if a pipeline submits some of this simulation's deploys through the inbox.
	used bool
	// announced has an entry for each upload that the Lambda function for upload events has recorded. The value is normally "". An event can
	// arrive late, after a newer upload has already changed one of the same stacks. The value is then that newer upload's ID.
	announced map[string]string
	// uploads lists all uploads, oldest first.
	uploads []*inboxUpload
}

type inboxUpload struct {
	id     string
	stacks []addrs.StackRef
	// changed is true once the deploy that this upload started has created, updated or deleted a resource.
	changed bool
	// overwrittenBy is the run ID of an older upload that overwrote this upload's work, or "". An older upload overwrites the work if it
	// changes any resource after this upload has changed a resource or has succeeded.
	overwrittenBy string
}

func (b *inbox) upload(id string) *inboxUpload {
	return b.uploads[slices.IndexFunc(b.uploads, func(u *inboxUpload) bool { return u.id == id })]
}

// newer returns the later uploads that have a stack in common with the given upload.
func (b *inbox) newer(id string) []*inboxUpload {
	shared := func(s addrs.StackRef) bool { return slices.Contains(b.upload(id).stacks, s) }
	return slices.DeleteFunc(slices.Clone(b.uploads), func(u *inboxUpload) bool { return u.id <= id || !slices.ContainsFunc(u.stacks, shared) })
}

// choosesInbox reports whether the simulated pipeline submits a deploy through the inbox. A deploy that must follow an approved plan can't
// use the inbox.
func (w *world) choosesInbox(id string, o order) bool {
	return w.inbox.used && !w.s.faults.off && o.command == runlog.CommandDeploy && o.planRun == "" && hashed(w.seed, "pipeline", id)%5 > 0
}

// uploadToInbox uploads a zipped cloud assembly to the inbox, an S3 prefix where every upload starts a deploy. S3's event reaches the
// Lambda function that starts the deploy once or twice, with a delay of up to several minutes.
func (w *world) uploadToInbox(id string, at time.Time, o order) {
	w.inbox.uploads = append(w.inbox.uploads, &inboxUpload{id: deploymentOf(id), stacks: collections.Map(o.stacks, (*stack).ref)})
	files := w.synthesize(o.stacks)
	files.add(upload.OptionsFile, []byte(encodeJSON(admission.Options{Version: 1, Options: o.options})))
	event := trigger.Event{Time: at}
	event.Detail.Bucket.Name = uploadsBucket
	event.Detail.Object.Key = inboxKey
	event.Detail.Object.VersionID = w.uploads.Store(inboxKey, files.archive())
	// S3 orders the events for one object key by this hexadecimal number. It starts just below 0x10, so that the simulation also compares
	// numbers of different lengths.
	event.Detail.Object.Sequencer = fmt.Sprintf("%X", 13+w.runs)
	for i := range 1 + int(hashed(w.seed, "deliveries", id)%3)/2 {
		delay := time.Millisecond << (hashed(w.seed, "delivery", id, number(i)) % 19)
		if hashed(w.seed, "overtaken", id)%3 == 0 {
			delay += 5 * time.Minute
		}
		go w.deliver(w.commandLine("trigger-"+number(w.runs)+"."+number(i)), event, delay)
	}
}

// deliver sends an upload event to the Lambda function that starts deploys. The function may die after it records the upload but before it
// starts the execution. The janitor (the scheduled recovery job) must then start the execution.
func (w *world) deliver(p *process, event trigger.Event, delay time.Duration) {
	ctx := context.Background()
	_ = p.Sleep(ctx, delay) // Sleep can't fail, because the context is never cancelled
	t := &trigger.Trigger{
		Objects: uploadsAPI{p, w}, Executions: stepFunctions{w.executionHost, p}, Notices: w.objectsOf(p),
		Bucket: uploadsBucket, Account: account, Machine: runMachine, Clock: p, Logger: cmp.Or(w.logger(), slog.New(slog.DiscardHandler)),
	}
	p.run(func() error {
		_, err := t.Handle(ctx, []byte(encodeJSON(event)))
		return err
	})
}

// outage reports whether a service is down for the whole time that an upload is being delivered or admitted. In that case, the janitor
// must process the upload later.
func (w *world) outage(service, runID string) bool {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	_, fromInbox := w.inbox.announced[deploymentOf(runID)]
	return fromInbox && !w.s.faults.off && w.s.faults.limit > 0 && hashed(w.seed, "outage", service, runID)%13 == 0
}

// watchNotice is called when the Lambda function that handles S3 upload events has registered an uploaded cloud assembly. It notes whether
// the event came late, meaning that the deploy of a newer upload had already changed a resource.
func (w *world) watchNotice(runID string) {
	id := deploymentOf(runID)
	if _, repeated := w.inbox.announced[id]; repeated {
		return
	}
	w.inbox.announced[id] = ""
	for _, u := range w.inbox.newer(id) {
		if u.changed {
			w.inbox.announced[id] = u.id
			w.recordSituation(lateUpload)
		}
	}
}

// checkUploadOrder is called when a run changes a resource. It checks that an upload whose event arrived late changes nothing. An event is
// late if a newer upload had already changed a resource when the event was recorded.
func (w *world) checkUploadOrder(runID string) {
	id := deploymentOf(runID)
	newest, fromInbox := w.inbox.announced[id]
	if !fromInbox {
		return
	}
	w.recordSituation(inboxChange)
	if newest > id {
		w.violate(lateUploadIdle, "run %s changes a resource, and was announced after %s had changed one", runID, newest)
	}
	w.inbox.upload(id).changed = true
	for _, u := range w.inbox.newer(id) {
		if u.changed || slices.ContainsFunc(w.runsOf(u.id), func(h runlog.Header) bool { return h.Result == runlog.ResultSucceeded }) {
			u.overwrittenBy = runID
		}
	}
}

// checkInbox checks that each upload whose S3 event was received has started exactly one deploy, and checks that deploy's outcome. It is
// called after all deploys have ended and the scheduled recovery job has run.
func (w *world) checkInbox(when string) {
	for _, id := range slices.Sorted(maps.Keys(w.inbox.announced)) {
		runs := w.runsOf(id)
		if len(runs) != 1 {
			w.violate(oneRunPerUpload, "%s: upload %s has %d runs", when, id, len(runs))
			continue
		}
		h := runs[0]
		u := w.inbox.upload(id)
		if h.Result == runlog.ResultSucceeded && u.overwrittenBy != "" {
			w.violate(newestUploadWins, "%s: upload %s has succeeded, and the older run %s has changed a resource after it", when, id, u.overwrittenBy)
		}
		if h.Result == runlog.ResultPartial && h.Epoch == 0 {
			w.checkSuccessor(when, u, anyRunID.FindString(h.Failure.Detail))
		}
	}
}

// checkSuccessor is called if the engine reports that the upload u was superseded by another run. It checks that run. The caller must hold
// the scheduler's mutex.
func (w *world) checkSuccessor(when string, u *inboxUpload, successor string) {
	w.s.met[supersededUpload] = true
	covers := func(newer *inboxUpload) bool {
		lacks := func(s addrs.StackRef) bool { return !slices.Contains(newer.stacks, s) }
		return newer.id == deploymentOf(successor) && !slices.ContainsFunc(u.stacks, lacks)
	}
	if u.changed || !slices.ContainsFunc(w.inbox.newer(u.id), covers) {
		w.violate(coveredBySuccessor, "%s: upload %+v is superseded by run %q", when, *u, successor)
	}
}
