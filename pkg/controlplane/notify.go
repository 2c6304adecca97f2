package controlplane

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/slipway-cdk/slipway/pkg/controlplane/notify"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
)

// notifyingRunLog wraps the DynamoDB store of run events, and also sends the notifications for those events and counts the deploys that
// have ended. If a Lambda invocation crashes before it has marked the run as finished, the retry stores the run's final event again.
// A notification may therefore be sent twice, but a crash never loses one.
type notifyingRunLog struct {
	*dynamo.Store
	// notifier is nil if neither a bus nor a topic is configured.
	notifier *notify.Notifier
}

// Append implements runlog.Store.
func (n notifyingRunLog) Append(ctx context.Context, events ...runlog.Event) error {
	err := n.Store.Append(ctx, events...)
	if err == nil {
		countDeploys(ctx, events)
	}
	if n.notifier == nil {
		return err
	}
	events = slices.Clone(events)
	if err != nil {
		// The run waits for its approval even without the event, and does not emit it again.
		events = slices.DeleteFunc(events, func(e runlog.Event) bool { return e.Type != runlog.ApprovalRequested })
	}
	if sent, ok := ctx.Value(notificationQueueKey{}).(*notificationQueue); ok {
		for _, e := range events {
			sent.start(e.RunID, func() { n.notifier.RunEvents(context.WithoutCancel(ctx), []runlog.Event{e}) })
		}
	} else {
		n.notifier.RunEvents(ctx, events)
	}
	return err
}

// UpdateHeader implements runlog.Store. It stores a run's status, but first waits until this Lambda invocation has sent its
// notifications. If it stored the status first and then crashed, the retry would see the new status and would never send them. The run of
// a stack waits only for its own notifications, because a retry decides by its header whether to emit its events again.
func (n notifyingRunLog) UpdateHeader(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	if sent, ok := ctx.Value(notificationQueueKey{}).(*notificationQueue); ok {
		if h.Parent == "" {
			sent.wait()
		} else {
			sent.waitFor(h.RunID)
		}
	}
	return n.Store.UpdateHeader(ctx, h)
}

// notificationQueue delivers the notifications of one invocation in the background, and those of each run in order. It is safe
// for concurrent use.
type notificationQueue struct {
	mu sync.Mutex
	// last has a channel for each run, which is closed once all of the run's notifications so far have been sent.
	last map[string]chan struct{}
}

type notificationQueueKey struct{}

// sendInBackground returns a context in which notifications are sent asynchronously. The handler must call the returned wait
// function before it finishes, because Lambda freezes the process after the invocation.
func sendInBackground(ctx context.Context) (background context.Context, wait func()) {
	s := &notificationQueue{last: map[string]chan struct{}{}}
	return context.WithValue(ctx, notificationQueueKey{}, s), s.wait
}

func (s *notificationQueue) start(runID string, send func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.last[runID]
	done := make(chan struct{})
	s.last[runID] = done
	go func() {
		defer close(done)
		if before != nil {
			<-before
		}
		send()
	}()
}

// wait waits for the notifications of all runs.
func (s *notificationQueue) wait() {
	s.mu.Lock()
	all := slices.Collect(maps.Values(s.last))
	s.mu.Unlock()
	for _, last := range all {
		<-last
	}
}

func (s *notificationQueue) waitFor(runID string) {
	s.mu.Lock()
	last := s.last[runID]
	s.mu.Unlock()
	if last != nil {
		<-last
	}
}

// notifyOfRuns enables the metric of deploys, and the notifications about runs if a bus or a topic is configured.
func (p *Plane) notifyOfRuns(cfg aws.Config) {
	p.notifier = p.newNotifier(cfg)
	p.Engine.Log = notifyingRunLog{p.log, p.notifier}
}

// newNotifier returns nil if neither a bus nor a topic is configured.
func (p *Plane) newNotifier(cfg aws.Config) *notify.Notifier {
	if p.env.EventBus == "" && p.env.NotificationTopic == "" {
		return nil
	}
	n := &notify.Notifier{
		Bus: p.env.EventBus, PutEvents: eventbridge.NewFromConfig(cfg).PutEvents,
		Machine: p.env.RunStateMachine, Objects: p.Engine.Objects, Runs: p.log, Clock: p.clock, Logger: p.Engine.Logger,
	}
	if topic, err := arn.Parse(p.env.NotificationTopic); err == nil {
		n.Topic = p.env.NotificationTopic
		n.Publish = sns.NewFromConfig(cfg, func(o *sns.Options) { o.Region = topic.Region }).Publish
	}
	return n
}

// AnnounceApproval sends an "Approval Requested" event to EventBridge, and for a rollout also a message to the notification topic. Use it
// for an approval that is not part of a single deploy, such as a manual step between the deploys of a rollout. It does nothing if neither
// is configured. It logs errors instead of returning them.
func (p *Plane) AnnounceApproval(ctx context.Context, cfg aws.Config, detail any) {
	if n := p.newNotifier(cfg); n != nil {
		n.RolloutApproval(ctx, detail)
	}
}

// AnnounceOutcome is like AnnounceApproval, for the end of a rollout or a revert.
func (p *Plane) AnnounceOutcome(ctx context.Context, cfg aws.Config, outcome announce.Outcome) {
	if n := p.newNotifier(cfg); n != nil {
		n.RolloutOutcome(ctx, outcome)
	}
}
