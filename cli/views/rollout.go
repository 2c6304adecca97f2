package views

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// RolloutDocument is a rollout with its events.
type RolloutDocument struct {
	eventlog.Summary
	// Standing is the status that people see. Unlike status, it says why the rollout has ended, or what it waits for.
	Standing standing.Standing `json:"standing"`
	// Pending is the approval that the rollout or one of its runs waits for.
	Pending *standing.Pending `json:"pending,omitempty"`
	// Actions says why the caller can't approve or reject that now.
	Actions standing.Actions `json:"actions,omitzero"`
	// Reverts lists the finished reverts. A revert restores an earlier version of one environment.
	Reverts []eventlog.Revert `json:"reverts,omitempty"`
	// Plans are the plans that are awaiting approval. In the output of the approve command, they are the plans that were just approved.
	Plans []spec.Plan `json:"plans,omitempty"`
	// Message is what the rollout's caller has said with --message. It is set together with the plans.
	Message string `json:"message,omitempty"`
	// Reverted lists the environments that were returned to an earlier version while the rollout was waiting for approval. It includes only
	// environments that the rollout deploys before the approval step.
	Reverted []string         `json:"reverted,omitempty"`
	Events   []eventlog.Event `json:"events"`
	// Simulated is true in the sandbox.
	Simulated bool `json:"simulated,omitempty"`
	// CannotRetry takes the place of the advice to retry a failed rollout. RetryChecked is false if that could not be asked for.
	CannotRetry  *diag.Diagnostic `json:"-"`
	RetryChecked bool             `json:"-"`
}

// advised returns the commands of the rollout's events. Its failure and its reverts repeat the messages of those.
func (r *RolloutDocument) advised() (all diag.Advised) {
	for _, e := range r.Events {
		all = all.And(e.Advised)
	}
	return all
}

// AlarmDocument is the JSON form of a simulated CloudWatch alarm, with the alarm state that the user has set.
type AlarmDocument struct {
	Account string `json:"account"`
	Region  string `json:"region"`
	Name    string `json:"name"`
	State   string `json:"state"`
}

// NewRolloutDocument returns the document for a running rollout, without any events yet.
func NewRolloutDocument(id string) *RolloutDocument {
	return &RolloutDocument{Summary: eventlog.Summary{ID: id, Status: eventlog.Running}, Events: []eventlog.Event{}}
}

func (s *Streams) rolloutTable(list []eventlog.Listed) {
	if len(list) == 0 {
		s.Notice("There are no rollouts.")
		return
	}
	var rows [][]string
	for _, r := range list {
		at := cmp.Or(r.Failure, r.Approval, r.Service, r.Step, r.Stage, &rollout.Data{})
		where := stepDisplayName(*at)
		stacks := cmp.Or(texts.FirstFew(r.Stacks, maxListedStacks), "-")
		rows = append(rows, []string{r.ID, r.Flow, stacks, cmp.Or(r.Requester, r.Caller), formatTime(r.StartedAt), string(eventlog.StandingOf(r.Summary)), where})
	}
	s.table([]string{"rollout", "flow", "stacks", "by", "started", "status", "at"}, rows, "started", "status")
}

// maxListedStacks limits how many stacks a line of the list of rollouts names.
const maxListedStacks = 2

// Versions prints which version of the app the rollouts have deployed to each environment.
func (s *Streams) Versions(list []versions.Deployed, asJSON bool) error {
	if asJSON {
		return WriteJSON(s.Out, list)
	}
	if len(list) == 0 {
		s.Notice("No rollout has deployed a version yet.")
		return nil
	}
	var rows [][]string
	for _, d := range list {
		previous := ""
		since := ""
		if len(d.Earlier) > 0 {
			previous = d.Earlier[0]
		}
		if !d.Since.IsZero() {
			since = formatTime(d.Since)
		}
		rows = append(rows, []string{d.Environment, d.Account, d.Region, d.Version, shortCommit(d.Commit), d.Status, since, previous, strings.Join(d.Stacks, ", ")})
	}
	s.table([]string{"environment", "account", "region", "version", "commit", "status", "since", "previous", "stacks"}, rows, "version", "status")
	var noted []string
	for _, d := range list {
		if len(d.Reverted) > 0 && !slices.Contains(noted, d.Environment) {
			noted = append(noted, d.Environment)
			s.Notice("%s was reverted from %s. %s returns to such a version with --to.", d.Environment, strings.Join(d.Reverted, ", "),
				diag.Slipway("rollout revert", d.Environment))
		}
	}
	return nil
}

func shortCommit(commit string) string {
	hash, dirty := strings.CutSuffix(commit, "-dirty")
	hash = hash[:min(len(hash), 8)]
	if dirty {
		hash += "-dirty"
	}
	return hash
}

