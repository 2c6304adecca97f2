//go:build emulators

package endtoend

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"os"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	ebtypes "github.com/aws/aws-sdk-go-v2/service/eventbridge/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/trigger"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// zipped returns an assembly's directory as an ordinary zip archive.
func zipped(t *testing.T, asm *assembly.Assembly) []byte {
	t.Helper()
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	if err := z.AddFS(os.DirFS(asm.Dir)); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// notices routes the EventBridge events that match a pattern to a new SQS queue. The returned Go function receives one event from the
// queue.
func (w *world) notices(pattern string) (take func() []byte) {
	w.Helper()
	ctx := w.Context()
	name := "notices-" + randomHex(4)
	queues, rules := sqs.NewFromConfig(w.cfg), eventbridge.NewFromConfig(w.cfg)
	made, err := queues.CreateQueue(ctx, &sqs.CreateQueueInput{QueueName: &name})
	if err == nil {
		_, err = rules.PutRule(ctx, &eventbridge.PutRuleInput{
			Name: &name, EventPattern: &pattern,
		})
	}
	if err == nil {
		_, err = rules.PutTargets(ctx, &eventbridge.PutTargetsInput{Rule: &name, Targets: []ebtypes.Target{
			{Id: aws.String("queue"), Arn: aws.String("arn:aws:sqs:" + region + ":" + w.descriptor.Account + ":" + name)},
		}})
	}
	if err != nil {
		w.Fatal(err)
	}
	w.Cleanup(func() {
		ctx := context.WithoutCancel(ctx)
		_, _ = rules.RemoveTargets(ctx, &eventbridge.RemoveTargetsInput{Rule: &name, Ids: []string{"queue"}})
		_, _ = rules.DeleteRule(ctx, &eventbridge.DeleteRuleInput{Name: &name})
		_, _ = queues.DeleteQueue(ctx, &sqs.DeleteQueueInput{QueueUrl: made.QueueUrl})
	})
	return func() []byte {
		w.Helper()
		var body []byte
		w.until("EventBridge has told of it", func(ctx context.Context) (bool, error) {
			out, err := queues.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: made.QueueUrl, MaxNumberOfMessages: 1})
			if err != nil || len(out.Messages) == 0 {
				return false, err
			}
			body = []byte(aws.ToString(out.Messages[0].Body))
			return true, nil
		})
		return body
	}
}

func TestAnAssemblyInAnInboxIsDeployedOnceDespiteDuplicateEvents(t *testing.T) {
	w := newWorld(t)
	before := w.inventory()
	take := w.notices(`{"source":["aws.s3"],"detail":{"bucket":{"name":["` + w.descriptor.UploadsBucket + `"]}}}`)
	stack := "Inbox" + randomHex(3)
	asm := chains(t, stack, 2, 2)
	uploads := s3store.NewClient(w.cfg, "")
	if _, err := uploads.PutObject(t.Context(), &sdk.PutObjectInput{
		Bucket: &w.descriptor.UploadsBucket, Key: aws.String("inbox/web/" + stack + ".zip"), Body: bytes.NewReader(zipped(t, asm)),
	}); err != nil {
		t.Fatal(err)
	}

	// EventBridge delivers the upload's event to the trigger function, which starts the deploy. The test then delivers the same event twice
	// more.
	notice := take()
	var event trigger.Event
	if err := json.Unmarshal(notice, &event); err != nil {
		t.Fatal(err)
	}
	if event.Detail.Object.VersionID == "" {
		t.Fatalf("the event names no version of the object: %s", notice)
	}
	ids := map[string]bool{}
	for range 2 {
		out, err := lambda.NewFromConfig(w.cfg).Invoke(t.Context(), &lambda.InvokeInput{FunctionName: aws.String(w.name("trigger")), Payload: notice})
		var started trigger.Started
		if err == nil {
			err = json.Unmarshal(out.Payload, &started)
		}
		if err != nil || out.FunctionError != nil || started.RunID == "" {
			t.Fatalf("the trigger says %s, %v", out.Payload, err)
		}
		ids[started.RunID] = true
	}
	if len(ids) != 1 {
		t.Fatalf("one notice has started the runs %v", ids)
	}
	var runs []runlog.Header
	w.until("the stack's run is there", func(ctx context.Context) (bool, error) {
		var err error
		runs, err = w.plane.Engine.Log.ListRuns(ctx, runlog.Filter{Stack: addrs.StackRef{Account: w.descriptor.Account, Region: region, Name: stack}})
		return len(runs) > 0, err
	})
	h := w.wait(runs[0].Root)
	if h.Result != runlog.ResultSucceeded || h.Counts.Created != 4 || !ids[h.RunID] {
		logRuns(t, w.plane.Engine.Log, h.RunID)
		t.Errorf("run %s ended as %s with %+v; the notice's was %v", h.RunID, h.Result, h.Counts, ids)
	}
	w.wantLiveMatchesState(w.stackState(stack))
	w.wantUnlocked(stack)
	w.run(asm, run.Submission{Command: runlog.CommandDestroy}, runlog.ResultSucceeded)
	after, err := w.plane.Engine.Log.ListRuns(t.Context(), runlog.Filter{Stack: addrs.StackRef{Account: w.descriptor.Account, Region: region, Name: stack}})
	if err != nil || len(after) != 2 {
		t.Errorf("the stack had %d runs, want its deploy and its destroy: %v", len(after), err)
	}
	for _, d := range difference(before, w.inventory()) {
		if d[:8] != "+ queue " || !bytes.Contains([]byte(d), []byte("/notices-")) {
			t.Errorf("it leaves %s", d)
		}
	}
}
