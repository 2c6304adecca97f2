package command

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/cli/views/pipeline"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/controlplane/appsettings"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// synthFlags are the flags of synth.
type synthFlags struct {
	app    cdkapp.Flags
	Images bool
	Quiet  bool
	JSON   bool
}

// synthDocument is what synth prints with --json.
type synthDocument struct {
	Directory string             `json:"directory"`
	Stacks    []views.StackEntry `json:"stacks"`
}

func newSynth(inv *invocation) *cobra.Command {
	f := &synthFlags{}
	cmd := &cobra.Command{
		Use:     "synth [STACK…]",
		Aliases: []string{"synthesize"},
		Short:   "Run the app and write its cloud assembly",
		Long: `Synth runs the app, performs its context lookups, and writes the cloud assembly. It prints the template of one
STACK, or of the app's only stack. It needs credentials only for lookups. Other commands synthesize by themselves, so
use synth to read a template or to build an assembly once.`,
		Example: `  # Write cdk.out and list its stacks
  slipway synth

  # For an inbox of a control plane: with the container images
  slipway synth --images && (cd cdk.out && zip -qr ../app.zip .)

  # Print one template
  slipway synth Prod/Web --app "go run ."`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runSynth(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.Images, "images", false, "build the container images into the assembly")
	})
	hidden(cmd.Flags(), func(fs *pflag.FlagSet) {
		fs.BoolVarP(&f.Quiet, "quiet", "q", false, "print neither the template nor the stacks")
		fs.BoolP("exclusively", "e", false, "has no effect; only the named stack is printed")
	})
	jsonFlag(cmd, &f.JSON, "print directory and stacks as one JSON document")
	addAppFlags(cmd.Flags(), &f.app)
	addPreviewFlag(cmd.Flags(), &f.app)
	return cmd
}

func runSynth(ctx context.Context, inv *invocation, f *synthFlags, args []string) (err error) {
	f.app.LeavesAssembly = true
	b, err := inv.connectForApp(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	asm, err := inv.app.Synthesize(ctx, b.plane, f.app)
	if err != nil {
		return err
	}
	if inv.app.Ran() {
		if err := includeSettings(ctx, inv, asm); err != nil {
			return err
		}
	}
	opts := assembly.SelectOptions{All: len(args) == 0, Exclusively: true}
	stacks, err := b.selector.ChooseStacks(ctx, asm, b.selector.ExpandStages(ctx, asm, args), opts)
	if err != nil {
		return err
	}
	if err := printAnnotations(inv.Streams, stacks, f.app); err != nil {
		return err
	}
	if err := checkLinks(stacks); err != nil {
		return err
	}
	if f.Images {
		if err := includeImages(ctx, inv, asm, stacks); err != nil {
			return err
		}
	}
	switch {
	case f.JSON:
		return views.WriteJSON(inv.Streams.Out, synthDocument{asm.Dir, stackEntries(stacks)})
	case f.Quiet:
		return nil
	case len(stacks) == 1 && (len(args) == 1 || len(asm.Stacks) == 1):
		return views.WriteStored(inv.Streams.Out, stacks[0].Template)
	}
	inv.Streams.StackTable(stackEntries(stacks))
	inv.Streams.Notice("The cloud assembly is in %s.", asm.Dir)
	return nil
}

// checkLinks refuses the links that the manifests of the stacks' assets forbid. An inbox can't do that, because the user's zip command has
// replaced each link by its target.
func checkLinks(stacks []*assembly.Stack) error {
	for _, s := range stacks {
		for _, a := range s.Assets {
			if err := asset.CheckLinks(a); err != nil {
				return diag.From(err).InStack(s.Name)
			}
		}
	}
	return nil
}

// includeSettings adds the settings of cdk.json, the commit and the address of the job to the assembly, because an inbox sees nothing else of the app.
func includeSettings(ctx context.Context, inv *invocation, asm *assembly.Assembly) error {
	settings, err := deploySettings(inv)
	if err != nil {
		return err
	}

	head := gitHead(ctx)
	return appsettings.Write(asm, settings, appsettings.Source{Commit: head.hash, Subject: head.subject, SourceURL: pipeline.SourceURL(inv.Getenv)})
}

// includeImages builds the stacks' container images and command-generated file assets, and adds them to the assembly.
func includeImages(ctx context.Context, inv *invocation, asm *assembly.Assembly, stacks []*assembly.Stack) error {
	builder := &image.Builder{Command: inv.Getenv(imageBuilder)}
	images := map[string]*image.Image{}
	defer func() {
		for _, i := range images {
			i.Close()
		}
	}()
	for _, s := range stacks {
		for _, a := range s.Assets {
			if asset.Made(a) {
				if err := asset.Include(ctx, a); err != nil {
					return diag.From(err).InStack(s.Name)
				}
			}
			if a.Kind != assembly.AssetImage || images[a.ID] != nil {
				continue
			}
			inv.Streams.Working("Building " + cmp.Or(a.DisplayName, a.ID))
			i, err := builder.Image(ctx, a)
			if err != nil {
				return diag.From(err).InStack(s.Name)
			}
			images[a.ID] = i
		}
	}
	return image.WriteLayout(ctx, asm.Dir, images)
}
