package views

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// ErrorDocument is a failure in a JSON document.
type ErrorDocument struct {
	Code      string `json:"code,omitempty"`
	Summary   string `json:"summary"`
	Detail    string `json:"detail,omitempty"`
	LogicalID string `json:"logicalId,omitempty"`
}

// RunDocument is one stack's run in a JSON document.
type RunDocument struct {
	RunID      string         `json:"runId"`
	Stack      string         `json:"stack"`
	Account    string         `json:"account,omitempty"`
	Region     string         `json:"region"`
	Command    runlog.Command `json:"command"`
	Result     runlog.Result  `json:"result"`
	Waves      int            `json:"waves"`
	DurationMs int64          `json:"durationMs"`
	Counts     runlog.Counts  `json:"counts"`
	Outputs    map[string]any `json:"outputs"`
	Error      *ErrorDocument `json:"error,omitempty"`
	// Rollback is "complete" or "incomplete" if the deploy has failed and was rolled back.
	Rollback runlog.Rollback `json:"rollback,omitempty"`
	// Cancelled is true if the result is FAILED because the run was cancelled.
	Cancelled bool `json:"cancelled,omitempty"`
	// Unstable lists the resources of the stack and its nested stacks that AWS was still deploying. --full-wait waits for them.
	Unstable []runlog.Unstable `json:"unstable,omitempty"`
	// Unfinished lists the resources of the stack and its nested stacks that a cancelled or failed run has changed, and that are not known to
	// be stable. The next deploy waits for them, and a rollback reverts them.
	Unfinished []runlog.Unstable `json:"unfinished,omitempty"`
}

// ResultDocument is what deploy and destroy print with --json.
type ResultDocument struct {
	Result runlog.Result `json:"result"`
	// Runs has the run of each stack, in dependency order. A stack has a second run if the deletion of its old resources had to wait for other
	// stacks.
	Runs []RunDocument `json:"runs"`
	// Cancelled is true if the result is FAILED because the run was cancelled.
	Cancelled bool `json:"cancelled,omitempty"`
	// WaitedMs is the time from the start of the command to this result. It includes synthesis, uploads and planning, and excludes time spent
	// at prompts. It is set only by the command that started the run.
	WaitedMs int64 `json:"waitedMs,omitempty"`
	// SynthesisMs is the part of WaitedMs that was spent running the app. It is omitted if the assembly was already synthesized.
	SynthesisMs int64 `json:"synthesisMs,omitempty"`
	// Plan is set for a dry run, and when the command stopped because it needed approval.
	Plan []plan.StackView `json:"plan,omitempty"`
	// Allowed lists the changes that --allow-change has allowed for the approval level, and the losses that it has allowed.
	Allowed []plancheck.AllowedChange `json:"allowed,omitempty"`
	// Error is set if the deployment as a whole failed, and not the deploy of one particular stack.
	Error *ErrorDocument `json:"error,omitempty"`
	// Diagnostics has the errors of such a failure, and the warnings of the plan and of all runs, whatever the result is.
	Diagnostics diag.Diagnostics `json:"diagnostics,omitempty"`
	// ExecutionRole has the results of checking the execution role's IAM policies. Only the bootstrap command sets it, and only together
	// with the Plan field.
	ExecutionRole []finding.Check `json:"executionRole,omitempty"`
	// Simulated is true in the sandbox.
	Simulated bool `json:"simulated,omitempty"`
}

// FailureDocument is the --json output of a failed command, except for commands that print a ResultDocument.
type FailureDocument struct {
	Error       ErrorDocument    `json:"error"`
	Diagnostics diag.Diagnostics `json:"diagnostics"`
}

// DiffDocument is what diff prints with --json.
type DiffDocument struct {
	// Differences is true if a deploy may change something, also in a stack that could not be compared.
	Differences bool `json:"differences"`
	// Incomplete is true if something could not be checked. The diagnostics with the codes not_checked and not_compared say what.
	Incomplete bool `json:"incomplete,omitempty"`
	// PermissionsBroadened is true if a change may grant additional permissions, or if a stack could not be compared.
	PermissionsBroadened bool `json:"permissionsBroadened"`
	// Destructive is true if a resource may be deleted, replaced or orphaned.
	Destructive bool `json:"destructive"`
	// Stateful is true if the app may lose data or the use of it.
	Stateful    bool             `json:"stateful"`
	Stacks      []plan.StackView `json:"stacks"`
	Diagnostics diag.Diagnostics `json:"diagnostics,omitempty"`
	// Allowed lists the changes that --allow-change allows for the levels of --fail-on, and the losses that it allows. The other fields
	// still count them.
	Allowed []plancheck.AllowedChange `json:"allowed,omitempty"`
	// Simulated is true in the sandbox.
	Simulated bool `json:"simulated,omitempty"`
}

