package board

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// activities returns what a rollout does in each environment, or how it has ended there. columns are those of its app.
func (r *reader) activities(f followed, columns []*column, newest bool) map[string]Activity {
	found := map[string]Activity{}
	reverts := f.isRevert() || f.summary.Failure != nil
	switch {
	case f.isRevert():
	case f.summary.Failure != nil:
		f.noteFailure(found)
	case !f.summary.Over() && !f.summary.Complete:
		f.noteProgress(found)
	}
	if reverts {
		f.noteReverts(found)
	}

	// An approval and a retry are for the whole step, so a freeze of one of its environments counts for all of them.
	var stacks []addrs.StackRef
	for _, e := range f.Environments {
		if _, has := found[e.Name]; has {
			stacks = append(stacks, e.Stacks...)
		}
	}
	for _, c := range columns {
		if _, has := found[c.name]; has && f.Environments == nil {
			stacks = append(stacks, c.stacks...)
		}
	}

	for name, a := range found {
		a.Origin = Origin{Rollout: f.ID, Version: f.Version, Commit: f.Commit, Subject: f.Subject}
		switch {
		case a.Standing == standing.Refused && eventlog.HasReason(f.summary.Failure, codes.Frozen):
			a.Frozen = r.Freezes.Match(r.Principal, stacks, r.Now) != nil
			if !a.Frozen && newest && f.summary.Over() && r.Now.Sub(f.summary.FinishedAt) < r.RetryTime {
				a = a.advising(diag.Slipway("rollout retry", f.ID))
			}
		case a.Approval != nil && a.Approval.Rollout != "":
			a.Frozen = f.heldBack
		case !reverts: // A revert works during a freeze.
			a.Frozen = r.Freezes.Match(f.Principal(), stacks, r.Now) != nil
		}
		if a.Frozen {
			a.withhold("a freeze holds it back")
		}
		if !reverts && f.isStaleIn(name, columns) {
			a.withhold("a later deploy has made it stale")
		}
		found[name] = a
	}
	return found
}

// isStaleIn reports whether a plain deploy has changed a stack that the rollout has yet to deploy in an environment, after it began.
func (f followed) isStaleIn(environment string, columns []*column) bool {
	own := slices.IndexFunc(f.Environments, func(e eventlog.Environment) bool { return e.Name == environment })
	at := slices.IndexFunc(columns, func(c *column) bool { return c.name == environment })
	if own < 0 || at < 0 {
		return false
	}

	return slices.ContainsFunc(columns[at].deployed, func(s deployed.Stack) bool {
		if s.Record == nil || !slices.Contains(f.Environments[own].Stacks, s.StackRef) {
			return false
		}

		newest := s.Record.Newest()
		reached := slices.ContainsFunc(s.Record.Deploys(), func(d deployed.Source) bool { return d.Rollout == f.ID })
		return !reached && newest != nil && newest.Rollout == "" && newest.Revert == nil && newest.Time.After(f.summary.StartedAt)
	})
}

// steps returns the steps that the rollout's first event lists.
func (f followed) steps() []rollout.Data { return f.events[0].Steps }

// environmentsAt returns the environments that a step or a stage concerns. If it names none, they are those of the deploy that it checks,
// or else those of the next one.
func (f followed) environmentsAt(at rollout.Data) []string {
	if at.Environment != "" {
		return []string{at.Environment}
	}

	var before rollout.Data
	approved := false
	for _, step := range f.steps() {
		order := slices.Compare(step.Position, at.Position)
		switch {
		case step.Environment == "":
			approved = approved || (order < 0 && step.StepType == spec.ApprovalType)
		case order < 0:
			before = step
			approved = false
		case order > 0 && !approved && follows(at, before, step):
			return environmentsOf(before.Environment)
		default:
			return environmentsOf(step.Environment)
		}
	}
	return environmentsOf(before.Environment)
}

// follows reports whether a step without an environment belongs to the step before it, rather than to the next one that has one.
func follows(at, before, next rollout.Data) bool {
	inStageOf := func(other rollout.Data) bool { return at.Stage != "" && at.Stage == other.Stage }
	switch {
	case before.Environment == "" || at.StepType == "" || at.StepType == spec.ApprovalType:
		return false
	case at.StepType == spec.WaitType:
		return inStageOf(before)
	}
	return inStageOf(before) || !inStageOf(next)
}

// position returns the stage or step that has started last.
func (f followed) position() rollout.Data {
	for _, e := range slices.Backward(f.events) {
		if e.Type == rollout.StepStarted || e.Type == rollout.StageStarted {
			return e.Data
		}
	}
	return rollout.Data{}
}

