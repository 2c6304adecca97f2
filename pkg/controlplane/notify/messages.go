package notify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/schedule"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Anybody can be subscribed to the topic, so a message has only names and counts. It leaves out errors too, because AWS's errors can quote values.

const (
	// maxSubject is SNS's limit for a subject, which must also be one line (https://docs.aws.amazon.com/sns/latest/api/API_Publish.html).
	maxSubject = 99
	// maxListed limits how many stacks or environments a message lists.
	maxListed = 20
	// maxLine limits the characters of a line.
	maxLine = 3000
)

const refusedByFreeze = "was refused by a freeze"

// message is what people get from the topic.
type message struct {
	Subject string `json:"subject,omitempty"`
	Text    string `json:"text,omitempty"`
}

// foundDrift reports whether an event is the end of a scheduled drift check that has found drift.
func foundDrift(e runlog.Event) bool {
	return e.Type == runlog.RunFinished && e.Audit != nil && e.Audit.Principal == run.Schedule && e.Counts != nil && e.Counts.Drifted > 0
}

// awaitingReview returns the stacks that still need an approval. asked is zero if the request could not be read.
func awaitingReview(e runlog.Event, asked approval.Request) []addrs.StackRef {
	if stacks := asked.Unreviewed(); len(stacks) > 0 {
		return stacks
	}
	return stacksOf(e)
}

func (n *Notifier) approvalMessage(e runlog.Event, asked approval.Request) message {
	stacks := awaitingReview(e, asked)
	lines := slices.Concat([]string{"Run " + e.RunID + " waits for approval.", ""}, describe(e, stacks), planLines(asked, stacks), reviewLines(asked.Reviews))
	return n.compose(titleOf(e, stacks)+" needs approval", append(lines, "Reason: "+e.Message, n.inBrowser(e.RunID, "--allow-actions")),
		"To read the plan and decide, run:", diag.Slipway("runs approve", e.RunID))
}

// planLines returns the counts and the risks of the plans of some stacks.
func planLines(asked approval.Request, stacks []addrs.StackRef) []string {
	among := collections.Set(stacks)
	plans := slices.DeleteFunc(slices.Clone(asked.Plans), func(v plan.StackView) bool {
		return !among[addrs.StackRef{Account: v.Account, Region: v.Region, Name: state.OutermostStack(v.Stack)}]
	})
	if len(plans) == 0 {
		return nil
	}
	risks := planrisk.Of(plans)
	var found []string
	add := func(what string, count int) {
		if count > 0 {
			found = append(found, fmt.Sprintf("%s (%d)", what, count))
		}
	}
	add("changes of reverted stacks", len(risks.Held))
	add("data at risk", len(risks.Stateful))
	add("destructive changes", len(risks.Destructive))
	add("IAM and security group changes", risks.Broadened)
	add("copies of CloudFormation stacks", len(risks.Duplicates))
	add("new stacks in the place of others", len(risks.Successors))
	add("stacks not compared", len(risks.NotCompared))
	add("warnings", len(planview.ShownBy(plans).Others(asked.Warnings)))
	return []string{"Changes: " + plancheck.Summary(plans), "Risks: " + cmp.Or(strings.Join(found, ", "), "none found")}
}

// reviewLines leaves out the comments, which may have any text.
func reviewLines(reviews []runlog.Review) []string {
	return shorten(collections.Map(reviews, func(r runlog.Review) string {
		if r.Approved {
			return "Approved by: " + withName(audit.Reviewer(r), r.Name)
		}
		return "Rejected by: " + withName(audit.Reviewer(r), r.Name)
	}))
}

func (n *Notifier) failureMessage(e runlog.Event) message {
	ending := "has failed"
	switch {
	case e.Failure.HasCode(codes.Rejected):
		ending = "was rejected"
	case e.Failure.HasCode(codes.ApprovalExpired):
		ending = "was not approved in time"
	case e.Failure.HasCode(codes.Frozen):
		ending = refusedByFreeze
	}
	stacks := stacksOf(e)
	lines := slices.Concat([]string{"Run " + e.RunID + " " + ending + ".", ""}, describe(e, stacks), reviewLines(e.Audit.Reviews), freezeLines(e.Failure))
	return n.compose(titleOf(e, stacks)+" "+ending, append(lines, n.inBrowser(e.RunID)), "To see why, run:", diag.Slipway("runs show", e.RunID))
}

