package controlplane

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge/types"

	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/runlog/dynamo"
)

const (
	// noticeSource is the source of the EventBridge events about runs.
	noticeSource = "slipway"
	// noticeTime is how long a run waits for EventBridge to accept an event.
	noticeTime = 5 * time.Second
	// noticeTries is the number of attempts to send an event that EventBridge rejects.
	noticeTries = 3
)

var noticeTypes = map[runlog.EventType]string{
	runlog.RunStarted: "Run Started", runlog.ApprovalRequested: "Approval Requested", runlog.RunFinished: "Run Finished",
}

// notifyingRunLog wraps the DynamoDB store of run events, and also notifies EventBridge when a run starts or ends. If a Lambda invocation
// crashes before it has marked the run as finished, the retry stores the run's final event again. EventBridge may therefore be notified
// twice, but a crash never loses a notification.
type notifyingRunLog struct {
	*dynamo.Store
	bus bus
}

// Append implements runlog.Store.
func (n notifyingRunLog) Append(ctx context.Context, events ...runlog.Event) error {
	if err := n.Store.Append(ctx, events...); err != nil {
		return err
	}
	if sent, ok := ctx.Value(notificationQueueKey{}).(*notificationQueue); ok {
		events := slices.Clone(events)
		sent.start(func() { n.bus.notify(context.WithoutCancel(ctx), events) })
	} else {
		n.bus.notify(ctx, events)
	}
	return nil
}

// UpdateHeader implements runlog.Store. It stores a run's status, but first waits until this Lambda invocation has sent its EventBridge
// events. If it stored the status first and then crashed, the retry would see the new status and would never send the events.
func (n notifyingRunLog) UpdateHeader(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	if sent, ok := ctx.Value(notificationQueueKey{}).(*notificationQueue); ok {
		sent.wait()
	}
	return n.Store.UpdateHeader(ctx, h)
}

// notificationQueue delivers the EventBridge notifications of one invocation in the background, in order. It is safe for concurrent use.
type notificationQueue struct {
	mu sync.Mutex
	// last is closed once all notifications queued so far have been sent. It is nil until the first notification is queued.
	last chan struct{}
}

type notificationQueueKey struct{}

// sendInBackground returns a context in which EventBridge notifications are sent asynchronously. The handler must call the returned wait
// function before it finishes, because Lambda freezes the process after the invocation.
func sendInBackground(ctx context.Context) (background context.Context, wait func()) {
	s := &notificationQueue{}
	return context.WithValue(ctx, notificationQueueKey{}, s), s.wait
}

func (s *notificationQueue) start(send func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.last
	done := make(chan struct{})
	s.last = done
	go func() {
		defer close(done)
		if before != nil {
			<-before
		}
		send()
	}()
}

func (s *notificationQueue) wait() {
	s.mu.Lock()
	last := s.last
	s.mu.Unlock()
	if last != nil {
		<-last
	}
}

// bus is an EventBridge event bus.
type bus struct {
	put func(context.Context, *eventbridge.PutEventsInput, ...func(*eventbridge.Options)) (*eventbridge.PutEventsOutput, error)
	// name is the name of the event bus. machine is the ARN of the control plane's Step Functions state machine. Each event includes that
	// ARN, so that an EventBridge rule can tell which control plane sent the event.
	name, machine string
	logger        *slog.Logger
}

// notifyOfRuns enables EventBridge events for runs, if a bus is configured.
func (p *Plane) notifyOfRuns(cfg aws.Config) {
	if p.env.EventBus != "" {
		p.events = new(p.bus(cfg))
		p.Engine.Log = notifyingRunLog{p.log, *p.events}
	}
}

func (p *Plane) bus(cfg aws.Config) bus {
	return bus{eventbridge.NewFromConfig(cfg).PutEvents, p.env.EventBus, p.env.RunStateMachine.String(), p.Engine.Logger}
}

// AnnounceApproval sends an "Approval Requested" event to EventBridge. Use it for an approval that is not part of a single deploy, such as
// a manual step between the deploys of a rollout. It does nothing if no event bus is configured. It logs errors instead of returning them.
func (p *Plane) AnnounceApproval(ctx context.Context, cfg aws.Config, detail any) {
	if p.env.EventBus == "" {
		return
	}
	b := p.bus(cfg)
	if err := b.send(ctx, noticeTypes[runlog.ApprovalRequested], p.clock.Now(), detail); err != nil && b.logger != nil {
		b.logger.WarnContext(ctx, "the approval request could not be sent to EventBridge", "error", texts.Clip(err.Error(), maxMessage))
	}
}

// notify forwards some of a run's events to EventBridge: its start, its end and its approval requests. It skips read-only commands such as
// plan. It logs errors instead of returning them, so that a run still releases its stack's lock if the event bus is unavailable.
func (b bus) notify(ctx context.Context, events []runlog.Event) {
	for _, e := range events {
		if noticeTypes[e.Type] == "" || e.Command == runlog.CommandPlan || e.Command == tasks.StateList || e.Command == tasks.StackView || e.Command == tasks.Audit {
			continue
		}
		if err := b.send(ctx, noticeTypes[e.Type], e.Time, e); err != nil && b.logger != nil {
			b.logger.WarnContext(ctx, "the run's event could not be sent to EventBridge", "runId", e.RunID, "error", texts.Clip(err.Error(), maxMessage))
		}
	}
}

func (b bus) send(ctx context.Context, detailType string, at time.Time, e any) error {
	ctx, cancel := context.WithTimeout(ctx, noticeTime)
	defer cancel()
	detail, err := format.Marshal(e)
	if err != nil {
		return err
	}
	for range noticeTries {
		out, err := b.put(ctx, &eventbridge.PutEventsInput{Entries: []types.PutEventsRequestEntry{{
			EventBusName: &b.name, Source: aws.String(noticeSource), DetailType: &detailType, Detail: aws.String(string(detail)),
			Resources: []string{b.machine}, Time: &at,
		}}})
		if err != nil || out.FailedEntryCount == 0 {
			return err
		}
	}
	return errors.New("EventBridge rejected the event")
}
