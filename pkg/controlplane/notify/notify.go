// Package notify sends a control plane's notifications: events to its EventBridge bus, and messages for people to its SNS topic.
//
// A notification may arrive twice. One that asks somebody to act is stored if it can't be sent, and the janitor's sweep sends it again. A
// failed send never delays a run by more than seconds, and never fails it.
//
// The files are:
//   - notify.go: what is sent, and where.
//   - failures.go: which failed runs get a message.
//   - messages.go: the texts for people.
//   - routing.go: what lets a team select its messages, and send them to a chat.
//   - outbox.go: the notifications that have not been sent yet.
package notify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge/types"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/slipway-cdk/slipway/pkg/controlplane/schedule"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// source is the source of the EventBridge events.
	source = "slipway"
	// sendTime is how long a run waits for EventBridge or SNS to accept a notification.
	sendTime = 5 * time.Second
	// putTries is the number of attempts to send an event that EventBridge rejects.
	putTries = 3
	// maxError is how many bytes of an error are logged.
	maxError = 1000
)

var detailTypes = map[runlog.EventType]string{
	runlog.RunStarted: "Run Started", runlog.ApprovalRequested: "Approval Requested", runlog.RunFinished: "Run Finished",
}

// quietCommands only read, and cause no notifications.
var quietCommands = []runlog.Command{runlog.CommandPlan, tasks.StateList, tasks.StackView, tasks.Audit, tasks.Doctor}

// Notifier sends the notifications of one control plane. It is safe for concurrent use.
type Notifier struct {
	// Bus is the name of the event bus, and Topic is the ARN of the SNS topic. Each may be empty.
	Bus, Topic string
	PutEvents  func(context.Context, *eventbridge.PutEventsInput, ...func(*eventbridge.Options)) (*eventbridge.PutEventsOutput, error)
	Publish    func(context.Context, *sns.PublishInput, ...func(*sns.Options)) (*sns.PublishOutput, error)
	// Machine is the control plane's state machine for runs. Each event has its ARN, so that a rule can tell control planes apart.
	Machine arn.ARN
	// Objects is the state bucket.
	Objects objectstore.Store
	Runs    runlog.Store
	Clock   clock.Clock
	Logger  *slog.Logger
}

// notification is either an event for the bus, or a message for the topic.
type notification struct {
	Time       time.Time       `json:"time"`
	DetailType string          `json:"detailType,omitempty"`
	Detail     json.RawMessage `json:"detail,omitempty"`
	message
	attributes
	// Waiting is the run whose approval is requested. The notification is obsolete once that run no longer waits.
	Waiting string `json:"waiting,omitempty"`
}

// RunEvents sends the notifications for a run's start, its approval requests, its end and the drift that a schedule has found. It
// ignores the other events.
func (n *Notifier) RunEvents(ctx context.Context, events []runlog.Event) {
	for _, e := range events {
		if detailTypes[e.Type] == "" || slices.Contains(quietCommands, e.Command) {
			continue
		}
		both := notification{Time: e.Time, DetailType: detailTypes[e.Type]}
		switch {
		case e.Type == runlog.ApprovalRequested:
			asked, err := approval.Read(ctx, n.Objects, e.RunID)
			if err != nil {
				n.warn(ctx, "the message for an approval lacks the counts of its plan", err)
			}
			both.message = n.approvalMessage(e, asked)
			both.attributes = about(kindApproval, awaitingReview(e, asked))
			both.Waiting = e.RunID
		case e.Command == tasks.Freeze && e.Result == runlog.ResultSucceeded && e.Audit != nil:
			both.message = n.freezeMessage(e)
			both.attributes = about(kindFreeze, nil)
		case n.failureIsAnnounced(ctx, e):
			both.message = n.failureMessage(e)
			both.attributes = about(kindFailure, stacksOf(e))
		}
		n.announce(ctx, both, runDetail{Event: e, Deployed: hasDeployed(e)}, e.Time.Add(maxAge))
		if foundDrift(e) {
			drift := notification{Time: e.Time, DetailType: "Drift Detected", message: n.driftMessage(e), attributes: about(kindDrift, stacksOf(e))}
			n.announce(ctx, drift, e, e.Time.Add(maxAge))
		}
	}
}

// runDetail is the detail of a run's event.
type runDetail struct {
	runlog.Event
	// Deployed lets a rule select the successful deploys. No pattern could do that with the other keys, because a pattern can't demand
	// that a list lacks a value.
	Deployed bool `json:"deployed,omitempty"`
}

