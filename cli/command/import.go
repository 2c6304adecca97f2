package command

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/internal/mapping"
	"github.com/slipway-cdk/slipway/internal/tasks"
)

// importFlags are the flags of import.
type importFlags struct {
	ownershipFlags
	Resources, Tags []string
	Mapping         string
	Auto, Migrate   bool
	handover        tasks.HandoverInput
}

func newImport(env *environment, global *globalFlags) *cobra.Command {
	f := &importFlags{}
	cmd := &cobra.Command{
		Use:   "import [STACK]",
		Short: "Take existing resources, or a CloudFormation stack, into a stack",
		Long: `Import records resources that exist as those of the app, all of them or none, and changes nothing about them.
Without flags it finds those that the template gives a name. Where one is not as the template says, the properties
are listed, and the next deploy sends them. A resource that another stack has is refused.

ID is a logical ID, NESTED/ID in a nested stack, or a construct path. VALUE is a physical ID, a name, an ARN, or
tag:KEY=VALUE. A mapping file is {"ID": "VALUE"}, or as cdk import writes it: {"ID": {"BucketName": "logs"}}.

--migrate-from-cloudformation records a whole stack as CloudFormation has deployed it, with its nested stacks, has
all resources retained, and deletes the old stack. It needs the values of NoEcho parameters. If it is interrupted,
run it again.`,
		Example: `  slipway import Data --dry-run --local
  slipway import Data --resource Logs6819BB44=my-logs --resource Data/Jobs=tag:team=shop
  slipway import Data --migrate-from-cloudformation --yes`,
		Args: argumentsBetween(0, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			t, question, err := f.call(cmd.Context())
			if err != nil {
				return err
			}
			return env.changeOwners(cmd.Context(), global, args, f.ownershipFlags, t, question)
		},
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.StringArrayVar(&f.Resources, "resource", nil, "import a resource as `ID=VALUE`; may be repeated")
		fs.StringVarP(&f.Mapping, "resource-mapping", "m", "", "JSON `FILE` with resources to import")
		fs.StringArrayVar(&f.Tags, "tag", nil, "find resources by the tag `KEY=VALUE`; may be repeated")
		fs.BoolVar(&f.Auto, "auto", false, "find the other resources by their names")
		fs.BoolVar(&f.Migrate, "migrate-from-cloudformation", false, "take the stack over from CloudFormation")
	})
	handoverFlags(cmd, &f.handover)
	f.register(cmd)
	return cmd
}

func (f *importFlags) call(ctx context.Context) (t taskCall, question string, err error) {
	selects := len(f.Resources)+len(f.Tags) > 0 || f.Mapping != ""
	switch {
	case f.Migrate && (selects || f.Auto):
		return t, "", usage("--migrate-from-cloudformation takes the whole stack", "Leave out the flags that select resources.")
	case f.Migrate && f.handover.Abort:
		return taskCall{command: tasks.Migrate, input: f.handover}, "Leave these with CloudFormation?", nil
	case f.Migrate:
		return taskCall{command: tasks.Migrate, input: f.handover}, "Take these over, and delete the stack in CloudFormation?", nil
	case f.handover != tasks.HandoverInput{}:
		return t, "", usage("--abort and --cfn-stack-name belong to --migrate-from-cloudformation", "Pass that too.")
	}
	resources := mapping.Resources{}
	if err := readMapping(ctx, f.Mapping, resources.AddFile); err != nil {
		return t, "", err
	}
	tags, err := mapping.Tags(f.Tags...)
	for _, pair := range f.Resources {
		err = cmp.Or(err, resources.Add(pair))
	}
	if err != nil {
		return t, "", usage(err.Error(), "`slipway import --help` has examples.")
	}
	return taskCall{command: tasks.Import, input: tasks.ImportInput{Resources: resources, Tags: tags, ByName: f.Auto || !selects}}, "Import these?", nil
}
