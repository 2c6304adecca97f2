package command

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/core/stackgroup"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/input"
	"github.com/slipway-cdk/slipway/pkg/limits"
	"github.com/slipway-cdk/slipway/pkg/synth"
)

// ownershipFlags are the flags that import, orphan, export and refactor share.
type ownershipFlags struct {
	task   taskFlags
	app    appFlags
	values parameterFlags
	// patterns is selectionFlags.patterns.
	patterns func(*assembly.Assembly) ([]string, error)
	// additional names further deployed stacks from which a refactor may take resources.
	additional []string
}

func (f *ownershipFlags) register(cmd *cobra.Command) {
	f.task.register(cmd)
	f.values.register(cmd.Flags())
	f.app.register(cmd.Flags())
	cmd.ValidArgsFunction = cobra.NoFileCompletions
}

// resolver converts the construct paths in the input of a command, such as import or refactor, to the logical IDs that the deploy engine
// expects.
type resolver func(Plane, desired) error

// changeOwners runs a command that changes which stack owns a resource, such as import or refactor. The resolve callback converts the
// construct paths in the command's input to logical IDs. It may be nil.
func (env *environment) changeOwners(ctx context.Context, global *globalFlags, stacks []string, f ownershipFlags, t taskCall, question string, resolve resolver) error {
	return env.withPlane(ctx, global, func(plane Plane) error {
		several := t.command == tasks.Refactor
		selection := selectionFlags{All: several && len(stacks) == 0, Exclusively: !several, patterns: f.patterns}
		d, err := env.desired(ctx, plane, stacks, *global, f.app, selection, f.values)
		if err != nil {
			return err
		}
		if in, refactors := t.input.(*tasks.RefactorInput); refactors {
			departed, err := env.departedStacks(ctx, plane, d, in.Moves, f.additional, len(stacks) == 0)
			if err != nil {
				return err
			}
			d.stacks = append(d.stacks, departed...)
			if len(departed) > 0 {
				values, _ := synth.ParseContext(f.app.Context) // The synthesis has checked it.
				in.Context = stackgroup.ContextDigest(values)
			}
		}
		if resolve != nil {
			if err := resolve(plane, d); err != nil {
				return err
			}
		}
		t = t.on(d)
		if t.command == tasks.Import {
			return changeState(ctx, env, plane, t, f.task, question, views.Imports)
		}
		return changeState(ctx, env, plane, t, f.task, question, views.Edits)
	})
}

// on returns the call for the selected stacks of an app.
func (t taskCall) on(d desired) taskCall {
	t.asm = d.asm
	t.stacks = d.stacks
	t.parameters = d.parameters
	t.options.Tags = d.tags
	t.options.SkipAssets = true
	t.options.StackNameTag = d.stackNameTag
	return t
}

// handoverFlags registers the flags for a migration from or to CloudFormation.
func handoverFlags(cmd *cobra.Command, in *tasks.HandoverInput) {
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.StringVar(&in.Name, "cfn-stack-name", "", "`NAME` of the CloudFormation stack, if it differs")
		fs.BoolVar(&in.Abort, "abort", false, "roll back an interrupted migration")
	})
}

// readMapping reads a mapping file and passes its content to the callback. It does nothing if path is empty.
func readMapping(ctx context.Context, path string, read func([]byte) error) error {
	if path == "" {
		return nil
	}
	body, err := input.FileOrPipe(ctx, path, limits.Settings)
	if err == nil {
		err = read(body)
	}
	if err != nil {
		return diag.Diagnostics{{Severity: diag.Error, Summary: "the mapping " + path + " can't be read", Detail: err.Error(), Next: "--help describes the format."}}
	}
	return nil
}
