//go:build emulators

package endtoend

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// notificationTopic returns the ARN of a control plane's notification topic, and creates the topic if it does not exist.
func notificationTopic(t *testing.T, cfg aws.Config, plane string) string {
	t.Helper()
	out, err := sns.NewFromConfig(cfg).CreateTopic(t.Context(), &sns.CreateTopicInput{Name: new(plane + "-notifications")})
	if err != nil {
		t.Fatal(err)
	}
	return *out.TopicArn
}

// subscribe subscribes a new queue to the notification topic. take waits for the next message whose subject has the given end.
func (w *world) subscribe() (take func(subject string) (text string)) {
	w.Helper()
	name := "approvers-" + randomHex(4)
	queues, topics := sqs.NewFromConfig(w.cfg), sns.NewFromConfig(w.cfg)
	queue, err := queues.CreateQueue(w.Context(), &sqs.CreateQueueInput{QueueName: &name})
	if err != nil {
		w.Fatal(err)
	}
	subscription, err := topics.Subscribe(w.Context(), &sns.SubscribeInput{
		TopicArn: new(notificationTopic(w.T, w.cfg, w.prefix)), Protocol: new("sqs"), Endpoint: new("arn:aws:sqs:" + region + ":" + account + ":" + name),
	})
	if err != nil {
		w.Fatal(err)
	}
	w.Cleanup(func() {
		ctx := context.WithoutCancel(w.Context())
		_, _ = topics.Unsubscribe(ctx, &sns.UnsubscribeInput{SubscriptionArn: subscription.SubscriptionArn})
		_, _ = queues.DeleteQueue(ctx, &sqs.DeleteQueueInput{QueueUrl: queue.QueueUrl})
	})
	return func(subject string) string {
		w.Helper()
		var got struct{ Subject, Message string }
		w.until("the queue has the message "+subject, func(ctx context.Context) (bool, error) {
			out, err := queues.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: queue.QueueUrl, MaxNumberOfMessages: 1})
			if err != nil || len(out.Messages) == 0 {
				return false, err
			}
			err = json.Unmarshal([]byte(*out.Messages[0].Body), &got)
			return strings.HasSuffix(got.Subject, subject), err
		})
		return got.Message
	}
}

func TestAQueueThatSubscribesToTheTopicGetsTheRequestForAnApproval(t *testing.T) {
	w := newWorld(t)
	take := w.subscribe()
	w.setPolicy(strings.Replace(string(policy(w.descriptor, w.prefix)), `"options"`, `"approval":{"by":["*"]},"options"`, 1))
	defer w.admit()
	stack := "Reviewed" + randomHex(3)
	asm := assemblyFromTemplate(t, stack, `{"Resources":{"P":{"Type":"AWS::SSM::Parameter","Properties":{"Type":"String","Value":"a-property-value"}}}}`)
	id := w.submit(asm, run.Submission{Command: runlog.CommandDeploy}).RunID

	request := take("deploy of " + stack + " needs approval")
	_, command, found := strings.Cut(request, "slipway runs approve "+id+" --plane")
	if !found || !strings.Contains(request, w.caller.Who) || strings.Contains(request, "a-property-value") {
		t.Fatalf("the message must have the command and the requester, and no value:\n%s", request)
	}
	// The approver has configured no control plane, so the message's flags have to find it.
	flags := strings.Fields("--plane" + command)
	approver := userOf(t, "")
	approver.must(t, append([]string{"runs", "reject", id, "--yes"}, flags...)...)
	if h := w.wait(id); len(h.Audit.Reviews) != 1 {
		t.Errorf("the run has the reviews %+v, want the rejection", h.Audit.Reviews)
	}
}
