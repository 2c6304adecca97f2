package trigger

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sfn/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
)

const bucket = "slipway-uploads-123456789012-eu-west-1"

// fakes implements the AWS clients that the trigger function calls.
type fakes struct {
	modified time.Time // the object's timestamp, or zero if the object does not exist
	heads    []s3.HeadObjectInput
	err      error
	headErr  error             // the error that HeadObject returns
	started  map[string]string // the input of each started execution, by execution name
	calls    int
}

func (f *fakes) HeadObject(_ context.Context, in *s3.HeadObjectInput, _ ...func(*s3.Options)) (*s3.HeadObjectOutput, error) {
	f.heads = append(f.heads, *in)
	if f.headErr != nil {
		return nil, f.headErr
	}
	if f.modified.IsZero() {
		return nil, &s3types.NotFound{}
	}
	return &s3.HeadObjectOutput{LastModified: &f.modified}, nil
}

func (f *fakes) StartExecution(_ context.Context, in *sfn.StartExecutionInput, _ ...func(*sfn.Options)) (*sfn.StartExecutionOutput, error) {
	f.calls++
	if f.err != nil {
		return nil, f.err
	}
	if f.started == nil {
		f.started = map[string]string{}
	}
	if old, there := f.started[*in.Name]; there && old != *in.Input {
		return nil, &types.ExecutionAlreadyExists{}
	}
	f.started[*in.Name] = *in.Input
	return &sfn.StartExecutionOutput{}, nil
}

func newTrigger(f *fakes) *Trigger {
	return &Trigger{
		Objects: f, Executions: f, Bucket: bucket, Account: "123456789012", Machine: "arn:aws:states:eu-west-1:123456789012:stateMachine:slipway-run",
		Clock: clocktest.NewFake(time.Date(2026, 11, 30, 0, 0, 0, 0, time.UTC)), Logger: slog.New(slog.DiscardHandler),
	}
}

func sample(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("..", "..", "..", "events", name))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestDuplicateEventsStartOneRun(t *testing.T) {
	f := &fakes{modified: time.Date(2026, 11, 29, 21, 31, 20, 0, time.UTC)}
	tr := newTrigger(f)
	body := sample(t, "trigger-object-created.json")
	again := strings.NewReplacer("2d4eba74", "00000000", "21:31:24Z", "21:33:01Z").Replace(string(body))
	for _, payload := range []string{string(body), again, string(body)} {
		started, err := tr.Handle(context.Background(), []byte(payload))
		if err != nil || !strings.HasPrefix(started.RunID, "20261129T213120000Z-") {
			t.Fatalf("got %+v, %v; want a run ID that starts with 20261129T213120000Z", started, err)
		}
	}
	if len(f.started) != 1 || f.calls != 3 {
		t.Fatalf("%d executions: %v", len(f.started), f.started)
	}
	for name, input := range f.started {
		var x execution.Upload
		if err := json.Unmarshal([]byte(input), &x); err != nil {
			t.Fatal(err)
		}
		if x.Name() != name || len(name) > 80 || !run.ValidRunID(x.RunID) || x.Upload != (execution.UploadRef{Key: "inbox/web/guestbook.zip", Version: "IYV3p45BT0ac8hjHg1houSdS1a.Mro8e", Sequencer: "00617F08299329D189"}) {
			t.Errorf("execution %s begins with %s", name, input)
		}
	}
	if h := f.heads[0]; aws.ToString(h.ExpectedBucketOwner) != "123456789012" || aws.ToString(h.VersionId) != "IYV3p45BT0ac8hjHg1houSdS1a.Mro8e" {
		t.Errorf("it looked at %+v", h)
	}
	// A different version of the same object starts a separate run.
	if _, err := tr.Handle(context.Background(), []byte(strings.ReplaceAll(string(body), "IYV3p45", "ABCDEFG"))); err != nil || len(f.started) != 2 {
		t.Errorf("%d executions, %v", len(f.started), err)
	}
}

func TestADeletedObjectStillStartsARunThatReportsIt(t *testing.T) {
	f := &fakes{}
	started, err := newTrigger(f).Handle(context.Background(), sample(t, "trigger-object-created.json"))
	if err != nil || !strings.HasPrefix(started.RunID, "20261129T213124000Z-") {
		t.Errorf("got %+v, %v; want a run ID that starts with 20261129T213124000Z", started, err)
	}
}

