// Package schedule implements a control plane's scheduled jobs: checking for drift, deleting old runs and destroying expired previews.
//
// The jobs run in the janitor, the control plane's maintenance Lambda function. A job can take longer than one invocation, so the
// scheduled invocation only starts the job. The job's progress is stored in the state bucket, and the janitor's periodic invocations
// (sweeps) continue from there. The work is idempotent: if an invocation dies or two invocations overlap, some of the work is simply
// repeated.
package schedule

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// timeSlice is how long one invocation works on a job. It is shorter than the interval between the periodic invocations.
const timeSlice = 4 * time.Minute

// Result says what an invocation has done.
type Result struct {
	// Started has the run IDs of the drift checks that were started.
	Started []string `json:"started,omitempty"`
	// Runs is the number of old runs that were deleted.
	Runs int `json:"runs,omitempty"`
}

// Continue spends a few minutes on the scheduled jobs that are unfinished: checking for drift, and deleting the runs that are older than
// age. The argument own is the control plane's account ID.
func Continue(ctx context.Context, e *run.Engine, own string, age time.Duration) (Result, error) {
	var result Result
	collected := make(chan error)
	go func() {
		var err error
		result.Runs, err = collect(ctx, e, age, false)
		collected <- err
	}()
	started, err := ContinueDrift(ctx, e, own)
	err = errors.Join(err, <-collected)
	result.Started = started
	return result, err
}

// endOfSlice returns the time after which no new work should start. Half of the invocation's remaining time is reserved for finishing the
// work in progress.
func endOfSlice(ctx context.Context, e *run.Engine) time.Time {
	now := e.Clock.Now()
	if deadline, ok := ctx.Deadline(); ok {
		return now.Add(min(timeSlice, deadline.Sub(now)/2))
	}
	return now.Add(timeSlice)
}

var document = format.Document{Member: "version", Newest: 1}

// advance reads the stored progress of a scheduled job and passes it to work. It then stores any change to the progress, even if work
// failed. If another Lambda invocation has stored progress in the meantime, advance does not overwrite it.
func advance[Progress any](ctx context.Context, e *run.Engine, job string, work func(*Progress) error) error {
	key := layout.Schedule.Key(fmt.Sprintf("%.8x", sha256.Sum256([]byte(e.Plane))), job)
	var progress Progress
	obj, err := e.Objects.Get(ctx, key)
	if err == nil {
		err = document.Decode(key, obj.Body, &progress)
	}
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return fmt.Errorf("reading %s: %w", key, err)
	}
	before, err := document.Encode(progress)
	if err != nil {
		return err
	}
	failure := work(&progress)
	after, err := document.Encode(progress)
	if err == nil && !bytes.Equal(after, before) {
		_, err = e.Objects.Put(ctx, key, after, objectstore.Condition{IfMatch: obj.ETag, IfNoneMatch: obj.ETag == ""})
	}
	if err != nil && !errors.Is(err, objectstore.ErrPrecondition) {
		return errors.Join(failure, fmt.Errorf("writing %s: %w", key, err))
	}
	return failure
}
