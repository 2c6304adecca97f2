package advice

import (
	"slices"
	"strings"
	"testing"
)

func TestFollowJudgesTheAdvice(t *testing.T) {
	failure := func(next string) Outcome { return Outcome{1, "Error: it has failed\n  next:  " + next + "\n"} }
	for name, c := range map[string]struct {
		next      string
		ran       []string
		complaint string
	}{
		"a way of two commands":      {"Run `slipway a 'b c'` and `slipway fix`. Or run `slipway lose`.", []string{"a,b c", "fix"}, ""},
		"a step for a person":        {"Edit the app. Then run `slipway fix`.", []string{"edit", "fix"}, ""},
		"an alternative to an edit":  {"Edit the app, or run `slipway lose`.", []string{"edit", "edit", "edit"}, "more than 3 commands"},
		"a circle":                   {"Run `slipway a`.", []string{"a"}, "more than 3 commands"},
		"no advice":                  {"Run `slipway diagnose`.", nil, "no way out"},
		"a command that fails":       {"Run `slipway fail`.", []string{"fail"}, "exits with 1"},
		"a loss":                     {"Run `slipway lose` and `slipway fix`.", []string{"lose", "fix"}, "lost the store orders"},
		"a command that needs edits": {"Run `slipway fix a|b`.", nil, "can't be typed"},
	} {
		t.Run(name, func(t *testing.T) {
			var ran []string
			u := User{
				Run: func(args ...string) (o Outcome) {
					ran = append(ran, strings.Join(args, ","))
					if args[0] == "fail" {
						o.Code = 1
					}
					return o
				},
				Deploy: func() Outcome {
					if slices.Contains(ran, "fix") {
						return Outcome{}
					}
					return failure(c.next)
				},
				Stores: func() []string {
					if slices.Contains(ran, "lose") {
						return nil
					}
					return []string{"orders"}
				},
				Acts: map[string]func(){"Edit the app": func() { ran = append(ran, "edit") }},
			}
			err := u.Follow(failure(c.next))
			if (err == nil) != (c.complaint == "") || (err != nil && !strings.Contains(err.Error(), c.complaint)) || !slices.Equal(ran, c.ran) {
				t.Errorf("got %v after %q, want %q after %q", err, ran, c.complaint, c.ran)
			}
		})
	}
}