// freezeLines names the freeze that has refused a run, if any. Unlike other errors, this one can't quote a value: it has only the names of
// stacks, a time, and the reason that an administrator has written for all callers.
func freezeLines(f *runlog.Failure) []string {
	if !f.HasCode(codes.Frozen) {
		return nil
	}
	return []string{"Freeze: " + texts.JoinNonEmpty(": ", f.Summary, f.Detail)}
}

// freezeMessage quotes the audit record, in which the control plane has described the order.
func (n *Notifier) freezeMessage(e runlog.Event) message {
	lines := []string{withName(audit.Requester(e.Audit), e.Audit.Name) + " " + e.Audit.Message, ""}
	return n.compose("a freeze has changed", lines, "To see the freezes of your stacks, run:", diag.Slipway("rollout list"))
}

// driftMessage is for a scheduled check, which has one stack.
func (n *Notifier) driftMessage(e runlog.Event) message {
	stacks := stacksOf(e)
	lines := slices.Concat([]string{"The scheduled check " + e.RunID + " has found drift.", ""}, stackLines(stacks))
	lines = append(lines, fmt.Sprintf("Drifted resources: %d", e.Counts.Drifted), n.inBrowser(e.RunID))
	s := cmp.Or(stacks...)
	return n.compose("stack "+s.Name+" has drifted", lines, "To see the differences, run:",
		diag.Slipway("drift").On(s))
}

// outcomeMessage is for the end of a rollout, or of the revert of one environment.
func (n *Notifier) outcomeMessage(o announce.Outcome) message {
	ending := "has failed"
	switch {
	case o.Result == string(runlog.ResultSucceeded):
		ending = "has succeeded"
	case o.Reason == announce.ReasonSuperseded:
		ending = "was superseded"
	case o.Result == string(runlog.ResultPartial):
		ending = "has succeeded in part"
	case o.Reason == announce.ReasonCancelled:
		ending = "was cancelled"
	case o.Reason == announce.ReasonRejected:
		ending = "was rejected"
	case o.Reason == codes.Frozen:
		ending = refusedByFreeze
	}
	subject := "rollout " + o.Rollout + " " + ending
	lines := []string{"Rollout " + o.Rollout + " " + ending + ".", ""}
	if o.RevertedTo != "" {
		subject = "revert of " + o.Environment + " " + ending
		lines[0] = "The revert of " + o.Environment + " to version " + o.RevertedTo + " " + ending + "."
		lines = append(lines, "Rollout: "+o.Rollout)
	}
	for _, fact := range [][2]string{
		{"Requested by", o.Caller}, {"Commit", o.Commit}, {"Stage", o.Stage}, {"Environment", o.Environment}, {"Reason", o.Reason},
	} {
		if fact[1] != "" {
			lines = append(lines, fact[0]+": "+fact[1])
		}
	}
	return n.compose(subject, append(lines, n.inBrowser(o.Rollout)), "To see its events, run:", diag.Slipway("runs show", o.Rollout))
}

func (n *Notifier) rolloutMessage(notice announce.Notice) message {
	lines := []string{"Rollout " + notice.Rollout + " waits for approval.", "", "Requested by: " + notice.Caller, fmt.Sprintf("Reason: %q", notice.Message)}
	lines = append(lines, shorten(collections.Map(notice.Plans, func(p announce.NoticePlan) string {
		return "Environment " + p.Environment + ": " + p.Summary
	}))...)
	if !notice.Until.IsZero() {
		lines = append(lines, "Expires: "+notice.Until.UTC().Format(time.RFC3339))
	}
	lines = append(lines, n.inBrowser(notice.Rollout, "--allow-actions"))
	return n.compose("rollout "+notice.Rollout+" needs approval", lines, "To read the plans and decide, run:", diag.Slipway("runs approve", notice.Rollout))
}

