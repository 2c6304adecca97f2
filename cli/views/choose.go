package views

import (
	"context"
	"fmt"
	"strconv"
	"strings"
)

// Answer is a possible answer to a question of Choose.
type Answer struct{ Name, Text string }

// Choose lists the choices on Err, and asks until the user types the number or the name of one. No choice is the default: an empty line or
// the end of input returns the zero Answer.
func (s *Streams) Choose(ctx context.Context, question string, choices []Answer) (Answer, error) {
	width := 0
	for _, c := range choices {
		width = max(width, len(c.Name))
	}
	for i, c := range choices {
		s.Notice("  %d  %-*s  %s", i+1, width, c.Name, c.Text)
	}
	for {
		line, err := s.ask(ctx, fmt.Sprintf("%s [1-%d]", question, len(choices)), len(question))
		if err != nil || line == "" {
			return Answer{}, err
		}
		for i, c := range choices {
			if line == strconv.Itoa(i+1) || strings.EqualFold(line, c.Name) {
				return c, nil
			}
		}
		s.Notice("Type a number from 1 to %d, or press Enter to stop.", len(choices))
	}
}
