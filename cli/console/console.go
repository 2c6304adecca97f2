// Package console serves the web page of `slipway console` and the page's JSON API. The data comes from a plane.Plane, the backend for the
// current mode (--local, --direct or a control plane).
//
// The page is in web/page and is served as written, without a build step. It polls for changes, so the server reads from the backend only
// while a page is open. The tests in web/test drive the page in Chromium.
//
//   - home.go lists the stacks, and stack.go serves the page of one. Both join what package stackview reads of the bucket (view.go) with
//     the headers of runs (activity.go), into a row for each stack (row.go, drift.go). stack_drift.go and stack_history.go serve two tabs,
//     and revert.go the action of a third.
//   - runs.go lists the runs. run.go and runtabs.go serve the page of one, changes.go its diff, and approval.go its approval.
//   - rollouts.go serves rollouts, board.go the board, and plans.go orders the changes of a plan by their risk.
//   - guard.go authenticates requests.
package console

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/runchanges"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// minPollInterval is the shortest time between the web page's polls. It applies if polling causes no AWS charges.
	minPollInterval = 150 * time.Millisecond
	// requestTimeout is how long the backend may take to serve one request.
	requestTimeout = time.Minute
	// maxBodyBytes is the size limit of a request body, in bytes.
	maxBodyBytes = 16 << 10
)

// Options configures a Server.
type Options struct {
	// Address is the host and port that the console is served at.
	Address string
	// Place is the text with which the page tells the user where its data comes from.
	Place string
	// AllowActions lets the page approve, reject and cancel runs, and revert stacks, on behalf of Caller.
	AllowActions bool
	Caller       string
	Reader       diagnosis.Reader
	// StateFormat is that of request.Options, for a revert.
	StateFormat int
	// Complete, if set, adds the flags of the user's mode to an advised command.
	Complete func(diag.Command) diag.Command
	// NextLink, if set, is called with a new sign-in link each time the previous one is used.
	NextLink func(link string)
}

// Server serves Slipway's web console. It gets its data from one backend: simulated AWS, the user's AWS account, or a control plane. It is
// safe for concurrent use.
type Server struct {
	options    Options
	plane      plane.Plane
	can        plane.Capabilities
	keys       *keys
	routes     *http.ServeMux
	runs       lruCache[watchedRun]
	rollouts   lruCache[watchedRollout]
	stacks     lruCache[watchedStack]
	home       home
	runList    runList
	accounts   stackstate.AccountCache
	records    deployed.Cache
	lastChange lastChange
	// history is the run log, with the runs of --direct that a page has needed.
	history *runchanges.History
}

// New returns a console server that uses p as its backend.
func New(p plane.Plane, o Options) *Server {
	s := &Server{options: o, plane: p, can: p.Capabilities(), keys: newKeys(), routes: http.NewServeMux()}
	s.runs.capacity, s.stacks.capacity, s.rollouts.capacity = 8, 8, 2*rolloutsListed
	s.history = runchanges.NewHistory(p)
	s.routes.Handle("GET /", page())
	s.routes.Handle("POST /api/session", jsonHandler(s.signIn))
	for pattern, h := range map[string]jsonHandler{
		"GET /api/about":                   s.about,
		"GET /api/stacks":                  s.listStacks,
		"GET /api/stack":                   s.stack,
		"GET /api/stack/terms":             s.searchTerms,
		"GET /api/stack/template":          s.stackQueryHandler(stackview.Template),
		"GET /api/stack/importers":         s.stackQueryHandler(stackview.Importers),
		"POST /api/stack/revert/plan":      s.planRevert,
		"POST /api/stack/revert":           s.revert,
		"GET /api/runs/{id}/plan":          s.plan,
		"GET /api/runs/{id}/approval":      s.approval,
		"POST /api/runs/{id}/decision":     s.decideRun,
		"GET /api/runs":                    s.listRuns,
		"GET /api/runs/{id}":               s.run,
		"GET /api/runs/{id}/diff":          s.diff,
		"GET /api/runs/{id}/state":         s.state,
		"POST /api/runs/{id}/cancel":       s.cancelRun,
		"GET /api/rollouts":                s.listRollouts,
		"GET /api/rollouts/{id}":           s.rollout,
		"GET /api/rollouts/{id}/plans":     s.plans,
		"POST /api/rollouts/{id}/decision": s.decide,
		"POST /api/rollouts/{id}/cancel":   s.cancelRollout,
		"GET /api/board":                   s.board,
		"GET /api/board/progress":          s.boardProgress,
	} {
		s.routes.Handle(pattern, s.guarded(h))
	}
	return s
}

