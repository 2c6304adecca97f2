// Package console serves the page of `slipway console`, and what that asks of a plane.
//
// The page is web/page, as it is written: there is no build step. It asks for one snapshot of a run and then for what has changed
// (run.go); the plane is read only while somebody looks. Who may ask is guard.go's matter. web/test drives the page in Chromium.
package console

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plane"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

const (
	// quickest is the time between two looks at a run where a look costs nothing.
	quickest = 150 * time.Millisecond
	// patience is how long the plane may take for one request.
	patience = time.Minute
	// largestBody bounds what the page sends.
	largestBody = 16 << 10
)

// Options say where a console is, and whose.
type Options struct {
	// Address is the host and port that it is served at.
	Address string
	// Place names the plane for people.
	Place string
	// AllowActions lets the page decide and cancel, as Caller.
	AllowActions bool
	Caller       string
	Reader       diagnosis.Reader
	// NextLink, when set, gets a new link whenever the last one has been used.
	NextLink func(link string)
}

// Server is the console of one plane. It is safe for concurrent use.
type Server struct {
	options Options
	plane   plane.Plane
	can     plane.Capabilities
	keys    *keys
	routes  *http.ServeMux
	runs    recent[watchedRun]
	stories recent[watchedRollout]
}

// New makes a console.
func New(p plane.Plane, o Options) *Server {
	s := &Server{options: o, plane: p, can: p.Capabilities(), keys: newKeys(), routes: http.NewServeMux()}
	s.runs.most, s.stories.most = 8, 2*rolloutsListed
	s.routes.Handle("GET /", page())
	s.routes.Handle("POST /api/session", answer(s.enter))
	for pattern, h := range map[string]answer{
		"GET /api/about":                   s.about,
		"GET /api/runs":                    s.listRuns,
		"GET /api/runs/{id}":               s.run,
		"GET /api/runs/{id}/diff":          s.diff,
		"GET /api/runs/{id}/state":         s.state,
		"POST /api/runs/{id}/cancel":       s.cancelRun,
		"GET /api/rollouts":                s.listRollouts,
		"GET /api/rollouts/{id}":           s.rollout,
		"POST /api/rollouts/{id}/decision": s.decide,
		"POST /api/rollouts/{id}/cancel":   s.cancelRollout,
	} {
		s.routes.Handle(pattern, s.guarded(h))
	}
	return s
}

// Link lets one browser in, to a run or with "" to the list. The token is in the fragment, which is sent nowhere.
func (s *Server) Link(runID string) string {
	at := url.Values{"token": {s.keys.token()}}
	if runID != "" {
		at.Set("run", runID)
	}
	return "http://" + s.options.Address + "/#" + at.Encode()
}

// Serve answers until ctx ends, and then lets actions that have begun come to their end.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	server := &http.Server{Handler: s, ReadHeaderTimeout: 10 * time.Second, BaseContext: func(net.Listener) context.Context { return ctx }}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(l) }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		return server.Shutdown(context.WithoutCancel(ctx))
	}
}

// refusal is an error of the request, not of the plane.
type refusal struct {
	status int
	why    string
}

func (r refusal) Error() string { return r.why }

// answer is a handler that answers with JSON.
type answer func(ctx context.Context, r *http.Request) (any, error)

func (a answer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx := r.Context()
	if r.Method == http.MethodPost {
		ctx = context.WithoutCancel(ctx) // a closed tab must not leave half an action
	}
	ctx, stop := context.WithTimeout(ctx, patience)
	defer stop()
	r.Body = http.MaxBytesReader(w, r.Body, largestBody)
	body, err := a(ctx, r)
	w.Header().Set("Content-Type", "application/json")
	if err != nil {
		w.WriteHeader(statusOf(err))
		body = map[string]string{"problem": sentence(err)}
	}
	_ = json.NewEncoder(w).Encode(body) // whoever has gone can't be told
}

func statusOf(err error) int {
	var refused refusal
	switch {
	case errors.As(err, &refused):
		return refused.status
	case errors.Is(err, runlog.ErrNotFound):
		return http.StatusNotFound
	}
	return http.StatusBadGateway
}

// sentence is an error with what to do about it.
func sentence(err error) string {
	if list := diag.From(err); len(list) > 0 && list[0].Next != "" {
		return err.Error() + ". " + list[0].Next
	}
	return err.Error()
}

func decode(r *http.Request, into any) error {
	if err := json.NewDecoder(r.Body).Decode(into); err != nil {
		return refusal{http.StatusBadRequest, "the request can't be read: " + err.Error()}
	}
	return nil
}

func (s *Server) about(ctx context.Context, _ *http.Request) (any, error) {
	account, region, err := s.plane.Identity(ctx)
	return map[string]any{
		"place": s.options.Place, "account": account, "region": region, "actions": s.options.AllowActions,
		"every": max(quickest, s.can.FollowEvery).Milliseconds(),
	}, err
}

// now is the time by the clock that times events, in milliseconds.
func (s *Server) now() int64 {
	if s.can.Clock != nil {
		return s.can.Clock.Now().UnixMilli()
	}
	return time.Now().UnixMilli()
}
