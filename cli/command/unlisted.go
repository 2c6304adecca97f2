package command

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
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

// mergeCommands hides commands that duplicate others, so that the help lists one command for each purpose.
func mergeCommands(root *cobra.Command) {
	unlist := func(path, instead string) *cobra.Command {
		cmd := commandAt(root, path)
		cmd.Annotations = merged(cmd.Annotations, map[string]string{unlisted: "Use `slipway " + instead + "`."})
		return cmd
	}
	unlist("runs cancel", "cancel")
	unlist("state mv", "refactor --write")
	for _, verb := range []string{"show", "watch", "approve", "reject"} {
		acceptRolloutIDs(commandAt(root, "runs "+verb), unlist("rollout "+verb, "runs "+verb))
	}
	acceptRolloutIDs(commandAt(root, "cancel"), unlist("rollout cancel", "cancel"))
}

// acceptRolloutIDs makes cmd accept a rollout ID as well as a run ID. If cmd is given a rollout ID, it runs forRollouts instead. The flags
// of forRollouts are added to cmd for that purpose.
func acceptRolloutIDs(cmd, forRollouts *cobra.Command) {
	cmd.Use += "|ROLLOUT"
	var borrowed []*pflag.Flag
	forRollouts.Flags().VisitAll(func(f *pflag.Flag) {
		if cmd.Flags().Lookup(f.Name) == nil {
			own := *f
			own.Usage = "for a rollout: " + f.Usage
			cmd.Flags().AddFlag(&own)
			borrowed = append(borrowed, &own)
		}
	})
	forRuns := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if !spec.ValidID(args[0]) {
			if i := slices.IndexFunc(borrowed, func(f *pflag.Flag) bool { return f.Changed }); i >= 0 {
				return usage(fmt.Sprintf("--%s is for a rollout, and %s is not the ID of one", borrowed[i].Name, args[0]), "`slipway rollout list` shows the IDs.")
			}
			return forRuns(cmd, args)
		}
		cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
			switch theirs := forRollouts.Flags().Lookup(f.Name); {
			case !f.Changed || err != nil:
			case theirs != nil:
				err = theirs.Value.Set(f.Value.String())
			case f.Name != "yes": // Ignore --yes, because rejecting a rollout never prompts.
				err = usage("--"+f.Name+" can't be used for a rollout", "`slipway runs show "+args[0]+"` shows the rollout and its plans.")
			}
		})
		if err != nil {
			return err
		}
		return forRollouts.RunE(cmd, args)
	}
}
