package command

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

// sandboxEntries converts the sandbox's resources to their output format.
func sandboxEntries(list []sandbox.Resource) []views.SandboxEntry {
	entries := []views.SandboxEntry{}
	for _, r := range list {
		e := views.SandboxEntry{Identifier: r.Identifier, Type: r.Type, Account: r.Account, Region: r.Region, Properties: r.Properties}
		if e.Properties == nil {
			e.Properties = map[string]any{}
		}
		entries = append(entries, e)
	}
	return entries
}

func newSandbox(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "sandbox",
		Short: "Inspect or reset the simulated AWS of --local",
		Long:  "Sandbox shows the resources of the simulated AWS that --local deploys to, as AWS would return them.\nFor Slipway's own view of a stack, use \"slipway state show\".",
		Example: `  slipway sandbox list
  slipway sandbox show AWS::SQS::Queue my-queue
  slipway sandbox reset --yes`,
	}
	subcommandsOnly(cmd)
	cmd.AddCommand(newSandboxList(inv), newSandboxShow(inv), newSandboxSetAlarm(inv), newSandboxReset(inv))
	return cmd
}

// connectToSandbox opens the sandbox, even if --local was not given.
func connectToSandbox(ctx context.Context, inv *invocation) (*backend, error) {
	g := *inv.global
	g.Local = true
	if err := g.check(inv.Getenv); err != nil {
		return nil, err
	}
	return inv.connectWith(ctx, g)
}

// The output of these commands in the sandbox could be mistaken for a result in AWS. That of listings is data, which scripts read.
var (
	resultCommands = []string{
		"diff", "plan", "deploy", "watch", "destroy", "revert", "rollback", "publish-assets", "drift", "import", "orphan", "refactor", "scrub", "diagnose", "gc",
		"runs show", "runs watch", "runs approve", "state mv", "state rm", "state push", "state restore", "rollout run", "rollout retry", "rollout revert",
	}
	listingCommands = []string{"outputs", "events", "runs list", "state list", "state show", "rollout list"}
)

// saySimulated ends the text that a command prints in the sandbox. A JSON document has a key instead.
func (b *backend) saySimulated() {
	command := commandName(b.cmd)
	listing := slices.Contains(listingCommands, command) && b.Streams.Out.Terminal
	if !b.json && !b.Streams.Quiet && (listing || slices.Contains(resultCommands, command)) {
		b.Streams.SaySimulated()
	}
}
