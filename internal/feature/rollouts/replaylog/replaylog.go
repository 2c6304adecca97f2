// Package replaylog stores the replay log of a rollout: the completed calls, the events that they produced, and the call in progress. One
// conditional write updates all three. If two processes record the same call, one of them fails, and an event is never stored without its
// call.
//
// The replay log is stored in pages, so that a replay reads few objects. The last page is overwritten, on condition that its ETag is
// unchanged, until it is full. Then the next page is created, on condition that it doesn't exist.
package replaylog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/eventlog"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

const (
	// fullPage is the size, in bytes, at which a page is full and is not written again.
	fullPage = 32 << 10
	// parallelReads is how many pages are read at once. tries is the number of attempts to write a page. Writes are retried because the
	// result of a function exists nowhere else.
	parallelReads = 32
	tries         = 4
)

// ErrConcurrentWrite means that another process has written the replay log since it was loaded.
var ErrConcurrentWrite = errors.New("another process has continued the rollout")

// Entry is a completed call with its result.
type Entry struct {
	Seq int `json:"seq"`
	// Step is the position in the flow of the step that made the call. At is the call's location in the program.
	Step []int  `json:"step,omitempty"`
	At   string `json:"at"`
	rollout.Record
}

// Pending is the call that follows the last entry. It has started but has no result yet.
type Pending struct {
	Since time.Time `json:"since"`
	// Jobs are the runs that the call needs.
	Jobs []*Job `json:"jobs,omitempty"`
	// Run and Execution are those of the only Job, as release 0.2.0 stored it.
	Run       string `json:"run,omitempty"`
	Execution string `json:"carrier,omitempty"`
	// Warnings are the warnings that the call has emitted, and must not emit again.
	Warnings []string `json:"warnings,omitempty"`
	// Lease is acquired before a function is called. If the lease has ended, the outcome of the call is unknown.
	Lease *runlog.Lease `json:"lease,omitempty"`
}

// Job is a deployment, destroy or plan that the pending call needs. It takes more than one run if a run is interrupted.
type Job struct {
	Key string `json:"key"`
	// Run is the ID of the current run, and Execution is the name of the execution that submitted it. Attempts counts the runs that were
	// refused because another run came first, and Crashes those that a crash of a function has ended.
	Run       string `json:"run,omitempty"`
	Execution string `json:"execution,omitempty"`
	Attempts  int    `json:"attempts,omitempty"`
	Crashes   int    `json:"crashes,omitempty"`
	// Warnings are the warnings of the job's runs that have been emitted as events.
	Warnings []string `json:"warnings,omitempty"`
	// States are the states that the run starts from, by runlog.StackRef.String.
	States map[string]State `json:"states,omitempty"`
	// Done is true once the job has its result. Failure is nil if it has succeeded. Deployed lists the services that a failed deployment has
	// deployed nevertheless.
	Done     bool          `json:"done,omitempty"`
	Failure  *spec.Failure `json:"failure,omitempty"`
	Deployed []string      `json:"deployed,omitempty"`
	// Partial is true if a state command has left something out.
	Partial bool `json:"partial,omitempty"`
}

// State identifies the state of a stack. Both fields are "" if there is none. Content stays the same if the state is only rewritten or moved.
type State struct {
	ETag    string `json:"etag,omitempty"`
	Content string `json:"content,omitempty"`
}

