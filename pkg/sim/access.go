package sim

import (
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// accessLog has the facts that the simulation needs to check each access to the state store.
type accessLog struct {
	mu sync.Mutex
	// requests are the runs, by ID.
	requests map[string]runRequest
	// submitted are the stacks that users have named, keyed by deploymentOf. Admission reads them before it stores a request.
	submitted map[string][]runlog.StackRef
	// creators are the accounts that created the existing files under the shared keys, by key.
	creators map[string]string
	// requesters are the processes that last asked a write-behind store to write a key.
	requesters map[string]*process
	// deadRuns are the IDs of the runs whose execution a process has found ended. The process may recover them.
	deadRuns map[*process][]string
	// partners pairs each inline run with its deployment, in both directions. They share an execution, and so their invocations.
	partners map[string]string
	// vacated has, for each legacy stack, the ID of the newest process at the last write while the stack had the shared keys.
	vacated map[runlog.StackRef]int
	// named has, for each sidecar under the shared keys, the ID of the newest process when the sidecar first named an account.
	named map[string]int
	// searching are the processes that have listed the shared keys or read their exports index.
	searching map[*process]bool
}

func newAccessLog() *accessLog {
	return &accessLog{
		submitted: map[string][]runlog.StackRef{},
		requests:  map[string]runRequest{}, creators: map[string]string{}, requesters: map[string]*process{}, partners: map[string]string{},
		deadRuns: map[*process][]string{}, searching: map[*process]bool{}, vacated: map[runlog.StackRef]int{}, named: map[string]int{},
	}
}

// runRequest is the part of a run's request that says which stacks the run is for.
type runRequest struct {
	RunID, Root string
	Stacks      []runlog.StackRef
}

// noteRequest remembers the request of a run, if that is what a call writes.
func (a *accessLog) noteRequest(c intercept.Call) {
	body, _ := c.Entry.([]byte)
	var req runRequest
	if !strings.HasSuffix(c.Of, "/request.json") || json.Unmarshal(body, &req) != nil {
		return
	}
	for i := range req.Stacks {
		req.Stacks[i].Name = state.OutermostStack(req.Stacks[i].Name)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.requests[req.RunID] = req
}

func (a *accessLog) noteSubmission(runID string, stacks []runlog.StackRef) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.submitted[deploymentOf(runID)] = stacks
}

// noteInline remembers an inline run, if its header is what a call writes.
func (a *accessLog) noteInline(c intercept.Call) {
	h, _ := c.Entry.(runlog.Header)
	if !h.Inline {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.partners[h.RunID], a.partners[h.Parent] = h.Parent, h.RunID
}

// together reports whether two IDs are those of one run, or of a deployment and its inline run.
func (a *accessLog) together(one, other string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return one == other || other != "" && a.partners[one] == other
}

// noteDead remembers that a process has found an execution ended. The name of an execution ends with the ID of its run.
func (a *accessLog) noteDead(p *process, execution string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for id := range a.requests {
		if strings.HasSuffix(execution, id) {
			a.deadRuns[p] = append(a.deadRuns[p], id)
		}
	}
}

// requestedBy wraps a write-behind store, so that its later writes are attributed to the process that requested them.
func (a *accessLog) requestedBy(p *process, store objectstore.Store) objectstore.Store {
	return intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if c.Writes {
			a.noteRequest(c)
			a.mu.Lock()
			a.requesters[c.Of] = p
			a.mu.Unlock()
		}
		return do(store)
	})
}

// rights are the identities that a process acts for.
type rights struct {
	// writes has the stack of the process's own run, and the stacks of the dead runs that it recovers. reads also has all stacks of a
	// deployment. A deployment plans its stacks, but writes to one only in an inline run.
	writes, reads []runlog.StackRef
	searching     bool
}

func (a *accessLog) rightsOf(p *process) rights {
	a.mu.Lock()
	defer a.mu.Unlock()
	r := rights{writes: slices.Clone(p.writes), reads: slices.Concat(p.reads, p.writes), searching: a.searching[p]}
	if p.action == run.ActionAdmit {
		r.reads = append(r.reads, a.submitted[deploymentOf(p.runID)]...)
	}
	for _, id := range append([]string{p.runID}, a.deadRuns[p]...) {
		req := a.requests[id]
		r.reads = append(r.reads, req.Stacks...)
		if req.Root != "" && req.Root != id || a.partners[id] != "" {
			r.writes = append(r.writes, req.Stacks...)
		}
	}
	return r
}

func (r rights) inAccount(account string) bool {
	return slices.ContainsFunc(r.reads, func(ref runlog.StackRef) bool { return ref.Account == account })
}
