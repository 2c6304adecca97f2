package command

import (
	"cmp"
	"context"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// importFlags are the flags of import.
type importFlags struct {
	ownershipFlags
	Resources, Tags []string
	Mapping, Inline string
	Auto, Migrate   bool
	handover        tasks.HandoverInput
}

func newImport(inv *invocation) *cobra.Command {
	f := &importFlags{}
	cmd := &cobra.Command{
		Use:   "import [STACK]",
		Short: "Import existing resources into a stack",
		Long: `Import adds existing resources to a stack's state, and does not change them. Either all of them are imported or none.
Without flags it finds the resources that have a custom name in the template. If a resource differs from the template,
import lists the properties, and the next deploy updates them. A resource that belongs to another stack is refused:
use "slipway refactor --write" to move it. The opposite of import is "slipway orphan".

ID is a logical ID, NESTED/ID in a nested stack, or a construct path. VALUE is a physical ID, a name, an ARN, or
tag:KEY=VALUE. A mapping file is {"ID": "VALUE"}, or as cdk import writes it: {"ID": {"BucketName": "logs"}}.

To take over a whole CloudFormation stack, use "slipway migrate".`,
		Example: `  slipway import Data --dry-run --local
  slipway import Data --resource Logs6819BB44=my-logs --resource Data/Jobs=tag:team=shop`,
		Args: argumentsBetween(0, 1),
		RunE: func(cmd *cobra.Command, args []string) error { return runImport(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.StringArrayVar(&f.Resources, "resource", nil, "import a resource as `ID=VALUE`; may be repeated")
		fs.StringVarP(&f.Mapping, "resource-mapping", "m", "", "JSON `FILE` with resources to import")
		fs.StringArrayVar(&f.Tags, "tag", nil, "find resources by the tag `KEY=VALUE`; may be repeated")
		fs.BoolVar(&f.Auto, "auto", false, "also find the other resources by their custom names")
		fs.BoolVar(&f.Migrate, "migrate-from-cloudformation", false, "the same as slipway migrate")
	})
	hidden(cmd.Flags(), func(fs *pflag.FlagSet) {
		fs.StringVar(&f.Inline, "resource-mapping-inline", "", "the JSON of --resource-mapping")
	})
	handoverFlags(cmd, &f.handover)
	f.register(cmd)
	return cmd
}

func runImport(ctx context.Context, inv *invocation, f *importFlags, args []string) (err error) {
	t, question, err := f.call(ctx)
	if err != nil {
		return err
	}
	if f.Migrate {
		return handOver(ctx, inv, f.ownershipFlags, args, t, question)
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	d, err := f.oneStack(ctx, b, args, nil)
	if err != nil {
		return err
	}
	in, _ := t.input.(tasks.ImportInput)
	if err := resolveImports(b.selector.DeclaredResources(d.asm, d.stacks), in.Resources); err != nil {
		return err
	}
	return changeState(ctx, b, t.on(d), f.task, question, func(w io.Writer, r tasks.EditReport) bool { return views.Imports(w, d.named(r)) })
}

func (f *importFlags) call(ctx context.Context) (t taskCall, question string, err error) {
	selects := len(f.Resources)+len(f.Tags) > 0 || f.Mapping != "" || f.Inline != ""
	switch {
	case f.Migrate && (selects || f.Auto):
		return t, "", usage("--migrate-from-cloudformation takes the whole stack", "Leave out the flags that select resources.")
	case f.Migrate:
		t, question = migrationCall(f.handover)
		return t, question, nil
	case f.handover.Name != "" || f.handover.Abort:
		return t, "", usage("--abort and --cfn-stack-name belong to --migrate-from-cloudformation", "Add that flag.")
	}
	resources := importMapping{}
	if err := readMapping(ctx, f.Mapping, resources.AddFile); err != nil {
		return t, "", err
	}
	tags, err := parseSearchTags(f.Tags...)
	if f.Inline != "" {
		err = cmp.Or(err, resources.AddFile([]byte(f.Inline)))
	}
	for _, pair := range f.Resources {
		err = cmp.Or(err, resources.Add(pair))
	}
	if err != nil {
		return t, "", usage(err.Error(), diag.Slipway("import").Flags("--help"), " has examples.")
	}
	return taskCall{command: tasks.Import, input: tasks.ImportInput{Resources: resources, Tags: tags, ByName: f.Auto || !selects}}, "Import these?", nil
}

// resolveImports converts the keys of resources to logical IDs. The keys name the resources to import, and the user may have written them
// as construct paths.
func resolveImports(declared []addrs.Resource, resources map[string]tasks.Selector) error {
	for _, address := range slices.Sorted(maps.Keys(resources)) {
		r, ok, err := addrs.Find(declared, address)
		if err != nil {
			return err
		}
		if !ok || r.Relative() == address {
			continue
		}
		if _, twice := resources[r.Relative()]; twice {
			return usage(r.Relative()+" is named twice, once as "+address, "Name each resource once.")
		}
		resources[r.Relative()] = resources[address]
		delete(resources, address)
	}
	return nil
}