func (n *Notifier) previewMessage(p schedule.Expiring) message {
	lines := []string{"Preview " + p.Preview + " expires at " + p.Expires.UTC().Format(time.RFC3339) + ", and is then destroyed with its data.", ""}
	return n.compose("preview "+p.Preview+" is about to expire", append(lines, stackLines(p.Stacks)...),
		"To keep it, deploy it again from its app:", diag.Slipway("deploy").On(p.Stacks[:min(len(p.Stacks), maxListed)]...).Option("--preview", p.Preview))
}

// inBrowser returns the line that says how a caller opens a run or a rollout in the console.
func (n *Notifier) inBrowser(id string, flags ...string) string {
	return "In a browser: " + n.onThisPlane(diag.Slipway("console", id).Flags(flags...))
}

// onThisPlane adds the flags that select this control plane to a command.
func (n *Notifier) onThisPlane(command diag.Command) string {
	return command.Option("--plane", n.planeName()).Option("--plane-region", n.Machine.Region).Line()
}

func (n *Notifier) planeName() string {
	return strings.TrimSuffix(strings.Split(n.Machine.Resource+":", ":")[1], "-run")
}

// compose returns a message that ends with a command for this control plane. A caller's text can't begin a line of its own.
func (n *Notifier) compose(subject string, lines []string, purpose string, command diag.Command) message {
	lines = append(lines, fmt.Sprintf("Control plane: %s in account %s, %s", n.planeName(), n.Machine.AccountID, n.Machine.Region),
		"", purpose, "", "    "+n.onThisPlane(command))
	for i, line := range lines {
		lines[i] = texts.Fit(state.Printable(line), maxLine)
	}
	subject = strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, "Slipway: "+subject)
	if len(subject) > maxSubject { // The end says what has happened.
		subject = subject[:maxSubject-30] + "..." + subject[len(subject)-27:]
	}
	return message{Subject: subject, Text: strings.Join(lines, "\n") + "\n"}
}

// titleOf returns a phrase such as "deploy of web and 2 more".
func titleOf(e runlog.Event, stacks []addrs.StackRef) string {
	command := audit.CommandName(e.Command, e.Audit)
	if audit.Revert(e.Audit) != "" {
		command = "revert"
	}
	switch len(stacks) {
	case 0:
		return command
	case 1:
		return fmt.Sprintf("%s of %s", command, stacks[0].Name)
	default:
		return fmt.Sprintf("%s of %s and %d more", command, stacks[0].Name, len(stacks)-1)
	}
}

func stacksOf(e runlog.Event) []addrs.StackRef {
	if e.Stack != "" {
		return []addrs.StackRef{{Account: e.Account, Region: e.Region, Name: e.Stack}}
	}
	if e.Audit == nil {
		return nil
	}
	return collections.Map(e.Audit.Stacks, func(s runlog.AuditedStack) addrs.StackRef { return s.StackRef })
}

// describe returns the lines that say who has requested what.
func describe(e runlog.Event, stacks []addrs.StackRef) []string {
	lines := append([]string{"Command: " + audit.CommandName(e.Command, e.Audit)}, stackLines(stacks)...)
	a := e.Audit
	if a == nil {
		return lines
	}
	lines = append(lines, "Requested by: "+withName(audit.Requester(a), a.Name))
	if a.Rollout != "" {
		lines = append(lines, "Rollout: "+a.Rollout)
	}
	if a.Revert != nil {
		lines = append(lines, "Revert: "+audit.Revert(a))
	}
	if a.Commit != "" {
		lines = append(lines, "Commit: "+a.Commit)
	}
	if strings.HasPrefix(a.SourceURL, "https://") { // A mail program or a chat would make any address a link.
		lines = append(lines, "Source: "+audit.Claimed(a.SourceURL))
	}
	return lines
}

// withName adds the name that a principal has given itself.
func withName(principal, name string) string {
	if name == "" {
		return principal
	}
	return fmt.Sprintf("%s (%q)", principal, name)
}

func stackLines(stacks []addrs.StackRef) []string {
	return shorten(collections.Map(stacks, func(s addrs.StackRef) string {
		return fmt.Sprintf("Stack: %s in account %s, %s", s.Name, s.Account, s.Region)
	}))
}

func shorten(lines []string) []string {
	if len(lines) <= maxListed {
		return lines
	}
	return append(lines[:maxListed], fmt.Sprintf("and %d more", len(lines)-maxListed))
}
