package views

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/mode/runchanges"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// RunEntry is one run in the output of `slipway runs list`.
type RunEntry struct {
	RunID   string         `json:"runId"`
	Command runlog.Command `json:"command"`
	// Stacks are the names of the run's stacks.
	Stacks []string `json:"stacks"`
	// Account is the AWS account of the run's stacks. It is empty if they are in different accounts.
	Account string `json:"account,omitempty"`
	// Accounts lists the account of each stack.
	Accounts []string      `json:"accounts,omitempty"`
	Region   string        `json:"region,omitempty"`
	Status   runlog.Status `json:"status"`
	// Standing is the status that people see. Unlike status and result, it says why the run has ended, or what it waits for.
	Standing standing.Standing `json:"standing"`
	// Result is empty while the run is in progress.
	Result     runlog.Result  `json:"result,omitempty"`
	CreatedAt  time.Time      `json:"createdAt"`
	StartedAt  time.Time      `json:"startedAt,omitzero"`
	FinishedAt time.Time      `json:"finishedAt,omitzero"`
	Counts     runlog.Counts  `json:"counts"`
	Error      *ErrorDocument `json:"error,omitempty"`
	// Cancelled is true if the result is FAILED because the run was cancelled.
	Cancelled bool `json:"cancelled,omitempty"`
	// Direct is true if a control plane lists the run, but the run has bypassed it with --direct.
	Direct bool `json:"direct,omitempty"`
	// Waiting is set while the run, or the run of one of its stacks, is queued or is waiting for an earlier run, an approval or a lock.
	Waiting *runlog.Waiting `json:"waiting,omitempty"`
	// Audit says who requested the run. In a list of runs, the child run of a single stack shows the requester of the whole deployment.
	Audit *runlog.Audit `json:"audit,omitempty"`
	// Resources is set by `slipway runs list RESOURCE`. It says what the run has done to the resources that the address names.
	Resources []runchanges.Resource `json:"resources,omitempty"`

	// RequestedAt is set for the run of a stack, which is created later than its deployment was requested.
	RequestedAt time.Time `json:"requestedAt,omitzero"`

	stacks []addrs.StackRef
}

// AddStack adds a stack to the run's entry.
func (e *RunEntry) AddStack(stack addrs.StackRef) {
	e.Stacks, e.Accounts, e.stacks = append(e.Stacks, stack.Name), append(e.Accounts, stack.Account), append(e.stacks, stack)
	if e.Account = stack.Account; slices.ContainsFunc(e.Accounts, func(account string) bool { return account != stack.Account }) {
		e.Account = ""
	}
}

// labels returns the display names of the run's stacks, separated by commas. The argument "among" holds all stacks in the output. If those
// span several accounts, each name includes its account.
func (e RunEntry) labels(among *addrs.Set) string {
	labels := slices.Clone(e.Stacks)
	for i, stack := range e.stacks {
		labels[i] = among.Label(stack)
	}
	return strings.Join(labels, ", ")
}

// commandName returns what people call the run.
func (e RunEntry) commandName() string {
	name := audit.CommandName(e.Command, e.Audit)
	if e.Command == runlog.CommandDeploy && audit.Revert(e.Audit) != "" {
		name = "revert"
	}
	if e.Direct {
		return name + " --direct"
	}
	return name
}

// NoteInterrupted updates the standing of a run whose process has ended.
func (e *RunEntry) NoteInterrupted() {
	if e.Result == "" {
		e.Standing = standing.Of(standing.Facts{Dead: true})
	}
}

// requested says when the run was requested. A rollout requests its run after the approvals that it has asked for itself.
func (e RunEntry) requested() string {
	if e.Audit != nil && e.Audit.Rollout != "" {
		return "requested by its rollout " + formatTime(cmp.Or(e.RequestedAt, e.CreatedAt))
	}
	return "requested " + formatTime(cmp.Or(e.RequestedAt, e.CreatedAt))
}

