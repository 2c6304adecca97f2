// Package diagnosis finds why a run has failed: the causes apart from what merely followed, and what to do about each. It is pure.
package diagnosis

import (
	"cmp"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/timeline"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/construct"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Report is what is wrong with a run.
type Report struct {
	RunID   string         `json:"runId"`
	Command runlog.Command `json:"command"`
	// Standing is how the run has ended, or what it is at.
	Standing string `json:"standing"`
	// Causes begin with the root cause, the earliest. There are none where nothing has gone wrong.
	Causes []Cause `json:"causes"`
	// Aftermath describes what happened after the failure, in one sentence for each stack.
	Aftermath []string `json:"aftermath,omitempty"`
}

// Cause is one thing that has gone wrong by itself.
type Cause struct {
	// Kind is a word for scripts: permission, name-taken, quota, refused, … There may be more in later releases.
	Kind string `json:"kind"`
	// Summary says it in a line.
	Summary string    `json:"summary"`
	Time    time.Time `json:"time"`
	// RunID is the run in which it has happened, and Operation the operation there.
	RunID     string `json:"runId"`
	Operation string `json:"operation,omitempty"`
	Stack     string `json:"stack,omitempty"`
	// Account is the stack's account, if the run has stacks in several.
	Account   string `json:"account,omitempty"`
	LogicalID string `json:"logicalId,omitempty"`
	Type      string `json:"type,omitempty"`
	construct.Origin
	// Property is the place in the template that the plan has refused.
	Property string `json:"property,omitempty"`
	// Said is the error that the service or a handler returned for the last of Attempts; Detail what Slipway itself has to say.
	Said     *runlog.OpError `json:"said,omitempty"`
	Attempts int             `json:"attempts,omitempty"`
	Detail   string          `json:"detail,omitempty"`
	// Retrying: the run has not given up.
	Retrying bool `json:"retrying,omitempty"`
	// Advice is what to do, and Commands are what to type for it into a POSIX shell.
	Advice   string   `json:"advice"`
	Commands []string `json:"commands"`
}

// doubt puts what may yet succeed behind what has failed.
func (c Cause) doubt() int {
	if c.Retrying {
		return 1
	}
	return 0
}

// Reader is whom a report is for.
type Reader struct {
	// Flags lead a command to the plane.
	Flags []string
	// Profile is the reader's profile of AWS. Simulated: AWS knows nothing of the run.
	Profile   string
	Simulated bool
	// Checkout has the app's source files, if the reader has them.
	Checkout fs.FS
	// Home is where commands with Flags look for a stack.
	Home Home

	// stacks are those of the run that is being diagnosed.
	stacks addrs.Set
}

// Diagnose makes the report of a run.
func (to Reader) Diagnose(c *timeline.Chronicle) Report {
	top := c.Runs[0]
	to.stacks = *c.Stacks()
	report := Report{RunID: top.RunID, Command: top.Command, Standing: top.Standing(), Causes: []Cause{}}
	// Inner runs first: that a stack has failed is no news where it is known why.
	explained := map[string]bool{}
	for _, r := range slices.Backward(c.Runs) {
		found := to.refusals(r)
		for _, op := range r.Ops {
			// What was to be tried again when its run was cut short is not why that has ended.
			cutShort := op.Status == timeline.Unfinished || op.End == 0 && r.Abandoned
			if op.Error != nil && !cutShort && !explained[op.Child] {
				found = append(found, to.failure(top, r, op))
			}
		}
		if len(found) == 0 && !explained[r.RunID] {
			found = to.ending(r)
		}
		if len(found) > 0 || explained[r.RunID] {
			explained[r.RunID], explained[cmp.Or(r.Parent, r.RunID)] = true, true
		}
		for i := range found {
			found[i].Account = cmp.Or(found[i].Account, to.stacks.Account(r.Stack))
		}
		report.Causes = append(report.Causes, found...)
	}
	slices.SortStableFunc(report.Causes, func(a, b Cause) int { return cmp.Or(a.doubt()-b.doubt(), a.Time.Compare(b.Time)) })
	for i, cause := range report.Causes {
		report.Causes[i].Source = to.Source(cause.Origin)
	}
	for _, r := range c.Runs {
		if text := aftermath(r, to.stacks.Label(r.Stack)); text != "" {
			report.Aftermath = append(report.Aftermath, text)
		}
	}
	return report
}

// Source is a source line as the reader finds it.
func (to Reader) Source(o construct.Origin) string {
	if to.Checkout == nil {
		return o.Source
	}
	return o.SourceIn(to.Checkout)
}

// failure explains an operation that was refused.
func (to Reader) failure(top, r *timeline.Run, op *timeline.Op) Cause {
	f := to.explain(r, op)
	verb, next := "could not", to.again(r.Header)
	switch {
	case op.End == 0:
		verb = "still trying to"
	case op.Phase == string(plan.PhaseRollback):
		verb, next = "the rollback could not", to.onState("rollback", r.Stack)
	}
	if top.Result == "" && !top.Abandoned {
		next = to.slipway("runs", "watch", top.RunID)
	}
	return Cause{
		Kind: f.kind, Summary: fmt.Sprintf("%s %s %s: %s", verb, op.Action, op.Name, f.why), Time: time.UnixMilli(cmp.Or(op.End, op.Start)).UTC(),
		RunID: r.RunID, Operation: op.ID, Stack: r.Stack.Name, LogicalID: op.LogicalID, Type: op.Type, Origin: op.Origin,
		Said: op.Error, Attempts: op.Attempt, Retrying: op.End == 0, Advice: f.advice, Commands: append(f.commands, next),
	}
}

// refusals are the errors that Slipway itself has found.
func (to Reader) refusals(r *timeline.Run) (found []Cause) {
	for _, d := range r.Diagnostics {
		if d.Severity != diag.Error || r.Cancelled() {
			continue
		}
		h := r.Header
		h.Stack.Name, h.Stack.Account = cmp.Or(d.Stack, h.Stack.Name), cmp.Or(d.Account, h.Stack.Account)
		c := Cause{
			Kind: "refused", Summary: d.Summary, Time: r.FinishedAt, RunID: r.RunID, Stack: h.Stack.Name, Account: d.Account, LogicalID: d.LogicalID,
			Origin: d.Origin, Property: d.Path, Detail: d.Detail, Advice: cmp.Or(d.Next, "Correct this."), Commands: []string{to.again(h)},
		}
		if strings.Contains(d.Next, "--wait-for-lock") && d.LogicalID == "" && !strings.Contains(d.Next, "new plan") {
			c.Kind, c.Commands = "locked", []string{to.again(h, "--wait-for-lock", "10m")}
		}
		if missingStorage.MatchString(d.Summary) {
			c.Kind, c.Commands = kindAssetStorage, append(commandsIn(d.Next), c.Commands...)
		}
		found = append(found, c)
	}
	return found
}

// ending explains a run that has not succeeded although nothing in it was refused.
func (to Reader) ending(r *timeline.Run) []Cause {
	c := Cause{Kind: "failed", Time: r.FinishedAt, RunID: r.RunID, Stack: r.Stack.Name, Commands: []string{to.again(r.Header)}}
	c.Advice = "Run the same command again. It continues from the saved state."
	switch {
	case r.Failure != nil && !r.Failure.NotBegun():
		c.Summary, c.Detail, c.LogicalID = r.Failure.Summary, r.Failure.Detail, r.Failure.LogicalID
	case r.Abandoned && r.Result == "":
		c.Summary, c.Detail, c.Time = "the run was interrupted", "its process has ended", r.CreatedAt
	case r.Result == runlog.ResultPartial:
		c.Kind, c.Summary, c.Detail = "left-behind", "something was skipped or left behind", leftBehind(r)
		return []Cause{c}
	default:
		return nil
	}
	if r.Cancelled() {
		c.Kind = "cancelled"
	} else if r.Abandoned || r.Epoch > 1 { // somebody else has to settle it
		c.Kind = "interrupted"
	}
	if r.Command == runlog.CommandDeploy && r.Kind == runlog.KindStack && c.Kind != "failed" && len(r.Ops) > 0 {
		c.Advice = "Deploy again to continue, or roll back."
		c.Commands = append(c.Commands, to.onState("rollback", r.Stack))
	}
	return []Cause{c}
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

// aftermath tells what a run that has not succeeded has left, "" where there is nothing to tell.
func aftermath(r *timeline.Run, stack string) string {
	if r.Result == "" || r.Result == runlog.ResultSucceeded {
		return ""
	}
	var skipped []string
	var done, undos, undone int
	// The cleanup after a replacement or a stack that has not succeeded is part of it, and is not counted again.
	partOfUnfinished := map[string]bool{}
	for _, op := range r.Ops {
		if op.Status != timeline.Succeeded && (op.Action == string(plan.ActionReplace) || r.Kind == runlog.KindDeployment) {
			partOfUnfinished[op.ID+plan.OldSuffix] = true
		}
	}
	for _, op := range r.Ops {
		switch {
		case op.Phase == string(plan.PhaseRollback) && r.Command != runlog.CommandRollback:
			if undos++; op.Status == timeline.Succeeded {
				undone++
			}
		case op.Status == timeline.Skipped && !partOfUnfinished[op.ID]:
			skipped = append(skipped, op.Name)
		case op.Status == timeline.Succeeded:
			done++
		}
	}
	text := fmt.Sprintf("%s: %d done, %d skipped", stack, done, len(skipped))
	switch {
	case r.Kind == runlog.KindDeployment && len(skipped) > 0:
		return "Skipped: " + strings.Join(skipped, ", ") + "."
	case r.Kind == runlog.KindDeployment || len(r.Ops) == 0:
		return ""
	case undos > 0:
		return fmt.Sprintf("%s; %d of %d steps of the rollback succeeded.", text, undone, undos)
	case done > 0 && r.Command == runlog.CommandDeploy:
		return text + "; nothing was rolled back."
	}
	return text + "."
}
