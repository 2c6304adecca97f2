package command

import (
	"strings"

	"github.com/spf13/cobra"
)

// unlisted is the annotation for a released command that still works but is hidden from the help. The annotation's value says what to use
// instead.
const unlisted = "unlisted"

func commandAt(root *cobra.Command, path string) *cobra.Command {
	cmd, _, _ := root.Find(strings.Fields(path))
	return cmd
}

// isListed reports whether the help shows a command.
func isListed(cmd *cobra.Command) bool {
	return cmd.IsAvailableCommand() && cmd.Annotations[unlisted] == ""
}

// unlistSuperseded hides the commands that others have superseded, so that the help lists one command for each purpose.
func unlistSuperseded(root *cobra.Command) {
	cmd := commandAt(root, "state mv")
	cmd.Annotations = merged(cmd.Annotations, map[string]string{unlisted: "Use `slipway refactor --write`."})
}