// NewRunEntry converts a run's stored summary (its header) to an entry of `slipway runs list`.
func NewRunEntry(h runlog.Header) RunEntry {
	e := RunEntry{
		RunID: h.RunID, Command: h.Command, Stacks: []string{}, Region: h.Stack.Region, Status: h.Status, Result: h.Result,
		CreatedAt: h.CreatedAt, StartedAt: h.StartedAt, FinishedAt: h.FinishedAt, Counts: h.Counts, Cancelled: h.Cancelled(),
		Waiting: h.Waiting, Audit: h.Audit, Standing: standing.OfRun(h, false),
	}
	if h.Result != "" && h.Result != runlog.ResultSucceeded {
		e.Error = failureOf(h)
	}
	return e
}

// OperationDocument is one operation of a stack's run.
type OperationDocument struct {
	Operation     string          `json:"operation"`
	LogicalID     string          `json:"logicalId"`
	Type          string          `json:"type"`
	Action        plan.Action     `json:"action"`
	Status        runlog.OpStatus `json:"status"`
	Attempt       int             `json:"attempt"`
	PhysicalID    string          `json:"physicalId,omitempty"`
	DurationMs    int64           `json:"durationMs"`
	Reason        string          `json:"reason,omitempty"`
	Error         *runlog.OpError `json:"error,omitempty"`
	ConstructPath string          `json:"constructPath,omitempty"`
	// Properties are the names of the changed top-level properties.
	Properties []string `json:"properties,omitempty"`
	// Unfinished is true if the operation has changed its resource, but has ended before that was stable.
	Unfinished bool `json:"unfinished,omitempty"`
	// Stopped is true if the status is FAILED only because the run has stopped the operation.
	Stopped bool `json:"stopped,omitempty"`
	// Effect says what has become of the change. It is empty if the run's events have expired.
	Effect runchanges.Effect `json:"effect,omitempty"`

	// advised has the commands that Reason advises.
	advised diag.Advised
}

// statusWord returns the status that people see.
func (o OperationDocument) statusWord() string {
	switch {
	case o.Effect == runchanges.RolledBack:
		return "ROLLED BACK"
	case o.Stopped && o.Unfinished:
		return "UNFINISHED"
	case o.Stopped:
		return "STOPPED"
	}
	return string(o.Status)
}

// StackRunDocument is the JSON form of one stack's part of a deployment. Its resource operations are listed in the order in which they
// began.
type StackRunDocument struct {
	RunEntry
	Phase      plan.Phase          `json:"phase,omitempty"`
	Operations []OperationDocument `json:"operations"`
}

// NewStackRunDocument builds the JSON form of one stack's run from the run's stored summary (h) and its resource operations.
func NewStackRunDocument(h runlog.Header, ops []runlog.Op) StackRunDocument {
	d := StackRunDocument{RunEntry: NewRunEntry(h), Phase: h.Phase, Operations: []OperationDocument{}}
	if h.Stack.Name != "" {
		d.AddStack(h.Stack)
	}
	ops = slices.Clone(ops)
	slices.SortStableFunc(ops, func(a, b runlog.Op) int {
		return cmp.Or(a.StartedAt.Compare(b.StartedAt), cmp.Compare(a.OpID, b.OpID))
	})
	for _, op := range ops {
		o := OperationDocument{
			Operation: op.OpID, LogicalID: op.LogicalID, Type: op.Type, Action: op.Action, Status: op.Status,
			Attempt: op.Attempt, PhysicalID: op.PhysicalID, Reason: op.Reason, advised: op.Advised, Error: op.Error,
			Unfinished: op.Unfinished, Stopped: op.Status == runlog.OpFailed && codes.IsStop(op.Code),
		}
		if !op.Status.Ended() {
			o.Reason = cmp.Or(op.Waiting, o.Reason)
		}
		if op.Status.Ended() && op.FinishedAt.After(op.StartedAt) {
			o.DurationMs = op.FinishedAt.Sub(op.StartedAt).Milliseconds()
		}
		d.Operations = append(d.Operations, o)
	}
	return d
}

