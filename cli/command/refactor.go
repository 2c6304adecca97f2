package command

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/appmoves"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// refactorFlags are the flags of refactor.
type refactorFlags struct {
	ownershipFlags
	File               string
	Moves              []string
	OnlyMapped, Revert bool
	Write              bool
	// Additional names stacks outside the app from which a refactor may take resources, and Ignored those in which it looks for none.
	Additional, Ignored []string
}

func newRefactor(inv *invocation) *cobra.Command {
	f := &refactorFlags{}
	cmd := &cobra.Command{
		Use:   "refactor [STACK…]",
		Short: "Rename or move resources without replacing them",
		Long: `Refactor keeps the resources of constructs that you have renamed or moved. With --write it adds the moves to
slipway.moves.json beside cdk.json, and the next deploy in each environment applies them. Otherwise it updates the
state now, of either all stacks or none. It changes nothing in AWS. Without a STACK it checks all stacks.

It pairs removed resources with new ones by their custom names, by the suffixes of their construct paths, and then by
their properties. Name other pairs with --move OLD=NEW. Each side is a construct path or a stack, which includes
everything below it, or STACK.ID. A nested stack is named PARENT~LOGICALID.

It takes resources from a stack that is not in the app only if you name that stack, or if it is in the app's group.
Finally, it lists the stateful resources that a deploy would still drop or create.`,
		Example: `  slipway refactor --write
  slipway refactor --dry-run --local
  slipway refactor --write --move Shop/Cart=Shop/Basket
  slipway refactor --additional-stack-name OldName`,
		RunE: func(cmd *cobra.Command, args []string) error { return runRefactor(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.Write, "write", false, "add the moves to slipway.moves.json, and change no state")
		fs.StringArrayVar(&f.Moves, "move", nil, "move a construct, a stack or a resource, as `OLD=NEW`; may be repeated")
		fs.StringVar(&f.File, "override-file", "", "JSON `FILE` with resources to move")
		fs.BoolVar(&f.OnlyMapped, "only-mapped", false, "move only the resources that you name")
		fs.StringArrayVar(&f.Additional, "additional-stack-name", nil, "also take resources from the deployed `STACK`, which is not in the app; may be repeated")
		fs.StringArrayVar(&f.Ignored, "ignore-stack", nil, "don't look for resources in `STACK`, which is not in the app; may be repeated")
	})
	hidden(cmd.Flags(), func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.Revert, "revert", false, "move the resources of --override-file in the other direction")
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
	departed, err := departedStacks(ctx, b, d, &in)
	if err != nil {
		return err
	}
	d.stacks = append(d.stacks, departed...)
	values, _ := synth.ParseContext(f.app.Context) // The synthesis has checked it.
	in.Preview, _ = values[stackgroup.ContextKey].(string)
	if len(departed) > 0 {
		in.Context = stackgroup.ContextDigest(values)
	}
	moved := false
	complete := b.Streams.Complete
	b.Streams.Complete = func(advised diag.Command) diag.Command {
		return complete(f.completeRefactor(advised, args, moved))
	}
	w := b.Streams.Out
	if f.task.JSON {
		w = b.Streams.Err
	}
	var report tasks.EditReport
	if f.Write {
		report, err = writeMoves(ctx, b, d, in, f.task, len(args) == 0, w)
		if !onlyCreates(report) { // The list would have every stateful resource of a Stage that was never deployed.
			printRemaining(w, d.named(report), b.Streams.Complete)
		}
		return err
	}
	err = changeState(ctx, b, taskCall{command: tasks.Refactor, input: in}.on(d), f.task, "Move these?", func(w io.Writer, r tasks.EditReport) bool {
		report = r
		if len(r.Edits) == 0 && len(r.Remaining) > 0 {
			_, _ = fmt.Fprintln(w, "There is nothing to change, because no pair of resources is certain.")
			return false
		}
		return d.printEdits(w, r)
	})
	moved = err == nil && !f.task.DryRun
	printRemaining(w, d.named(report), b.Streams.Complete)
	return err
}

