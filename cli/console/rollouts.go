package console

import (
	"context"
	"fmt"
	"net/http"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

const rolloutsListed = 50

type watchedRollout struct {
	eventlog.Listed
	Reverts []revert         `json:"reverts,omitempty"`
	Events  []eventlog.Event `json:"events"`
}

// listedRollout is a rollout in the list of rollouts.
type listedRollout struct {
	eventlog.Listed
	Attention *concern `json:"attention,omitempty"`
}

// rolloutNews is the status of a rollout, with some of its events.
type rolloutNews struct {
	watchedRollout
	Events []rolloutEvent `json:"events"`
}

// rolloutEvent is an event of a rollout. Standing is set if it reports the failure of a stack, a step or a revert.
type rolloutEvent struct {
	eventlog.Event
	Standing standing.Standing `json:"standing,omitempty"`
}

// revert is the result of a revert, with what the page says of it.
type revert struct {
	eventlog.Revert
	Subject string `json:"subject"`
	Commit  string `json:"commit,omitempty"`
}

// readRollout reads the new events of a rollout and returns everything that is known about it.
func (s *Server) readRollout(ctx context.Context, id string) (watchedRollout, error) {
	w, release := s.rollouts.acquire(id)
	defer release()
	if w.Over() {
		return *w, nil
	}
	events, err := eventlog.Log{Store: s.plane.Log()}.Events(ctx, id, len(w.Events))
	if err != nil {
		return *w, fmt.Errorf("reading rollout %s: %w", id, err)
	}
	w.ID, w.Events = id, append(w.Events, events...)
	w.Add(events...)
	w.Listed = eventlog.ListedOf(w.Summary, w.Events)
	for _, r := range eventlog.Reverts(events) {
		w.Reverts = append(w.Reverts, revert{Revert: r, Subject: r.Subject(), Commit: r.Commit})
	}
	current := *w
	err = eventlog.Log{Store: s.plane.Log()}.Observe(ctx, &current.Summary, w.Events, s.time(), s.can.RolloutPaused)
	current.Listed = eventlog.ListedOf(current.Summary, w.Events)
	return current, err
}

func (s *Server) listRollouts(ctx context.Context, _ *http.Request) (any, error) {
	ids, err := eventlog.Log{Store: s.plane.Log()}.IDs(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing the rollouts: %w", err)
	}
	list := make([]watchedRollout, min(len(ids), rolloutsListed))
	var reading errgroup.Group
	reading.SetLimit(8)
	for i := range list {
		reading.Go(func() (err error) {
			list[i], err = s.readRollout(ctx, ids[i])
			return err
		})
	}
	if err := reading.Wait(); err != nil {
		return nil, err
	}

	listed := make([]listedRollout, len(list))
	for i, r := range list {
		listed[i] = listedRollout{Listed: r.Listed, Attention: concernOfRollout(r, list[:i])}
	}
	return listed, nil
}

// rollout returns the status of a rollout, with the events that the page doesn't have yet.
func (s *Server) rollout(ctx context.Context, r *http.Request) (any, error) {
	w, err := s.readRollout(ctx, r.PathValue("id"))
	if err == nil && len(w.Events) == 0 {
		return nil, clientError{http.StatusNotFound, "There is no rollout " + w.ID + " here."}
	}

	news := rolloutNews{watchedRollout: w, Events: []rolloutEvent{}}
	for _, e := range w.Events[min(number(r, "events"), len(w.Events)):] {
		news.Events = append(news.Events, rolloutEvent{Event: e, Standing: eventlog.StandingOfEvent(w.Summary, e)})
	}
	return news, err
}

// decide approves or rejects the step of a rollout that the page displayed for approval. If the rollout has since asked for another
// approval, the decision does not apply to that one.
func (s *Server) decide(ctx context.Context, r *http.Request) (any, error) {
	var d spec.Decision
	if err := decode(r, &d); err != nil {
		return nil, err
	}
	if d.Reply == "" || d.Result != spec.Approve && d.Result != spec.Reject {
		return nil, clientError{http.StatusBadRequest, "a decision needs the reply channel of its request, and the result approve or reject"}
	}
	d.Name = s.options.Caller
	d.ID = s.options.Caller
	return s.signalRollout(ctx, r, func(to plane.Rollouts, id string) error { return to.Decide(ctx, id, d) })
}

func (s *Server) cancelRollout(ctx context.Context, r *http.Request) (any, error) {
	return s.signalRollout(ctx, r, func(to plane.Rollouts, id string) error { return to.Cancel(ctx, id, s.options.Caller) })
}

// signalRollout sends an approval, a rejection or a cancellation to a rollout. It also ensures that the rollout keeps running after the
// console exits.
func (s *Server) signalRollout(ctx context.Context, r *http.Request, send func(to plane.Rollouts, id string) error) (any, error) {
	if err := send(s.can.Rollouts, r.PathValue("id")); err != nil {
		return nil, err
	}
	return struct{}{}, s.can.Rollouts.Detach(ctx, r.PathValue("id"))
}