// The ID of a deploy is derived from the time of the upload, which the trigger reads from S3. If S3 fails temporarily, the trigger must
// return an error and not use the event's own timestamp. That would give a different ID, so one upload could start two deploys.
func TestATransientS3ErrorCausesARedelivery(t *testing.T) {
	for _, err := range []error{errors.New("connection reset"), &smithy.GenericAPIError{Code: "SlowDown"}, &smithy.GenericAPIError{Code: "InternalError"}} {
		f := &fakes{headErr: err}
		if started, err := newTrigger(f).Handle(t.Context(), sample(t, "trigger-object-created.json")); err == nil || len(f.started) != 0 {
			t.Errorf("got %+v, %v; want an error and no execution", started, err)
		}
	}
}

func TestBadEventsStartARunThatFails(t *testing.T) {
	good := string(sample(t, "trigger-object-created.json"))
	for name, payload := range map[string]string{
		"no JSON":                "hello",
		"nothing in it":          "{}",
		"another bucket":         strings.ReplaceAll(good, bucket, "somebody-elses"),
		"not in an inbox":        string(sample(t, "trigger-not-in-an-inbox.json")),
		"a caller's submission":  strings.ReplaceAll(good, "inbox/web/guestbook.zip", "uploads/ann/submissions/x.json"),
		"a key that is no text":  strings.ReplaceAll(good, `"inbox/web/guestbook.zip"`, "7"),
		"an object without name": strings.ReplaceAll(good, "inbox/web/guestbook.zip", ""),
	} {
		t.Run(name, func(t *testing.T) {
			f := &fakes{modified: time.Now()}
			tr := newTrigger(f)
			for range 2 {
				if _, err := tr.Handle(context.Background(), []byte(payload)); err != nil {
					t.Fatal(err)
				}
			}
			if len(f.started) != 1 || len(f.heads) != 0 {
				t.Fatalf("%d executions, %d looks", len(f.started), len(f.heads))
			}
			for name, input := range f.started {
				var x execution.Upload
				if err := json.Unmarshal([]byte(input), &x); err != nil || x.Name() != name || !run.ValidRunID(x.RunID) {
					t.Errorf("%s: got %s, %v; want an input with a valid run ID that matches the name", name, input, err)
				}
				if strings.HasPrefix(x.Upload.Key, "inbox/") || strings.HasPrefix(x.Upload.Key, "uploads/") {
					t.Errorf("it points to %q", x.Upload.Key)
				}
			}
		})
	}
}

func TestAFolderMarkerIsIgnored(t *testing.T) {
	f := &fakes{modified: time.Now()}
	payload := strings.NewReplacer("guestbook.zip", "", "48231", "0").Replace(string(sample(t, "trigger-object-created.json")))
	if started, err := newTrigger(f).Handle(context.Background(), []byte(payload)); err != nil || started.Ignored == "" || f.calls != 0 {
		t.Errorf("got %+v, %v; want the event to be ignored without a call", started, err)
	}
}

func TestAFailureOfTheServiceIsDeliveredAgain(t *testing.T) {
	f := &fakes{modified: time.Now(), err: errors.New("throttled")}
	if _, err := newTrigger(f).Handle(context.Background(), sample(t, "trigger-object-created.json")); err == nil {
		t.Error("it was lost")
	}
}

func TestNewReadsItsEnvironment(t *testing.T) {
	good := map[string]string{UploadsBucketVariable: "b", RunStateMachineVariable: "arn:aws:states:eu-west-1:123456789012:stateMachine:slipway-run"}
	tr, err := New(aws.Config{Region: "eu-west-1"}, func(k string) string { return good[k] }, slog.New(slog.DiscardHandler))
	if err != nil || tr.Account != "123456789012" || tr.Bucket != "b" {
		t.Errorf("got %+v, %v; want account 123456789012 and bucket b", tr, err)
	}
	for _, missing := range []string{UploadsBucketVariable, RunStateMachineVariable} {
		if _, err := New(aws.Config{}, func(k string) string {
			if k == missing {
				return ""
			}
			return good[k]
		}, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), missing) {
			t.Errorf("got %v, want an error containing %q", err, missing)
		}
	}
}
