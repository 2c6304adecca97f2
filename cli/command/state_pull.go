package command

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/tasks"
)

func newStatePull(env *environment, global *globalFlags) *cobra.Command {
	f := &taskFlags{}
	cmd := &cobra.Command{
		Use:   "pull STACK",
		Short: "Print a record as it is stored",
		Long: `Pull prints the record of a stack byte for byte, also a damaged one: to keep, or to edit and push. It has the
stack's instance id, which tells the names that its next resources will have: keep the file to yourself.`,
		Example: `  slipway state pull guestbook-web > record.json
  slipway state pull guestbook-web --local | jq .outputs`,
		Args:              oneArgument("the name of a STACK"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			body, err := env.pull(cmd, global, args[0])
			if err != nil {
				return err
			}
			return views.WriteStored(env.streams.Out, body)
		},
	}
	f.registerReading(cmd)
	return cmd
}

// pull reads a record. Only where that is out of reach does it take a run, whose report is one more copy of it.
func (env *environment) pull(cmd *cobra.Command, global *globalFlags, stack string) (body []byte, err error) {
	ctx := cmd.Context()
	err = env.withPlane(ctx, global, func(plane Plane) error {
		if plane.Capabilities().Reports == nil {
			files, err := env.scope.find(ctx, statesOf(plane), stack)
			if err == nil {
				body, err = files.Stored(ctx)
			}
			return err
		}
		stacks, err := env.scope.recordedStacks(ctx, plane, []string{stack})
		if err != nil {
			return err
		}
		out, err := runTask[tasks.PullReport](ctx, env, plane, taskCall{command: tasks.StatePull, input: tasks.PullInput{Stack: stack}, stacks: stacks})
		if err := cmp.Or(err, headerDiagnostics(out.Header).Err()); err != nil {
			return err
		}
		body = out.Report.Record
		return nil
	})
	return body, err
}
