package command

import (
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// advise ends the report of a run that has failed or was cancelled with what can be done now.
func (env *environment) advise(root runlog.Header, outcomes []views.Outcome) {
	if !root.Cancelled() {
		if root.Result != runlog.ResultSucceeded {
			env.streams.Notice("The cause, and what to do: `slipway diagnose %s%s`", root.RunID, env.place)
		}
		return
	}
	var stacks []runlog.Header
	for _, o := range outcomes {
		stacks = append(stacks, o.Header)
	}
	env.streams.Notice("Stopped: %s. What it has done is saved, and nothing was undone.", root.Failure.Summary)
	for _, way := range waysOn(root, stacks, env.place) {
		env.streams.Notice("%s", way)
	}
}

// waysOn says how to go on from a cancelled run, and back where there is a way: a stack that was deployed to its end has no journal.
func waysOn(root runlog.Header, stacks []runlog.Header, place string) []string {
	ways := []string{"To go on, run the same `slipway " + string(root.Command) + "` again: it does nothing twice."}
	changed := func(c runlog.Counts) bool { return c.Created+c.Updated+c.Replaced > 0 }
	names, whole := "", false
	for _, h := range stacks {
		switch {
		case h.Command != runlog.CommandDeploy || !changed(h.Counts) && !changed(h.Nested) || strings.Contains(h.Stack.Name, "~"):
		case h.Cancelled():
			names += " " + forShell(h.Stack.Name)
		case h.Result == runlog.ResultSucceeded:
			whole = true
		}
	}
	if names != "" {
		ways = append(ways, "To go back: `slipway rollback"+names+place+"`")
	}
	if whole {
		ways = append(ways, "A stack that has SUCCEEDED goes back by a deploy of its former version.")
	}
	return ways
}

// placeFlags are those of a command line that say where its runs are, each with a blank before it.
func placeFlags(cmd *cobra.Command) (text string) {
	for _, name := range []string{"local", "local-dir", "direct", "plane", "profile", "region", "role-arn", "state-bucket", "state-prefix"} {
		switch f := cmd.Flags().Lookup(name); {
		case f == nil || !f.Changed:
		case f.NoOptDefVal != "" && f.Value.String() == f.NoOptDefVal:
			text += " --" + name
		default:
			text += " --" + name + "=" + forShell(f.Value.String())
		}
	}
	return text
}

var needsNoQuotes = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// forShell writes text as one word of a POSIX shell.
func forShell(text string) string {
	if needsNoQuotes.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
