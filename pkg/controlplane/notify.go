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
	// noticeTime is how long a run waits for EventBridge. noticeTries is the number of attempts for an entry that EventBridge rejects.
	noticeTime  = 5 * time.Second
	noticeTries = 3
)

var noticeTypes = map[runlog.EventType]string{
	runlog.RunStarted: "Run Started", runlog.ApprovalRequested: "Approval Requested", runlog.RunFinished: "Run Finished",
}

// notifying is a run log that sends an EventBridge event when a run starts or ends. A run's final event is appended again until the run is
// closed, so a crash can duplicate its notice but never lose it.
type notifying struct {
	*dynamo.Store
	bus bus
}

// Append implements runlog.Store.
func (n notifying) Append(ctx context.Context, events ...runlog.Event) error {
	if err := n.Store.Append(ctx, events...); err != nil {
		return err
	}
	if sent, ok := ctx.Value(sendingKey{}).(*sending); ok {
		events := slices.Clone(events)
		sent.start(func() { n.bus.notify(context.WithoutCancel(ctx), events) })
	} else {
		n.bus.notify(ctx, events)
	}
	return nil
}

// UpdateHeader implements runlog.Store. It first waits for the notices of its invocation. A step that is repeated after a crash appends
// its events again only if it had not updated the header.
func (n notifying) UpdateHeader(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	if sent, ok := ctx.Value(sendingKey{}).(*sending); ok {
		sent.wait()
	}
	return n.Store.UpdateHeader(ctx, h)
}

// sending sends the notices of one invocation in the background, in their order. It is safe for concurrent use.
type sending struct {
	mu sync.Mutex
	// last is closed when all notices so far have been sent. It is nil before the first one.
	last chan struct{}
}

type sendingKey struct{}

// sendInBackground returns a context whose notices don't delay the work that follows them. The invocation must call wait before it returns,
// because Lambda then freezes the process.
func sendInBackground(ctx context.Context) (background context.Context, wait func()) {
	s := &sending{}
	return context.WithValue(ctx, sendingKey{}, s), s.wait
}

func (s *sending) start(send func()) {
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

func (s *sending) wait() {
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
	// machine is the state machine's ARN, which EventBridge rules use to distinguish control planes.
	name, machine string
	logger        *slog.Logger
}

// notifyOfRuns enables EventBridge events for runs, if a bus is configured.
func (p *Plane) notifyOfRuns(cfg aws.Config) {
	if p.env.EventBus != "" {
		p.events = new(p.bus(cfg))
		p.Engine.Log = notifying{p.log, *p.events}
	}
}

func (p *Plane) bus(cfg aws.Config) bus {
	return bus{eventbridge.NewFromConfig(cfg).PutEvents, p.env.EventBus, p.env.RunStateMachine.String(), p.Engine.Logger}
}

// AnnounceApproval sends the event "Approval Requested" for a request that belongs to no run, such as that of a rollout. It does nothing
// if the plane has no event bus, and only logs an error.
func (p *Plane) AnnounceApproval(ctx context.Context, cfg aws.Config, detail any) {
	if p.env.EventBus == "" {
		return
	}
	b := p.bus(cfg)
	if err := b.send(ctx, noticeTypes[runlog.ApprovalRequested], p.clock.Now(), detail); err != nil && b.logger != nil {
		b.logger.WarnContext(ctx, "the approval request could not be sent to EventBridge", "error", texts.Clip(err.Error(), maxMessage))
	}
}

// notify passes on the first and last events, and the requests for approval, of runs that may change something. It returns no error, so
// that an unavailable bus never prevents the release of a lock.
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
