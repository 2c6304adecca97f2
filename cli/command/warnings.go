package command

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// shownWarnings records the warnings that a command has shown, so that it shows each one once. A warning of the planning comes with the
// plan, again as an event of the deployment and of the stack's run, and in their headers. A later one, such as a failure to delete an old
// resource, is only in the header of its run.
//
// The key is a message. The value has the IDs of the runs for which it was shown, and "" if it was shown for the whole deployment.
type shownWarnings map[string][]string

// addPlanned records warnings that were shown with the plan.
func (s shownWarnings) addPlanned(list diag.Diagnostics) {
	for _, d := range list {
		s[d.Error()] = []string{""}
	}
}

// repeats records a warning, and reports whether it has been shown. account is that of the run's stack.
func (s shownWarnings) repeats(runID, root, account, message string) bool {
	earlier := s[message]
	if runID == root {
		s[message] = []string{""}
		return len(earlier) > 0
	}
	// A deployment adds the account to the location if several of its stacks have the same name.
	withAccount := strings.Replace(message, ": ", " "+diag.Diagnostic{Account: account}.Where()+": ", 1)
	if slices.Contains(earlier, runID) || slices.Contains(earlier, "") || slices.Contains(s[withAccount], "") {
		return true
	}
	s[message] = append(earlier, runID)
	return false
}

// repeatedEvent is repeats for an event. It is false for the warning of an operation, because several may have the same one.
func (s shownWarnings) repeatedEvent(e runlog.Event) bool {
	return e.Type == runlog.Warned && s.repeats(e.RunID, e.Root, e.Account, e.Message) && e.Action == ""
}

// unseen returns the errors of a run, and those of its warnings that have not been shown yet.
func (s shownWarnings) unseen(h runlog.Header, list diag.Diagnostics) diag.Diagnostics {
	return slices.DeleteFunc(slices.Clone(list), func(d diag.Diagnostic) bool {
		return d.Severity == diag.Warning && s.repeats(h.RunID, h.Root, h.Stack.Account, d.Error())
	})
}

// others returns the warnings of a deploy and its stacks that have not been shown yet.
func (s shownWarnings) others(root runlog.Header, outcomes []views.Outcome) (list diag.Diagnostics) {
	names := views.StacksOf(outcomes)
	add := func(h runlog.Header) {
		list = append(list, inAccount(s.unseen(h, onlyWarnings(h.Diagnostics)), names.Account(h.Stack))...)
	}
	for _, o := range outcomes {
		add(o.Header)
	}
	add(root)
	return mergeMadeUp(list)
}

// warningsOf returns each warning of a command once, whether or not it was shown: those of its plan, of its stacks and of its deployment.
func warningsOf(planned diag.Diagnostics, root runlog.Header, outcomes []views.Outcome) diag.Diagnostics {
	listed := shownWarnings{}
	listed.addPlanned(planned)
	return slices.Concat(onlyWarnings(planned), listed.others(root, outcomes))
}

// mergeMadeUp gives a stack and its nested stacks one warning of each kind about the values that the sandbox has made up. Some libraries
// have a nested stack for each table. The warning has a line for each of the first stacks.
func mergeMadeUp(list diag.Diagnostics) (merged diag.Diagnostics) {
	const maxLines = 3
	type key struct{ account, stack, summary string }
	keyOf := func(d diag.Diagnostic) key { return key{d.Account, state.OutermostStack(d.Stack), d.Summary} }
	alike := map[key]diag.Diagnostics{}
	for _, d := range list {
		if d.Code == codes.ValueMadeUp {
			alike[keyOf(d)] = append(alike[keyOf(d)], d)
		}
	}
	seen := map[key]bool{}
	for _, d := range list {
		k := keyOf(d)
		if all := alike[k]; len(all) > 1 {
			if seen[k] {
				continue
			}
			seen[k] = true
			var lines []string
			for _, one := range all[:min(len(all), maxLines)] {
				lines = append(lines, one.Stack+": "+one.Detail)
			}
			if len(all) > maxLines {
				lines = append(lines, "and likewise in "+texts.Plural(len(all)-maxLines, "other stack"))
			}
			d.Stack = k.stack
			d.Detail = strings.Join(lines, "\n")
		}
		merged = append(merged, d)
	}
	return merged
}

func onlyWarnings(list diag.Diagnostics) diag.Diagnostics {
	return slices.DeleteFunc(slices.Clone(list), func(d diag.Diagnostic) bool { return d.Severity != diag.Warning })
}