// RunDetailDocument is the JSON output of `slipway runs show`.
type RunDetailDocument struct {
	RunEntry
	Runs []StackRunDocument `json:"runs"`
	// Plan has the changes that the run has planned, for each stack whose values the caller may read.
	Plan []plan.StackView `json:"plan,omitempty"`
	// Warnings are those of a plan that waits for an approval.
	Warnings diag.Diagnostics `json:"warnings,omitempty"`
	// Next is the suggested next step, if there is one.
	Next string `json:"next,omitempty"`
	// Advised has the commands of Next.
	Advised diag.Advised `json:"-"`
	// Simulated is true in the sandbox.
	Simulated bool `json:"simulated,omitempty"`
}

// CancelDocument is what cancel prints with --json.
type CancelDocument struct {
	RunID       string `json:"runId"`
	CancelledBy string `json:"cancelledBy"`
}

// StartedDocument is what a command prints with --detach and --json.
type StartedDocument struct {
	Result string       `json:"result"` // always "STARTED"
	Runs   []StartedRun `json:"runs"`
	// Simulated is true in the sandbox.
	Simulated bool `json:"simulated,omitempty"`
}

// StartedRun is a detached run, which continues after the command exits.
type StartedRun struct {
	RunID   string         `json:"runId"`
	Command runlog.Command `json:"command"`
	Stacks  []string       `json:"stacks"`
	// NeedsApproval is true if the run was waiting for an approval when the command ended.
	NeedsApproval bool `json:"needsApproval,omitempty"`
}

// NewStartedDocument describes a run that was started.
func NewStartedDocument(runID string, command runlog.Command, stacks []string) StartedDocument {
	return StartedDocument{Result: "STARTED", Runs: []StartedRun{{RunID: runID, Command: command, Stacks: stacks}}}
}

// AddCounts returns the sum of two runs' counts.
func AddCounts(a, b runlog.Counts) runlog.Counts { return addCounts(a, b) }

// RunSummary describes a run briefly, such as "deploy of Shop, running".
func RunSummary(h runlog.Header) string {
	text := NewRunEntry(h).commandName()
	if h.Stack.Name != "" {
		text += " of " + Clean(h.Stack.Name)
	}
	return text + ", " + strings.ToLower(NewRunEntry(h).statusText())
}

// statusText returns a run's standing, with the details of a wait. A dry run that has succeeded is named as such.
func (e RunEntry) statusText() string {
	switch {
	case e.Standing == standing.Succeeded && audit.IsDryRun(e.Audit):
		return "DRY RUN"
	case e.Standing == standing.Queued:
		return fmt.Sprintf("%s (%d)", e.Standing, e.Waiting.Place)
	case e.Standing == standing.Waiting && e.Waiting.Kind() == runlog.ForRun:
		return "WAITING FOR " + Clean(e.Waiting.Run)
	case e.Standing == standing.Waiting && e.Waiting.Kind() == runlog.ForLock:
		return "WAITING FOR LOCK"
	}
	return string(e.Standing)
}

