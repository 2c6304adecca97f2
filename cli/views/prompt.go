package views

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
)

// Ask asks a yes-or-no question. It prompts on Err, so that Out contains only data. Only "y" and "yes" mean yes, and end of input means no.
// If ctx ends first, Ask returns its error.
func (s *Streams) Ask(ctx context.Context, question string) (bool, error) {
	line, err := s.ask(ctx, question+" [y/N]", len(question))
	return isYes(line), err
}

func isYes(line string) bool { return strings.EqualFold(line, "y") || strings.EqualFold(line, "yes") }

// Approve is like Ask, but the answer "d" prints the plans as Verbose does, and asks again. The prompt starts with the number of stateful
// resources to be deleted, because the plan may have been redirected to a file or scrolled off the screen.
func (s *Streams) Approve(ctx context.Context, question string, plans []plan.StackView) (bool, error) {
	lost := slices.DeleteFunc(RisksOf(plans).Stateful, func(risk planrisk.DataRisk) bool { return !risk.Deletes || risk.Action == diff.ActionUpdate })
	if len(lost) > 0 {
		question = texts.Plural(len(lost), "stateful resource") + " will be deleted. " + question
	}
	line, err := s.ask(ctx, question+" [y/N] (d: details)", len(question))
	if !strings.EqualFold(line, "d") && !strings.EqualFold(line, "details") {
		return isYes(line), err
	}
	details := s.planPrinter(s.Err, Detail)
	details.verbose = true
	details.plan(plans)
	return s.Ask(ctx, question)
}

// AskText prompts on Err for a line of text. It returns "" at end of input.
func (s *Streams) AskText(ctx context.Context, question string) (string, error) {
	return s.ask(ctx, question, len(question))
}

// ask prints a question and reads a line. bold is the length of the question's prefix that is printed in bold.
func (s *Streams) ask(ctx context.Context, question string, bold int) (string, error) {
	if s.answers == nil {
		s.answers = &answers{}
	}
	// The read begins before the prompt appears, because it may discard what was typed until then.
	answer := s.answers.next(s.In)
	prompt := s.Err.palette().bold(Clean(question[:bold])) + Clean(question[bold:])
	_, _ = fmt.Fprint(s.Err.Writer, wrap(prompt, s.Err.Width()-len(" yes"), 2)+" ") // Leave room for the answer.
	if s.log != nil && s.log.readerClosed.Load() {
		s.answers.withdraw()
		return "", nil // Standard error is a closed pipe, so nobody saw the question.
	}
	if s.Asking != nil {
		defer s.Asking()()
	}
	select {
	case line := <-answer:
		if !strings.HasSuffix(line, "\n") {
			_, _ = fmt.Fprintln(s.Err)
		}
		return strings.TrimSpace(line), nil
	case <-ctx.Done():
		s.answers.withdraw()
		_, _ = fmt.Fprintln(s.Err)
		return "", ctx.Err()
	}
}
