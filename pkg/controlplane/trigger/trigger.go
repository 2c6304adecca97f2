// Package trigger starts a deployment when a zipped cloud assembly is uploaded to an inbox, which is a key prefix in the uploads bucket.
// EventBridge delivers events at least once and in any order. The name of the Step Functions execution is derived from the object's key and
// version, so duplicate events start only one run. This package does not read the archive. The run validates the archive and reports any
// problem.
package trigger

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sfn/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/inboxnotice"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Event is EventBridge's event for a created object (https://docs.aws.amazon.com/AmazonS3/latest/userguide/ev-events.html). The object key
// in the event is not URL-encoded.
type Event struct {
	ID         string    `json:"id"`
	Source     string    `json:"source"`
	DetailType string    `json:"detail-type"`
	Account    string    `json:"account"`
	Region     string    `json:"region"`
	Time       time.Time `json:"time"`
	Resources  []string  `json:"resources"`
	Version    string    `json:"version"`
	Detail     Detail    `json:"detail"`
}

// Detail is the detail field of an Event.
type Detail struct {
	Version string `json:"version"`
	Bucket  struct {
		Name string `json:"name"`
	} `json:"bucket"`
	Object struct {
		Key       string `json:"key"`
		Size      int64  `json:"size"`
		ETag      string `json:"etag"`
		VersionID string `json:"version-id"`
		Sequencer string `json:"sequencer"`
	} `json:"object"`
	RequestID string `json:"request-id"`
	Requester string `json:"requester"`
	SourceIP  string `json:"source-ip-address"`
	Reason    string `json:"reason"`
}

// Objects inspects objects in the uploads bucket.
type Objects interface {
	HeadObject(context.Context, *s3.HeadObjectInput, ...func(*s3.Options)) (*s3.HeadObjectOutput, error)
}

// Executions is the part of the Step Functions client that the trigger calls.
type Executions interface {
	StartExecution(context.Context, *sfn.StartExecutionInput, ...func(*sfn.Options)) (*sfn.StartExecutionOutput, error)
}

// Trigger starts a deploy on a control plane (Slipway's deploy service) whenever a cloud assembly is uploaded under certain S3 prefixes.
type Trigger struct {
	Objects    Objects
	Executions Executions
	// Notices is the state bucket. For each uploaded archive that starts a deploy, the trigger writes a small object there, called a
	// notice. The deploy checks for this notice, and rejects an archive that has none.
	Notices objectstore.Store
	// Bucket is the name of the uploads bucket, and Account is the account that owns it. Machine is the ARN of the state machine that
	// executes runs.
	Bucket, Account, Machine string
	Clock                    clock.Clock
	Logger                   *slog.Logger
}

// Started is the response of the trigger's Lambda function. It identifies the deploy that was started, or says why none was.
type Started struct {
	RunID     string `json:"runId,omitempty"`
	Execution string `json:"execution,omitempty"`
	// Ignored is the reason why the event started no run.
	Ignored string `json:"ignored,omitempty"`
}

// Handle starts a deploy for one EventBridge event about an uploaded archive. It starts one even if the event is invalid. That deploy fails
// with an explanation, which the uploader is waiting for. If Handle returns an error, the event is delivered again.
func (t *Trigger) Handle(ctx context.Context, payload []byte) (Started, error) {
	x, ignored, err := t.execution(ctx, payload)
	if err != nil {
		return Started{}, err
	}
	if ignored != "" {
		t.Logger.InfoContext(ctx, "nothing to deploy", "why", ignored)
		return Started{Ignored: ignored}, nil
	}
	input, err := x.Input()
	if err != nil {
		return Started{}, fmt.Errorf("encoding the input of run %s: %w", x.RunID, err)
	}
	if err := t.announce(ctx, x, payload); err != nil {
		return Started{}, err
	}
	name := x.Name()
	_, err = t.Executions.StartExecution(ctx, &sfn.StartExecutionInput{
		StateMachineArn: &t.Machine, Name: &name, Input: aws.String(string(input)),
	})
	var there *types.ExecutionAlreadyExists
	if err != nil && !errors.As(err, &there) {
		return Started{}, fmt.Errorf("starting execution %s: %w", name, err)
	}
	t.Logger.InfoContext(ctx, "deployment started", "runId", x.RunID, "execution", name, "key", clip(x.Upload.Key), "again", there != nil)
	return Started{RunID: x.RunID, Execution: name}, nil
}

