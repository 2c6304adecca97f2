package views

import (
	"fmt"
	"io"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// printCommits prints the commits that the stacks of a request run, and the one that it deploys, which may be empty.
func printCommits(w io.Writer, running []approval.Running, commit, subject string) {
	if len(running) == 0 && commit == "" {
		return
	}

	_, _ = fmt.Fprintln(w, "Commits, as their callers claim:")
	for _, r := range running {
		what := r.Note
		if r.Commit != "" && r.Note != "" {
			what = "(" + r.Note + ")"
		}
		where := ""
		if len(running) > 1 {
			where = "in " + stackNames(r.Stacks)
		}

		// A caller's text comes last, so that it can't pass for a note.
		printFact(w, "runs now", texts.JoinNonEmpty(": ", texts.JoinNonEmpty(" ", shortCommit(r.Commit), what, where), r.Subject))
	}
	printFact(w, "requested", texts.JoinNonEmpty(": ", shortCommit(commit), subject))

	printed := map[string]bool{}
	for _, r := range running {
		if !printed[r.CompareURL] {
			printed[r.CompareURL] = true
			printFact(w, "compare", r.CompareURL)
		}
	}
}

// claimedMessage returns a requester's message with the note that nobody has verified it, or "" if there is none.
func claimedMessage(message string) string {
	if message == "" {
		return ""
	}
	return message + " (the caller's claim)"
}

// printFact prints a labelled value as one line of plain text, unless it is empty.
func printFact(w io.Writer, label, value string) {
	if value != "" {
		_, _ = fmt.Fprintf(w, "  %-13s %s\n", label, Clean(value))
	}
}
