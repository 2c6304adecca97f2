package views

import (
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// causesShown limits the causes shown without --verbose, so that the root cause does not scroll off the screen.
const causesShown = 3

// Diagnosis prints why a run failed, starting with the root cause.
func (s *Streams) Diagnosis(r diagnosis.Report) {
	if len(r.Causes) == 0 {
		s.Text("Nothing failed in %s %s: %s.", r.Command, r.RunID, r.Status)
		return
	}
	head := "Root cause: "
	for i, c := range r.Causes {
		if i == causesShown && !s.Verbose {
			s.Text("%d more: --verbose shows all.", len(r.Causes)-i)
			break
		}
		s.diagnosedCause(head, c)
		head = "Also: "
	}
	s.Text("%s %s: %s", r.Command, r.RunID, r.Status)
	for _, line := range r.Aftermath {
		s.Text("%s", line)
	}
}

func (s *Streams) diagnosedCause(head string, c diagnosis.Cause) {
	const labels = 11
	p := s.Out.palette()
	if !s.Verbose {
		stack := addrs.StackRef{Account: c.Account, Name: c.Stack}
		c.Summary = s.Names.Message(stack, c.LogicalID, c.Origin, c.Summary)
		c.Detail = s.Names.Message(stack, c.LogicalID, c.Origin, c.Detail)
	}
	margin := strings.Repeat(" ", labels+2)
	fmt.Fprintln(s.Out, p.red(head)+p.bold(Clean(c.Summary)))
	part := func(label, text string) {
		if text = strings.TrimSpace(CleanLines(text)); text == "" {
			return
		}
		first, rest, _ := strings.Cut(text, "\n")
		s.Out.printWrapped("  "+p.dim(pad(label+":", labels))+first, labels)
		if rest != "" {
			s.Out.printWrapped(margin+strings.ReplaceAll(rest, "\n", "\n"+margin), 0)
		}
	}
	where := texts.JoinNonEmpty("/", c.Stack, c.LogicalID)
	if s.Verbose {
		part("construct", c.ConstructPath)
	} else if c.ConstructPath != "" {
		where = constructnames.Resource(c.Stack, c.LogicalID, c.Origin)
	}
	part("source", c.Source)
	part("where", texts.JoinNonEmpty(" ", where, c.Type, c.Property))
	part("account", c.Account)
	if c.ServiceError != nil {
		part("error", texts.JoinNonEmpty(": ", c.ServiceError.Code, c.ServiceError.Message))
		part("call", c.ServiceError.Call)
		part("request", c.ServiceError.RequestID)
	}
	if c.Attempts > 1 {
		part("attempts", fmt.Sprint(c.Attempts))
	}
	part("requests", strings.Join(collections.Map(c.Requests, func(r requestlog.Request) string { return Clean(r.String()) }), "\n"))
	part("why", s.hint(c.Detail, c.Advised))
	for _, e := range c.Evidence {
		part("from AWS", evidenceText(e))
	}
	part("next", s.hint(c.Advice, c.Advised))
	for _, command := range c.Commands { // Commands are not wrapped, so that they can be copied.
		fmt.Fprintln(s.Out.Writer, margin+p.cyan(Clean(command)))
	}
	fmt.Fprintln(s.Out)
}

func evidenceText(e diagnosis.Evidence) string {
	if e.Problem != "" {
		return e.Title + " is not available: " + e.Problem
	}
	return e.Title + "\n| " + strings.Join(e.Lines, "\n| ")
}

// Evidence prints the logs of a run's failures on standard error. If a log is unavailable, it prints the AWS CLI command that fetches the
// log.
func (s *Streams) Evidence(causes []diagnosis.Cause) {
	for _, c := range causes {
		name := texts.JoinNonEmpty("/", c.Stack, c.LogicalID)
		if c.ConstructPath != "" {
			name = constructnames.Resource(c.Stack, c.LogicalID, c.Origin)
		}
		for _, e := range c.Evidence {
			fmt.Fprintln(s.Err, CleanLines(name+": "+evidenceText(e)))
		}
		if len(c.Evidence) > 0 && c.Evidence[0].Problem != "" {
			fmt.Fprintln(s.Err.Writer, "  "+Clean(c.Commands[0]))
		}
	}
}
