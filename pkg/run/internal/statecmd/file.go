package statecmd

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// file is slipway/runs/{id}/task.json: where a task stands.
type file struct {
	// Locks are the stacks whose locks the run may have, Held those that it has had.
	Locks []runlog.StateAddress `json:"locks,omitempty"`
	Held  []runlog.StateAddress `json:"held,omitempty"`
	// Saves counts the saves. Changes and Events are what the last one still has to write.
	Saves   int            `json:"saves,omitempty"`
	Changes []change       `json:"changes,omitempty"`
	Events  []runlog.Event `json:"events,omitempty"`
	Stories []story        `json:"stories,omitempty"`

	Memo   json.RawMessage    `json:"memo,omitempty"`
	Report request.TaskReport `json:"report,omitzero"`
	// Delivered: the caller has the report.
	Delivered   bool             `json:"delivered,omitempty"`
	Diagnostics diag.Diagnostics `json:"diagnostics,omitempty"`
	Partial     bool             `json:"partial,omitempty"`
	Result      runlog.Result    `json:"result,omitempty"`

	key, etag string
}

// readFile reads the file of a run, an empty one where there is none.
func readFile(ctx context.Context, objects objectstore.Store, key string) (*file, error) {
	f := &file{key: key}
	obj, err := objects.Get(ctx, f.key)
	if runstore.IsAbsent(err) {
		return f, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", f.key, err)
	}
	f.etag = obj.ETag
	return f, runstore.Decode(f.key, obj.Body, f)
}

// write writes the file if it still is what was read.
func (f *file) write(ctx context.Context, objects objectstore.Store) error {
	body, err := runstore.Encode(f.key, f)
	if err != nil {
		return err
	}
	etag, err := objects.Put(ctx, f.key, body, objectstore.Condition{IfMatch: f.etag, IfNoneMatch: f.etag == ""})
	if err != nil {
		return fmt.Errorf("writing %s: %w", f.key, err)
	}
	f.etag = etag
	return nil
}

// result is that of a run whose work is done.
func (f *file) result() runlog.Result {
	switch {
	case f.Diagnostics.HasErrors():
		return runlog.ResultFailed
	case f.Partial:
		return runlog.ResultPartial
	}
	return runlog.ResultSucceeded
}

// ReportOf returns the report of a run, which is empty where it has made none.
func ReportOf(ctx context.Context, objects objectstore.Store, runID string) (request.TaskReport, error) {
	f, err := readFile(ctx, objects, runstore.TaskKey(runID))
	if err != nil {
		return request.TaskReport{}, err
	}
	return f.Report, nil
}