// completeRefactor puts the arguments of this refactor before those of an advised one. One with --write=false gets no --write.
func (f *refactorFlags) completeRefactor(advised diag.Command, stacks []string, moved bool) diag.Command {
	if advised.Path != "refactor" {
		return advised
	}

	like := *f
	if value, _ := advised.Lookup("--write"); value == "false" {
		like.Write = false
	}
	own := slices.DeleteFunc(slices.Clone(advised.Args), func(arg diag.Arg) bool {
		return arg.Flag == "--write=false" || (arg.Flag == "--write" && like.Write)
	})
	return like.repeated(stacks, moved).Append(own...)
}

// repeated returns this refactor with the arguments that an advised one needs too. It needs the moves unless they have been made.
func (f *refactorFlags) repeated(stacks []string, moved bool) diag.Command {
	command := diag.Slipway("refactor", stacks...).Option("--additional-stack-name", f.Additional...).Option("--ignore-stack", f.Ignored...)
	if f.Write {
		command = command.Flags("--write")
	}
	if f.OnlyMapped {
		command = command.Flags("--only-mapped")
	}
	if moved {
		return command
	}

	command = command.Option("--move", f.Moves...)
	if f.File != "" {
		command = command.Option("--override-file", f.File)
	}
	if f.Revert {
		command = command.Flags("--revert")
	}
	return command
}

// input returns the moves that the flags name.
func (f *refactorFlags) input(ctx context.Context) (in tasks.RefactorInput, err error) {
	in.Only = f.OnlyMapped
	in.Named = f.Additional
	in.Ignored = f.Ignored
	for _, name := range f.Ignored {
		if slices.Contains(f.Additional, name) {
			return in, usage("--additional-stack-name and --ignore-stack both name "+name, "Leave one of them out.")
		}
	}
	err = readMapping(ctx, f.File, func(body []byte) (err error) {
		in.Moves, err = parseMoves(body)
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
	if _, err := parseMove(pair); err != nil {
		return usage(err.Error(), "Give each side as a stack, as STACK.ID, or as a construct path that ",
			diag.Slipway("diff"), " shows. FROM must be deployed, and TO must be in the app.")
	}
	return nil
}

// resolveMoves rewrites each move of one resource in the form "Stack.LogicalID". It looks up the source among the deployed resources, and the
// target in the CDK app. The other moves become entries, which the refactor expands.
func resolveMoves(ctx context.Context, b *backend, d desired, in *tasks.RefactorInput) error {
	isPlain := func(address string) bool {
		stack, _, ok := strings.Cut(address, ".")
		return ok && slices.ContainsFunc(d.stacks, func(s *assembly.Stack) bool { return s.Name == state.OutermostStack(stack) })
	}
	var sources []string
	for _, m := range in.Moves {
		if !isPlain(m.From) {
			sources = append(sources, m.From)
		}
	}
	deployed := b.addresses.ReadResources(ctx, d.stacks, sources).List
	declared := b.selector.DeclaredResources(d.asm, d.stacks)
	inApp := sync.OnceValue(func() func(string) bool {
		return moves.InApp(appmoves.Stacks(d.asm, d.asm.Stacks, func(s *assembly.Stack) addrs.StackRef { return addrs.StackRef{Name: s.Name} }))
	})
	var resolved []tasks.Move
	for _, m := range in.Moves {
		entry := moves.Entry{From: m.From, To: m.To}
		var paths []string
		var ambiguous error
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
			ambiguous = cmp.Or(ambiguous, err)
			if ok {
				paths = append(paths, r.Path)
				*side.address = r.Stack.Name + "." + r.LogicalID
				m.Account = r.Stack.Account
				m.Region = r.Stack.Region
			}
		}
		switch err := checkMove(m.From + "=" + m.To); {
		case err == nil && !entry.HasWildcard():
			resolved = append(resolved, m)
			if len(paths) == 2 && !slices.Contains(paths, "") {
				in.Below = append(in.Below, moves.Entry{From: paths[0], To: paths[1]})
			}
		case ambiguous != nil && (len(paths) > 0 || entry.Check() != nil): // An entry may serve several Stages, but then with both sides.
			return ambiguous
		case entry.Check() != nil:
			return cmp.Or(err, usage("--move "+entry.From+"="+entry.To+" is not valid: "+entry.Check().Error(), ""))
		case !inApp()(entry.To):
			return cmp.Or(err, usage("the app has nothing at "+entry.To, "Change the app first."))
		default:
			in.Entries = append(in.Entries, entry)
		}
	}
	in.Moves = resolved
	return nil
}