// RolloutPlans prints a rollout's plans that are awaiting approval, each with its warnings.
func (s *Streams) RolloutPlans(r *RolloutDocument) {
	if r.Message != "" {
		s.Text("")
		s.Text("Message: %s", Clean(claimedMessage(r.Message)))
	}
	for _, p := range r.Plans {
		title := stepDisplayName(p.Step)
		if p.Version != "" {
			title = "revert of " + p.Step.Environment + " to version " + p.Version
		} else if p.Step.Environment == p.Step.Stage {
			title += " in " + p.Step.Environment
		}
		s.Text("")
		s.Out.printWrapped(s.Out.palette().bold("Plan for "+Clean(title)), 2)
		printCommits(s.Out, p.Running, p.Commit, p.Subject)
		if p.SourceURL != "" {
			s.Text("Source %s", audit.Claimed(p.SourceURL))
		}
		// The plan's stack headings normally name the accounts and regions. A plan that failed or is withheld is not printed, so list the
		// accounts and regions here.
		if p.Error != "" || p.Withheld {
			for _, at := range p.Locations {
				s.Text("Account %s, region %s", at.Account, at.Region)
			}
		}
		warnings := slices.Clone(p.Warnings)
		switch {
		case p.Error != "" && p.Version != "":
			warnings = append(warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: "plan_failed", Summary: "this revert can't be planned, and will fail", Detail: p.Error, Advised: p.Advised,
			})
		case p.Error != "":
			warnings = append(warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: "plan_unknown", Summary: "the changes of this step are not known yet", Detail: p.Error, Advised: p.Advised,
				Next: "If you approve, the rollout plans the step when it gets there, and fails if that plan deletes or replaces anything.",
			})
		case p.Withheld:
			s.Text("%s. The admission policy lets you neither plan nor approve these stacks, so the details are not shown.", p.Summary)
		default:
			s.Plan(s.Out, p.Stacks, Detail)
		}
		for _, why := range p.Stale {
			warnings = append(warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: "plan_blocked", Summary: "this step will fail even if it is approved", Detail: why, Advised: p.Advised,
			})
		}
		s.Diagnostics(warnings)
	}
	if len(r.Plans) > 0 {
		s.Text("")
	}
	for _, sentence := range r.Reverted {
		s.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: codes.RevertDiffers, Summary: strings.TrimSuffix(sentence, "."),
			Next: "An approval has to confirm that, in a terminal or with --allow-stale. Otherwise the rollout fails as stale.",
		}})
	}
}

// Rollout prints a rollout's events and its status.
func (s *Streams) Rollout(r *RolloutDocument, asJSON bool) error {
	if !asJSON {
		s.rolloutEvents(s.Out, r, 0, false)
	}
	return s.RolloutResult(r, asJSON)
}

// RolloutProgress prints a rollout's new events. The shown argument is the number of events that were already printed.
func (s *Streams) RolloutProgress(r *RolloutDocument, shown int) {
	s.rolloutEvents(s.Err, r, shown, s.Quiet)
}

func (s *Streams) rolloutEvents(to Stream, r *RolloutDocument, shown int, quiet bool) {
	for i, e := range r.Events[shown:] {
		if e.Type == eventlog.Ended || quiet && e.Type != rollout.ApprovalRequested && e.Type != eventlog.Warned {
			continue
		}
		what := eventTitle(r.Summary, e)
		e = withoutRepeatedError(e, r.Events[:shown+i])
		paint := to.palette().dim
		switch {
		case strings.HasSuffix(what, "failed"), strings.HasSuffix(what, "refused"):
			paint = to.palette().red
		case strings.HasSuffix(what, "succeeded"):
			paint = to.palette().green
		case e.Type == rollout.ApprovalRequested || e.Type == eventlog.Warned:
			paint = to.palette().yellow
		}
		to.printWrapped(strings.TrimSpace(e.Time.Local().Format(time.TimeOnly)+"  "+pad(paint(Clean(what)), 20)+Clean(s.hint(rolloutEvent(r.ID, e), e.Advised))), 10)
		if e.Type == rollout.ApprovalRequested && r.Approval != nil && r.Approval.Reply == e.Data.Reply {
			s.adviseOnRequest(r)
		}
	}
}

// rolloutEvent returns the details of a rollout event, which are printed after the event's type.
func rolloutEvent(id string, e eventlog.Event) string {
	switch e.Type {
	case eventlog.Started:
		if e.Version != "" && e.Version != id {
			return id + ", " + e.Message + ", version " + e.Version + " again, by " + e.By
		}
		return id + ", " + e.Message + ", by " + e.By
	case eventlog.RunStarted:
		return texts.JoinNonEmpty(" in ", e.Run, e.Data.Environment)
	case eventlog.RevertStarted, eventlog.RevertSucceeded, eventlog.RevertFailed:
		return texts.JoinNonEmpty(": ", e.Data.Environment+" to version "+e.Version, e.Data.Error)
	case eventlog.PolicyDecided:
		return texts.JoinNonEmpty(": ", texts.JoinNonEmpty(" ", lastWord(e.Trigger), cmp.Or(e.Data.Stage, e.Data.Environment)), decided(e.Result)+" by "+e.By, e.Message)
	case eventlog.ApprovalDecided:
		return texts.JoinNonEmpty(": ", texts.JoinNonEmpty(" by ", e.Result, e.By), e.Message)
	}
	return texts.JoinNonEmpty(": ", stepDisplayName(e.Data), e.Message, cmp.Or(e.Data.Error, e.Data.Reason))
}

