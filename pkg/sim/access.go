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
	// requests holds the request of each run, keyed by run ID.
	requests map[string]runRequest
	// submitted holds the stacks that users have selected for each deployment, keyed by deploymentOf(runID). It is needed because the
	// control plane reads the state of these stacks during admission, before it stores the run's request.
	submitted map[string][]runlog.StackRef
	// creators maps each existing object key to the account that created the object. It covers only keys that have no account prefix.
	creators map[string]string
	// requesters maps each object key to the process that last requested a write to it. It is needed for write-behind stores, which perform
	// the write later, in the background.
	requesters map[string]*process
	// deadRuns lists, for each process, the runs whose Step Functions execution the process has found to have ended. The process may recover
	// those runs.
	deadRuns map[*process][]string
	// partners links each inline run and its parent deployment: the ID of either maps to the ID of the other. An inline run is a stack's run
	// that has no Step Functions execution of its own. It shares the deployment's execution and function invocations.
	partners map[string]string
	// lastLegacyWrite covers the stacks that release 0.2.0 deployed, whose object keys have no account prefix. For each stack, it records
	// when one of those keys was last written. The time is given as the ID of the newest process, because process IDs only increase.
	lastLegacyWrite map[runlog.StackRef]int
	// accountFirstRecorded records when each sidecar (the metadata file next to a stack's state) first contained an account ID. It covers
	// only keys that have no account prefix. The time is given as the ID of the newest process, because process IDs only increase.
	accountFirstRecorded map[string]int
	// searching is the set of processes that have searched the part of the bucket that has no account prefix. A search is a listing, or a read
	// of the exports index.
	searching map[*process]bool
}

func newAccessLog() *accessLog {
	return &accessLog{
		submitted: map[string][]runlog.StackRef{},
		requests:  map[string]runRequest{}, creators: map[string]string{}, requesters: map[string]*process{}, partners: map[string]string{},
		deadRuns: map[*process][]string{}, searching: map[*process]bool{}, lastLegacyWrite: map[runlog.StackRef]int{}, accountFirstRecorded: map[string]int{},
	}
}

// runRequest is the part of a run's request that says which stacks the run is for.
type runRequest struct {
	RunID, Root string
	Stacks      []runlog.StackRef
}

// noteRequest checks whether a store call writes the request of a run, and if so records the request.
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

// noteInline updates a.partners if the store call writes the header of an inline run, which shares its parent deployment's execution.
func (a *accessLog) noteInline(c intercept.Call) {
	h, _ := c.Entry.(runlog.Header)
	if !h.Inline {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.partners[h.RunID], a.partners[h.Parent] = h.Parent, h.RunID
}

// shareExecution reports whether two runs use the same Step Functions execution. They do if they are the same run, or if one is a
// deployment and the other is a stack's run that executes inline in that deployment.
func (a *accessLog) shareExecution(one, other string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return one == other || other != "" && a.partners[one] == other
}

// noteDead records that a process has detected the end of an execution. The execution's name has the run ID as its suffix.
func (a *accessLog) noteDead(p *process, execution string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for id := range a.requests {
		if strings.HasSuffix(execution, id) {
			a.deadRuns[p] = append(a.deadRuns[p], id)
		}
	}
}

// requestedBy wraps a store that writes in the background. It records that p requested each write, so that the write can be checked against
// p's permissions when it happens later.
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

// permissions lists the stacks that a process may access.
type permissions struct {
	// writes lists the stacks that the process may write: the stack of its own run, and the stacks of the dead runs that it recovers. reads
	// lists the stacks that it may read.
	//
	// A run that deploys several stacks may read all of them, in order to plan them. It writes a stack's state only if it deploys that stack
	// within its own Step Functions execution.
	writes, reads []runlog.StackRef
	searching     bool
}

func (a *accessLog) permissionsOf(p *process) permissions {
	a.mu.Lock()
	defer a.mu.Unlock()
	r := permissions{writes: slices.Clone(p.writes), reads: slices.Concat(p.reads, p.writes), searching: a.searching[p]}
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

func (r permissions) inAccount(account string) bool {
	return slices.ContainsFunc(r.reads, func(ref runlog.StackRef) bool { return ref.Account == account })
}
