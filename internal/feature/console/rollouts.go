package console

import (
	"context"
	"fmt"
	"net/http"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/order"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/story"
	"github.com/slipway-cdk/slipway/pkg/plane"
)

const rolloutsListed = 50

type watchedRollout struct {
	story.Summary
	Events []story.Event `json:"events"`
}

// readRollout reads on in a rollout.
func (s *Server) readRollout(ctx context.Context, id string) (watchedRollout, error) {
	w, release := s.stories.hold(id)
	defer release()
	if w.Over() {
		return *w, nil
	}
	events, err := story.Log{Store: s.plane.Log()}.Events(ctx, id, len(w.Events))
	if err != nil {
		return *w, fmt.Errorf("reading rollout %s: %w", id, err)
	}
	w.ID, w.Events = id, append(w.Events, events...)
	w.Add(events...)
	return *w, nil
}

func (s *Server) listRollouts(ctx context.Context, _ *http.Request) (any, error) {
	ids, err := story.Log{Store: s.plane.Log()}.IDs(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing the rollouts: %w", err)
	}
	list := make([]story.Summary, min(len(ids), rolloutsListed))
	var reading errgroup.Group
	reading.SetLimit(8)
	for i := range list {
		reading.Go(func() error {
			w, err := s.readRollout(ctx, ids[i])
			list[i] = w.Summary
			return err
		})
	}
	return list, reading.Wait()
}

// rollout is where a rollout stands, with the events that the page has not got.
func (s *Server) rollout(ctx context.Context, r *http.Request) (any, error) {
	w, err := s.readRollout(ctx, r.PathValue("id"))
	if err == nil && len(w.Events) == 0 {
		return nil, refusal{http.StatusNotFound, "There is no rollout " + w.ID + " here."}
	}
	w.Events = w.Events[min(number(r, "events"), len(w.Events)):]
	return w, err
}

// decide answers the request that the page has shown, and no later one.
func (s *Server) decide(ctx context.Context, r *http.Request) (any, error) {
	var d order.Decision
	if err := decode(r, &d); err != nil {
		return nil, err
	}
	if d.Reply == "" || d.Result != order.Approve && d.Result != order.Reject {
		return nil, refusal{http.StatusBadRequest, "a decision needs the reply channel of its request, and the result approve or reject"}
	}
	d.Name, d.ID = s.options.Caller, s.options.Caller
	return s.tellRollout(ctx, r, func(to plane.Rollouts, id string) error { return to.Decide(ctx, id, d) })
}

func (s *Server) cancelRollout(ctx context.Context, r *http.Request) (any, error) {
	return s.tellRollout(ctx, r, func(to plane.Rollouts, id string) error { return to.Cancel(ctx, id, s.options.Caller) })
}

// tellRollout tells a rollout something, and sees to it that it goes on without the console.
func (s *Server) tellRollout(ctx context.Context, r *http.Request, tell func(to plane.Rollouts, id string) error) (any, error) {
	if s.can.Rollouts == nil {
		return nil, refusal{http.StatusNotFound, "this control plane has no rollouts"}
	}
	if err := tell(s.can.Rollouts, r.PathValue("id")); err != nil {
		return nil, err
	}
	return struct{}{}, s.can.Rollouts.Detach(ctx, r.PathValue("id"))
}