// announce writes a small object to the state bucket that says who uploaded an archive to an inbox (an S3 prefix where every upload starts
// a deploy). The deploy accepts the archive only if that object exists.
func (t *Trigger) announce(ctx context.Context, x execution.Upload, payload []byte) error {
	var e Event
	if t.Notices == nil || !strings.HasPrefix(x.Upload.Key, layout.InboxPrefix) || json.Unmarshal(payload, &e) != nil {
		return nil //nolint:nilerr // an invalid event still starts a run, and that run reports the error
	}
	return inboxnotice.Write(ctx, t.Notices, inboxnotice.Notice{Plane: t.Machine, Execution: x, Uploader: runlog.Uploader{
		Requester: clip(e.Detail.Requester), SourceIP: clip(e.Detail.SourceIP), RequestID: clip(e.Detail.RequestID),
	}})
}

// execution returns the Step Functions execution to start for an EventBridge event, or the reason for ignoring the event.
func (t *Trigger) execution(ctx context.Context, payload []byte) (x execution.Upload, ignored string, err error) {
	var e Event
	x.Command = runlog.CommandDeploy
	if err := json.Unmarshal(payload, &e); err != nil || e.Detail.Object.Key == "" || e.Detail.Bucket.Name != t.Bucket || !strings.HasPrefix(e.Detail.Object.Key, layout.InboxPrefix) {
		// The event is invalid, so start a deploy that will fail and explain why. Give that deploy the S3 key only if the object is in the
		// expected bucket. This can't deploy an unintended object, because the deploy rejects any key outside the prefixes for automatic
		// deploys (the inboxes).
		if e.Detail.Bucket.Name == t.Bucket && !strings.HasPrefix(e.Detail.Object.Key, layout.UploadsPrefix) {
			x.Upload.Key = clip(e.Detail.Object.Key)
		}
		at := e.Time
		if at.IsZero() {
			at = t.Clock.Now()
		}
		x.RunID = runID(at, string(payload))
		return x, "", nil
	}
	object := e.Detail.Object
	if strings.HasSuffix(object.Key, "/") && object.Size == 0 {
		return x, "it is the marker of a folder", nil
	}
	x.Upload = execution.UploadRef{Key: object.Key, Version: object.VersionID, Sequencer: object.Sequencer}
	x.Subject = execution.InboxSubject(object.Key)
	at, err := t.created(ctx, e)
	if err != nil {
		return x, "", err
	}
	x.RunID = runID(at, t.Bucket, object.Key, object.VersionID, unversioned(e))
	return x, "", nil
}

// unversioned returns a value that distinguishes uploads to the same key in an unversioned bucket.
func unversioned(e Event) string {
	if e.Detail.Object.VersionID != "" {
		return ""
	}
	return e.Detail.Object.ETag + e.Detail.Object.Sequencer
}

// created returns when the S3 object was uploaded. The ID of the deploy is derived from this time, so it must be the same if EventBridge
// delivers the event twice. Duplicate events can have different timestamps, so created reads the object's timestamp from S3.
//
// If S3 is unavailable, it returns an error so that the event is delivered again. It uses the event's timestamp only if the object is gone
// or access is denied.
func (t *Trigger) created(ctx context.Context, e Event) (time.Time, error) {
	in := &s3.HeadObjectInput{Bucket: &t.Bucket, Key: &e.Detail.Object.Key, ExpectedBucketOwner: &t.Account}
	if e.Detail.Object.VersionID != "" {
		in.VersionId = &e.Detail.Object.VersionID
	}
	out, err := t.Objects.HeadObject(ctx, in)
	if err == nil && out.LastModified != nil {
		return *out.LastModified, nil
	}
	var apiErr smithy.APIError
	if err != nil && (!errors.As(err, &apiErr) || !slices.Contains(permanentCodes, apiErr.ErrorCode())) {
		return time.Time{}, fmt.Errorf("looking at %s: %w", clip(e.Detail.Object.Key), err)
	}
	t.Logger.WarnContext(ctx, "the object could not be looked at", "key", clip(e.Detail.Object.Key), "error", err)
	if e.Time.IsZero() {
		return t.Clock.Now(), nil
	}
	return e.Time, nil
}

// permanentCodes are S3's error codes for an object that is gone or inaccessible. A HEAD response has no body, so the code is usually just
// the HTTP status.
var permanentCodes = []string{"NotFound", "NoSuchKey", "NoSuchVersion", "MethodNotAllowed", "BadRequest", "Forbidden", "AccessDenied"}

// runID derives a deterministic run ID from its arguments.
func runID(at time.Time, parts ...string) string {
	h := sha256.New()
	for _, p := range parts {
		fmt.Fprintf(h, "%d:%s", len(p), p)
	}
	return state.DeploymentRunID(at.UTC().Truncate(time.Millisecond), binary.BigEndian.Uint32(h.Sum(nil)))
}

// clip truncates untrusted text and removes its control characters.
func clip(s string) string {
	s = state.Printable(s)
	if len(s) > 1024 {
		s = strings.ToValidUTF8(s[:1024], "")
	}
	return s
}
