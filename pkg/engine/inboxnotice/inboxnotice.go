// Package inboxnotice stores notices in the state bucket. A notice says that an app was uploaded to an inbox, an S3 prefix where each
// upload starts a deploy. The Lambda function that receives the S3 event writes the notice, and the Lambda function that plans the deploy
// reads it. The input of the Step Functions execution can't be used instead, because any caller could forge that input.
//
// A notice is kept until its run has ended. That lets a periodic check find an upload whose execution was never started.
package inboxnotice

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Prefix is the S3 key prefix of the notices, which are the files that describe uploads that start a deploy.
var Prefix = layout.InboxNotice.Prefix()

// Notice describes one upload of a CDK app to an inbox, which is an S3 prefix where each upload starts a deploy.
type Notice struct {
	// Plane identifies the control plane that received the upload, by the ARN of its state machine. It is needed because several control
	// planes can store their files in the same bucket.
	Plane     string           `json:"plane"`
	Execution execution.Upload `json:"execution"`
	Uploader  runlog.Uploader  `json:"uploader"`
}

// ForAudit returns what the audit record says about the upload.
func (n Notice) ForAudit() *runlog.Uploader {
	u := n.Uploader
	u.Key = n.Execution.Upload.Key
	u.Version = n.Execution.Upload.Version
	return &u
}

var document = format.Document{Member: "version", Newest: 1}

func key(runID string) string { return layout.InboxNotice.Key(runID) }

// Write stores the description of an S3 upload that starts a deploy. It is idempotent.
func Write(ctx context.Context, objects objectstore.Store, n Notice) error {
	body, err := document.Encode(n)
	if err == nil {
		_, err = objects.Put(ctx, key(n.Execution.RunID), body, objectstore.Condition{IfNoneMatch: true})
	}
	if err != nil && !errors.Is(err, objectstore.ErrPrecondition) {
		return fmt.Errorf("storing the notice of run %s: %w", n.Execution.RunID, err)
	}
	return nil
}

// Read returns the stored description of the S3 upload that started the given run, or nil if there is none.
func Read(ctx context.Context, objects objectstore.Store, runID string) (*Notice, error) {
	obj, err := objects.Get(ctx, key(runID))
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the notice of run %s: %w", runID, err)
	}
	var n Notice
	if err := document.Decode(key(runID), obj.Body, &n); err != nil {
		return nil, err
	}
	return &n, nil
}

// Before returns the IDs of the runs whose notice (the stored description of the S3 upload that starts the run) was written before t.
func Before(ctx context.Context, objects objectstore.Store, t time.Time) (runIDs []string, err error) {
	infos, err := objects.List(ctx, Prefix, objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing the notices of uploads: %w", err)
	}
	for _, info := range infos {
		if info.LastModified.Before(t) {
			runIDs = append(runIDs, layout.InboxNotice.Value(info.Key, "run"))
		}
	}
	return runIDs, nil
}

// Delete removes the stored description of the S3 upload that started the given run.
func Delete(ctx context.Context, objects objectstore.Store, runID string) error {
	if err := objects.Delete(ctx, key(runID), objectstore.Condition{}); err != nil {
		return fmt.Errorf("deleting the notice of run %s: %w", runID, err)
	}
	return nil
}