// Link returns a single-use sign-in link to a run or a rollout, or to the list of stacks if runID is "". The token is in the URL's fragment,
// which browsers don't send with requests.
func (s *Server) Link(runID string) string {
	at := url.Values{"token": {s.keys.token()}}
	if spec.ValidID(runID) {
		at.Set("rollout", runID)
	} else if runID != "" {
		at.Set("run", runID)
	}
	return "http://" + s.options.Address + "/#" + at.Encode()
}

// Serve serves requests until ctx is done, and then waits for the actions in progress to finish.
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

// clientError is an error caused by the HTTP request, as opposed to an error from the backend.
type clientError struct {
	status int
	why    string
}

func (r clientError) Error() string { return r.why }

// jsonHandler is a handler whose result or error is sent as JSON.
type jsonHandler func(ctx context.Context, r *http.Request) (any, error)

func (a jsonHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx := r.Context()
	if r.Method == http.MethodPost {
		ctx = context.WithoutCancel(ctx) // Closing the browser tab must not interrupt an action, such as approving a run.
	}
	ctx, stop := context.WithTimeout(ctx, requestTimeout)
	defer stop()
	r.Body = http.MaxBytesReader(w, r.Body, maxBodyBytes)
	body, err := a(ctx, r)
	w.Header().Set("Content-Type", "application/json")
	if err != nil {
		w.WriteHeader(statusOf(err))
		body = map[string]string{"problem": errorText(err)}
	}
	_ = json.NewEncoder(w).Encode(body) // the write fails only if the client has disconnected
}

func statusOf(err error) int {
	var refused clientError
	switch {
	case errors.As(err, &refused):
		return refused.status
	case errors.Is(err, runlog.ErrNotFound):
		return http.StatusNotFound
	case codes.InError(err, codes.Frozen), codes.InError(err, codes.ApprovalExpired), isNotForReviewer(err):
		return http.StatusConflict
	}
	return http.StatusBadGateway
}

// errorText returns the error's message, followed by the suggested next step if it has one.
func errorText(err error) string {
	if list := diag.From(err); len(list) > 0 && list[0].Next != "" {
		return strings.TrimSuffix(err.Error(), ".") + ". " + list[0].Next
	}
	return err.Error()
}

func decode(r *http.Request, into any) error {
	if err := json.NewDecoder(r.Body).Decode(into); err != nil {
		return clientError{http.StatusBadRequest, "the request can't be read: " + err.Error()}
	}
	return nil
}

func (s *Server) about(ctx context.Context, _ *http.Request) (any, error) {
	account, region, err := s.plane.Identity(ctx)
	return map[string]any{
		"place": s.options.Place, "account": account, "region": region, "actions": s.options.AllowActions,
		"every": s.pollInterval().Milliseconds(), "hasRules": s.can.Queries != nil, "flags": s.options.Reader.Flags,
	}, err
}

func (s *Server) pollInterval() time.Duration { return max(minPollInterval, s.can.FollowEvery) }

// time returns the current time, according to the clock that is used for event timestamps.
func (s *Server) time() time.Time {
	if s.can.Clock != nil {
		return s.can.Clock.Now()
	}
	return time.Now()
}

// now returns s.time() in Unix milliseconds.
func (s *Server) now() int64 { return s.time().UnixMilli() }
