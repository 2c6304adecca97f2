package views

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan"
)

// Ask puts a yes-or-no question to the person at the terminal, on Err so that Out stays data. Anything but
// "y" or "yes" is no; so is the end of the input. When ctx ends first its error is returned.
func (s *Streams) Ask(ctx context.Context, question string) (bool, error) {
	line, err := s.ask(ctx, question+" [y/N]", len(question))
	return isYes(line), err
}

func isYes(line string) bool { return strings.EqualFold(line, "y") || strings.EqualFold(line, "yes") }

// Approve is Ask about plans: "d" shows them with all values, and asks again. The question starts with the number of
// stateful resources that are deleted, because the plan may have gone to a file or scrolled away.
func (s *Streams) Approve(ctx context.Context, question string, plans []plan.StackView) (bool, error) {
	if lost := RisksOf(plans).losses(); len(lost) > 0 {
		question = plural(len(lost), "stateful resource") + " will be deleted. " + question
	}
	line, err := s.ask(ctx, question+" [y/N] (d: details)", len(question))
	if !strings.EqualFold(line, "d") && !strings.EqualFold(line, "details") {
		return isYes(line), err
	}
	s.Plan(s.Err, plans, Detail)
	return s.Ask(ctx, question)
}

// AskText asks for a line of text, as Ask does; the end of the input is an empty one.
func (s *Streams) AskText(ctx context.Context, question string) (string, error) {
	return s.ask(ctx, question, len(question))
}

// ask shows a question, its first bytes in bold, and reads a line.
func (s *Streams) ask(ctx context.Context, question string, bold int) (string, error) {
	_, _ = fmt.Fprint(s.Err, s.Err.palette().bold(Clean(question[:bold]))+Clean(question[bold:])+" ")
	if s.log != nil && s.log.gone.Load() {
		return "", nil // nobody has seen the question
	}
	if s.Asking != nil {
		defer s.Asking()()
	}
	answer := make(chan string, 1)
	// The read can't be interrupted; when ctx ends the process is about to end as well.
	go func() {
		line, _ := bufio.NewReader(s.In).ReadString('\n')
		answer <- line
	}()
	select {
	case line := <-answer:
		if !strings.HasSuffix(line, "\n") {
			_, _ = fmt.Fprintln(s.Err)
		}
		return strings.TrimSpace(line), nil
	case <-ctx.Done():
		_, _ = fmt.Fprintln(s.Err)
		return "", ctx.Err()
	}
}
