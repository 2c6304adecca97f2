package task

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// taskFile is the content of slipway/runs/{id}/task.json, which records the progress of a task.
type taskFile struct {
	// Locks lists the stacks whose locks the run may hold. Held lists those that it has acquired.
	Locks []addrs.StateAddress `json:"locks,omitempty"`
	Held  []addrs.StateAddress `json:"held,omitempty"`
	// Saves counts the saves. Changes and Events are what the last save still has to write.
	Saves     int            `json:"saves,omitempty"`
	Changes   []change       `json:"changes,omitempty"`
	Events    []runlog.Event `json:"events,omitempty"`
	StackRuns []stackRun     `json:"stories,omitempty"`
	// Saved has the ETags of the states that a deployment's task has changed, by runstore.StackID.
	Saved map[string]request.Moved `json:"saved,omitempty"`

	Memo   json.RawMessage    `json:"memo,omitempty"`
	Report request.TaskReport `json:"report,omitzero"`
	// SealedReport is the encrypted body that the caller gets in place of that of Report, if there is one.
	SealedReport []byte `json:"sealedReport,omitempty"`
	// Delivered is true once the report has been sent to the caller.
	Delivered   bool             `json:"delivered,omitempty"`
	Diagnostics diag.Diagnostics `json:"diagnostics,omitempty"`
	Partial     bool             `json:"partial,omitempty"`
	Result      runlog.Result    `json:"result,omitempty"`

	key, etag string
}

// readTaskFile reads the task file of a run. It returns an empty one if the object does not exist.
func readTaskFile(ctx context.Context, objects objectstore.Store, key string) (*taskFile, error) {
	f := &taskFile{key: key}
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

// write writes the file, on condition that nobody else has written it since it was read.
func (f *taskFile) write(ctx context.Context, objects objectstore.Store) error {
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

// result returns the result of a run whose work is done.
func (f *taskFile) result() runlog.Result {
	switch {
	case f.Diagnostics.HasErrors():
		return runlog.ResultFailed
	case f.Partial:
		return runlog.ResultPartial
	}
	return runlog.ResultSucceeded
}

// ReportOf returns the caller's report of a run. The report is empty if the run has produced none.
func ReportOf(ctx context.Context, objects objectstore.Store, vault *secret.Vault, runID string) (request.TaskReport, error) {
	f, err := readTaskFile(ctx, objects, runstore.TaskKey(runID))
	if err != nil {
		return request.TaskReport{}, err
	}
	return f.callersReport(ctx, vault, runID)
}
