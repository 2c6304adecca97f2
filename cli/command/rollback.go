package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/stacknames"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// rollbackFlags are the flags of rollback.
type rollbackFlags struct {
	change changeFlags

	RevertFailed bool
	Force        bool
	Orphans      []string
}

func newRollback(env *environment, global *globalFlags) *cobra.Command {
	f := &rollbackFlags{}
	cmd := &cobra.Command{
		Use:   "rollback [STACK…]",
		Short: "Undo what failed deploys have done to stacks",
		Long: `Rollback undoes what deploys that failed or were interrupted have left, newest first: created resources
are deleted, updated ones are updated back, of replaced ones the old half is taken up again. It goes by the
stack's rollback journal, which Slipway and cdkd share, and needs no app. It may be repeated: what has been undone
already is left alone. A deletion can't be undone, and says so.

STACK is the stack's name; without one the only stack that has a journal is meant. What is left behind makes
the result PARTIAL, and what could not be undone stays in the journal for another try.`,
		Example: `  # Undo the last failed deploy of a stack
  slipway rollback guestbook-web --local

  # See what would be undone
  slipway rollback guestbook-web --dry-run --local

  # Also take back what the failed operations may have changed, but leave one resource as it is
  slipway rollback guestbook-web --revert-failed --orphan TableCD117FA1 --yes --local`,
		Annotations:       map[string]string{jsonShape: jsonResult},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			return env.withPlane(ctx, global, func(plane Plane) error {
				stacks, err := env.scope.journaled(ctx, plane, args)
				if err != nil {
					return err
				}
				if len(stacks) == 0 {
					return env.nothingToRollBack(args, f.change.JSON)
				}
				return env.change(ctx, plane, nil, stacks, f.change, change{
					command: runlog.CommandRollback,
					options: run.Options{
						SkipFinalSnapshot: f.change.SkipFinalSnapshot,
						Concurrency:       f.change.Concurrency, RevertFailed: f.RevertFailed, Force: f.Force, Orphans: f.Orphans,
					},
				})
			})
		},
	}
	f.change.register(cmd, "rollback")
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.RevertFailed, "revert-failed", false, "also take back what failed operations may have changed")
		fs.StringArrayVar(&f.Orphans, "orphan", nil, "leave the resource with this `LOGICALID` as it is; may be repeated")
		fs.BoolVar(&f.Force, "force", false, "give up what can't be undone because a secret is not kept: it stays as it is")
	})
	return cmd
}

// journaled finds the stacks to roll back: the named ones that have a rollback journal, or the only one that has.
func (s scope) journaled(ctx context.Context, plane Plane, names []string) ([]*assembly.Stack, error) {
	can := plane.Capabilities()
	if can.Reports != nil {
		return s.named(ctx, plane, names)
	}
	if can.SettleDead != nil {
		// An interrupted deploy has no journal before it is settled.
		if err := can.SettleDead(ctx); err != nil {
			return nil, err
		}
	}
	states := statesOf(plane)
	journals, err := s.list(ctx, states, states.ListJournals, "")
	if err != nil {
		return nil, err
	}
	if len(names) == 0 { // a nested stack is rolled back with the one around it
		journals = slices.DeleteFunc(journals, func(at runlog.StateAddress) bool { return state.OutermostStack(at.Name) != at.Name })
		if slices.ContainsFunc(journals, func(at runlog.StateAddress) bool { return at.Name != journals[0].Name }) {
			return nil, severalJournals(identities(journals))
		}
		if len(journals) == 0 {
			return nil, nil
		}
		return []*assembly.Stack{stackAt(journals[0].StackRef)}, unambiguous(journals[0].Name, identities(journals))
	}
	var stacks []*assembly.Stack
	for _, name := range names {
		found := slices.DeleteFunc(slices.Clone(journals), func(at runlog.StateAddress) bool { return at.Name != name })
		if len(found) == 0 { // if the stack is locked, the run reports who works on it
			if found, err = s.locks(ctx, states, name); err != nil {
				return nil, err
			}
		}
		if err := cmp.Or(s.oneAccount(ctx, states, name, found), unambiguous(name, identities(found))); err != nil {
			return nil, err
		}
		if len(found) > 0 {
			stacks = append(stacks, stackAt(found[0].StackRef))
		} else if _, err := s.find(ctx, states, name); err != nil {
			return nil, err
		}
	}
	return stacks, nil
}

// named are the stacks with these names, for a plane whose journals can't be looked at from here: the run looks.
func (s scope) named(ctx context.Context, plane Plane, names []string) ([]*assembly.Stack, error) {
	if len(names) == 0 {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Summary: "no stack was named", Detail: "which stacks can be rolled back is in their records, which callers of a control plane can't read",
			Next: "Name the stacks.",
		}}
	}
	var stacks []*assembly.Stack
	for _, name := range names {
		ref, err := s.guess(ctx, plane, name)
		if err != nil {
			return nil, err
		}
		stacks = append(stacks, stackAt(ref))
	}
	return stacks, nil
}

func severalJournals(refs []runlog.StackRef) error {
	var list []string
	names := stacknames.Of(refs...)
	for _, ref := range refs {
		list = append(list, fmt.Sprintf("%s (%s)", ref.Name, names.Environment(ref)))
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Summary: "several stacks can be rolled back", Detail: strings.Join(list, ", "),
		Next: "Name the ones that you mean.",
	}}
}

// nothingToRollBack says so: that is no failure.
func (env *environment) nothingToRollBack(names []string, asJSON bool) error {
	if asJSON {
		return views.WriteJSON(env.streams.Out, views.ResultDocument{Result: runlog.ResultSucceeded, Runs: []views.RunDocument{}})
	}
	if len(names) == 0 {
		env.streams.Text("There is nothing to roll back: no deploy here has failed without being undone.")
		return nil
	}
	env.streams.Text("There is nothing to roll back in %s: its last deploy has succeeded, or was undone.", strings.Join(names, ", "))
	return nil
}
