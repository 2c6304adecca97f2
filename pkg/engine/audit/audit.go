// Package audit keeps the audit trail: one record for each finished run, in the state bucket. A record is the run's summary (runlog.Header)
// without its diagnostics. Records are written once and never deleted. The callers of a control plane have no direct access to them.
//
// Read-only commands are recorded under a separate key prefix, because Slipway's web console sends thousands of them a day.
package audit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Prefix is the S3 key prefix of the audit records. Read-only commands use a different prefix.
var Prefix = layout.Audit.Prefix()

// Detach is among a record's options if a control plane's caller has not followed the run.
const Detach = "detach"

// Watch is among a record's options if `slipway watch` has requested the run from a control plane.
const Watch = "watch"

// PolicyPut is the command in the record of `slipway policy put`, which has no run.
const PolicyPut runlog.Command = "policy-put"

// RolloutStep is the command in the record of a rollout's refused or rejected step that neither deploys nor destroys, such as a probe.
const RolloutStep runlog.Command = "rollout-step"

// These are the commands in the record of a rollout that was refused before it began.
const (
	Rollout       runlog.Command = "rollout"
	RolloutRetry  runlog.Command = "rollout-retry"
	RolloutRevert runlog.Command = "rollout-revert"
)

// MaxStacks limits how many stacks a record names. The record must fit in one DynamoDB item, together with the run's status. No deployed
// stack goes unrecorded, because the work on each stack is also logged as a separate run.
const MaxStacks = 500

// reads lists the read-only commands.
var reads = []runlog.Command{tasks.StatePull, tasks.StateVersions, tasks.StateList, tasks.StackView, tasks.Audit, tasks.Doctor}

// FileOf returns the layout.Entry that defines where a command's audit records are stored in the bucket. Read-only commands have a
// separate location.
func FileOf(command runlog.Command) *layout.Entry {
	if slices.Contains(reads, command) {
		return layout.AuditOfRead
	}
	return layout.Audit
}

const (
	// keyTime is the format of the timestamp in a record's S3 key. The timestamp is the time at which the run was accepted. The timestamp
	// in the run's ID is not used, because the caller can choose it.
	keyTime   = "2006/01/02/150405.000"
	monthTime = "2006/01/"
	dayTime   = "2006/01/02/"
	// batch is the number of records that are read at once.
	batch = 32
	// maxRead is the maximum number of records that one search reads.
	maxRead = 20000
)

var document = format.Document{Member: "version", Newest: 1}

// Write stores the audit record of a finished run. It is idempotent.
func Write(ctx context.Context, objects objectstore.Store, h runlog.Header) error {
	h.Status = runlog.StatusClosed
	h.Diagnostics = nil
	body, err := document.Encode(h)
	if err == nil {
		key := FileOf(h.Command).Key(h.CreatedAt.UTC().Format(keyTime), h.RunID)
		_, err = objects.Put(ctx, key, body, objectstore.Condition{IfNoneMatch: true})
	}
	if err != nil && !errors.Is(err, objectstore.ErrPrecondition) {
		return fmt.Errorf("writing the audit record of run %s: %w", h.RunID, err)
	}
	return nil
}

// Search returns the records that match a filter, newest first.
func Search(ctx context.Context, objects objectstore.Store, f Filter, now time.Time) ([]runlog.Header, error) {
	found := []runlog.Header{}
	read := 0
	for _, folder := range f.folders(now) {
		infos, err := f.list(ctx, objects, folder)
		if err != nil {
			return nil, fmt.Errorf("listing the audit trail: %w", err)
		}
		for some := range slices.Chunk(infos, batch) {
			if read += len(some); read > maxRead {
				return nil, diag.Diagnostics{{
					Severity: diag.Error, Code: codes.TooManyRuns, Summary: "the period has too many runs to search",
					Detail: fmt.Sprintf("a search reads at most %d records", maxRead),
					Next:   "Narrow it with --since and --until.",
				}}
			}
			records, err := readAll(ctx, objects, some)
			if err != nil {
				return nil, err
			}
			found = append(found, slices.DeleteFunc(records, func(h runlog.Header) bool { return !f.Matches(h) })...)
			if f.Limit > 0 && len(found) >= f.Limit {
				return found[:f.Limit], nil
			}
		}
	}
	return found, nil
}

// list returns the S3 objects of the audit records that may match the filter, newest first. It searches under one date prefix, given in
// folder. Records of read-only commands have a separate location, which list skips if the filter excludes every read-only command.
func (f Filter) list(ctx context.Context, objects objectstore.Store, folder string) ([]objectstore.Info, error) {
	files := []*layout.Entry{layout.Audit}
	if slices.ContainsFunc(reads, func(c runlog.Command) bool { return !slices.Contains(f.Except, c) }) {
		files = append(files, layout.AuditOfRead)
	}
	var found []objectstore.Info
	// names maps each S3 key to the part after its prefix. That part begins with a timestamp, so it sorts by time.
	names := map[string]string{}
	for _, file := range files {
		infos, err := objects.List(ctx, file.Prefix()+folder, objectstore.Bounds{})
		if err != nil {
			return nil, err
		}
		for _, info := range infos {
			if f.matchesKey(file, info.Key) {
				found = append(found, info)
				names[info.Key] = strings.TrimPrefix(info.Key, file.Prefix())
			}
		}
	}
	slices.SortFunc(found, func(a, b objectstore.Info) int { return strings.Compare(names[b.Key], names[a.Key]) })
	return found, nil
}

func readAll(ctx context.Context, objects objectstore.Store, infos []objectstore.Info) ([]runlog.Header, error) {
	records := make([]runlog.Header, len(infos))
	var group errgroup.Group
	for i, info := range infos {
		group.Go(func() error {
			obj, err := objects.Get(ctx, info.Key)
			if err != nil {
				return fmt.Errorf("reading the audit trail: %w", err)
			}
			return document.Decode(info.Key, obj.Body, &records[i])
		})
	}
	return records, group.Wait()
}