// Outcome is the result of one stack's run.
type Outcome struct {
	Header  runlog.Header
	Outputs map[string]any
}

// StacksOf returns the stacks of some runs.
func StacksOf(list []Outcome) *addrs.Set {
	stacks := &addrs.Set{}
	for _, o := range list {
		stacks.Add(o.Header.Stack)
	}
	return stacks
}

// NewRunDocument converts the outcome of one stack's run to its JSON form.
func NewRunDocument(o Outcome) RunDocument {
	h := o.Header
	d := RunDocument{
		RunID: h.RunID, Stack: h.Stack.Name, Account: h.Stack.Account, Region: h.Stack.Region, Command: h.Command, Result: h.Result,
		Waves: h.Waves, DurationMs: Duration(h).Milliseconds(), Counts: h.Counts, Outputs: o.Outputs, Cancelled: h.Cancelled(),
		Unstable: h.Unstable, Unfinished: h.Unfinished,
	}
	d.Rollback = h.Rollback
	if d.Outputs == nil {
		d.Outputs = map[string]any{}
	}
	if h.Result != runlog.ResultSucceeded {
		d.Error = failureOf(h)
	}
	return d
}

// failureOf returns the cause of a run's failure. It uses h.Failure if that is set, and otherwise the first error in h.Diagnostics.
func failureOf(h runlog.Header) *ErrorDocument {
	if h.Failure != nil && h.Failure.Summary != "" {
		return &ErrorDocument{Code: h.Failure.Code, Summary: h.Failure.Summary, Detail: h.Failure.Detail, LogicalID: h.Failure.LogicalID}
	}
	return FirstError(h.Diagnostics)
}

// FirstError returns the first diagnostic that is an error, in its JSON form. It returns nil if there is none.
func FirstError(list diag.Diagnostics) *ErrorDocument {
	for _, d := range list {
		if d.Severity == diag.Error {
			return &ErrorDocument{Code: d.Code, Summary: d.Summary, Detail: d.Detail, LogicalID: d.LogicalID}
		}
	}
	return nil
}

// Duration returns the time from a run's start to its end. If the run never started, the time is measured from when the run was requested.
func Duration(h runlog.Header) time.Duration {
	start := h.StartedAt
	if start.IsZero() {
		start = h.CreatedAt
	}
	if start.IsZero() || h.FinishedAt.Before(start) {
		return 0
	}
	return h.FinishedAt.Sub(start)
}

// Failures lists the failed operations on standard error, so that the user need not search the progress output.
func (s *Streams) Failures(list []runlog.Event) { s.FailuresAmong(list, &addrs.Set{}) }

// FailuresAmong lists the failed operations, like Failures. If the given stacks span several accounts, each stack's name includes its
// account.
func (s *Streams) FailuresAmong(list []runlog.Event, stacks *addrs.Set) {
	all := list
	list = slices.DeleteFunc(slices.Clone(all), func(e runlog.Event) bool { return repeatsNestedFailure(e, all) })
	if len(list) == 0 {
		return
	}
	p := s.Err.palette()
	s.Err.printWrapped(p.red(texts.Plural(len(list), "operation")+" failed:"), 0)
	for _, e := range list {
		name := Clean(e.LogicalID)
		if e.Stack != "" && e.Type == runlog.OpFail {
			name = Clean(stacks.Address(addrs.Resource{Stack: runlog.StackOf(e), LogicalID: e.LogicalID, Path: e.ConstructPath}))
		}
		s.Err.printWrapped("  "+p.red("FAILED "+Clean(cmp.Or(ActionOf(e), "publish")))+" "+texts.JoinNonEmpty("  ", name, Clean(e.ResourceType)), 2)
		if e.Error != nil {
			s.Err.printWrapped(indent(strings.TrimSpace(CleanLines(errorLines(e.Error))), "    "), 0)
		}
		if where := Clean(e.SourceIn(os.DirFS("."))); where != "" {
			s.Err.printWrapped("    "+p.dim("at "+where), 3)
		}
	}
}

// repeatsNestedFailure reports whether an event is the failure of a nested stack that quotes the error of one of the other failures.
func repeatsNestedFailure(e runlog.Event, failures []runlog.Event) bool {
	return e.ChildRun != "" && e.Error != nil && slices.ContainsFunc(failures, func(inner runlog.Event) bool {
		return inner.RunID == e.ChildRun && inner.Error != nil && strings.Contains(e.Error.Message, inner.Error.Message)
	})
}

func errorLines(err *runlog.OpError) string {
	text := err.Message
	if code := cmp.Or(err.Code, string(err.Kind)); code != "" {
		text = code + ": " + text
	}
	source := err.Call
	if err.RequestID != "" {
		source = texts.JoinNonEmpty(", ", source, "request "+err.RequestID)
	}
	if source != "" {
		text += " (" + source + ")"
	}
	return text
}

