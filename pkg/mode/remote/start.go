package remote

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

const (
	// slowAdmission is how long a command waits for the control plane before it says so, and lets a cancellation end the wait.
	slowAdmission = 15 * time.Second
	// admissionTimeout is the longest time that a control plane normally takes to check and accept an uploaded request.
	admissionTimeout = 3 * time.Minute
	// maxThrottledWait is how long the command line waits for a control plane that is throttled.
	maxThrottledWait = 3 * time.Hour
	// maxOfflineWait is how long it waits for the network. The time includes a suspension during the outage.
	maxOfflineWait = 30 * time.Minute
	// maxPause is the longest pause between two requests to a throttled service.
	maxPause = 30 * time.Second
	// minPoll is the shortest interval between polls of a run's status. The interval grows over time, so the end of a short run is noticed
	// quickly and a long run costs few requests.
	minPoll = 100 * time.Millisecond
	// maxWaitPause is the longest interval between polls while a command waits for a run to end.
	maxWaitPause = 2 * time.Second
)

// pause waits until the next poll is due. The interval counts from the start of the last poll, and is at least minPoll.
func (p *Plane) pause(ctx context.Context, polled time.Time, interval time.Duration) error {
	return p.Clock.Sleep(ctx, max(interval, minPoll)-p.Clock.Now().Sub(polled))
}

// start starts the Step Functions execution that checks and accepts an uploaded request. It waits until the `done` callback reports that
// the control plane has processed the request. If that does not happen in time, or if ctx is cancelled and slowAdmission has passed, it
// returns the error passed as `late`.
func (p *Plane) start(ctx context.Context, machine Starter, name string, input []byte, late error, done func(context.Context) (bool, error)) error {
	// Ignore cancellation at first. Once the request is sent, the run may exist, and an interrupted caller needs the run's ID to cancel it.
	steady := context.WithoutCancel(ctx)
	if err := p.retryThrottled(ctx, func() error { return machine.StartExecution(steady, name, input) }); err != nil {
		return err
	}
	began := p.Clock.Now()
	var reportedSlow, reported bool
	for {
		polled := p.Clock.Now()
		if ok, err := done(steady); ok || (err != nil && !awscall.Temporary(err) && !awscall.Unanswered(err)) {
			return err
		}
		waited := p.Clock.Now().Sub(began)
		if waited >= slowAdmission && ctx.Err() != nil {
			return late
		}
		if waited >= slowAdmission && !reportedSlow {
			reportedSlow = true
			p.notify("The control plane has not responded for 15 seconds. This command waits for its execution " + name + ", and Ctrl-C stops waiting.")
		}

		if waited < admissionTimeout {
			if err := p.pause(steady, polled, min(waited/20, maxWaitPause)); err != nil {
				return err
			}
			continue
		}
		if runs, err := machine.Running(steady, name, input); waited > maxThrottledWait || !runs && !awscall.Temporary(err) {
			if ok, _ := done(steady); ok {
				return nil // The control plane processed the request, and its execution ended, after the previous check.
			}
			return late
		}
		if !reported {
			reported = true
			p.notify("The control plane is delayed, probably because Lambda throttles it. Execution " + name + " is waiting, and so is this command.")
		}
		if p.Clock.Sleep(ctx, maxPause) != nil {
			return late
		}
	}
}

// retryThrottled retries a call while AWS throttles it, responds with server errors or can't be reached.
func (p *Plane) retryThrottled(ctx context.Context, call func() error) error {
	retries := backoff.Policy{First: time.Second, Max: maxPause, Jitter: backoff.EqualJitter, Interrupted: backoff.BothErrors}
	var began time.Time
	retryable := func(err error) bool {
		limit := maxThrottledWait
		message := "AWS throttles the requests to the control plane, or responds with server errors. This command is waiting."
		if awscall.Unanswered(err) {
			limit = maxOfflineWait
			message = "This machine is offline. The control plane goes on, and this command waits for up to 30 minutes."
		} else if !awscall.Temporary(err) {
			return false
		}
		now := p.Clock.Now().Round(0) // The monotonic clock stops while the machine sleeps.
		if began.IsZero() {
			began = now
			p.notify(message)
		}
		return now.Sub(began) <= limit
	}
	return retries.Retry(ctx, p.Clock, retryable, call)
}

func (p *Plane) notify(message string) {
	if p.notice != nil {
		p.notice(diag.Say(message))
	}
}