// noteProgress adds the environments of the step that an open rollout is at.
func (f followed) noteProgress(found map[string]Activity) {
	at := f.position()
	if f.summary.Approval != nil {
		at = *f.summary.Approval
	}

	for _, name := range f.environmentsAt(at) {
		a, held := f.held(name, "")
		i := slices.IndexFunc(f.runs, func(run currentRun) bool { return run.environment == name })
		running := i >= 0 && !f.runs[i].waits
		switch {
		case held:
		case at.StepType == spec.DeployType && running:
			a = Activity{Standing: standing.Running, Text: "is deploying"}
		case at.StepType == spec.DeployType:
			a = Activity{Standing: standing.Waiting, Text: "waits to deploy"}
		case at.StepType == rollout.StacksSteps+"bake":
			a = Activity{Standing: standing.Running, Text: "is baking"}
		case at.StepType == spec.WaitType || at.StepType == "":
			a = Activity{Standing: standing.Waiting, Text: "waits"}
		default:
			a = Activity{Standing: standing.Running, Text: "is at the step " + lastWord(at.StepType)}
		}
		found[name] = a
	}
}

// held reports whether an open rollout goes on in an environment only if somebody acts, and returns that activity. subject begins its text.
func (f followed) held(environment, subject string) (Activity, bool) {
	approve := func(p standing.Pending) Activity {
		return Activity{Standing: standing.NeedsApproval, Text: subject + "waits for an approval", Approval: &p}.advising(p.Command())
	}

	switch {
	case f.summary.Status == eventlog.Expired:
		return Activity{Standing: standing.Expired, Text: subject + "was not approved in time"}, true
	case f.summary.Paused:
		return Activity{Standing: standing.Paused, Text: subject + "is paused"}.advising(diag.Slipway("runs watch", f.ID)), true
	case f.summary.Status == eventlog.Waiting:
		return approve(standing.Pending{Rollout: f.ID, Until: f.summary.ApprovalUntil}), true
	}

	for _, run := range f.runs {
		if run.environment == environment && run.approval != nil {
			return approve(*run.approval), true
		}
	}
	return Activity{}, false
}

// noteFailure adds the environments in which a rollout has failed. If a step has several environments, it may have succeeded in the others.
func (f followed) noteFailure(found map[string]Activity) {
	failure := *f.summary.Failure
	if eventlog.HasReason(&failure, codes.Superseded) { // The newer rollout is on the board.
		return
	}

	for _, e := range f.events {
		_, has := found[e.Data.Environment]
		if e.Type == rollout.ServiceFailed && slices.Equal(e.Data.Position, failure.Position) && !has {
			found[e.Data.Environment] = f.failedFor(cmp.Or(e.Data.Reason, failure.Reason))
		}
	}
	if len(found) > 0 {
		return
	}
	for _, name := range f.environmentsAt(failure) {
		found[name] = f.failedFor(failure.Reason)
	}
}

// failedFor returns the line of a step that has failed for a reason.
func (f followed) failedFor(reason string) Activity {
	a := Activity{Standing: eventlog.StandingOfReason(reason)}
	if failure := f.summary.Failure; failure != nil && reason == failure.Reason { // `slipway rollout revert` has no steps.
		a.Standing = eventlog.StandingOfFailure(f.summary)
	}

	switch {
	case lastWord(reason) == codes.Frozen:
		a.Text = "was refused by a freeze"
	case a.Standing == standing.Refused && lastWord(reason) != codes.NotAllowed:
		a.Text = "was refused"
	case a.Standing == standing.Refused:
		a.Text = "was refused by a rule"
	case a.Standing == standing.Expired:
		a.Text = "was not approved in time"
	case a.Standing == standing.Failed:
		a.Text = "has failed"
	default:
		a.Text = "was " + strings.ToLower(string(a.Standing))
	}
	return a
}

// noteReverts adds the environments that a rollout reverts, either after its failure or because it was started for that.
func (f followed) noteReverts(found map[string]Activity) {
	subject := "has failed, and its revert "
	var pending []string
	if f.isRevert() {
		subject = "a revert "
		for _, e := range f.Environments {
			pending = append(pending, e.Name)
		}
	}

	for _, e := range f.events {
		name := e.Data.Environment
		plansRevert := e.Type == eventlog.Planned && len(e.Data.Position) == 0
		switch {
		case e.Type == eventlog.RevertStarted || plansRevert:
			pending = append(pending, name)
		case e.Type == eventlog.RevertSucceeded || e.Type == eventlog.RevertFailed:
			pending = slices.DeleteFunc(pending, func(other string) bool { return other == name })
		}

		switch {
		case e.Type == eventlog.RevertFailed && lastWord(e.Data.Reason) == codes.RevertNotApproved:
			found[name] = Activity{Standing: standing.Rejected, Text: subject + "was not approved"}
		case e.Type == eventlog.RevertFailed:
			a := f.failedFor(e.Data.Reason)
			a.Text = subject + a.Text
			found[name] = a
		case e.Type == eventlog.RevertSucceeded && !f.isRevert():
			found[name] = Activity{Standing: standing.Failed, Text: "has failed, and was reverted"}
		}
	}
	if f.summary.Over() {
		return
	}

	for _, name := range pending {
		a, held := f.held(name, subject)
		if !held {
			a = Activity{Standing: standing.Running, Text: subject + "is running"}
		}
		found[name] = a
	}
}

func lastWord(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }
