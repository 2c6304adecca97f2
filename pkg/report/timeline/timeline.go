// Package timeline reconstructs what happened in a run and in its child runs. It needs only each run's header (the record that has its
// status) and events. Callers can read both with --local, with --direct and through a control plane.
package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Status is the status of an operation.
type Status string

// These are the statuses of an operation. Unfinished means that the run has stopped waiting for the resource, or has ended without
// reporting the operation's result.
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
	// Name is the display name of the resource.
	Name   string `json:"name"`
	Status Status `json:"status"`
	// Start and End are in Unix milliseconds.
	Start int64 `json:"start,omitempty"`
	End   int64 `json:"end,omitempty"`
	// StabilizingMs is the time from when the AWS service accepted the request until End.
	StabilizingMs int64  `json:"settling,omitempty"`
	Attempt       int    `json:"attempt,omitempty"`
	PhysicalID    string `json:"physicalId,omitempty"`
	Child         string `json:"child,omitempty"`
	Message       string `json:"message,omitempty"`
	// Advised has the commands that Message advises.
	Advised diag.Advised    `json:"-"`
	Error   *runlog.OpError `json:"error,omitempty"`

	// Code identifies Message or Error, as runlog.Op.Code does.
	Code string `json:"-"`
	// Requests are the last requests to AWS of the attempt that ended with Error.
	Requests []requestlog.Request `json:"-"`
	// SecretHandler is that of any event of the operation.
	SecretHandler string `json:"-"`
	// Overwritten and Reverted are those of the event with which the operation has succeeded.
	Overwritten []string `json:"-"`
	Reverted    []string `json:"-"`
	// Revision is the value that Timeline.Revision had when the operation last changed.
	Revision int `json:"-"`
}

// Run is one run of a timeline.
type Run struct {
	runlog.Header
	// PlanRun is the ID of the run whose plan was shown before this run started.
	PlanRun string
	Ops     []*Op
	// Outputs are the names of the outputs and exports that the run has planned to change.
	Outputs []string
	// Moves are the events that have a runlog.Move, and Checks those that report the result of a drift check.
	Moves, Checks []runlog.Event
	// Abandoned is true if the run has not ended and no process is executing it any more.
	Abandoned bool

	byID map[string]*Op
	position
}

// Op returns the operation with the given ID, or nil.
func (r *Run) Op(id string) *Op { return r.byID[id] }

// Timeline is the history of a run and all its descendants. It is not safe for concurrent use.
type Timeline struct {
	// Runs lists the run that was passed to New, followed by its descendants. A run has no Status until it has been read from the run log.
	Runs []*Run
	// Events holds the events in the order in which they were read. If an event had a list of planned operations, that list is removed.
	Events []runlog.Event
	// Revision is a counter that increases whenever the timeline changes.
	Revision int

	byID map[string]*Run
}

// New returns an empty timeline for a run. Refresh fills it.
func New(runID string) *Timeline {
	c := &Timeline{byID: map[string]*Run{}}
	c.include(runID)
	return c
}

// Of is like New, for a caller that has read the run's header. Refresh does not read it again if the run has ended.
func Of(h runlog.Header) *Timeline {
	c := New(h.RunID)
	c.Runs[0].Header = h
	return c
}

