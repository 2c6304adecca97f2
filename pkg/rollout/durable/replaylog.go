package durable

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A rollout's Starlark program is resumed from its replay log. The log holds the program's completed calls, the events that they produced,
// and the call in progress. One conditional write updates all three, so an event is never stored without its call. If two processes record
// the same call, one of the writes fails.
//
// The replay log is stored in pages, so that a replay reads few objects. Until the last page is full, each save overwrites it, on condition
// that its ETag is unchanged. The next page is then created, on condition that it doesn't exist yet.

const (
	// fullPage is the size, in bytes, at which a page (one stored object of the replay log) is full. Later entries go to a new page.
	fullPage = 32 << 10
	// parallelPageReads is how many pages (stored objects) of a replay log are read at once.
	parallelPageReads = 32
	// pageWriteAttempts is the number of attempts to write a page of the replay log. A failed write is retried because the page is the only
	// place that stores the result of an external call, such as a Lambda invocation.
	pageWriteAttempts = 4
)

// errConcurrentWrite means that another process has written the replay log since it was loaded.
var errConcurrentWrite = errors.New("another process has continued the rollout")

// ReplayEntry records one completed call that a rollout's Starlark code has made, such as a call to deploy stacks, together with its
// result.
type ReplayEntry struct {
	Seq int `json:"seq"`
	// Step locates the step that made the call. For example, [1, 0] is the first step inside the second top-level entry of the rollout's
	// list of steps.
	Step []int `json:"step,omitempty"`
	// At is the place in the rollout's Starlark source code from which the call was made.
	At string `json:"at"`
	rollout.Record
}

// pendingCall describes what a rollout is waiting for. The rollout's Starlark code has made a call, for example to deploy stacks, and that
// call has no result yet. All earlier calls are stored as ReplayEntry values.
type pendingCall struct {
	Since time.Time `json:"since"`
	// Jobs are the deploys, destroys or plans that must end before the rollout can continue.
	Jobs []*jobRecord `json:"jobs,omitempty"`
	// Run and Execution are set only in logs written by release 0.2.0, which had one job per call. They mean the same as the fields of
	// jobRecord.
	Run       string `json:"run,omitempty"`
	Execution string `json:"carrier,omitempty"`
	// Warnings lists the warnings that the call has already emitted, so that they are not repeated.
	Warnings []string `json:"warnings,omitempty"`
	// Lease is a time-limited lock that is acquired before the rollout calls external code, such as a Lambda function. If the lease ends
	// before a result is stored, the outcome of that call is unknown.
	Lease *runlog.Lease `json:"lease,omitempty"`
}

// jobRecord is one deploy, destroy or plan that the rollout is waiting for. A run performs the job. If that run is interrupted, a new run
// continues the same job.
type jobRecord struct {
	Key string `json:"key"`
	// Run is the ID of the job's current run.
	Run string `json:"run,omitempty"`
	// Execution is the name of the Step Functions execution that was driving the rollout when it started the job's current run.
	Execution string `json:"execution,omitempty"`
	// Attempts counts the runs that were rejected because another run changed one of the stacks first.
	Attempts int `json:"attempts,omitempty"`
	// Crashes counts the job's runs that ended because one of the control plane's Lambda functions crashed.
	Crashes int `json:"crashes,omitempty"`
	// Continues is true if the job's current run is not its first.
	Continues bool `json:"continues,omitempty"`
	// Warnings lists the warnings from the job's runs that have already been emitted as events.
	Warnings []string `json:"warnings,omitempty"`
	// States are the stack states that the run starts from, keyed by addrs.StackRef.String.
	States map[string]stateRevision `json:"states,omitempty"`
	// Done is true once the job has a result.
	Done bool `json:"done,omitempty"`
	// Failure is nil if the job succeeded.
	Failure *spec.Failure `json:"failure,omitempty"`
	// Deployed is set if a deployment failed. It lists the services (the flow's names for stacks) that were deployed despite the failure.
	Deployed []string `json:"deployed,omitempty"`
	// Partial is true if the job ran a state command, such as refactor, and the command did only part of its work.
	Partial bool `json:"partial,omitempty"`
}

// stateRevision identifies one revision of a stack's state file. Content is a digest that, unlike ETag, stays the same if the file is
// merely rewritten or moved. Both fields are "" if the stack has no state.
type stateRevision struct {
	ETag    string `json:"etag,omitempty"`
	Content string `json:"content,omitempty"`
}

// Running returns the IDs of the unfinished runs, such as deploys, that the rollout is waiting for. p may be nil.
func (p *pendingCall) Running() (ids []string) {
	if p == nil {
		return nil
	}
	if p.Run != "" {
		ids = append(ids, p.Run)
	}
	for _, job := range p.Jobs {
		if job.Run != "" && !job.Done {
			ids = append(ids, job.Run)
		}
	}
	return ids
}

