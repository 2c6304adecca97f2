package command

import (
	"cmp"
	"context"
	"fmt"
	"regexp"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func newStatePush(inv *invocation) *cobra.Command {
	f := &taskFlags{}
	cmd := &cobra.Command{
		Use:   "push STACK FILE",
		Short: "Replace a stack's state with a file",
		Long: `Push replaces a stack's state with a file from "slipway state pull". It changes nothing in AWS.

It refuses a file that has an invalid field, belongs to another stack or region, or has a resource of another stack.
Without --force it also refuses a file that was pulled before the last change, has unknown fields, or removes an
export that another stack imports.`,
		Example: `  slipway state push guestbook-web state.json --local

  # Restore a copy from before the last deploy
  slipway state push guestbook-web yesterday.json --force --yes`,
		Args: argumentsBetween(2, 2),
		RunE: func(cmd *cobra.Command, args []string) error { return runStatePush(cmd.Context(), inv, f, args) },
	}
	f.register(cmd, "state push")
	return cmd
}

func runStatePush(ctx context.Context, inv *invocation, f *taskFlags, args []string) (err error) {
	t := taskCall{command: tasks.StatePush}
	body, rec, err := readStateFile(ctx, args[1])
	if err != nil {
		return diag.From(err).InStack(args[0])
	}
	b, stack, err := inv.connectToStack(ctx, args[0])
	if err != nil {
		return err
	}
	defer b.close(&err)
	ref := state.Ref{Stack: state.OutermostStack(stack), Region: cmp.Or(b.selector.Scope.Region, rec.Region)}
	if err := checkRef(ref); err != nil {
		return err
	}
	within := b.selector.Scope
	within.Region = ref.Region
	t.input = tasks.PushInput{Stack: stack, Record: body}
	if t.stacks, err = within.DeployedOrNew(ctx, b.plane, ref.Stack); err != nil {
		return err
	}
	return changeState(ctx, b, t, *f, "Replace the state?", views.Edits)
}

// keyPart matches the names that are valid in the S3 keys of a stack's files.
var keyPart = regexp.MustCompile(`^[A-Za-z0-9][-\w.]*$`)

// checkRef validates a stack name and region that come from the user instead of from existing state.
func checkRef(ref state.Ref) error {
	if !keyPart.MatchString(ref.Stack) || ref.Region != "" && !keyPart.MatchString(ref.Region) {
		return usage(fmt.Sprintf("%q%s is not a valid stack", ref.Stack, locate.InRegion(ref.Region)), "Stacks and regions have names of letters, digits and hyphens.")
	}
	return nil
}

// readStateFile reads a state file, in any encoding that an editor or shell may have saved it in.
func readStateFile(ctx context.Context, path string) ([]byte, *state.Record, error) {
	body, err := input.FileOrPipe(ctx, path, limits.Document)
	if err == nil {
		body, err = input.JSON(body)
	}
	if err != nil {
		return nil, nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "file_unreadable", Summary: path + " can't be read", Detail: err.Error(),
		}}.WithNext(diag.Slipway("state pull", "STACK"), " prints a state file.")
	}
	rec, err := state.Decode(body)
	wrong := diag.From(err)
	for i := range wrong {
		wrong[i] = wrong[i].WithNext("Correct ", path, ", or start again with ", diag.Slipway("state pull", "STACK"), ".")
	}
	return body, rec, wrong.Err()
}
