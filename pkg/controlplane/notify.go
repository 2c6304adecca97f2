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

// notifyingRunLog wraps the DynamoDB store of run events, and also notifies EventBridge when a run starts or ends. If an invocation crashes
// before it has marked the run as finished, its retry appends the final event again. A notification can therefore be sent twice, but is
// never lost.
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

// UpdateHeader implements runlog.Store. It updates the run's status, but first waits until this invocation's EventBridge notifications have
// been sent. The order matters: once the status is updated, a retry after a crash would not send them again.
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
	// name is the name of the bus. machine is the ARN of the state machine that executes runs. It is sent with each event, so that
	// EventBridge rules can tell control planes apart.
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

// AnnounceApproval sends an "Approval Requested" event to EventBridge for an approval that no run waits for, such as a manual approval step
// of a rollout (a staged deploy). It does nothing if no event bus is configured. It logs errors instead of returning them.
func (p *Plane) AnnounceApproval(ctx context.Context, cfg aws.Config, detail any) {
	if p.env.EventBus == "" {
		return
	}
	b := p.bus(cfg)
	if err := b.send(ctx, noticeTypes[runlog.ApprovalRequested], p.clock.Now(), detail); err != nil && b.logger != nil {
		b.logger.WarnContext(ctx, "the approval request could not be sent to EventBridge", "error", texts.Clip(err.Error(), maxMessage))
	}
}

// notify forwards a run's first event, last event and approval requests to EventBridge. It skips read-only runs. It does not return
// errors, so that an unavailable bus never prevents the release of a lock.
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
