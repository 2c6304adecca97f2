package command

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// onlyCreates reports whether the remaining resources of a report are all new, and no stack outside the app may have their predecessors.
func onlyCreates(r tasks.EditReport) bool {
	mayBeKept := func(left tasks.Remaining) bool { return left.Action == tasks.Drop || left.Move != "" }
	return len(r.OtherStacks) == 0 && !slices.ContainsFunc(r.Remaining, mayBeKept)
}

// printRemaining prints the stateful resources that a deploy would still drop or create, and the commands that would keep them. complete
// adds the user's flags to those commands, which are never wrapped.
func printRemaining(w io.Writer, r tasks.EditReport, complete func(diag.Command) diag.Command) {
	if len(r.Remaining) == 0 {
		return
	}
	say := func(parts ...any) { _, _ = fmt.Fprintln(w, views.Clean(diag.Say(parts...).Complete(complete).Plain)) }
	say("A deploy would still drop or create these stateful resources:")
	var moves []string
	unpaired := map[string]bool{}
	for _, left := range r.Remaining {
		say("  " + texts.JoinNonEmpty("  ", fmt.Sprintf("%-6s", left.Action), cmp.Or(left.Path, left.Address), left.Type, left.PhysicalID))
		move := cmp.Or(left.MoveByPath, left.Move)
		if left.Move == "" {
			unpaired[left.Action] = true
		} else if !slices.Contains(moves, move) {
			moves = append(moves, move)
		}
	}
	if len(moves) > 0 {
		say("If each of these pairs is one resource, keep it with ", diag.Slipway("refactor").Option("--move", moves...), ".")
	}
	if unpaired[tasks.Drop] && unpaired[tasks.Create] {
		say("To keep a dropped resource in place of a new one of its type, add --move DROPPED=NEW with the addresses above.")
	}
	for _, name := range r.OtherStacks {
		say("Stack ", name, " has stateful resources too, but is not in the app. If they have moved, run ",
			diag.Slipway("refactor").Option("--additional-stack-name", name), ".")
	}
}