// stepDisplayName returns the name of the part of a rollout that an event concerns. The full form is "STAGE / STEP in ENVIRONMENT /
// SERVICE", where a service is a stack. Empty parts are left out.
func stepDisplayName(d rollout.Data) string {
	if d.Environment == d.Stage {
		d.Environment = ""
	}
	return texts.JoinNonEmpty(" / ", d.Stage, texts.JoinNonEmpty(" in ", lastWord(d.StepType), d.Environment), d.Service)
}

func lastWord(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

// RolloutResult prints a rollout's status, and the cause if it failed.
func (s *Streams) RolloutResult(r *RolloutDocument, asJSON bool) error {
	// If `slipway rollout revert` has failed, r.Failure only repeats the error of one environment. The text output prints each
	// environment's error below, so skip r.Failure there.
	ofRevert := r.Version == "" && len(r.Reverts) > 0
	switch {
	case eventlog.HasReason(r.Failure, codes.Superseded):
		s.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: codes.Superseded, Summary: "the rollout was superseded", Detail: r.Failure.Error, Advised: r.advised(),
		}}.WithNext("It keeps what it has deployed. ", diag.Slipway("rollout list"), " shows the newer rollout."))
	case r.Failure != nil && (asJSON || !ofRevert):
		s.Diagnostics(diag.Diagnostics{s.flowDiagnostic("rollout_failed", failureTitle(r.Summary), *r.Failure).Advising(r.advised())})
	}
	if asJSON {
		return s.RolloutJSON(r)
	}
	s.RolloutPlans(r)
	reverted := true
	for _, revert := range r.Reverts {
		if revert.Error == "" {
			verb := " is back at version "
			if revert.LacksStacks {
				verb = " has returned only in part to version "
			}
			version := texts.JoinNonEmpty(", of commit ", revert.Version, shortCommit(revert.Commit))
			s.Text("%s", texts.JoinNonEmpty(" ", revert.Subject()+verb+version+".", revert.Note))
			continue
		}
		reverted = false
		again := diag.Slipway("rollout revert", revert.Environment).Option("--to", revert.Version)
		s.Diagnostics(diag.Diagnostics{{
			Severity: diag.Error, Code: "revert_failed", Summary: revert.Subject() + " has not returned to version " + revert.Version, Detail: revert.Error,
			Advised: r.advised(),
		}}.WithNext(diag.Join(" ", diag.Say(revert.Note), diag.Say("To try again, run ", again, "."))))
	}
	if eventlog.StandingOf(r.Summary) == standing.Cancelled && lastWord(r.Failure.StepType) == "deploy" {
		s.Notice("The cancelled deploy may have updated a stack in part. %s rolls that back, and %s returns all stacks.",
			diag.Slipway("rollback", "STACK"), diag.Slipway("rollout revert", "ENVIRONMENT"))
	}
	if reverted && r.CanBeRetried() {
		s.adviseOnRetry(r)
	}
	s.Text("Rollout %s: %s", r.ID, r.statusSentence())
	return nil
}

// adviseOnRetry prints the command that retries a failed rollout, or why that would be in vain.
func (s *Streams) adviseOnRetry(r *RolloutDocument) {
	switch {
	case r.CannotRetry == nil && !r.RetryChecked && eventlog.HasReason(r.Failure, "stale"): // Most of these stay stale.
	case r.CannotRetry == nil:
		s.Notice("%s runs the failed stage again. %s shows which version is where.", diag.Slipway("rollout retry", r.ID), diag.Slipway("rollout list"))
	case !strings.Contains(r.Failure.Error, r.CannotRetry.Detail):
		why := *r.CannotRetry
		why.Severity = diag.Warning
		s.Diagnostics(diag.Diagnostics{why})
	}
}

// CanBeRetried reports whether a failed rollout is worth retrying. Its first step must have started, and its error must be one that might
// not occur again.
func (r *RolloutDocument) CanBeRetried() bool {
	return r.Over() && r.Version != "" && r.Failure != nil && !slices.Contains([]string{codes.Superseded, "alarm_not_found", "output_not_found"}, lastWord(r.Failure.Reason)) &&
		!eventlog.NeedsNewRollout(r.Events) &&
		slices.ContainsFunc(r.Events, func(e eventlog.Event) bool { return e.Type == rollout.StepStarted })
}

// decided returns the past participle for an approval decision, such as "approved".
func decided(result string) string {
	if result == "approve" || result == "reject" {
		return strings.TrimSuffix(result, "e") + "ed"
	}
	return result
}