// ResultAfter prints each stack's result and outputs, followed by one line for the whole deployment. The time that it shows is waited: how
// long the whole command took. If waited is 0, it shows the run's duration instead. The time appears in the final summary line, or in the
// stack's own line if there is only one stack.
func (s *Streams) ResultAfter(waited time.Duration, root runlog.Header, list []Outcome) {
	p := s.Out.palette()
	var total runlog.Counts
	stacks := StacksOf(list)
	if len(list) > 0 && !s.Quiet {
		_, _ = fmt.Fprintln(s.Out)
	}
	listed := map[addrs.StackRef]bool{}
	shown := 0
	for _, o := range list {
		h := o.Header
		title := "Stack "
		cleanup := listed[h.Stack] // A stack appears twice if a second run deleted its old resources after other stacks were deployed.
		if cleanup {
			title = "Cleanup of stack "
		}
		listed[h.Stack], total = true, addCounts(total, h.Counts)
		outputs, isNews := s.watch.news(o)
		if !isNews && len(list) > 1 {
			continue
		}
		shown++
		line := p.bold(title+Clean(s.Names.Title(h.Stack.Name))) + " " + p.dim("("+Clean(stacks.Environment(h.Stack))+")") + "  " + endingWord(p, h)
		if !h.Failure.NotBegun() {
			took := Duration(h)
			if len(list) == 1 || s.watch.isBrief() {
				took = cmp.Or(waited, took)
			}
			line += " in " + Elapsed(took) + ": " + OutcomeLine(h)
		}
		s.Out.printWrapped(line, tailIndent)
		if h.Command == runlog.CommandDeploy && !cleanup {
			s.outputsOf(h.Stack.Name, outputs, "  ")
		}
	}
	if len(list) > 1 && (shown != 1 || root.Result != runlog.ResultSucceeded) {
		s.Out.printWrapped(fmt.Sprintf("%s  %s in %s: %s", p.bold(texts.Plural(len(listed), "stack")), endingWord(p, root), Elapsed(cmp.Or(waited, Duration(root))), CountsLine(total)+rolledBackStacks(list)), tailIndent)
	}
	s.unstable(root, list)
	s.SaySimulated()
	s.saidSimulated = true
}

// rolledBack reports whether a deploy failed and then started a rollback.
func rolledBack(h runlog.Header) bool {
	return h.Command == runlog.CommandDeploy && h.Phase == plan.PhaseRollback
}

// OutcomeLine formats the counts of a stack's run. The counts don't reflect a rollback, so the text mentions one explicitly, as in "rolled
// back after 3 created, 1 failed".
func OutcomeLine(h runlog.Header) string {
	if !rolledBack(h) || onlyTookOver(h) {
		return CountsLine(h.Counts)
	}
	if h.Rollback == runlog.RollbackIncomplete {
		return "rollback attempted after " + CountsLine(h.Counts)
	}
	return "rolled back after " + CountsLine(h.Counts)
}

// onlyTookOver reports whether a deploy has changed nothing, and has left the resources unfinished that an earlier one had written. Its
// rollback does not revert those.
func onlyTookOver(h runlog.Header) bool {
	changes := addCounts(h.Counts, h.Nested)
	return len(h.Unfinished) > 0 && h.Rollback == runlog.RollbackComplete && changes.Created+changes.Updated+changes.Replaced+changes.Deleted == 0 &&
		changes.Failed+changes.Unfinished <= len(h.Unfinished)
}

func rolledBackStacks(list []Outcome) string {
	n := len(slices.DeleteFunc(slices.Clone(list), func(o Outcome) bool { return !rolledBack(o.Header) }))
	if n == 0 {
		return ""
	}
	return ", before the rollback of " + texts.Plural(n, "stack")
}

// endingWord returns the coloured word for a run's result.
func endingWord(p palette, h runlog.Header) string {
	return paintEnding(p, standing.OfRun(h, false), h.Result)
}

// paintEnding colours the standing of a run that has ended with a result.
func paintEnding(p palette, ending standing.Standing, result runlog.Result) string {
	switch {
	case result == "" || string(ending) == string(result):
		return resultWord(p, result)
	case ending == standing.Refused:
		return p.red(string(ending))
	case result == runlog.ResultSucceeded:
		return p.green(string(ending))
	}
	return p.yellow(string(ending))
}

func resultWord(p palette, r runlog.Result) string {
	switch r {
	case runlog.ResultSucceeded:
		return p.green(string(r))
	case runlog.ResultPartial:
		return p.yellow(string(r))
	case runlog.ResultFailed:
		return p.red(string(r))
	default:
		return "UNKNOWN"
	}
}
