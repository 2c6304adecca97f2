package command

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/internal/mapping"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/core/stackgroup"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/synth"
)

// refactorFlags are the flags of refactor.
type refactorFlags struct {
	ownershipFlags
	File               string
	Moves              []string
	OnlyMapped, Revert bool
	// Additional names further deployed stacks from which a refactor may take resources.
	Additional []string
}

func newRefactor(inv *invocation) *cobra.Command {
	f := &refactorFlags{}
	cmd := &cobra.Command{
		Use:   "refactor [STACK…]",
		Short: "Rename or move resources without replacing them",
		Long: `Refactor updates the state after you have renamed or moved constructs, so that the next deploy keeps their resources.
It changes either all stacks or none, and nothing in AWS. Without a STACK it checks all stacks. To rename one logical
ID without the app, use "slipway state mv".

It pairs a removed resource with a new one if only these two have the same custom name or the same properties.
Name other pairs with --move, or in a file: {"STACK.ID": "STACK.ID"}, or the override file of cdk refactor.
Both also take construct paths. A nested stack is named PARENT~LOGICALID.`,
		Example: `  slipway refactor --dry-run --local
  slipway refactor --move Web.TableCD117FA1=Data.Entries3E0F8A2B --yes`,
		RunE: func(cmd *cobra.Command, args []string) error { return runRefactor(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.StringArrayVar(&f.Moves, "move", nil, "move a resource, as `STACK.ID=STACK.ID` or with construct paths; may be repeated")
		fs.StringVar(&f.File, "override-file", "", "JSON `FILE` with resources to move")
		fs.BoolVar(&f.OnlyMapped, "only-mapped", false, "move only the resources that you name")
	})
	hidden(cmd.Flags(), func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.Revert, "revert", false, "move the resources of --override-file in the other direction")
		fs.StringArrayVar(&f.Additional, "additional-stack-name", nil, "also take resources from this deployed stack")
	})
	f.register(cmd)
	return cmd
}

func runRefactor(ctx context.Context, inv *invocation, f *refactorFlags, args []string) (err error) {
	in, err := f.input(ctx)
	if err != nil {
		return err
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	d, err := b.desired(ctx, args, f.app, selectionFlags{All: len(args) == 0}, f.values)
	if err != nil {
		return err
	}
	departed, err := departedStacks(ctx, b, d, in.Moves, f.Additional, len(args) == 0)
	if err != nil {
		return err
	}
	d.stacks = append(d.stacks, departed...)
	if len(departed) > 0 {
		values, _ := synth.ParseContext(f.app.Context) // The synthesis has checked it.
		in.Context = stackgroup.ContextDigest(values)
	}
	if err := resolveMoves(ctx, b, d, in.Moves); err != nil {
		return err
	}
	return changeState(ctx, b, taskCall{command: tasks.Refactor, input: in}.on(d), f.task, "Move these?", views.Edits)
}

// input returns the moves that the flags name.
func (f *refactorFlags) input(ctx context.Context) (in tasks.RefactorInput, err error) {
	in.Only = f.OnlyMapped
	err = readMapping(ctx, f.File, func(body []byte) (err error) {
		in.Moves, err = mapping.Moves(body)
		return err
	})
	if err != nil {
		return in, err
	}
	if f.Revert && f.File == "" {
		return in, usage("--revert needs --override-file", "Name the file of the refactor that you want to revert.")
	}
	for i, m := range in.Moves {
		if f.Revert {
			in.Moves[i].From = m.To
			in.Moves[i].To = m.From
		}
	}
	for _, pair := range f.Moves {
		from, to, _ := strings.Cut(pair, "=")
		m := tasks.Move{From: strings.TrimSpace(from), To: strings.TrimSpace(to)}
		if m.From == "" || m.To == "" {
			return in, checkMove(pair)
		}
		in.Moves = append(in.Moves, m)
	}
	return in, nil
}

func checkMove(pair string) error {
	if _, err := mapping.Move(pair); err != nil {
		return usage(err.Error(), "Give each side as STACK.ID, or as a construct path that `slipway diff` shows. FROM must be deployed, and TO must be in the app.")
	}
	return nil
}

// resolveMoves rewrites the source and the target of each resource move in the form "Stack.LogicalID". It looks up the source among the
// deployed resources, and the target in the CDK app.
func resolveMoves(ctx context.Context, b *backend, d desired, moves []tasks.Move) error {
	isPlain := func(address string) bool {
		stack, _, ok := strings.Cut(address, ".")
		return ok && slices.ContainsFunc(d.stacks, func(s *assembly.Stack) bool { return s.Name == state.OutermostStack(stack) })
	}
	var sources []string
	for _, m := range moves {
		if !isPlain(m.From) {
			sources = append(sources, m.From)
		}
	}
	deployed := b.addresses.ReadResources(ctx, d.stacks, sources).List
	declared := b.selector.DeclaredResources(d.asm, d.stacks)
	for i := range moves {
		m := &moves[i]
		for _, side := range []struct {
			address *string
			list    []addrs.Resource
		}{{&m.From, deployed}, {&m.To, declared}} {
			if isPlain(*side.address) {
				continue
			}
			// A resource can't move to another account or region, so look for the target only in the source's account and region.
			here := locate.Scope{Account: m.Account, Region: m.Region}
			r, ok, err := addrs.Find(slices.DeleteFunc(slices.Clone(side.list), func(r addrs.Resource) bool { return !here.Has(r.Stack) }), *side.address)
			if err != nil {
				return err
			}
			if ok {
				*side.address = r.Stack.Name + "." + r.LogicalID
				m.Account = r.Stack.Account
				m.Region = r.Stack.Region
			}
		}
		if err := checkMove(m.From + "=" + m.To); err != nil {
			return err
		}
	}
	return nil
}
