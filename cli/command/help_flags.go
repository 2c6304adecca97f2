package command

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// everydayHeading is the first heading of flags in the help of a command that everydayFlags names.
const everydayHeading = "Everyday flags"

// everydayFlags has the flags with which a command's help begins. A command with few flags needs no entry.
var everydayFlags = map[string][]string{
	"deploy":   {"all", "context", "dry-run", "exclusively", "outputs-file", "parameters", "require-approval", "verbose", "yes"},
	"watch":    {"all", "context", "exclusively", "no-logs", "parameters", "verbose"},
	"diff":     {"all", "context", "exclusively", "fail", "fail-on", "parameters", "security-only", "verbose"},
	"plan":     {"all", "context", "exclusively", "out", "parameters", "policy"},
	"rehearse": {"all", "context", "fail-at", "parameters", "print-policy"},
	"destroy":  {"all", "context", "dry-run", "exclusively", "yes"},

	"rollout run": {"approval-timeout", "context", "detach", "environments", "message", "parameters", "until-approval"},
}

// referenceFlags are the flags that only the manual's reference lists, because something else has superseded them, or because they exist
// for users of cdk, cdkd or an earlier release. A key is "--NAME" for every command that has the flag, or "COMMAND --NAME".
//
// An entry changes only the help. In contrast, a flag that is defined with the function hidden is also left out of the commands that borrow
// the flags of deploy.
var referenceFlags = []string{
	// These are superseded.
	"deploy --watch", "deploy --no-logs", "watch --watch", "watch --detach", "watch --plan", "diff --recursive",
	"import --migrate-from-cloudformation", "import --abort", "import --cfn-stack-name", "refactor --override-file",
	"bootstrap --bucket-only",
	// This one is cdk's.
	"--no-previous-parameters",
	// These are cdkd's.
	"--recreate-via-cc-api", "--recreate-via-sdk-provider", "--no-cfn-fallback", "--state-prefix", "events --cdkd",
	// This one is for the state of earlier releases.
	"--state-account",
}

// commandName returns a command's name as a user types it after "slipway", such as "state list".
func commandName(cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath(), "slipway ")
}

// inHelp reports whether a command's help shows one of its flags.
func inHelp(cmd *cobra.Command, f *pflag.Flag) bool {
	name := "--" + f.Name
	return !f.Hidden && !slices.Contains(referenceFlags, name) && !slices.Contains(referenceFlags, commandName(cmd)+" "+name)
}

// headingOf returns the heading under which a command's help shows a flag, or "" if the flag has none.
func headingOf(cmd *cobra.Command, f *pflag.Flag) string {
	if slices.Contains(everydayFlags[commandName(cmd)], f.Name) {
		return everydayHeading
	}
	if group := f.Annotations[flagGroup]; len(group) > 0 {
		return group[0]
	}
	return ""
}