// stepPlan holds the changes that were planned in advance for a step in one environment, or for one deployment of a revert (a spec.Return).
// When the deployment runs later, it must follow this plan.
type stepPlan struct {
	// Key identifies the step and the environment.
	Key string `json:"key"`
	// Reply is the ID of the approval request that shows this plan to the approver. It is "" if no approver has been asked about the
	// plan, because it was computed after the approval, or for a step that no approval covers.
	Reply string       `json:"reply"`
	Step  rollout.Data `json:"step"`
	// Run is the ID of the run that computed the plan.
	Run string `json:"run,omitempty"`
	// Failure gives the reason if no plan could be computed.
	Failure *spec.Failure `json:"failure,omitempty"`
	// Version is set only for a revert. It is the version to revert to.
	Version string `json:"to,omitempty"`
	// Blocked is set if a deploy of this plan would be refused. It holds the error that the deploy would fail with. Planning reports the
	// same problem only as a warning.
	Blocked *spec.Failure `json:"blocked,omitempty"`
	// Judged is true once the step has named the data that this plan puts at risk, and has compared the plan with its approval level.
	Judged bool `json:"judged,omitempty"`
	// MarksLosses is false for a plan of release 0.11.0 or earlier, whose step did not ask about a loss.
	MarksLosses bool `json:"marksLosses,omitempty"`
	// ByRule has the stacks whose revert needs an approval, if the rollout leaves that to an admission rule.
	ByRule []addrs.StackRef `json:"byRule,omitempty"`
	// Stacks are the step's stacks.
	Stacks []addrs.StackRef `json:"stacks"`
	// Roles has the role of each account that an advised command has to name.
	Roles map[string]string `json:"roles,omitempty"`
	// States identifies the state that each stack had when the plan was computed.
	States map[string]stateRevision `json:"states,omitempty"`
}

// revertProgress tracks the progress of reverting environments to their previous version.
type revertProgress struct {
	Returns []spec.Return `json:"returns"`
	// Planned is true once every deployment in Returns has been planned, and any approval that the revert needs has been requested.
	Planned bool `json:"planned,omitempty"`
	// Next is the index of the entry of Returns to deploy next.
	Next int `json:"next,omitempty"`
}

// Open reports whether any entry of Returns is still to be deployed. r may be nil.
func (r *revertProgress) Open() bool { return r != nil && r.Next < len(r.Returns) }

// pendingPrune is a deploy step whose prune waits for the success of the top-level entry of the flow with the index Stage.
type pendingPrune struct {
	Stage       int            `json:"stage"`
	Environment string         `json:"environment"`
	Services    []string       `json:"services"`
	Options     map[string]any `json:"options"`
	Approved    *stepPlan      `json:"approved,omitempty"`
	// Reviewed is the plan of a step that is not bound to it. Release 0.11.0 did not store it.
	Reviewed *stepPlan `json:"reviewed,omitempty"`
}

// replayHead is the part of a rollout's replay log that is overwritten instead of appended to. For example, it says what the rollout is
// waiting for, and how many events have been delivered.
type replayHead struct {
	Pending *pendingCall `json:"pending,omitempty"`
	// Plans holds the plans that were made for approvers, and those that steps have made for themselves.
	// They are kept while a step may still need them.
	Plans []stepPlan `json:"plans,omitempty"`
	// Revert is the progress of redeploying earlier versions. After a stage with "on_failure: revert" has failed, the revert begins once
	// the rollout's steps have ended. A rollout started by `slipway rollout revert` runs no steps, only the revert.
	Revert *revertProgress `json:"revert,omitempty"`
	Prunes []pendingPrune  `json:"prunes,omitempty"`
	// Refusals are the refused steps whose runs have not been closed yet.
	Refusals []refusal `json:"refusals,omitempty"`
	// LastRejection is the number of the last event whose rejection has been added to Refusals.
	LastRejection int `json:"lastRejection,omitempty"`
	// Logged is how many of the rollout's events have been copied to the run log (the store of each run's status and events).
	Logged int `json:"logged"`
	// Sent is the number of events whose delivery to the callback URL has succeeded or been abandoned.
	Sent int `json:"sent"`
	// UnavailableSince is when the callback URL became unavailable.
	UnavailableSince time.Time `json:"away,omitzero"`
	// Retry is the time of the next attempt to deliver an event to the callback URL.
	Retry time.Time `json:"retry,omitzero"`
	// ProgramEnded is true once the rollout's Starlark program has succeeded or failed.
	ProgramEnded bool `json:"walked,omitempty"`
	// Code is the code for the event of the failing step. The Starlark program emits that event, and passes on only a failure's message.
	Code string `json:"code,omitempty"`
	// Advised has the commands of the failures and warnings so far, for the events that repeat their messages.
	Advised diag.Advised `json:"advised,omitempty"`
	// Partial is true if the rollout continued after a minor failure. For example, a deploy was incomplete, or an event could not be
	// delivered to the callback URL.
	Partial bool `json:"partial,omitempty"`
}