// hasDeployed reports whether an event is the successful end of a whole deploy. An upload that only starts a rollout has no stacks.
func hasDeployed(e runlog.Event) bool {
	succeeded := e.Type == runlog.RunFinished && e.Result == runlog.ResultSucceeded && e.RunID == e.Root
	return succeeded && e.Command == runlog.CommandDeploy && len(audit.Stacks(e.Audit)) > 0 && !audit.PublishesOnly(e.Audit)
}

// RolloutApproval sends the notifications for the approval step of a rollout. Only a announce.Notice has a message for the topic.
func (n *Notifier) RolloutApproval(ctx context.Context, detail any) {
	both := notification{Time: n.Clock.Now(), DetailType: detailTypes[runlog.ApprovalRequested]}
	until := both.Time.Add(maxAge)
	if notice, ok := detail.(announce.Notice); ok {
		both.message = n.rolloutMessage(notice)
		both.attributes = about(kindApproval, notice.Stacks)
		if !notice.Until.IsZero() {
			until = notice.Until
		}
	}
	n.announce(ctx, both, detail, until)
}

// RolloutOutcome sends the notifications for the end of a rollout or a revert.
func (n *Notifier) RolloutOutcome(ctx context.Context, o announce.Outcome) {
	both := notification{Time: n.Clock.Now(), DetailType: "Rollout Finished", message: n.outcomeMessage(o)}
	both.attributes = about(kindRollout, o.Stacks)
	if o.RevertedTo != "" {
		both.Kind = kindRevert
		both.DetailType = "Revert Finished"
	}
	n.announce(ctx, both, o, both.Time.Add(maxAge))
}

// PreviewExpiring sends the notifications for a preview that expires soon. It returns an error if the bus has not accepted the event, so
// that the preview is announced again before it is destroyed. A failure of the topic does not keep a preview alive.
func (n *Notifier) PreviewExpiring(ctx context.Context, preview schedule.Expiring) error {
	now := n.Clock.Now()
	warning := notification{Time: now, message: n.previewMessage(preview), attributes: about(kindPreview, preview.Stacks)}
	if n.Bus != "" {
		detail, err := encodeDetail(preview, warning)
		if err == nil {
			err = n.send(ctx, notification{Time: now, DetailType: "Preview Expiring", Detail: detail})
		}
		if err != nil {
			return err
		}
	}
	if n.Topic != "" {
		n.sendOrStore(ctx, warning, preview.Expires)
	}
	return nil
}

// announce sends an event, and its message if it has one. Only what has a message is worth sending later, up to the given time.
func (n *Notifier) announce(ctx context.Context, both notification, detail any, until time.Time) {
	if both.Text == "" {
		until = time.Time{}
	} else if n.Topic != "" {
		n.sendOrStore(ctx, notification{Time: both.Time, message: both.message, attributes: both.attributes, Waiting: both.Waiting}, until)
	}
	if n.Bus == "" {
		return
	}
	body, err := encodeDetail(detail, both)
	if err != nil {
		n.warn(ctx, "an event could not be encoded", err)
		return
	}
	n.sendOrStore(ctx, notification{Time: both.Time, DetailType: both.DetailType, Detail: body, Waiting: both.Waiting}, until)
}

func (n *Notifier) send(ctx context.Context, what notification) error {
	ctx, cancel := context.WithTimeout(ctx, sendTime)
	defer cancel()
	if what.DetailType == "" {
		in := &sns.PublishInput{TopicArn: &n.Topic, Subject: &what.Subject, Message: &what.Text, MessageAttributes: what.forSNS()}
		if _, err := n.Publish(ctx, in); err != nil {
			return fmt.Errorf("publishing %q to the notification topic: %w", what.Subject, err)
		}
		return nil
	}
	for range putTries {
		out, err := n.PutEvents(ctx, &eventbridge.PutEventsInput{Entries: []types.PutEventsRequestEntry{{
			EventBusName: &n.Bus, Source: aws.String(source), DetailType: &what.DetailType, Detail: aws.String(string(what.Detail)),
			Resources: []string{n.Machine.String()}, Time: &what.Time,
		}}})
		if err != nil {
			return fmt.Errorf("sending %q to EventBridge: %w", what.DetailType, err)
		}
		if out.FailedEntryCount == 0 {
			return nil
		}
	}
	return errors.New("EventBridge rejected the event " + what.DetailType)
}

func (n *Notifier) warn(ctx context.Context, text string, err error) {
	if n.Logger != nil {
		n.Logger.WarnContext(ctx, text, "error", texts.Clip(err.Error(), maxError))
	}
}