// Running returns the IDs of the runs whose end the call waits for.
func (p *Pending) Running() (ids []string) {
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

// Plan is the plan of a step in one environment, or of a spec.Return. The deployment is bound to it.
type Plan struct {
	// Key identifies the step and the environment. Reply is the approval request that shows the plan, or "" if the plan
	// was made after the approval.
	Key   string       `json:"key"`
	Reply string       `json:"reply"`
	Step  rollout.Data `json:"step"`
	// Run is the plan's run, and Failure says why there is no plan. Version is set for a revert.
	Run     string        `json:"run,omitempty"`
	Failure *spec.Failure `json:"failure,omitempty"`
	Version string        `json:"to,omitempty"`
	// Blocked is the error that the deploy of this plan would end with. The plan itself has it only as a warning.
	Blocked *spec.Failure `json:"blocked,omitempty"`
	// Stacks are the step's stacks, and States are their states when they were planned.
	Stacks []runlog.StackRef `json:"stacks"`
	States map[string]State  `json:"states,omitempty"`
}

// Revert is the progress of returning environments to their previous version.
type Revert struct {
	Returns []spec.Return `json:"returns"`
	// Planned is true once every entry of Returns has a plan, and an approval has been requested if one is needed. Next
	// is the index of the entry to deploy next.
	Planned bool `json:"planned,omitempty"`
	Next    int  `json:"next,omitempty"`
}

// Open reports whether any entry of Returns is still to be deployed. r may be nil.
func (r *Revert) Open() bool { return r != nil && r.Next < len(r.Returns) }

// Head is the mutable part of the replay log: the call in progress and the delivery status of the events.
type Head struct {
	Pending *Pending `json:"pending,omitempty"`
	// Plans are the plans that approvers have been shown, and that steps may still need.
	Plans []Plan `json:"plans,omitempty"`
	// Revert follows the program if a stage reverts on failure. It replaces the program in the rollout of `slipway rollout revert`.
	Revert *Revert `json:"revert,omitempty"`
	// Logged counts the events in the run log. Sent counts the events that were delivered to the receiver or given up on.
	Logged int `json:"logged"`
	Sent   int `json:"sent"`
	// UnavailableSince is when the receiver's outage began. Retry is the time of the next attempt.
	UnavailableSince time.Time `json:"away,omitzero"`
	Retry            time.Time `json:"retry,omitzero"`
	// ProgramEnded is true once the program has succeeded or failed. Partial is true if something was left undone without failing the
	// rollout.
	ProgramEnded bool `json:"walked,omitempty"`
	Partial      bool `json:"partial,omitempty"`
}

type page struct {
	Writer  string           `json:"writer"`
	Entries []Entry          `json:"entries"`
	Events  []eventlog.Event `json:"events"`
	Head    Head             `json:"head"`
}

// Log is one process's copy of a rollout's replay log. Entries and Events are append-only. It is not safe for concurrent use.
type Log struct {
	Entries []Entry
	Events  []eventlog.Event
	Head

	objects         objectstore.Store
	rollout, writer string
	// These fields describe the page that is written next: its number, its ETag if it exists, and how many entries and events precede it.
	number          int
	etag            string
	entries, events int
	// saved is the encoding of that page after the last Load or Save. Save compares with it to skip needless writes.
	saved []byte
}

// Load reads the replay log of a rollout. writer must be unique: it distinguishes this copy's writes from all others.
func Load(ctx context.Context, objects objectstore.Store, rollout, writer string) (*Log, error) {
	j := &Log{objects: objects, rollout: rollout, writer: writer}
	prefix := layout.RolloutJournal.Prefix(rollout)
	infos, err := objects.List(ctx, prefix)
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", prefix, err)
	}
	stored := make([]objectstore.Object, len(infos))
	var reading errgroup.Group
	reading.SetLimit(parallelReads)
	for i, info := range infos {
		reading.Go(func() (err error) {
			stored[i], err = objects.Get(ctx, info.Key)
			return err
		})
	}
	if err := reading.Wait(); err != nil {
		return nil, fmt.Errorf("reading %s: %w", prefix, err)
	}
	for _, obj := range stored {
		var p page
		if obj.Key != j.key() {
			return nil, &format.DamagedError{File: j.key(), Reason: "the journal has a gap there"}
		}
		if err := spec.Documents.Decode(obj.Key, obj.Body, &p); err != nil {
			return nil, err
		}
		j.Entries = append(j.Entries, p.Entries...)
		j.Events = append(j.Events, p.Events...)
		j.Head = p.Head
		j.markStored(obj.Body, obj.ETag)
	}
	j.saved, err = j.encode()
	return j, err
}

func (j *Log) key() string {
	return layout.RolloutJournal.Key(j.rollout, fmt.Sprintf("%06d", j.number))
}

func (j *Log) encode() ([]byte, error) {
	return spec.Documents.Encode(page{j.writer, j.Entries[j.entries:], j.Events[j.events:], j.Head})
}

// markStored notes that the current page is stored with this body and ETag, and moves on to the next page if it is full.
func (j *Log) markStored(body []byte, etag string) {
	j.etag = etag
	if len(body) >= fullPage {
		j.number = j.number + 1
		j.etag = ""
		j.entries = len(j.Entries)
		j.events = len(j.Events)
	}
}

// Save stores what has changed. After an error, the caller must load the replay log again.
func (j *Log) Save(ctx context.Context) error {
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
		if try == tries || errors.Is(err, ErrConcurrentWrite) {
			return fmt.Errorf("writing %s: %w", j.key(), err)
		}
	}
}

func (j *Log) put(ctx context.Context, body []byte) (string, error) {
	etag, err := j.objects.Put(ctx, j.key(), body, objectstore.Condition{IfNoneMatch: j.etag == "", IfMatch: j.etag})
	if !errors.Is(err, objectstore.ErrPrecondition) {
		return etag, err
	}
	// The conflict may be with an earlier attempt of this write, whose response was lost.
	obj, err := j.objects.Get(ctx, j.key())
	if err == nil && !bytes.Equal(obj.Body, body) {
		err = ErrConcurrentWrite
	}
	return obj.ETag, err
}

// Replay returns the recorded calls and their results.
func (j *Log) Replay() rollout.Replay {
	out := make(rollout.Replay, len(j.Entries))
	for i, e := range j.Entries {
		out[i] = e.Record
	}
	return out
}
