// Package diagnosis explains why a run failed. It separates the causes from their consequences, and suggests what to do about each cause.
// It makes no requests itself: a Fetcher gets the logs.
package diagnosis

import (
	"cmp"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// Report explains what went wrong in a run.
type Report struct {
	RunID   string         `json:"runId"`
	Command runlog.Command `json:"command"`
	// Status is the status that `slipway runs list` shows.
	Status string `json:"standing"`
	// Causes begins with the root cause, which is the earliest. It is empty if nothing went wrong.
	Causes []Cause `json:"causes"`
	// Aftermath describes what happened after the failure, in one sentence for each stack. Further sentences name the resources that
	// are unfinished, or whose outcome is unknown.
	Aftermath []string `json:"aftermath,omitempty"`
}

// Cause is a failure that is not the consequence of another failure.
type Cause struct {
	// Kind classifies the cause for scripts: permission, name-taken, quota, refused, … Later releases may add kinds.
	Kind string `json:"kind"`
	// Summary describes the cause in one line.
	Summary string    `json:"summary"`
	Time    time.Time `json:"time"`
	// RunID and Operation identify the run and the operation that failed.
	RunID     string `json:"runId"`
	Operation string `json:"operation,omitempty"`
	Stack     string `json:"stack,omitempty"`
	// Account is the stack's account. It is set only if the run spans several accounts.
	Account   string `json:"account,omitempty"`
	LogicalID string `json:"logicalId,omitempty"`
	Type      string `json:"type,omitempty"`
	construct.Origin
	// Property is the path of the resource property in the template that Slipway rejected while it planned the deploy.
	Property string `json:"property,omitempty"`
	// ServiceError is the error that AWS or a custom resource's handler returned on the last attempt.
	ServiceError *runlog.OpError `json:"said,omitempty"`
	Attempts     int             `json:"attempts,omitempty"`
	// Requests are the last requests to AWS of that attempt, the oldest first.
	Requests []requestlog.Request `json:"requests,omitempty"`
	// Detail is Slipway's own explanation of the failure.
	Detail string `json:"detail,omitempty"`
	// Retrying is true if the run is still retrying the operation.
	Retrying bool `json:"retrying,omitempty"`
	// Advice tells the user what to do.
	Advice string `json:"advice"`
	// Advised has the commands that Detail and Advice quote, for the views.
	Advised diag.Advised `json:"-"`
	// Commands lists POSIX shell commands that carry out the advice.
	Commands []string `json:"commands"`
	// Evidence has the logs and other details that could be fetched with the user's credentials.
	Evidence []Evidence `json:"evidence,omitempty"`

	lead *Lead
	// code is that of the diagnostic or the failure that the cause comes from.
	code string
}

// rank returns a sort key that puts operations that are still being retried after operations that have failed.
func (c Cause) rank() int {
	if c.Retrying {
		return 1
	}
	return 0
}

// Reader describes the user who reads a report, so that the suggested commands and source locations work for that user.
type Reader struct {
	// Flags are the command-line flags that say where the user's commands run: in the simulated AWS (--local), from the user's own machine
	// (--direct), or through a control plane.
	Flags []string
	// Profile is the user's AWS profile.
	Profile string
	// Simulated is true if AWS is simulated. No AWS CLI commands are suggested then.
	Simulated bool
	// Checkout holds the app's source files, if the user has them locally.
	Checkout fs.FS
	// WithRequest completes a suggested command. It adds the app, the CDK context and the parameters that the run runID was started
	// with. If the command selects no stacks, it also adds the stacks of that run. It returns false if the run's arguments are not known.
	// WithRequest may be nil.
	WithRequest func(runID string, command diag.Command) (diag.Command, bool)
	// Fetch fetches evidence with the user's own credentials. It may be nil.
	Fetch Fetcher

	// stacks holds the stacks of the run that is being diagnosed.
	stacks addrs.Set
}

// Diagnose explains why a run failed, based on the run's timeline of events.
func (rd Reader) Diagnose(c *timeline.Timeline) Report {
	top := c.Runs[0]
	rd.stacks = *c.Stacks()
	report := Report{RunID: top.RunID, Command: top.Command, Status: string(standing.OfRun(top.Header, top.Abandoned)), Causes: []Cause{}}
	// Each nested stack is deployed by a child run. If it fails, its parent stack fails too, but only the nested stack's failure should be
	// reported as a cause. The loop therefore visits child runs first. explained has the IDs of the runs for which a cause has been found.
	explained := map[string]bool{}
	for _, r := range slices.Backward(c.Runs) {
		found := rd.diagnosed(r)
		for _, op := range r.Ops {
			// An operation that was still waiting for a retry when the run was interrupted has an error too. That error is not why the run
			// ended, so it is not reported as a cause.
			cutShort := op.Status == timeline.Unfinished || op.End == 0 && r.Abandoned
			if op.Error != nil && !cutShort && !explained[op.Child] {
				found = append(found, rd.failure(top, r, op))
			}
		}
		if len(found) == 0 && !explained[r.RunID] {
			found = rd.unexplainedFailure(r, outermostRun(c, r))
		}
		if len(found) > 0 || explained[r.RunID] {
			explained[r.RunID], explained[cmp.Or(r.Parent, r.RunID)] = true, true
		}
		for i := range found {
			found[i].Account = cmp.Or(found[i].Account, rd.stacks.Account(r.Stack))
		}
		report.Causes = append(report.Causes, found...)
	}
	slices.SortStableFunc(report.Causes, func(a, b Cause) int { return cmp.Or(a.rank()-b.rank(), a.Time.Compare(b.Time)) })
	for i, cause := range report.Causes {
		report.Causes[i].Source = rd.Source(cause.Origin)
	}
	for _, r := range c.Runs {
		if text := aftermath(r, rd.stacks.Label(r.Stack)); text != "" {
			report.Aftermath = append(report.Aftermath, text)
		}
		report.Aftermath = append(report.Aftermath, stillOpen(r, rd.stacks.Label(r.Stack))...)
	}
	return report
}

// Source returns the file and line that define a CDK construct. If the user has the app's source files locally, the file's path is resolved
// against them.
func (rd Reader) Source(o construct.Origin) string {
	if rd.Checkout == nil {
		return o.Source
	}
	return o.SourceIn(rd.Checkout)
}

// failure explains an operation that returned an error.
func (rd Reader) failure(top, r *timeline.Run, op *timeline.Op) Cause {
	f := rd.explain(r, op)
	lead := leadOf(r, op)
	if lead != nil {
		f.commands = rd.evidenceCommand(lead)
	}
	f = withWayOut(f, r, op)
	if f.kind == kindPermission && r.Command == runlog.CommandDeploy && r.Stack.Name != "" {
		f.commands = append(f.commands, rd.onApp("rehearse", r.Header))
	}

	action := string(op.Action)
	if plan.IsNestedCleanup(op.ID, op.Type) {
		action = "clean up"
	}
	verb := "could not"
	next := rd.retryCommand(r.Header)
	switch {
	case op.End == 0:
		verb = "still trying to"
	case op.Phase == plan.PhaseRollback:
		verb, next = "the rollback could not", rd.onStack("rollback", r.Stack)
	}
	if top.Result == "" && !top.Abandoned {
		next = rd.slipway("runs watch", top.RunID)
	}
	return Cause{
		Kind: f.kind, Summary: fmt.Sprintf("%s %s %s: %s", verb, action, op.Name, f.why), Time: time.UnixMilli(cmp.Or(op.End, op.Start)).UTC(),
		RunID: r.RunID, Operation: op.ID, Stack: r.Stack.Name, LogicalID: op.LogicalID, Type: op.Type, Origin: op.Origin,
		ServiceError: op.Error, Attempts: op.Attempt, Retrying: op.End == 0, Advice: f.advice, Commands: append(f.commands, next), lead: lead,
		Advised: f.advised, Requests: op.Requests, code: op.Code,
	}
}

// diagnosed returns a Cause for each error that Slipway itself detected in a run, such as an invalid template. Errors that AWS returned are
// not included.
func (rd Reader) diagnosed(r *timeline.Run) (found []Cause) {
	for _, d := range r.Diagnostics {
		if d.Severity != diag.Error || r.Cancelled() || d.Code == codes.ResourceDeleted { // That one explains a failed operation.
			continue
		}
		h := r.Header
		h.Stack.Name, h.Stack.Account = cmp.Or(d.Stack, h.Stack.Name), cmp.Or(d.Account, h.Stack.Account)
		c := Cause{
			Kind: "refused", Summary: d.Summary, Time: r.FinishedAt, RunID: r.RunID, Stack: h.Stack.Name, Account: d.Account, LogicalID: d.LogicalID,
			Origin: d.Origin, Property: d.Path, Detail: d.Detail, Advice: cmp.Or(d.Next, "Correct this."), Commands: []string{rd.retryCommand(h)},
			Advised: d.Advised, code: d.Code,
		}
		switch {
		case d.Code == codes.StackLocked && d.LogicalID == "":
			c.Kind, c.Commands = "locked", []string{rd.retryCommand(h, diag.Arg{Flag: "--wait-for-lock", Value: "10m"})}
		case slices.Contains([]string{codes.DataLoss, codes.RevertHeld}, d.Code) && h.Command == runlog.CommandDeploy && !byRollout.MatchString(h.Owner):
			c.Commands = []string{} // The same command would be refused again. The advice has the flag that gives consent.
		case d.Code == codes.AssetStorageMissing:
			c.Kind, c.Commands = kindAssetStorage, append(bootstrapIn(d.Advised), c.Commands...)
		}
		found = append(found, c)
	}
	return found
}

// unexplainedFailure explains a run that did not succeed although it has no failed operation and no error diagnostic. outermost is
// the run of its outermost stack.
func (rd Reader) unexplainedFailure(r, outermost *timeline.Run) []Cause {
	c := Cause{Kind: "failed", Time: r.FinishedAt, RunID: r.RunID, Stack: r.Stack.Name, Commands: []string{rd.retryCommand(r.Header)}}
	c.Advice = "Run the same command again. It continues from the saved state."
	c.Advised = advisedIn(r)
	switch {
	case r.Failure != nil && !r.Failure.NotBegun() && !r.Failure.HasCode(codes.Stopped):
		c.Summary = r.Failure.Summary
		c.Detail = r.Failure.Detail
		c.LogicalID = r.Failure.LogicalID
		c.code = r.Failure.Code
		if c.code == codes.Superseded && len(r.Diagnostics) > 0 { // Repeating the command would supersede the newer run.
			c.Advice = r.Diagnostics[0].Next
			c.Commands = []string{}
		}
	case r.Abandoned && r.Result == "":
		c.Summary = "the run was interrupted"
		c.Detail = "its process has ended"
		c.Time = r.CreatedAt
	case r.Result == runlog.ResultPartial:
		c.Kind, c.Summary, c.Detail = "left-behind", "something was skipped or left behind", leftBehind(r)
		for _, d := range r.Diagnostics {
			if d.Code == codes.DeleteFailed {
				c.Advice = d.Next
			}
		}
		for _, op := range r.Ops {
			c.lead = cmp.Or(c.lead, leadOf(r, op))
		}
		c.Commands = append(rd.evidenceCommand(c.lead), c.Commands...)
		return []Cause{c}
	default:
		return nil
	}
	if r.Cancelled() {
		c.Kind = "cancelled"
		// The run was interrupted. It either awaits recovery (Abandoned) or has been recovered by another process (Epoch > 1).
	} else if r.Abandoned || r.Epoch > 1 {
		c.Kind = "interrupted"
	}

	stoppedDeploy := r.Command == runlog.CommandDeploy && r.Kind == runlog.KindStack && c.Kind != "failed"
	if stoppedDeploy && len(r.Ops) > 0 && mayRollBack(outermost) {
		c.Advice = "Deploy again to continue, or roll back."
		c.Commands = append(c.Commands, rd.onStack("rollback", r.Stack))
	}
	return []Cause{c}
}

// outermostRun returns the run of the stack that contains a run's nested stack, or else the run itself.
func outermostRun(c *timeline.Timeline, r *timeline.Run) *timeline.Run {
	for r.IsNested() {
		parent := slices.IndexFunc(c.Runs, func(other *timeline.Run) bool { return other.RunID == r.Parent })
		if parent < 0 {
			break
		}
		r = c.Runs[parent]
	}
	return r
}

// mayRollBack reports whether `slipway rollback` can follow the deploy of an outermost stack. Only its end finds that out, so a deploy that
// awaits its recovery counts only if its cleanup has not begun.
func mayRollBack(r *timeline.Run) bool {
	if r.Result != "" {
		return !r.RefusesRollback()
	}
	return !slices.ContainsFunc(r.Ops, func(op *timeline.Op) bool { return op.Phase == plan.PhaseCleanup && (op.Start != 0 || op.End != 0) })
}

// advisedIn returns the commands of the messages that unexplainedFailure may quote.
func advisedIn(r *timeline.Run) diag.Advised {
	advised := r.Diagnostics.AdvisedCommands()
	if r.Failure != nil {
		advised = advised.And(r.Failure.Advised)
	}
	for _, op := range r.Ops {
		advised = advised.And(op.Advised)
	}
	return advised
}

func leftBehind(r *timeline.Run) string {
	var lines []string
	for _, op := range r.Ops {
		if op.Status == timeline.Skipped && op.Message != "" {
			lines = append(lines, op.Name+": "+op.Message)
		}
	}
	for _, d := range r.Diagnostics {
		lines = append(lines, d.Summary)
	}
	return strings.Join(lines[:min(len(lines), 10)], "\n")
}

// stillOpen returns a run's own warnings about the resources that it has left unfinished, and about the operations whose outcome is unknown.
func stillOpen(r *timeline.Run, stack string) (sentences []string) {
	for _, d := range r.Diagnostics {
		if d.Code != codes.Unfinished && d.Code != codes.OutcomeUnknown {
			continue
		}

		subject := stack
		if d.LogicalID != "" {
			subject = addrs.InStack(r.Stack.Name, d.LogicalID, d.ConstructPath) + " in " + stack
		}
		sentences = append(sentences, subject+": "+texts.JoinNonEmpty("; ", d.Summary, d.Detail)+".")
	}
	return sentences
}

// aftermath describes what happened in a stack after its run failed, such as which operations were skipped or rolled back. It returns "" if
// there is nothing to report.
func aftermath(r *timeline.Run, stack string) string {
	if r.Result == "" || r.Result == runlog.ResultSucceeded {
		return ""
	}
	var skipped []string
	var done, unfinished, undos, undone int
	// A replacement is followed by a cleanup operation that deletes the old resource. A stack's deploy is likewise followed by a cleanup.
	// If the replacement or deploy fails, its cleanup is skipped, which is not worth reporting. partOfUnfinished has the IDs of those
	// cleanups.
	partOfUnfinished := map[string]bool{}
	for _, op := range r.Ops {
		if op.Status != timeline.Succeeded && (op.Action == plan.ActionReplace || r.Kind == runlog.KindDeployment) {
			partOfUnfinished[operation.OldID(op.ID)] = true
		}
	}
	for _, op := range r.Ops {
		switch {
		case op.Phase == plan.PhaseRollback && r.Command != runlog.CommandRollback:
			undos++
			if op.Status == timeline.Succeeded {
				undone++
			}
		case op.Status == timeline.Skipped && !partOfUnfinished[op.ID]:
			skipped = append(skipped, op.Name)
		case op.Status == timeline.Succeeded:
			done++
		case op.Code == codes.Unfinished:
			unfinished++
		}
	}
	text := fmt.Sprintf("%s: %d done, %d skipped", stack, done, len(skipped))
	if unfinished > 0 {
		text += fmt.Sprintf(", %d unfinished", unfinished)
	}
	switch {
	case r.Kind == runlog.KindDeployment && len(skipped) > 0:
		return "Skipped: " + strings.Join(skipped, ", ") + "."
	case r.Kind == runlog.KindDeployment || len(r.Ops) == 0:
		return ""
	case undos > 0:
		return fmt.Sprintf("%s; %d of %d steps of the rollback succeeded.", text, undone, undos)
	case done+unfinished > 0 && r.Command == runlog.CommandDeploy:
		return text + "; nothing was rolled back."
	}
	return text + "."
}
