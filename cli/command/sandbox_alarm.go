package command

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// sandboxSetAlarmFlags are the flags of `slipway sandbox set-alarm`.
type sandboxSetAlarmFlags struct {
	AfterDeploy bool
}

func newSandboxSetAlarm(inv *invocation) *cobra.Command {
	f := &sandboxSetAlarmFlags{}
	cmd := &cobra.Command{
		Use:   "set-alarm NAME STATE",
		Short: "Set the state of a simulated CloudWatch alarm",
		Long: `Set-alarm sets the state in which the bake steps of rollouts find an alarm: OK, ALARM or INSUFFICIENT_DATA. The simulated AWS
has no metrics, so an alarm is OK until you set it, and keeps the state that you set. The alarm need not exist yet.

An alarm that fires before a deploy reverts nothing. To try a revert, pass --after-deploy.`,
		Example: `  slipway sandbox set-alarm orders-errors ALARM --after-deploy --account 444455556666 --region us-east-1`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 2 || args[0] == "" || !slices.Contains([]string{spec.AlarmOK, spec.AlarmFiring, spec.AlarmNoData}, strings.ToUpper(args[1])) {
				return usage(cmd.CommandPath()+" needs a NAME and a STATE", "The state is OK, ALARM or INSUFFICIENT_DATA.")
			}
			return nil
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runSandboxSetAlarm(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.AfterDeploy, "after-deploy", false, "treat the alarm as if each later deploy had made it fire")
	})
	jsonFlag(cmd, new(bool), "print a JSON document")
	return cmd
}

func runSandboxSetAlarm(ctx context.Context, inv *invocation, f *sandboxSetAlarmFlags, args []string) (err error) {
	b, err := connectToSandbox(ctx, inv)
	if err != nil {
		return err
	}
	defer b.close(&err)
	sim := b.plane.Capabilities().Simulation
	account, region, err := b.plane.Identity(ctx)
	if err != nil {
		return err
	}
	doc := views.AlarmDocument{Account: cmp.Or(inv.global.Account, account), Region: region, Name: args[0], State: strings.ToUpper(args[1])}
	to := spec.Alarm{Name: doc.Name, State: doc.State, Reason: "the command sandbox set-alarm has set it", Raised: f.AfterDeploy}
	if err := sim.SetAlarm(ctx, doc.Account, doc.Region, to); err != nil {
		return err
	}
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, doc)
	}
	inv.Streams.Text("The alarm %s in %s/%s is %s.", doc.Name, doc.Account, doc.Region, doc.State)
	return nil
}
