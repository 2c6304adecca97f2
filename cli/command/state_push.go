package command

import (
	"cmp"
	"context"
	"fmt"
	"regexp"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/tasks"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/input"
	"github.com/slipway-cdk/slipway/pkg/limits"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func newStatePush(env *environment, global *globalFlags) *cobra.Command {
	f := &taskFlags{}
	t := taskCall{command: tasks.StatePush}
	cmd := &cobra.Command{
		Use:   "push STACK FILE",
		Short: "Replace a record with a file",
		Long: `Push makes a file the record of a stack: one that was pulled and edited, or kept. Nothing in AWS is touched.

It refuses a record with a wrong member, of another stack or region, or with a resource that has another owner.
Without --force it also refuses one that was pulled before the last change, has members that are not known, or
drops an export that is imported.`,
		Example: `  slipway state push guestbook-web record.json --local

  # Bring back a copy from before the last deploy
  slipway state push guestbook-web yesterday.json --force --yes`,
		Args: argumentsBetween(2, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			body, rec, err := readRecordFile(ctx, args[1])
			if err != nil {
				return diag.From(err).InStack(args[0])
			}
			ref := state.Ref{Stack: state.OutermostStack(args[0]), Region: cmp.Or(askedRegion(cmd, global), rec.Region)}
			if err := checkRef(ref); err != nil {
				return err
			}
			return env.withPlane(ctx, global, func(plane Plane) error {
				within := env.scope
				within.region, t.input = ref.Region, tasks.PushInput{Stack: args[0], Record: body}
				if t.stacks, err = within.recordedOrNew(ctx, plane, ref.Stack); err != nil {
					return err
				}
				return changeRecords(ctx, env, plane, t, *f, "Replace the record?", views.Edits)
			})
		},
	}
	f.register(cmd)
	forceFlag(cmd, &t.options.Force)
	return cmd
}

func forceFlag(cmd *cobra.Command, into *bool) {
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) { fs.BoolVar(into, "force", false, "pass the guards that --help names") })
}

// keyPart is a name that can stand in the keys of a stack's files.
var keyPart = regexp.MustCompile(`^[A-Za-z0-9][-\w.]*$`)

// checkRef refuses a stack or a region that no record was found by, and that can't be one.
func checkRef(ref state.Ref) error {
	if !keyPart.MatchString(ref.Stack) || ref.Region != "" && !keyPart.MatchString(ref.Region) {
		return usage(fmt.Sprintf("there can be no stack %q%s", ref.Stack, inRegion(ref.Region)), "Stacks and regions have names of letters, digits and hyphens.")
	}
	return nil
}

// readRecordFile reads a record as an editor or a shell has saved it.
func readRecordFile(ctx context.Context, path string) ([]byte, *state.Record, error) {
	body, err := input.FileOrPipe(ctx, path, limits.Document)
	if err == nil {
		body, err = input.JSON(body)
	}
	if err != nil {
		return nil, nil, diag.Diagnostics{{Severity: diag.Error, Summary: path + " can't be read", Detail: err.Error(), Next: "`slipway state pull` prints a record."}}
	}
	rec, err := state.Decode(body)
	wrong := diag.From(err)
	for i := range wrong {
		wrong[i].Next = "Correct " + path + ", or begin again with `slipway state pull`."
	}
	return body, rec, wrong.Err()
}
