package delivery

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

const (
	undeliveredCheck = "undelivered events"
	// maxListed is the maximum number of messages that `slipway doctor` lists.
	maxListed = 20
	// maxRetried is the maximum number of messages that one command retries.
	maxRetried = 1000
	// visibilityTimeoutSeconds is the visibility timeout. Received messages stay hidden that long if the command dies.
	visibilityTimeoutSeconds = 300
)

// message is an event in the dead-letter queue. It comes in two forms. EventBridge sends the event itself, and describes the failure in
// message attributes (https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-rule-dlq.html). Lambda wraps the event in an invocation
// record (https://docs.aws.amazon.com/lambda/latest/dg/invocation-async-retain-records.html).
type message struct {
	receipt *string
	// target is the ARN of the Lambda function or state machine that should have received the event. rule identifies the EventBridge rule
	// that sent it, and is "" if the message came from Lambda instead.
	target, rule string
	payload      []byte
	cause        string
}

func parse(m types.Message) message {
	attribute := func(name string) string { return aws.ToString(m.MessageAttributes[name].StringValue) }
	body := []byte(aws.ToString(m.Body))
	if rule := attribute("RULE_ARN"); rule != "" {
		return message{receipt: m.ReceiptHandle, target: attribute("TARGET_ARN"), rule: path.Base(rule), payload: body, cause: attribute("ERROR_CODE")}
	}
	var record struct {
		RequestContext  struct{ FunctionARN, Condition string }
		RequestPayload  json.RawMessage
		ResponsePayload struct{ ErrorType string }
	}
	_ = json.Unmarshal(body, &record) // If decoding fails, the message has no target. It is then listed but never retried.
	return message{
		receipt: m.ReceiptHandle, target: strings.TrimSuffix(record.RequestContext.FunctionARN, ":$LATEST"), payload: record.RequestPayload,
		cause: cmp.Or(record.ResponsePayload.ErrorType, record.RequestContext.Condition),
	}
}

func (m message) String() string {
	if m.target == "" {
		return "a message of unknown format"
	}
	var event struct {
		Action string
		Detail struct{ Object struct{ Key string } }
	}
	_ = json.Unmarshal(m.payload, &event) // The error is ignored, because the text below has a fallback for missing fields.
	return cmp.Or(event.Detail.Object.Key, event.Action, "an event") + " for " + m.target[strings.LastIndex(m.target, ":")+1:] + " (" + m.cause + ")"
}

// queue is the dead-letter queue, with the messages that have been received and not deleted.
type queue struct {
	client *sqs.Client
	url    *string
	// total is SQS's estimate of the number of messages in the queue.
	total int
	held  []message
}

// receive reads messages from the dead-letter queue until it has about as many as the limit. The caller must call q.release afterwards,
// even after an error.
func (q *queue) receive(ctx context.Context, p Plane, limit int) error {
	_, target, err := p.rule(ctx, layout.Janitor, sweepTarget)
	if err != nil || target.DeadLetterConfig == nil {
		return cmp.Or(err, errors.New("the sweep rule names no dead-letter queue"))
	}
	q.client = sqs.NewFromConfig(p.Config)
	arn := aws.ToString(target.DeadLetterConfig.Arn)
	found, err := q.client.GetQueueUrl(ctx, &sqs.GetQueueUrlInput{QueueName: new(arn[strings.LastIndex(arn, ":")+1:])})
	if err != nil {
		return fmt.Errorf("sqs:GetQueueUrl: %w", err)
	}
	q.url = found.QueueUrl
	counts, err := q.client.GetQueueAttributes(ctx, &sqs.GetQueueAttributesInput{QueueUrl: q.url, AttributeNames: []types.QueueAttributeName{
		types.QueueAttributeNameApproximateNumberOfMessages, types.QueueAttributeNameApproximateNumberOfMessagesNotVisible,
	}})
	if err != nil {
		return fmt.Errorf("sqs:GetQueueAttributes: %w", err)
	}
	for _, count := range counts.Attributes {
		n, _ := strconv.Atoi(count)
		q.total += n
	}
	for len(q.held) < min(limit, q.total) {
		out, err := q.client.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{
			QueueUrl: q.url, MaxNumberOfMessages: 10, WaitTimeSeconds: 1, VisibilityTimeout: visibilityTimeoutSeconds, MessageAttributeNames: []string{"All"},
		})
		if err != nil {
			return fmt.Errorf("sqs:ReceiveMessage: %w", err)
		}
		if len(out.Messages) == 0 {
			break
		}
		q.held = append(q.held, collections.Map(out.Messages, parse)...)
	}
	return nil
}

