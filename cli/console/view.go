package console

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/report/stackview"
)

const (
	// queryInterval is the minimum time before a query to a control plane is automatically repeated. Each query starts a state machine
	// execution.
	queryInterval = 15 * time.Second
	// pollsPerListing is how many polling intervals pass before the console lists the state bucket again, if it reads the bucket directly.
	// These listings detect changes that Slipway did not make, such as a deploy by cdkd (another tool that uses the same state format).
	pollsPerListing = 60
	// unknownETag is the placeholder ETag for a stack whose state can't be listed.
	unknownETag = "unknown"
)

// view returns the information about stacks that q asks for. If there is a control plane, view forwards the query to it, and the control
// plane decides what the user may see. With --local or --direct, the console reads the state bucket itself.
func (s *Server) view(ctx context.Context, q stackview.Query) (stackview.Response, error) {
	if s.can.Queries != nil {
		return s.can.Queries.View(ctx, q)
	}
	states := s.plane.States()
	return stackview.Reader{
		States: states, Log: s.plane.Log(), Objects: states.Objects, Plans: s.plane.PlanViews, Accounts: &s.accounts, Records: &s.records,
	}.Read(ctx, q)
}

// cachedQuery describes the console's latest query for data about stacks. It holds the time of the query, the number of runs that had
// changed a stack by then, and the query's error, if any.
type cachedQuery struct {
	at      time.Time
	changes int
	err     error
}

// due reports whether the console should fetch data about stacks again. last describes the previous query, and changes counts the runs that
// have changed a stack so far. Unless forced is true, a control plane is queried again only if that count differs from the count at the
// previous query.
func (s *Server) due(last cachedQuery, changes int, forced bool) bool {
	age := s.time().Sub(last.at)
	switch {
	case forced || last.at.IsZero():
		return true
	case s.can.Queries != nil:
		return changes != last.changes && age > queryInterval
	}
	return changes != last.changes || last.err != nil || age > pollsPerListing*s.pollInterval()
}

// sendQuery sends a query and records the attempt in *last. The query is not cancelled when the requesting page closes, because another page may
// be waiting for the same response.
func (s *Server) sendQuery(ctx context.Context, last *cachedQuery, changes int, q stackview.Query) (stackview.Response, error) {
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer stop()
	began := s.time()
	response, err := s.view(ctx, q)
	*last = cachedQuery{at: began, changes: changes, err: err}
	return response, err
}