type replayPage struct {
	Writer  string           `json:"writer"`
	Entries []ReplayEntry    `json:"entries"`
	Events  []eventlog.Event `json:"events"`
	Head    replayHead       `json:"head"`
}

// replayLog is one process's copy of a rollout's replay log. Entries and Events are append-only. It is not safe for concurrent use.
type replayLog struct {
	Entries []ReplayEntry
	Events  []eventlog.Event
	replayHead

	objects         objectstore.Store
	rollout, writer string
	// These fields describe the page that is written next: its number, its ETag if it exists, and how many entries and events precede it.
	number          int
	etag            string
	entries, events int
	// saved is the encoding of the current page as of the last load or save. Save skips the write if the encoding has not changed.
	saved []byte
}

// loadReplayLog reads the replay log of a rollout. The writer argument must be a unique ID, because the returned log uses it to recognize
// its own writes.
func loadReplayLog(ctx context.Context, objects objectstore.Store, rollout, writer string) (*replayLog, error) {
	j := &replayLog{objects: objects, rollout: rollout, writer: writer}
	prefix := layout.RolloutJournal.Prefix(rollout)
	infos, err := objects.List(ctx, prefix, objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", prefix, err)
	}
	stored := make([]objectstore.Object, len(infos))
	var reading errgroup.Group
	reading.SetLimit(parallelPageReads)
	for i, info := range infos {
		reading.Go(func() (err error) {
			stored[i], err = objects.Get(ctx, info.Key)
			if errors.Is(err, objectstore.ErrNotFound) || err == nil && stored[i].ETag != info.ETag { // A prefetch may precede the listing.
				stored[i], err = objects.Get(ctx, info.Key)
			}
			return err
		})
	}
	if err := reading.Wait(); err != nil {
		return nil, fmt.Errorf("reading %s: %w", prefix, err)
	}
	for _, obj := range stored {
		var p replayPage
		if obj.Key != j.key() {
			return nil, &format.DamagedError{File: j.key(), Reason: "the journal has a gap there"}
		}
		if err := spec.Documents.Decode(obj.Key, obj.Body, &p); err != nil {
			return nil, err
		}
		j.Entries = append(j.Entries, p.Entries...)
		j.Events = append(j.Events, p.Events...)
		j.replayHead = p.Head
		j.markStored(obj.Body, obj.ETag)
	}
	j.saved, err = j.encode()
	return j, err
}

func (j *replayLog) key() string { return pageKey(j.rollout, j.number) }

func pageKey(rollout string, number int) string {
	return layout.RolloutJournal.Key(rollout, fmt.Sprintf("%06d", number))
}

func (j *replayLog) encode() ([]byte, error) {
	return spec.Documents.Encode(replayPage{j.writer, j.Entries[j.entries:], j.Events[j.events:], j.replayHead})
}

// markStored records the body and ETag with which the current page was stored. If that page is full, it starts a new page.
func (j *replayLog) markStored(body []byte, etag string) {
	j.etag = etag
	if len(body) >= fullPage {
		j.number = j.number + 1
		j.etag = ""
		j.entries = len(j.Entries)
		j.events = len(j.Events)
	}
}

// Save stores what has changed. After an error, the caller must load the replay log again.
func (j *replayLog) Save(ctx context.Context) error {
	body, err := j.encode()
	if err != nil || bytes.Equal(body, j.saved) {
		return err
	}
	for try := 1; ; try++ {
		etag, err := j.put(ctx, body)
		if err == nil {
			j.markStored(body, etag)
			j.saved, err = j.encode()
			return err
		}
		if try == pageWriteAttempts || errors.Is(err, errConcurrentWrite) {
			return fmt.Errorf("writing %s: %w", j.key(), err)
		}
	}
}

func (j *replayLog) put(ctx context.Context, body []byte) (string, error) {
	etag, err := j.objects.Put(ctx, j.key(), body, objectstore.Condition{IfNoneMatch: j.etag == "", IfMatch: j.etag})
	if !errors.Is(err, objectstore.ErrPrecondition) {
		return etag, err
	}
	// The condition may have failed because an earlier attempt of this same write succeeded, and its response was lost.
	obj, err := j.objects.Get(ctx, j.key())
	if err == nil && !bytes.Equal(obj.Body, body) {
		err = errConcurrentWrite
	}
	return obj.ETag, err
}

// Replay returns the recorded calls and their results.
func (j *replayLog) Replay() rollout.Replay {
	out := make(rollout.Replay, len(j.Entries))
	for i, e := range j.Entries {
		out[i] = e.Record
	}
	return out
}
