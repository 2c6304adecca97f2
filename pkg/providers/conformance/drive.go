package conformance

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// action is what a provider is asked to do: create, update or delete.
type action string

const (
	creating action = "create"
	updating action = "update"
	deleting action = "delete"
)

// tries says how many times an operation may fail with each kind of error. A real deploy has limits in minutes instead (see
// pkg/engine/internal/retry).
var tries = map[provider.Kind]int{
	provider.KindThrottled: 12, provider.KindUnavailable: 5, provider.KindConflict: 5,
	provider.KindPropagation: 65, provider.KindRecentlyDeleted: 12,
}

const (
	// inUseTries is the maximum number of attempts to delete a resource that is still in use.
	inUseTries = 9
	// maxUnknownOutcomes is how many calls in a row may end with an unknown outcome, such as a timeout. A real deploy has the same limit
	// (see pkg/engine/run).
	maxUnknownOutcomes = 20
)

// drive runs an operation with the retry rules of a real deploy. A call with an unknown outcome is retried with the same token. A transient
// failure starts a new attempt. Before a new attempt, drive deletes any resource that the failed create left behind. Each call uses a new
// provider, as a new process would.
func (l *life) drive(do action, req provider.Request) (provider.Progress, error) {
	operation := req.Operation
	failures := map[provider.Kind]int{}
	repeat := false
	for attempt := 1; ; attempt++ {
		req.Token = fmt.Sprintf("%s-%d", operation, attempt)
		req.Operation = operation
		req.Attempt = attempt
		p, err := l.once(do, req, &repeat)
		if err == nil {
			return p, nil
		}
		var failure *provider.Error
		if !errors.As(err, &failure) || failure.Undecided {
			return p, err
		}
		repeat = !failure.NoEffect
		if do == creating && failure.PhysicalID != "" {
			remnant := req
			remnant.PhysicalID = failure.PhysicalID
			remnant.Previous = req.Properties
			remnant.Properties = nil
			remnant.Token = req.Token + "-remnant"
			if _, err := l.runStep(l.open(req.Type).Delete, remnant); err != nil {
				return p, fmt.Errorf("removing what a failed creation has left: %w", err)
			}
		}
		most := tries[failure.Kind]
		if do == deleting && failure.Kind == provider.KindDependencyViolation {
			most = inUseTries
		}
		failures[failure.Kind]++
		if failures[failure.Kind] >= most {
			return p, err
		}
		l.advanceClock(max(failure.RetryAfter, time.Duration(min(failures[failure.Kind], 8))*time.Second))
	}
}

// once makes a single attempt at a create, update or delete, and runs that attempt to completion.
func (l *life) once(do action, req provider.Request, repeat *bool) (p provider.Progress, err error) {
	unknownOutcomes := 0
	for calls := 0; calls < 500; calls++ {
		req.Repeat = *repeat
		*repeat = true
		next := p
		switch own := l.open(req.Type); {
		case p.Handle != nil:
			next, err = l.poll(req, p)
		case do == creating:
			next, err = own.Create(context.Background(), req)
		case do == updating:
			next, err = own.Update(context.Background(), req)
		default:
			next, err = own.Delete(context.Background(), req)
		}
		switch {
		case err != nil && provider.IsUndecided(err) && unknownOutcomes < maxUnknownOutcomes:
			unknownOutcomes++
			l.advanceClock(time.Duration(min(1<<unknownOutcomes, 30)) * time.Second)
			continue
		case err != nil || next.Done:
			return next, err
		}
		unknownOutcomes = 0
		p = next
	}
	return p, errors.New("the operation does not end")
}

// advanceClock advances the clock and gives the emulator time to work.
func (l *lab) advanceClock(d time.Duration) {
	l.clock.Advance(d)
	l.yield(d)
}
