package retention

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file finds and deletes the responses of custom resources that no run will read.
//
// A run deletes a response when it has recorded the operation's result. A handler can still upload one afterwards, for example after its
// timeout, and that response may have a secret in clear text. Its key names no run, so only its age tells whether a run may need it.

// LateResponses describes the responses in messages.
const LateResponses = "the responses of custom resources"

// margin is how much older than every unfinished run a response must be. A run ID begins with the time of the caller's clock, which a
// control plane accepts if it is within a day of its own.
const margin = 24 * time.Hour

// runTime is the format of the time at the start of a run ID, without its milliseconds.
const runTime = "20060102T150405"

// FindLateResponses returns the responses in a state bucket that are a day older than now, and than the start of every unfinished run of a
// stack. The recovery of an interrupted run reads its responses, however old they are. It leaves out the responses to cdkd's requests, whose
// IDs are not UUIDs.
func FindLateResponses(ctx context.Context, objects objectstore.Store, log runlog.Store, now time.Time) ([]objectstore.Info, error) {
	infos, err := objects.List(ctx, layout.ResponsesPrefix, objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", LateResponses, err)
	}
	keepSince := func(t time.Time) {
		infos = slices.DeleteFunc(infos, func(info objectstore.Info) bool { return !info.LastModified.Before(t.Add(-margin)) })
	}
	infos = slices.DeleteFunc(infos, func(info objectstore.Info) bool {
		return uuid.Validate(layout.Response.Value(info.Key, "request")) != nil
	})
	keepSince(now)
	if len(infos) == 0 {
		return nil, nil
	}
	open, err := log.ListRuns(ctx, runlog.Filter{Open: true})
	if err != nil {
		return nil, err
	}
	for _, h := range open {
		if h.Kind == runlog.KindStack {
			keepSince(h.CreatedAt)
		}
	}
	starts, err := startsOfLockHolders(ctx, objects)
	if err != nil {
		return nil, err
	}
	for _, start := range starts {
		keepSince(start)
	}
	return infos, nil
}

// startsOfLockHolders returns when the runs began that hold a stack's lock. They include the runs of another mode or control plane that
// shares the bucket, which has a run log of its own.
func startsOfLockHolders(ctx context.Context, objects objectstore.Store) ([]time.Time, error) {
	infos, err := objects.List(ctx, "", objectstore.Bounds{Delimiter: layout.HistoryDelimiter, Folders: layout.HistoryFolders()})
	if err != nil {
		return nil, fmt.Errorf("listing the locks: %w", err)
	}
	var starts []time.Time
	for _, info := range infos {
		if !layout.StackLock.Matches(info.Key) {
			continue
		}
		lock, err := objects.Get(ctx, info.Key)
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return nil, fmt.Errorf("reading the lock %s: %w", info.Key, err)
		}
		if id := runID().Find(lock.Body); id != nil {
			start, _ := time.Parse(runTime, string(id[:len(runTime)])) // An invalid date gives the zero time, which keeps every response.
			starts = append(starts, start)
		}
	}
	return starts, nil
}

// ResponseKeys returns the keys of responses.
func ResponseKeys(responses []objectstore.Info) []string {
	return collections.Map(responses, func(info objectstore.Info) string { return info.Key })
}

// EraseResponses deletes responses that FindLateResponses has returned, with all their versions. Afterwards, store.Failure says why versions have stayed.
func EraseResponses(ctx context.Context, store *objectstore.ErasingStore, keys ...string) error {
	for _, key := range keys {
		if err := store.Delete(ctx, key, objectstore.Condition{}); err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return fmt.Errorf("deleting the response %s: %w", key, err)
		}
	}
	return nil
}