// Stacks returns the stacks of all runs that have been read so far. A stack that was skipped has no run, and is included only if its
// account can be determined from the operation ID.
func (c *Timeline) Stacks() *addrs.Set {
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

// name returns the text to display for the resource or stack that the operation works on. If two stacks that are deployed together have the
// same name, each is shown as "account/region/name".
func (op *Op) name(in addrs.StackRef) string {
	if stack, ok := addrs.OfOperation(op.ID); ok {
		return stack.String()
	}
	return addrs.InStack(in.Name, op.LogicalID, op.ConstructPath)
}

func (c *Timeline) include(runID string) {
	if c.byID[runID] == nil {
		c.byID[runID] = &Run{Header: runlog.Header{RunID: runID}, byID: map[string]*Op{}, position: position{seen: map[string]bool{}}}
		c.Runs = append(c.Runs, c.byID[runID])
	}
}

// changed returns the operation with the given ID, creating it if necessary, and marks it as changed in the current revision.
func (c *Timeline) changed(r *Run, id string) *Op {
	op := r.byID[id]
	if op == nil {
		op = &Op{PlannedOp: runlog.PlannedOp{ID: id}, Run: r.RunID, Status: Pending}
		// The ID shows whether the operation is part of a rollback. Earlier releases did not record that in the plan's Phase field.
		if operation.RoleOf(id).Undo {
			op.Phase = plan.PhaseRollback
		}
		r.byID[id] = op
		r.Ops = append(r.Ops, op)
	}
	op.Revision = c.Revision
	return op
}

var statusAfter = map[runlog.EventType]Status{
	runlog.OpStarted: Running, runlog.OpProgress: Running, runlog.AssetStarted: Running, runlog.StackStarted: Running,
	runlog.OpDone: Succeeded, runlog.OpRetain: Succeeded, runlog.AssetPublished: Succeeded, runlog.AssetSkipped: Succeeded,
	runlog.StackFinished: Succeeded, runlog.OpRetry: Retrying, runlog.OpFail: Failed, runlog.AssetFailed: Failed, runlog.OpSkip: Skipped,
}

// add applies an event to the timeline.
func (c *Timeline) add(r *Run, e runlog.Event) {
	c.Revision++
	if e.Outline != nil {
		r.PlanRun = cmp.Or(r.PlanRun, e.Outline.PlanRun)
		r.Outputs = append(r.Outputs, e.Outline.Outputs...)
		for _, planned := range e.Outline.Operations {
			op := c.changed(r, planned.ID)
			op.PlannedOp = planned
			op.Name = op.name(r.Stack)
		}
	}
	e.Outline = nil
	if e.Type != runlog.PlannedMore {
		c.Events = append(c.Events, e)
	}
	if e.Move != nil {
		r.Moves = append(r.Moves, e)
	}
	if e.Type == runlog.Drifted || e.Type == runlog.DriftChecked {
		r.Checks = append(r.Checks, e)
	}
	if e.ChildRun != "" {
		c.include(e.ChildRun)
	}
	if status, ok := statusAfter[e.Type]; ok {
		if e.Result == runlog.ResultFailed {
			status = Failed
		}
		if e.Type == runlog.OpFail && codes.IsStop(e.Code) {
			e, status = withoutFailure(e)
		}
		c.changed(r, e.Subject()).apply(e, status)
	}
}

// withoutFailure converts the last event of an operation that its run has stopped. Its error is only an explanation.
func withoutFailure(e runlog.Event) (runlog.Event, Status) {
	if e.Error != nil {
		e.Message = e.Error.Message
		e.Advised = e.Error.Advised
		e.Error = nil
	}

	if e.Code == codes.Unfinished {
		return e, Unfinished
	}
	return e, Skipped
}

// apply applies an event to the operation. Events may arrive in any order, and some may never arrive.
func (op *Op) apply(e runlog.Event, status Status) {
	if began := e.Time.UnixMilli() - e.DurationMs; status != Skipped && (op.Start == 0 || began < op.Start) {
		op.Start = began
	}
	op.SecretHandler = cmp.Or(e.SecretHandler, op.SecretHandler)
	ends := status != Running && status != Retrying
	if !ends && (op.End != 0 || e.Attempt < op.Attempt || e.Attempt == op.Attempt && op.Status == Retrying) {
		return
	}
	op.LogicalID = e.LogicalID
	op.Type = e.ResourceType
	op.Action = plan.Action(e.Action)
	op.Origin = cmp.Or(e.Origin, op.Origin)
	op.PhysicalID = cmp.Or(e.PhysicalID, op.PhysicalID)
	op.Child = cmp.Or(e.ChildRun, op.Child)
	op.Name = op.name(runlog.StackOf(e))
	op.Status = status
	if e.Type != runlog.OpStarted || e.Attempt > op.Attempt { // The start of an attempt sorts after its progress.
		op.Message = e.Message
		op.Advised = e.Advised
	}
	op.Attempt = max(op.Attempt, e.Attempt)
	op.Code = e.Code
	if status != Running { // A retry has the status Running, and must not clear the error of the previous attempt.
		op.Error = e.Error
		op.Requests = e.Requests
	}
	if ends {
		op.End = e.Time.UnixMilli()
		op.StabilizingMs = e.SettlingMs
		op.Overwritten = e.Overwritten
		op.Reverted = e.Reverted
	}
}

// conclude assigns a final status to the operations that were unfinished when their run ended.
func (c *Timeline) conclude(r *Run, at time.Time) {
	c.Revision++
	left := map[Status]Status{Pending: Skipped, Running: Unfinished, Retrying: Unfinished}
	for _, op := range r.Ops {
		if status, open := left[op.Status]; open {
			op.Status = status
			op.End = at.UnixMilli()
			op.Revision = c.Revision
		}
	}
}

// Finished reports whether all runs have ended and have been read completely.
func (c *Timeline) Finished() bool {
	return !slices.ContainsFunc(c.Runs, func(r *Run) bool { return !r.closed })
}
