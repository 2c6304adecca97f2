package board

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// activities returns what a rollout does in each environment, or how it has ended there. columns are those of its app.
func (r *reader) activities(f followed, columns []eventlog.Environment, newest bool) map[string]Activity {
	found := map[string]Activity{}
	reverts := isRevert(f.Entry) || f.summary.Failure != nil
	switch {
	case isRevert(f.Entry):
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
	for _, e := range slices.Concat(f.Environments, columns) {
		if _, has := found[e.Name]; has {
			stacks = append(stacks, e.Stacks...)
		}
	}

	for name, a := range found {
		a.Rollout = f.ID
		a.Version = f.Version
		a.Commit = f.Commit
		a.Subject = f.Subject
		switch {
		case a.State == Refused && eventlog.HasReason(f.summary.Failure, codes.Frozen):
			a.Frozen = r.Freezes.Match(r.Principal, stacks, r.Now) != nil
			if newest && f.summary.Over() && r.Now.Sub(f.summary.FinishedAt) < r.RetryTime {
				a.Next = "slipway rollout retry " + f.ID
			}
		case !reverts: // A revert works during a freeze.
			a.Frozen = r.Freezes.Match(f.Principal(), stacks, r.Now) != nil
		}
		if a.Frozen {
			a.Next = ""
		}
		found[name] = a
	}
	return found
}

// steps returns the steps that the rollout's first event lists.
func (f followed) steps() []rollout.Data { return f.events[0].Steps }

// environmentsAt returns the environments that a step or a stage concerns. If it names none, they are those of the next step that does. A
// step that waits or checks after a deploy belongs to that deploy, if they are in one stage.
func (f followed) environmentsAt(at rollout.Data) []string {
	if at.Environment != "" {
		return []string{at.Environment}
	}

	var before rollout.Data
	for _, step := range f.steps() {
		order := slices.Compare(step.Position, at.Position)
		followsDeploy := before.Stage != "" && before.Stage == at.Stage && at.StepType != "" && at.StepType != spec.ApprovalType
		switch {
		case step.Environment == "":
		case order < 0:
			before = step
		case order > 0 && followsDeploy:
			return environmentsOf(before.Environment)
		default:
			return environmentsOf(step.Environment)
		}
	}
	return environmentsOf(before.Environment)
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
		i := slices.IndexFunc(f.runs, func(run eventlog.RunWait) bool { return run.Environment == name })
		running := i >= 0 && f.runs[i].For == ""
		switch {
		case held:
		case at.StepType == spec.DeployType && running:
			a = Activity{State: Deploying, Text: "is deploying"}
		case at.StepType == spec.DeployType:
			a = Activity{State: Waiting, Text: "waits to deploy"}
		case at.StepType == rollout.StacksSteps+"bake":
			a = Activity{State: Baking, Text: "is baking"}
		case at.StepType == spec.WaitType || at.StepType == "":
			a = Activity{State: Waiting, Text: "waits"}
		default:
			a = Activity{State: Deploying, Text: "is at the step " + lastWord(at.StepType)}
		}
		found[name] = a
	}
}

// held reports whether an open rollout goes on in an environment only if somebody acts, and returns that activity. subject begins its text.
func (f followed) held(environment, subject string) (Activity, bool) {
	approve := func(id string) Activity {
		return Activity{State: NeedsApproval, Text: subject + "waits for an approval", Next: "slipway runs approve " + id}
	}

	switch {
	case f.summary.Status == eventlog.Expired:
		return Activity{State: Failed, Text: subject + "was not approved in time"}, true
	case f.summary.Status == eventlog.Waiting:
		return approve(f.ID), true
	case f.summary.Paused:
		return Activity{State: Paused, Text: subject + "is paused", Next: "slipway runs watch " + f.ID}, true
	}

	for _, run := range f.runs {
		if run.Environment == environment && run.For == runlog.ForApproval {
			return approve(run.RunID), true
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
			found[e.Data.Environment] = ending(cmp.Or(e.Data.Reason, failure.Reason))
		}
	}
	if len(found) > 0 {
		return
	}
	for _, name := range f.environmentsAt(failure) {
		found[name] = ending(failure.Reason)
	}
}

func ending(reason string) Activity {
	switch lastWord(reason) {
	case codes.Frozen:
		return Activity{State: Refused, Text: "was refused by a freeze"}
	case codes.NotAllowed:
		return Activity{State: Refused, Text: "was refused by a rule"}
	case announce.ReasonRejected:
		return Activity{State: Rejected, Text: "was rejected"}
	case announce.ReasonCancelled:
		return Activity{State: Cancelled, Text: "was cancelled"}
	}
	return Activity{State: Failed, Text: "has failed"}
}

// noteReverts adds the environments that a rollout reverts, either after its failure or because it was started for that.
func (f followed) noteReverts(found map[string]Activity) {
	subject := "has failed, and its revert "
	var pending []string
	if isRevert(f.Entry) {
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
			found[name] = Activity{State: Failed, Text: subject + "was not approved"}
		case e.Type == eventlog.RevertFailed:
			found[name] = Activity{State: Failed, Text: subject + "has failed"}
		case e.Type == eventlog.RevertSucceeded && !isRevert(f.Entry):
			found[name] = Activity{State: Reverted, Text: "has failed, and was reverted"}
		}
	}
	if f.summary.Over() {
		return
	}

	for _, name := range pending {
		a, held := f.held(name, subject)
		if !held {
			a = Activity{State: Reverting, Text: subject + "is running"}
		}
		found[name] = a
	}
}

func lastWord(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }
