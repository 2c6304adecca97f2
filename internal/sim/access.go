package sim

import (
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// accessLog holds what the simulation needs to check that each process reads and writes only the state of the stacks that it works on.
type accessLog struct {
	mu sync.Mutex
	// requests holds the request of each run, keyed by run ID.
	requests map[string]runRequest
	// submitted holds the stacks that a user selected for each deploy command, keyed by deploymentOf(runID). The requests field is not
	// enough, because the control plane reads these stacks' state while it checks the command, before it stores the request.
	submitted map[string][]addrs.StackRef
	// creators maps the S3 key of each existing object to the AWS account whose stack created the object. It covers only the keys that do
	// not already name an account in their prefix.
	creators map[string]string
	// requesters maps each object key to the process that last asked to write it. The write itself may happen later, in another process
	// that writes in the background.
	requesters map[string]*process
	// deadRuns lists, for each process, the runs whose Step Functions execution the process has found to have ended. The process may recover
	// those runs.
	deadRuns map[*process][]string
	// lostLock lists the runs whose header says that they have lost their lock. A sweep recovers those even if their execution still runs.
	lostLock []string
	// partners links the run of a whole deploy command with the run of one of its stacks, if both use the same Step Functions execution and
	// Lambda invocations. The ID of either run maps to the ID of the other.
	partners map[string]string
	// lastLegacyWrite says, for each stack that Slipway 0.2.0 deployed, when its state was last written under that release's S3 keys, which
	// have no account prefix. Process IDs only increase, so the ID of the newest simulated process serves as the time.
	lastLegacyWrite map[addrs.StackRef]int
	// accountFirstRecorded records when each sidecar (the metadata file next to a stack's state) first contained an account ID. It covers
	// only keys that have no account prefix. The time is given as the ID of the newest process, because process IDs only increase.
	accountFirstRecorded map[string]int
	// searching is the set of processes that have looked for state under the S3 keys of Slipway 0.2.0, which have no account prefix. A
	// process looks by listing those keys, or by reading the file that lists the stacks' exports.
	searching map[*process]bool
}

func newAccessLog() *accessLog {
	return &accessLog{
		submitted: map[string][]addrs.StackRef{},
		requests:  map[string]runRequest{}, creators: map[string]string{}, requesters: map[string]*process{}, partners: map[string]string{},
		deadRuns: map[*process][]string{}, searching: map[*process]bool{}, lastLegacyWrite: map[addrs.StackRef]int{}, accountFirstRecorded: map[string]int{},
	}
}

// runRequest is the part of a run's request that says what the run does to which stacks.
type runRequest struct {
	RunID, Root string
	Stacks      []addrs.StackRef
	Command     runlog.Command
	Options     request.Options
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

func (a *accessLog) noteSubmission(runID string, stacks []addrs.StackRef) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.submitted[deploymentOf(runID)] = stacks
}

// noteReview records that an approver's review is about the stacks of a run. It checks whether their states have changed since the plan.
func (a *accessLog) noteReview(reviewID, runID string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.submitted[deploymentOf(reviewID)] = a.requests[runID].Stacks
}

// noteInline watches for a store call that registers a stack's run without a Step Functions execution of its own. It links such a run with
// its parent run in a.partners.
func (a *accessLog) noteInline(c intercept.Call) {
	h, _ := c.Entry.(runlog.Header)
	if !h.Inline {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.partners[h.RunID], a.partners[h.Parent] = h.Parent, h.RunID
}

// noteLostLock watches for a store call that records that a run has lost its lock.
func (a *accessLog) noteLostLock(c intercept.Call) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if h, _ := c.Entry.(runlog.Header); h.LockLost && !slices.Contains(a.lostLock, h.RunID) {
		a.lostLock = append(a.lostLock, h.RunID)
	}
}

// noteSeenWithoutLock watches for a process that has read the header of a run that has lost its lock. It may then recover that run, whether
// or not the run's execution has ended. With --local, the header may come from a cache, without a call. A read of the run's plan therefore
// counts too, because a recovery begins with that.
func (a *accessLog) noteSeenWithoutLock(p *process, c intercept.Call) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, id := range a.lostLock {
		if c.Name == "header" && c.Run == id || c.Of == layout.Plan.Key(id) {
			a.deadRuns[p] = append(a.deadRuns[p], id)
		}
	}
}

// shareExecution reports whether two run IDs belong to the same Step Functions execution. They do if they are equal. They also do if one
// run is a whole deploy command, and the other deploys one of its stacks without an execution of its own.
func (a *accessLog) shareExecution(one, other string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return one == other || other != "" && a.partners[one] == other
}

// noteDead records that the process p has seen that a Step Functions execution has ended. p may then recover the execution's run, whose ID
// is the suffix of the execution's name.
func (a *accessLog) noteDead(p *process, execution string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for id := range a.requests {
		if strings.HasSuffix(execution, id) {
			a.deadRuns[p] = append(a.deadRuns[p], id)
		}
	}
}

// requestedBy returns a wrapper that records p as the author of each write to the store. The store performs writes later, in the
// background, and the simulation must then check them against p's permissions.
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
	// writes lists the stacks whose state the process may write. Those are the stack that it is deploying, and the stacks of the
	// interrupted deploys that it recovers. reads lists the stacks whose state it may read.
	//
	// A process that coordinates a deploy of several stacks may read all of them, in order to plan them. It may write only those that it
	// deploys itself, without starting a separate Step Functions execution.
	writes, reads []addrs.StackRef
	searching     bool
}

func (a *accessLog) permissionsOf(p *process) permissions {
	a.mu.Lock()
	defer a.mu.Unlock()
	r := permissions{writes: slices.Clone(p.writes), reads: slices.Concat(p.reads, p.writes), searching: a.searching[p]}
	if p.action == run.ActionAdmit {
		r.reads = append(r.reads, a.submitted[deploymentOf(p.runID)]...)
	}
	runs := append([]string{p.runID}, a.deadRuns[p]...)
	if p.action == "sweep" {
		runs = append(runs, a.lostLock...)
	}
	for _, id := range runs {
		req := a.requests[id]
		r.reads = append(r.reads, req.Stacks...)
		if req.Root != "" && req.Root != id || a.partners[id] != "" {
			r.writes = append(r.writes, req.Stacks...)
		}
	}
	return r
}

func (r permissions) inAccount(account string) bool {
	return slices.ContainsFunc(r.reads, func(ref addrs.StackRef) bool { return ref.Account == account })
}
