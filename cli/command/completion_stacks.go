package command

import (
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/internal/suggest"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file completes stacks and runs. A completion never runs the app, prompts or prints an error. It offers less instead.

const (
	// completionTimeout limits how long the Tab key waits for AWS.
	completionTimeout = 2 * time.Second
	// completedRuns is the number of recent runs that a completion reads.
	completedRuns = 50
)

// addCompletions makes cmd and its subcommands complete the values of their flags, and each argument that their usage line calls STACK. It
// is called only for a shell's request, because cobra keeps the functions for flags in a global map.
func addCompletions(cmd *cobra.Command, inv *invocation) {
	addFlagCompletions(cmd, inv)
	others := cmd.ValidArgsFunction
	if strings.Contains(cmd.Use, "STACK") {
		cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
			switch {
			case commandName(cmd) == "outputs" && len(args) == 1:
				return completeOutputs(cmd, args, word), cobra.ShellCompDirectiveNoFileComp
			case strings.Contains(argumentName(cmd, len(args)), "STACK"):
				offers := completeStacks(inv, cmd, args, word)
				if strings.Contains(argumentName(cmd, len(args)), "CONSTRUCT") {
					offers = append(offers, completeConstructs(cmd, word)...)
				}
				if commandName(cmd) == "outputs" {
					offers = append(offers, completeOutputs(cmd, args, word)...)
				}
				return offers, cobra.ShellCompDirectiveNoFileComp
			case others != nil:
				return others(cmd, args, word)
			}
			return nil, cobra.ShellCompDirectiveDefault
		}
	}
	for _, sub := range cmd.Commands() {
		addCompletions(sub, inv)
	}
}

// argumentName returns what a command's usage line calls the argument at a position, or "" if there is no such argument.
func argumentName(cmd *cobra.Command, position int) string {
	names := strings.Fields(cmd.Use)[1:]
	switch {
	case position < len(names):
		return names[position]
	case len(names) > 0 && strings.Contains(names[len(names)-1], "…"):
		return names[len(names)-1]
	}
	return ""
}

// prepareSilently applies the variables and settings to the command that is being completed. It reports whether they are valid.
func (inv *invocation) prepareSilently(cmd *cobra.Command) bool {
	inv.Streams.Err = views.Stream{Writer: io.Discard}
	inv.Streams.InTerminal = false
	inv.global.login.ask = nil
	return inv.prepare(cmd, nil) == nil
}

// completeStacks returns the stacks that begin with word and are not among args. A command that runs the app gets the stacks of the latest
// synthesis, which needs no request to AWS. Other commands get the deployed stacks. If one source has no stacks, the other is used.
func completeStacks(inv *invocation, cmd *cobra.Command, args []string, word string) []cobra.Completion {
	if !inv.prepareSilently(cmd) {
		return nil
	}
	synthesized := func() []string { return synthesizedStacks(cmd, word) }
	deployed := func() []string { return readForCompletion(cmd.Context(), inv, deployedStacks) }
	var names []string
	switch {
	case commandName(cmd) == "destroy": // It also deletes stacks that have left the app.
		names = append(synthesized(), deployed()...)
	case suggest.TakesApp(cmd):
		if names = synthesized(); len(names) == 0 {
			names = deployed()
		}
	default:
		if names = deployed(); len(names) == 0 {
			names = synthesized()
		}
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		// A nested stack is offered only after the name of its parent.
		nestedTooEarly := !strings.HasPrefix(word, state.OutermostStack(name)) && name != state.OutermostStack(name)
		return !strings.HasPrefix(name, word) || slices.Contains(args, name) || nestedTooEarly || views.Clean(name) != name
	})
}

// latestSynthesis returns the stacks in an existing cloud assembly, or nil if there is none.
func latestSynthesis(cmd *cobra.Command) []*assembly.Stack {
	var opts synth.Options
	if suggest.TakesApp(cmd) {
		opts.App, _ = cmd.Flags().GetString("app")
		opts.Output, _ = cmd.Flags().GetString("output")
	}
	dir, err := synth.AssemblyDir(opts)
	if err != nil {
		dir = synth.DefaultOutput
	}
	asm, err := assembly.Read(dir)
	if err != nil {
		return nil
	}
	return asm.Stacks
}

// synthesizedStacks returns the construct paths of the stacks in an existing cloud assembly. It returns a stack's name instead if only the
// name begins with word.
func synthesizedStacks(cmd *cobra.Command, word string) (names []string) {
	for _, s := range latestSynthesis(cmd) {
		if s.DisplayName != "" && strings.HasPrefix(s.DisplayName, word) {
			names = append(names, s.DisplayName)
		} else {
			names = append(names, s.Name)
		}
	}
	return names
}

// deployedStacks returns the names of the stacks that have state. Callers of a control plane can list the state only by starting an
// execution, so they get the stacks of the recent runs.
func deployedStacks(ctx context.Context, b *backend) (names []string, err error) {
	if b.plane.Capabilities().Queries == nil {
		found, err := b.selector.Scope.Deployed(ctx, locate.StatesOf(b.plane), "")
		for _, at := range found {
			names = append(names, at.Name)
		}
		return names, err
	}
	runs, err := b.plane.Log().ListRuns(ctx, runlog.Filter{Limit: completedRuns})
	for _, h := range runs {
		if h.Stack.Name != "" && b.selector.Scope.Has(h.Stack) {
			names = append(names, h.Stack.Name)
		}
	}
	return names, err
}

// completeRuns provides shell completion for the IDs of the newest runs.
func completeRuns(inv *invocation) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) > 0 || !inv.prepareSilently(cmd) {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		list := readForCompletion(cmd.Context(), inv, func(ctx context.Context, b *backend) (list []cobra.Completion, err error) {
			runs, err := b.plane.Log().ListRuns(ctx, runlog.Filter{Limit: completedRuns})
			for _, h := range locate.Changes(runs) {
				if strings.HasPrefix(h.RunID, word) {
					list = append(list, cobra.CompletionWithDesc(h.RunID, views.RunSummary(h)))
				}
			}
			return list, err
		})
		return list, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveKeepOrder
	}
}

// readForCompletion connects and calls read. It returns nil after an error, and if connecting would create a sandbox or could prompt.
func readForCompletion(ctx context.Context, inv *invocation, read func(context.Context, *backend) ([]string, error)) []string {
	g := inv.global
	if g.Local && !exists(g.LocalDir) {
		return nil
	}
	if !g.Local {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, completionTimeout)
		defer cancel()
		if credentialsMayPrompt(ctx, *g) {
			return nil
		}
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return nil
	}
	defer b.plane.Close() //nolint:errcheck // the plane is used only for reading, so a close error loses nothing
	list, err := read(ctx, b)
	if err != nil {
		return nil
	}
	return list
}