// RunDetail prints one run with its stacks, their operations and its diff. For a stack that has succeeded, the diff replaces the operations
// unless Verbose is set.
func (s *Streams) RunDetail(d RunDetailDocument) {
	p := s.Out.palette()
	s.Out.printWrapped(fmt.Sprintf("%s  %s, %s: %s", p.bold("Run "+Clean(d.RunID)), d.commandName(),
		d.requested(), s.state(d.RunEntry)), 2)
	printAudit(s.Out, d.Command, d.Audit)
	s.Names.AddPlans(d.Plan)
	s.cause(d.RunEntry, "")
	among := addrs.Of(d.stacks...)
	for _, r := range d.Runs {
		if r.RunID != d.RunID {
			where := among.Environment(addrs.StackRef{Account: r.Account, Region: r.Region})
			title := p.bold("Stack " + Clean(strings.Join(collections.Map(r.Stacks, s.Names.Title), ", ")))
			s.Out.printWrapped(texts.JoinNonEmpty(": ", fmt.Sprintf("\n%s (%s)  %s", title, Clean(where), s.state(r.RunEntry)), countsOf(r.Result, r.Counts)), tailIndent)
			_, _ = fmt.Fprintf(s.Out, "  %s\n", p.dim("run "+Clean(r.RunID)))
			s.cause(r.RunEntry, "  ")
		}
		inDiff := slices.ContainsFunc(d.Plan, func(v plan.StackView) bool { return slices.Contains(r.stacks, plan.StackOf(v)) })
		undone := slices.ContainsFunc(r.Operations, func(o OperationDocument) bool { return o.Effect == runchanges.RolledBack })
		if !inDiff || r.Result != runlog.ResultSucceeded || undone || s.Verbose {
			s.operations(cmp.Or(r.Stacks...), r.Operations, !inDiff)
		}
	}
	if len(d.Plan) > 0 {
		_, _ = fmt.Fprintln(s.Out)
		s.WarningsBeside(planview.ShownBy(d.Plan), d.Warnings)
		if len(d.Runs) > 0 && d.Result != "" && d.Result != runlog.ResultSucceeded {
			s.Out.printWrapped("These changes were planned. The statuses above say which of them were applied.\n", 0)
		}
		s.Plan(s.Out, d.Plan, Detail)
	}
	if d.Next != "" {
		s.Out.printWrapped("\n"+CleanLines(s.hint(d.Next, d.Advised)), 2)
	}
}

// operations prints a table of a stack's operations. withProperties adds the names of the changed properties.
func (s *Streams) operations(stack string, list []OperationDocument, withProperties bool) {
	var rows [][]string
	for _, o := range list {
		took := ""
		detail := s.hint(o.Reason, o.advised)
		if o.DurationMs > 0 {
			took = Elapsed(time.Duration(o.DurationMs) * time.Millisecond)
		}
		if o.Error != nil {
			detail = ErrorText(o.Error)
		}
		if o.Attempt > 1 {
			detail = strings.TrimSuffix(fmt.Sprintf("attempt %d: %s", o.Attempt, detail), ": ")
		}
		if withProperties && len(o.Properties) > 0 {
			detail = texts.JoinNonEmpty("; ", strings.Join(o.Properties, ", "), detail)
		}
		name := addrs.InStack(stack, o.LogicalID, o.ConstructPath)
		if s.Verbose && name != o.LogicalID {
			name += " [" + o.LogicalID + "]"
		}
		rows = append(rows, []string{"  " + o.statusWord(), actionName(o.Operation, o.Type, string(o.Action)), name, took, o.Type, detail})
	}
	if len(rows) > 0 {
		s.table([]string{"  status", "action", "resource", "took", "type", "detail"}, rows, "action", "resource")
	}
}

func (s *Streams) state(e RunEntry) string {
	if text := e.statusText(); e.Result == "" || text != string(e.Standing) {
		return s.Out.palette().cyan(text)
	}
	return paintEnding(s.Out.palette(), e.Standing, e.Result)
}

// cause prints why a run has failed.
func (s *Streams) cause(e RunEntry, margin string) {
	if e.Error == nil {
		return
	}
	s.Out.printWrapped(margin+s.Out.palette().red(Clean(e.Error.Summary)), 2)
	if e.Error.Detail != "" {
		s.Out.printWrapped(indent(strings.TrimSpace(CleanLines(e.Error.Detail)), margin+"  "), 0)
	}
}

// SetNext replaces the suggested next step.
func (d *RunDetailDocument) SetNext(next diag.Text) {
	d.Next = next.Plain
	d.Advised = next.Advised
}
