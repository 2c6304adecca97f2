package views

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// MigrationCheckDocument is the result of migrate --check.
type MigrationCheckDocument struct {
	// Release is the version of Slipway.
	Release string               `json:"release"`
	Stacks  []tasks.CheckedStack `json:"stacks"`
}

// MigrationCheck prints the resources and findings of each stack, and then the verdicts.
func (s *Streams) MigrationCheck(checked []tasks.CheckedStack) {
	for _, stack := range checked {
		s.Text("Stack %s", stack.Stack)
		var rows [][]string
		names := map[string]string{}
		for _, r := range stack.Resources {
			if !s.Verbose {
				names[r.Resource] = r.Name
			}
			skipped := strings.Join(r.NotCompared, ", ")
			if !r.Read && r.Route != "nested" {
				skipped = "all"
			}
			rows = append(rows, []string{cmp.Or(names[r.Resource], r.Resource), r.Type, r.Route, skipped})
		}
		if len(rows) > 0 {
			s.table([]string{"resource", "type", "route", "not compared"}, rows)
		}
		s.Text("Compared %s, %s and %s.", texts.Plural(stack.Compared.Refs, "physical ID"), texts.Plural(stack.Compared.Outputs, "output"), texts.Plural(stack.Compared.Properties, "property value"))
		for _, f := range stack.Findings {
			f.Resource = cmp.Or(names[f.Resource], f.Resource)
			s.checkFinding(f)
		}
		fmt.Fprintln(s.Out)
	}
	for _, stack := range checked {
		next := nextStep(stack)
		s.Text("%s: %s. %s", stack.Stack, stack.Verdict, s.hint(next.Plain, next.Advised))
	}
	s.Text("Nothing was changed. The check does not test creates, updates or deletes.")
}

func (s *Streams) checkFinding(f tasks.CheckFinding) {
	s.Text("%s", texts.JoinNonEmpty(": ", f.Kind, texts.JoinNonEmpty(" ", f.Resource, f.Path), f.Summary))
	value := func(v any) string {
		text, err := jsonvalue.Encode(v, "")
		if v == nil || err != nil {
			return "(none)"
		}
		return strings.TrimSpace(string(text))
	}
	if f.Slipway != nil || f.Actual != nil {
		s.Text("  Slipway: %s", value(f.Slipway))
		s.Text("  AWS:     %s", value(f.Actual))
	}
	if f.Next != "" {
		s.Text("  next: %s", s.hint(f.Next, f.Advised))
	}
}

func nextStep(stack tasks.CheckedStack) diag.Text {
	switch stack.Verdict {
	case tasks.VerdictBlocked:
		return diag.Say("A migration or a later deploy would be refused. Resolve the findings above, or report them with --share FILE.")
	case tasks.VerdictDiffers:
		return diag.Say("Each difference is either drift or Slipway's mistake. Run `cdk drift`, and report what it does not show with --share FILE.")
	case tasks.VerdictIncomplete:
		return diag.Say("A part could not be checked. Resolve the `unchecked` findings, and check again.")
	}
	command := diag.Say("run ", tasks.MigrateCommand(stack), ". Without a CDK app, pass its template file with --app.")
	if slices.ContainsFunc(stack.Findings, func(f tasks.CheckFinding) bool { return f.Kind == tasks.FoundStep }) {
		return diag.Say("Take the `prepare` steps, and then ", command)
	}
	return diag.Say("To migrate it, ", command)
}
