package command

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// revertFlags are the flags of revert.
type revertFlags struct {
	change changeFlags
	given  option.Given
	to     string
	list   bool
}

func newRevert(inv *invocation) *cobra.Command {
	f := &revertFlags{}
	cmd := &cobra.Command{
		Use:   "revert [STACK…]",
		Short: "Return stacks to an earlier version",
		Long: `Revert returns stacks to what they ran before their newest deploy. It needs neither the app nor its parameters,
because each stack keeps its last ten versions. The stacks that this deploy did not change stay as they are.

STACK is a name, a construct path, a Stage ("Prod"), a rollout's environment or a glob ("Prod/*").

A revert holds its stacks: the next deploy that changes one needs consent, so that the next merge does not bring the
fault back. A repeated revert never goes further back. Use --to for that.`,
		Example: `  # Revert the last deploy of a Stage
  slipway revert Prod

  # List the versions of a stack, and return to one by its ID or its commit
  slipway revert guestbook-web --list --local
  slipway revert guestbook-web --to 3f9c2ab --local`,
		Annotations:       map[string]string{jsonShape: jsonResult},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runRevert(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.to, "to", "", "return to the `VERSION` with this ID or commit")
		fs.BoolVar(&f.list, "list", false, "list the versions of the stacks, or of all stacks, and change nothing")
	})
	f.change.register(cmd, "revert")
	addOptionFlags(cmd, "revert", &f.given)
	return cmd
}

func (f *revertFlags) check(inv *invocation, args []string) (err error) {
	flags := inv.cmd.Flags()
	switch {
	case f.list && flags.Changed("to"):
		return usage("--list and --to exclude each other", "")
	case flags.Changed("to") && f.to == "":
		return usage("--to needs a version", "Leave it out to revert the newest deploy.")
	case len(args) == 0 && !f.list:
		return usage("revert needs the name of a stack, a Stage or an environment", "Add --list to see the stacks and their versions.")
	}

	if f.given.Wait, err = waitMode(f.given); err != nil {
		return err
	}
	return cmp.Or(
		prepareConcurrency(flags, &f.given), prepareStackLimit(flags, &f.given), checkAllowChange(f.given.AllowChange),
		f.change.check(inv.Streams, f.given),
	)
}

func runRevert(ctx context.Context, inv *invocation, f *revertFlags, args []string) (err error) {
	if err := f.check(inv, args); err != nil {
		return err
	}

	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)

	response, err := b.stackViews()(ctx, stackview.Query{Subject: stackview.Versions})
	if err != nil {
		return err
	}
	selected, err := b.selector.Scope.Versioned(response.Versions, args)
	if err != nil {
		return err
	}
	if f.list {
		return inv.Streams.KeptVersions(views.VersionsOf(selected), f.change.JSON)
	}

	f.given.Revert = &request.Revert{To: f.to}
	c := &change{
		backend: b, command: runlog.CommandDeploy, desired: desired{stacks: collections.Map(selected, stackToRevert)}, options: f.given,
		flags: f.change, versioned: response.Versions,
	}
	return c.run(ctx)
}

func stackToRevert(v stackview.Versioned) *assembly.Stack {
	s := locate.StackAt(v.StackRef)
	s.ID = v.String()
	s.DisplayName = cmp.Or(v.Record.Path, v.Name)
	return s
}

// noticeUnselected names the stacks that the reverted deploy has changed too, and that the command has not selected.
func (c *change) noticeUnselected(plans []plan.StackView) {
	at := slices.IndexFunc(plans, func(v plan.StackView) bool { return v.Revert != nil && v.Revert.Undoes != "" })
	if at < 0 {
		return
	}

	var others []addrs.StackRef
	for _, v := range c.versioned {
		isSelected := slices.ContainsFunc(c.stacks, func(s *assembly.Stack) bool { return s.ID == v.String() })
		if newest := v.Record.Newest(); newest != nil && newest.ID() == plans[at].Revert.Undoes && !isSelected {
			others = append(others, v.StackRef)
		}
	}
	if len(others) == 0 {
		return
	}

	names := locate.Abridged(collections.Map(others, func(s addrs.StackRef) string { return s.Name }))
	all := slices.Concat(locate.RefsOf(c.stacks), others)
	warning := diag.Diagnostic{
		Severity: diag.Warning, Code: "revert_leaves_stacks", Summary: "the reverted deploy has also changed " + names,
		Detail: "only the selected stacks are reverted",
	}.WithNext("To revert all of it, run ", diag.Slipway("revert").On(all...), ".")
	c.planWarnings = append(c.planWarnings, warning)
	c.Streams.Diagnostics(diag.Diagnostics{warning})
}