// release makes the received messages visible in SQS again. If that fails, they reappear after visibilityTimeoutSeconds.
func (q *queue) release(ctx context.Context) {
	for _, m := range q.held {
		if _, err := q.client.ChangeMessageVisibility(context.WithoutCancel(ctx), &sqs.ChangeMessageVisibilityInput{QueueUrl: q.url, ReceiptHandle: m.receipt}); err != nil {
			return
		}
	}
}

// descriptions returns a description of each message that has been received and not deleted, without duplicates.
func (q *queue) descriptions() []string {
	return collections.SortUnique(collections.Map(q.held, message.String))
}

// CheckUndelivered lists the events in the dead-letter queue, and leaves them there.
func (p Plane) CheckUndelivered(ctx context.Context) finding.Check {
	q := &queue{}
	defer q.release(ctx)
	if err := q.receive(ctx, p, maxListed); err != nil {
		return unknown(undeliveredCheck, err)
	}
	if q.total == 0 {
		return finding.Check{Name: undeliveredCheck, Verdict: finding.OK, Detail: "there are none"}
	}
	return finding.Check{
		Name: undeliveredCheck, Verdict: finding.Warning,
		Detail: strings.Join(append([]string{fmt.Sprintf("the dead-letter queue has %d", q.total)}, q.descriptions()...), "; "),
	}.WithNext("Fix the cause, and run ", diag.Slipway("doctor").Flags("--retry-undelivered"), ".")
}

// Retry redelivers the events in the dead-letter queue. It first passes a description of each event to the confirm callback, and stops if
// the callback returns an error. It deletes each event that Lambda has accepted. An event that fails again returns to the queue.
// Delivering an event twice has no further effect.
func (p Plane) Retry(ctx context.Context, confirm func([]string) error) ([]finding.Check, error) {
	q := &queue{}
	defer q.release(ctx)
	if err := q.receive(ctx, p, maxRetried); err != nil {
		return nil, fmt.Errorf("reading the dead-letter queue: %w", err)
	}
	if len(q.held) > 0 {
		if err := confirm(q.descriptions()); err != nil {
			return nil, err
		}
	}
	var checks []finding.Check
	received := q.held
	q.held = nil
	sent := map[string]bool{}
	for _, m := range received {
		err := p.deliver(ctx, m, sent)
		if err == nil {
			_, err = q.client.DeleteMessage(ctx, &sqs.DeleteMessageInput{QueueUrl: q.url, ReceiptHandle: m.receipt})
		}
		if err != nil {
			q.held = append(q.held, m)
			checks = append(checks, finding.Check{
				Name: undeliveredCheck, Verdict: finding.Failed, Detail: m.String() + " stays in the queue: " + err.Error(),
				Next: "Fix the cause and repeat the command, or delete the message from " + aws.ToString(q.url) + ".",
			})
		}
	}
	detail := fmt.Sprintf("%d of %d were delivered again and deleted", len(received)-len(q.held), max(q.total, len(received)))
	return append(checks, finding.Check{Name: undeliveredCheck, Verdict: finding.OK, Detail: detail}), nil
}

// deliver invokes the target function of a message. The function must belong to the control plane. The sent map records earlier invocations
// so that duplicates are skipped. For example, a day's worth of undelivered events for the periodic cleanup starts that cleanup only once.
func (p Plane) deliver(ctx context.Context, m message, sent map[string]bool) error {
	switch {
	case m.target == strings.TrimSuffix(p.Descriptor.StateMachine, "run")+"died":
		// The event reports an interrupted Step Functions execution. Don't redeliver it. Instead, tell the janitor Lambda function to find
		// and recover all interrupted runs.
		m = message{target: p.Descriptor.Janitor, payload: []byte(`{"action":"sweep"}`)}
	case !slices.Contains([]string{p.function(layout.Trigger), p.function(layout.Janitor), p.function(layout.Rollout)}, m.target):
		return errors.New("it is not for this control plane")
	case m.rule != "":
		target, err := p.target(ctx, m.rule, m.target)
		if err != nil {
			return err
		}
		if target.Input != nil {
			m.payload = []byte(*target.Input)
		}
	}
	key := m.target + " " + string(m.payload)
	if sent[key] {
		return nil
	}
	_, err := lambda.NewFromConfig(p.Config).Invoke(ctx, &lambda.InvokeInput{FunctionName: &m.target, Payload: m.payload, InvocationType: lambdatypes.InvocationTypeEvent})
	sent[key] = err == nil
	return err
}
