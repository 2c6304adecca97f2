// Package chronicle puts together what has happened in a run and in those that it has started. It needs nothing but headers and
// events, which every plane lets its callers read.
package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Status is where an operation stands.
type Status string

// The statuses. An operation is Unfinished when its run has ended without a word of its end.
const (
	Pending    Status = "pending"
	Running    Status = "running"
	Retrying   Status = "retrying"
	Succeeded  Status = "succeeded"
	Failed     Status = "failed"
	Skipped    Status = "skipped"
	Unfinished Status = "unfinished"
)

// Op is one operation with all its attempts.
type Op struct {
	runlog.PlannedOp
	Run string `json:"run"`
	// Name is what people call its resource.
	Name   string `json:"name"`
	Status Status `json:"status"`
	// Start and End are in milliseconds since 1970; Settling is how many before End the service had taken the call.
	Start      int64           `json:"start,omitempty"`
	End        int64           `json:"end,omitempty"`
	Settling   int64           `json:"settling,omitempty"`
	Attempt    int             `json:"attempt,omitempty"`
	PhysicalID string          `json:"physicalId,omitempty"`
	Child      string          `json:"child,omitempty"`
	Message    string          `json:"message,omitempty"`
	Error      *runlog.OpError `json:"error,omitempty"`

	// Revision is that of the chronicle when the operation has last changed.
	Revision int `json:"-"`
}

// Run is one run of a chronicle.
type Run struct {
	runlog.Header
	// PlanRun is the run whose plan was shown before.
	PlanRun string
	Ops     []*Op
	// Abandoned: it has not ended, and nothing carries it any more.
	Abandoned bool

	byID map[string]*Op
	position
}

// Op finds an operation; nil where there is none.
func (r *Run) Op(id string) *Op { return r.byID[id] }

// Chronicle is a run and all below it. It is not safe for concurrent use.
type Chronicle struct {
	// Runs begin with the one that was asked for. One whose header has not been read yet has no Status.
	Runs []*Run
	// Events are in the order in which they became known, without outlines.
	Events []runlog.Event
	// Revision grows with every change.
	Revision int

	byID map[string]*Run
}

// New is the chronicle of a run of which nothing has been read.
func New(runID string) *Chronicle {
	c := &Chronicle{byID: map[string]*Run{}}
	c.include(runID)
	return c
}

// Stacks returns the stacks of the runs whose headers have been read, and the skipped ones whose accounts are known.
func (c *Chronicle) Stacks() *addrs.Set {
	stacks := &addrs.Set{}
	for _, r := range c.Runs {
		stacks.Add(r.Stack)
	}
	for _, op := range c.Runs[0].Ops {
		if stack, ok := addrs.OfOperation(op.ID); ok {
			stacks.Add(stack)
		}
	}
	return stacks
}

// name returns what people call an operation's resource. A stack whose name occurs twice in its deployment is "account/region/name".
func (op *Op) name() string {
	if stack, ok := addrs.OfOperation(op.ID); ok {
		return stack.String()
	}
	return op.Label(op.LogicalID)
}

func (c *Chronicle) include(runID string) {
	if c.byID[runID] == nil {
		c.byID[runID] = &Run{Header: runlog.Header{RunID: runID}, byID: map[string]*Op{}, position: position{seen: map[string]bool{}}}
		c.Runs = append(c.Runs, c.byID[runID])
	}
}

// changed returns an operation that is about to change.
func (c *Chronicle) changed(r *Run, id string) *Op {
	op := r.byID[id]
	if op == nil {
		op = &Op{PlannedOp: runlog.PlannedOp{ID: id}, Run: r.RunID, Status: Pending}
		if plan.RoleOf(id).Undo { // runs of earlier releases have no outline that tells
			op.Phase = string(plan.PhaseRollback)
		}
		r.byID[id], r.Ops = op, append(r.Ops, op)
	}
	op.Revision = c.Revision
	return op
}

var statusAfter = map[runlog.EventType]Status{
	runlog.OpStarted: Running, runlog.OpProgress: Running, runlog.AssetStarted: Running, runlog.StackStarted: Running,
	runlog.OpDone: Succeeded, runlog.OpRetain: Succeeded, runlog.AssetPublished: Succeeded, runlog.AssetSkipped: Succeeded,
	runlog.StackFinished: Succeeded, runlog.OpRetry: Retrying, runlog.OpFail: Failed, runlog.AssetFailed: Failed, runlog.OpSkip: Skipped,
}

// add takes in an event.
func (c *Chronicle) add(r *Run, e runlog.Event) {
	c.Revision++
	if e.Outline != nil {
		r.PlanRun = cmp.Or(r.PlanRun, e.Outline.PlanRun)
		for _, planned := range e.Outline.Operations {
			op := c.changed(r, planned.ID)
			op.PlannedOp = planned
			op.Name = op.name()
		}
	}
	if e.Outline = nil; e.Type != runlog.PlannedMore {
		c.Events = append(c.Events, e)
	}
	if e.ChildRun != "" {
		c.include(e.ChildRun)
	}
	if status, ok := statusAfter[e.Type]; ok {
		if e.Result == runlog.ResultFailed {
			status = Failed
		}
		c.changed(r, e.Subject()).take(e, status)
	}
}

// take takes in an event of the operation. They come in any order, and some never.
func (op *Op) take(e runlog.Event, status Status) {
	if began := e.Time.UnixMilli() - e.DurationMs; status != Skipped && (op.Start == 0 || began < op.Start) {
		op.Start = began
	}
	ends := status != Running && status != Retrying
	if !ends && (op.End != 0 || e.Attempt < op.Attempt || e.Attempt == op.Attempt && op.Status == Retrying) {
		return
	}
	op.LogicalID, op.Type, op.Action = e.LogicalID, e.ResourceType, e.Action
	op.Origin, op.PhysicalID, op.Child = cmp.Or(e.Origin, op.Origin), cmp.Or(e.PhysicalID, op.PhysicalID), cmp.Or(e.ChildRun, op.Child)
	op.Name, op.Status, op.Attempt, op.Message = op.name(), status, max(op.Attempt, e.Attempt), e.Message
	if status != Running { // while it is tried again the last refusal is of interest
		op.Error = e.Error
	}
	if ends {
		op.End, op.Settling = e.Time.UnixMilli(), e.SettlingMs
	}
}

// conclude ends what a closed run has left open.
func (c *Chronicle) conclude(r *Run, at time.Time) {
	c.Revision++
	left := map[Status]Status{Pending: Skipped, Running: Unfinished, Retrying: Unfinished}
	for _, op := range r.Ops {
		if status, open := left[op.Status]; open {
			op.Status, op.End, op.Revision = status, at.UnixMilli(), c.Revision
		}
	}
}

// Over reports whether nothing more will happen.
func (c *Chronicle) Over() bool {
	return !slices.ContainsFunc(c.Runs, func(r *Run) bool { return !r.over })
}

// Standing is a word for a run: how it has ended, or what it is at.
func (r *Run) Standing() string {
	switch {
	case r.Result != "":
		return runlog.Ending(r.Result, r.Failure)
	case r.Abandoned:
		return "INTERRUPTED"
	case r.Status == runlog.StatusNew:
		return "WAITING"
	case r.Status == runlog.StatusSettling:
		return "SETTLING"
	}
	return "RUNNING"
}
