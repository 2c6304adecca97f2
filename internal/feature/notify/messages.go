package notify

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/core/audit"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/internal/feature/schedule"
	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Anybody can be subscribed to the topic, so a message has only names. It leaves out errors too, because AWS's errors can quote values.

const (
	// maxSubject is SNS's limit for a subject, which must also be one line (https://docs.aws.amazon.com/sns/latest/api/API_Publish.html).
	maxSubject = 99
	// maxListed limits how many stacks or environments a message lists.
	maxListed = 20
	// maxLine limits the characters of a line.
	maxLine = 3000
)

// message is what people get from the topic.
type message struct {
	Subject string `json:"subject,omitempty"`
	Text    string `json:"text,omitempty"`
}

// failedUnfollowed reports whether an event is the failure of a run that no command was waiting for.
func failedUnfollowed(e runlog.Event) bool {
	a := e.Audit
	if e.Type != runlog.RunFinished || e.Result != runlog.ResultFailed || e.Failure.Cancelled() || e.RunID != e.Root || a == nil {
		return false
	}
	return a.Principal == run.Schedule || strings.HasPrefix(a.Principal, layout.InboxPrefix) || a.Rollout != "" || slices.Contains(a.Options, audit.Detach)
}

func (n *Notifier) approvalMessage(e runlog.Event) message {
	return n.compose(titleOf(e)+" needs approval",
		slices.Concat([]string{"Run " + e.RunID + " waits for approval.", ""}, describe(e), []string{"Reason: " + e.Message}),
		"To read the plan and decide, run:", "slipway runs approve "+e.RunID)
}

func (n *Notifier) failureMessage(e runlog.Event) message {
	return n.compose(titleOf(e)+" has failed", append([]string{"Run " + e.RunID + " has failed.", ""}, describe(e)...),
		"To see why, run:", "slipway runs show "+e.RunID)
}

func (n *Notifier) rolloutMessage(notice spec.Notice) message {
	lines := []string{"Rollout " + notice.Rollout + " waits for approval.", "", "Requested by: " + notice.Caller, fmt.Sprintf("Reason: %q", notice.Message)}
	lines = append(lines, shorten(collections.Map(notice.Plans, func(p spec.NoticePlan) string {
		return "Environment " + p.Environment + ": " + p.Summary
	}))...)
	if !notice.Until.IsZero() {
		lines = append(lines, "Expires: "+notice.Until.UTC().Format(time.RFC3339))
	}
	return n.compose("rollout "+notice.Rollout+" needs approval", lines, "To read the plans and decide, run:", notice.Command)
}

func (n *Notifier) previewMessage(p schedule.Expiring) message {
	lines := []string{"Preview " + p.Preview + " expires at " + p.Expires.UTC().Format(time.RFC3339) + ", and is then destroyed with its data.", ""}
	return n.compose("preview "+p.Preview+" is about to expire", append(lines, stackLines(p.Stacks)...),
		"To keep it, deploy it again from its app:", "slipway deploy --all --preview "+p.Preview)
}

// compose returns a message that ends with a command for this control plane. A caller's text can't begin a line of its own.
func (n *Notifier) compose(subject string, lines []string, purpose, command string) message {
	plane := strings.TrimSuffix(strings.Split(n.Machine.Resource+":", ":")[1], "-run")
	lines = append(lines, fmt.Sprintf("Control plane: %s in account %s, %s", plane, n.Machine.AccountID, n.Machine.Region),
		"", purpose, "", fmt.Sprintf("    %s --plane %s --plane-region %s", command, plane, n.Machine.Region))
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
func titleOf(e runlog.Event) string {
	switch stacks := stacksOf(e); len(stacks) {
	case 0:
		return string(e.Command)
	case 1:
		return fmt.Sprintf("%s of %s", e.Command, stacks[0].Name)
	default:
		return fmt.Sprintf("%s of %s and %d more", e.Command, stacks[0].Name, len(stacks)-1)
	}
}

func stacksOf(e runlog.Event) []runlog.StackRef {
	if e.Stack != "" {
		return []runlog.StackRef{{Account: e.Account, Region: e.Region, Name: e.Stack}}
	}
	if e.Audit == nil {
		return nil
	}
	return collections.Map(e.Audit.Stacks, func(s runlog.AuditedStack) runlog.StackRef { return s.StackRef })
}

// describe returns the lines that say who has requested what.
func describe(e runlog.Event) []string {
	lines := append([]string{"Command: " + string(e.Command)}, stackLines(stacksOf(e))...)
	a := e.Audit
	if a == nil {
		return lines
	}
	requester := "Requested by: " + a.Principal
	if a.Name != "" {
		requester += fmt.Sprintf(" (%q)", a.Name)
	}
	lines = append(lines, requester)
	if a.Rollout != "" {
		lines = append(lines, "Rollout: "+a.Rollout)
	}
	if a.Commit != "" {
		lines = append(lines, "Commit: "+a.Commit)
	}
	return lines
}

func stackLines(stacks []runlog.StackRef) []string {
	return shorten(collections.Map(stacks, func(s runlog.StackRef) string {
		return fmt.Sprintf("Stack: %s in account %s, %s", s.Name, s.Account, s.Region)
	}))
}

func shorten(lines []string) []string {
	if len(lines) <= maxListed {
		return lines
	}
	return append(lines[:maxListed], fmt.Sprintf("and %d more", len(lines)-maxListed))
}
