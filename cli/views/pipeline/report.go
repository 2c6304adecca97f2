// Package pipeline reports a command's plan and results to other programs: a job summary and annotations for GitHub Actions, merge
// request counts for GitLab, JUnit for test viewers, and OpenTelemetry traces.
//
// Every format is rendered from the same Report. Only a pull request comment can include property values, and only on request. Names and
// messages come from users, so each format escapes them.
package pipeline

import (
	"cmp"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// Report collects a command's plans, results and problems. It implements views.Renderer to receive the run's events.
type Report struct {
	// Command is the command's name, such as "slipway deploy".
	Command string
	// Simulated is true if the command ran in the sandbox.
	Simulated bool
	// Plans is nil if the command computed no plan.
	Plans []plan.StackView
	// Run is the header of the finished run. It is zero if the command did not follow a run to its end.
	Run runlog.Header
	// Detached is the ID of the run that the command has started and not waited for, if any.
	Detached string
	// Rollout is the rollout that the command has followed to its end or to an approval, if any. The report has none of its plans or runs.
	Rollout *views.RolloutDocument
	// Stacks has the result of each stack.
	Stacks []views.Outcome
	// Waited is the time from the start of this CLI command to the end of its run. It is 0 if the command only watched a run that was
	// started elsewhere.
	Waited time.Duration
	// Problems are the errors and warnings other than failed operations.
	Problems diag.Diagnostics
	// Preview is the name of the preview (a group of temporary stacks) that the command works on, if any.
	Preview string
	// Expires is the time at which the preview expires. It is zero if the preview is not deployed.
	Expires time.Time
	// Names has the constructs of the app. It may be nil.
	Names *constructnames.Index

	steps []*step
	byID  map[[2]string]*step
	// reported indexes the problems by stack and logical ID.
	reported map[[2]string][]diag.Diagnostic
}

// step is one operation on a resource or an asset. While the operation is in progress, the embedded Event is the event that started it.
// Afterwards, it is the event that ended it.
type step struct {
	runlog.Event
	began   time.Time
	ended   bool
	retries []runlog.Event
}

// Events implements views.Renderer.
func (r *Report) Events(list []runlog.Event) {
	for _, e := range list {
		switch e.Type {
		case runlog.OpStarted, runlog.AssetStarted:
			r.step(e)
		case runlog.OpRetry:
			s := r.step(e)
			s.retries = append(s.retries, e)
		case runlog.OpDone, runlog.OpFail, runlog.OpSkip, runlog.OpRetain, runlog.AssetPublished, runlog.AssetFailed, runlog.AssetSkipped:
			s := r.step(e)
			s.Event = e
			s.ended = true
		case runlog.Warned:
			same := func(d diag.Diagnostic) bool {
				return strings.Contains(e.Message, d.Summary) && (d.Account == "" || e.Account == "" || d.Account == e.Account)
			}
			// Skip a warning that is already in the report, because a run repeats the warnings of its plan.
			if !slices.ContainsFunc(r.reported[[2]string{e.Stack, e.LogicalID}], same) {
				account := r.stacks().Account(runlog.StackOf(e))
				r.Problem(diag.Diagnostic{Severity: diag.Warning, Code: cmp.Or(
					e.Code, "unclassified",
				), Summary: e.Message, Stack: e.Stack, Account: account, LogicalID: e.LogicalID, Origin: e.Origin})
			}
		}
	}
}

// Tick implements views.Renderer.
func (r *Report) Tick(time.Time) {}

// Finish implements views.Renderer.
func (r *Report) Finish() {}

// Problem adds an error or warning to the report.
func (r *Report) Problem(d diag.Diagnostic) {
	if r.reported == nil {
		r.reported = map[[2]string][]diag.Diagnostic{}
	}
	where := [2]string{d.Stack, d.LogicalID}
	r.Problems, r.reported[where] = append(r.Problems, d), append(r.reported[where], d)
}

// stacks returns the stacks that were planned or have run.
func (r *Report) stacks() *addrs.Set {
	stacks := plan.StackSet(r.Plans)
	for _, o := range r.Stacks {
		stacks.Add(o.Header.Stack)
	}
	return stacks
}

func (r *Report) step(e runlog.Event) *step {
	if r.byID == nil {
		r.byID = map[[2]string]*step{}
	}
	id := [2]string{e.RunID, e.Subject()}
	s := r.byID[id]
	if s == nil {
		s = &step{Event: e, began: e.Time}
		r.byID[id], r.steps = s, append(r.steps, s)
	}
	if began := e.Time.Add(-time.Duration(e.DurationMs) * time.Millisecond); began.Before(s.began) {
		s.began = began
	}
	return s
}

func (s *step) stopped() bool { return s.Type == runlog.OpFail && codes.IsStop(s.Code) }
func (s *step) failed() bool {
	return (s.Type == runlog.OpFail && !s.stopped()) || s.Type == runlog.AssetFailed
}
func (s *step) skipped() bool { return s.Type == runlog.OpSkip || s.Type == runlog.AssetSkipped }

// name returns the operation's display name, such as "create Jobs" or "delete Jobs (rollback)". The name is unique within the stack, and is
// the same in every deploy.
func (s *step) name() string {
	name := views.ActionOf(s.Event) + " " + s.Label(s.LogicalID)
	role := operation.RoleOf(s.Subject())
	if role.Old && !plan.IsNestedCleanup(s.Subject(), s.ResourceType) {
		name += " (replaced)"
	}
	if role.Undo {
		name += " (rollback)"
	}
	return views.Clean(name)
}

// messageOf returns an event's error text, or its message if it has no error.
func messageOf(e runlog.Event) string {
	if e.Error != nil {
		return views.ErrorText(e.Error)
	}
	return views.Clean(e.Message)
}

// run describes one execution of a command such as deploy: its summary (the Header) and its resource operations (steps).
type run struct {
	runlog.Header
	steps []*step
	// label is the display name of the run's stack. It is unique within the report.
	label string
}

// runs returns the command's top-level run first, followed by the child run of each stack.
func (r *Report) runs() []run {
	if r.Run.RunID == "" {
		return nil
	}
	of := map[string][]*step{}
	for _, s := range r.steps {
		of[s.RunID] = append(of[s.RunID], s)
	}
	stacks := r.stacks()
	list := []run{{r.Run, of[r.Run.RunID], r.Run.Stack.Name}}
	for _, o := range r.Stacks {
		if o.Header.RunID != r.Run.RunID {
			list = append(list, run{o.Header, of[o.Header.RunID], stacks.Label(o.Header.Stack)})
		}
	}
	return list
}

func (r run) name() string { return views.Clean(texts.JoinNonEmpty(" ", string(r.Command), r.label)) }

func (r run) began() time.Time { return cmp.Or(r.StartedAt, r.CreatedAt) }

// resultText describes the run's result and the cause of any failure.
func (r run) resultText() string {
	f := cmp.Or(r.Failure, &runlog.Failure{})
	return views.Clean(texts.JoinNonEmpty(": ", string(standing.OfRun(r.Header, false)), f.Summary, f.Detail))
}

// waitAdvice says how to wait for the run's unstable resources. It is empty for a rollback, which has no such flag.
func (r run) waitAdvice() string {
	if r.Command != runlog.CommandDeploy {
		return ""
	}
	return "To wait for it, pass --full-wait."
}

// findings returns all problems: failed operations in chronological order, then other errors, then warnings.
func (r *Report) findings() (list diag.Diagnostics) {
	failed := slices.DeleteFunc(slices.Clone(r.steps), func(s *step) bool { return !s.failed() })
	slices.SortStableFunc(failed, func(a, b *step) int { return a.Time.Compare(b.Time) })
	stacks := r.stacks()
	for _, s := range failed {
		list = append(list, diag.Diagnostic{
			Severity: diag.Error, Code: "operation_failed", Summary: s.name() + " failed", Detail: messageOf(s.Event),
			Stack: s.Stack, Account: stacks.Account(runlog.StackOf(s.Event)), LogicalID: s.LogicalID, Origin: s.Origin,
		})
	}
	if r.Run.Cancelled() {
		list = append(list, diag.Diagnostic{Severity: diag.Warning, Code: codes.Cancelled, Summary: r.Run.Failure.Summary, Detail: r.Run.Failure.Detail})
	}
	list = append(list, r.Problems...)
	for _, run := range r.runs() {
		for _, u := range run.Unstable {
			list = append(list, diag.Diagnostic{
				Severity: diag.Warning, Code: "not_stable", Summary: u.Label(u.LogicalID) + " is not stable yet", Next: run.waitAdvice(),
				Stack: u.Stack, Account: stacks.Account(run.Stack), LogicalID: u.LogicalID, Origin: u.Origin,
			})
		}
	}
	slices.SortStableFunc(list, func(a, b diag.Diagnostic) int { return cmp.Compare(a.Severity, b.Severity) })
	return collections.Map(list, r.constructs().Diagnostic)
}

// constructs returns the constructs of the app and of the plans.
func (r *Report) constructs() *constructnames.Index {
	names := cmp.Or(r.Names, &constructnames.Index{})
	names.AddPlans(r.Plans)
	return names
}

// sourceIn returns the file and line in the checkout that define a resource, or empty strings if they are unknown.
func sourceIn(o construct.Origin, checkout fs.FS) (file, line string) {
	source := o.SourceIn(checkout)
	if colon := strings.LastIndexByte(source, ':'); colon > 0 && fs.ValidPath(source[:colon]) {
		return source[:colon], source[colon+1:]
	}
	return "", ""
}
