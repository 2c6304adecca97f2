package command

import (
	"context"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/rehearsal"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// rehearseFlags are the flags of rehearse.
type rehearseFlags struct {
	aheadFlags
	FailAt      string
	PrintPolicy bool
}

func newRehearse(inv *invocation) *cobra.Command {
	f := &rehearseFlags{}
	cmd := &cobra.Command{
		Use:   "rehearse [STACK…]",
		Short: "Estimate a deploy's duration, and check names, quotas and permissions",
		Long: `Rehearse plans a deploy and simulates it with the times that AWS typically takes. It counts Slipway's own requests from
100 ms away, but no assets. It changes nothing. It exits with 1 if a custom name is already in use, and warns if the
deploy would exceed a default quota, or if the role lacks a permission that the deploy or its rollback needs.
The next deploy of the same changes from this machine reports how accurate the estimate was.

Use rehearse before a large or first deploy. To see the changes property by property, use "slipway diff".`,
		Example: `  # How long will it take, and why?
  slipway rehearse Prod/Web --local

  # What would be rolled back if the service failed to start?
  slipway rehearse Prod/Web --fail-at Service9571FDD8 --local

  # Which permissions does the app need?
  slipway rehearse --all --print-policy --direct`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runRehearse(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.PrintPolicy, "print-policy", false, "print the IAM policy that the stacks need for their whole life, and nothing else")
		fs.StringVar(&f.FailAt, "fail-at", "", "simulate a failure of the resource `[STACK/]ID` or construct path, and the rollback")
	})
	jsonFlag(cmd, new(bool), "print the rehearsal as one JSON document")
	f.register(cmd)
	return cmd
}

func runRehearse(ctx context.Context, inv *invocation, f *rehearseFlags, args []string) (err error) {
	if err := f.prepareDeploy(inv, args); err != nil {
		return err
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	c, err := f.laterDeploy(ctx, b, args)
	if err != nil {
		return err
	}
	c.options.Rehearse = true
	p, err := c.plan(ctx)
	if err != nil {
		return err
	}
	if f.PrintPolicy {
		return printPolicy(ctx, b, p.views)
	}
	failing, err := resolveFailAt(p.views, c.desired, f.FailAt)
	if err != nil {
		return err
	}
	overhead := rehearsal.ControlPlane
	if b.plane.Capabilities().Carry != nil { // A rehearsal with --local predicts a deploy with --direct.
		overhead = rehearsal.Direct
	}
	r, err := rehearsal.Play(rehearsal.Input{Plan: p.views, Options: c.options.Options, Latency: sandbox.Latency, Overhead: overhead, FailAt: failing})
	if err != nil {
		return err
	}
	if f.FailAt == "" && r.Seconds > 0 {
		saveRehearsal(inv.Streams, p.views, r)
	}
	if inv.json {
		err = views.WriteJSON(inv.Streams.Out, r)
	} else {
		inv.Streams.Rehearsal(r)
	}
	inv.Streams.Diagnostics(r.Obstacles)
	if err == nil && r.Obstacles.HasErrors() {
		return exitError{ExitFailed}
	}
	return err
}

// printPolicy prints the IAM policy of the role that deploys the planned stacks.
func printPolicy(ctx context.Context, b *backend, plans []plan.StackView) (err error) {
	var ofKey []plan.Need
	if keyNeeds := b.plane.Capabilities().KeyNeeds; keyNeeds != nil {
		if ofKey, err = keyNeeds(ctx); err != nil {
			return err
		}
	}
	policy, problems := rehearsal.Policy(plans, ofKey...)
	if problems.HasErrors() {
		return problems
	}
	b.Streams.Diagnostics(problems)
	return views.WriteJSON(b.Streams.Out, policy)
}

// resolveFailAt looks up the resource that --fail-at names, for example by its construct path. It returns the resource's name in the form
// that `slipway rehearse` uses to simulate the failure.
func resolveFailAt(plans []plan.StackView, d desired, address string) (string, error) {
	var changed []addrs.Resource
	for _, v := range plans {
		stack := plan.StackOf(v)
		outermost := plan.StackOf(v)
		outermost.Name = state.OutermostStack(stack.Name)
		path := ""
		if i := position(d.stacks, outermost); i < len(d.stacks) {
			path = d.stacks[i].DisplayName
		}
		for _, c := range v.Changes {
			if c.LogicalID == address {
				return address, nil
			}
			if c.Leftover == "" {
				changed = append(changed, addrs.Resource{Stack: stack, StackPath: path, LogicalID: c.LogicalID, Path: c.ConstructPath})
			}
		}
	}
	r, ok, err := addrs.Find(changed, address)
	if !ok {
		return address, err
	}
	return plan.StackSet(plans).Label(r.Stack) + "/" + r.LogicalID, nil
}

// rehearsalFile returns the path at which a rehearsal is saved for comparison with the later deploy.
func rehearsalFile(key string) (string, error) {
	dir, err := os.UserCacheDir()
	return filepath.Join(dir, "slipway", "rehearsals", key+".json"), err
}

func saveRehearsal(streams *views.Streams, list []plan.StackView, r rehearsal.Rehearsal) {
	path, err := rehearsalFile(rehearsal.Key(list))
	if err == nil {
		err = saveJSON(path, r)
	}
	if err != nil {
		streams.Notice("The estimate could not be saved for the deploy: %v", err)
	}
}

// compareRehearsal compares a deploy's duration with its saved rehearsal. It prints nothing if there is none, or on any error.
func compareRehearsal(ctx context.Context, b *backend, runID, key string) {
	path, err := rehearsalFile(key)
	if err != nil {
		return
	}
	var r rehearsal.Rehearsal
	body, err := os.ReadFile(path)
	if err != nil || (format.Document{Member: "version", Newest: rehearsal.Version}).Decode(path, body, &r) != nil {
		return
	}
	// Delete the saved estimate of `slipway rehearse`, so that it is compared with only one deploy.
	_ = os.Remove(path)
	runs, err := b.plane.Log().ListRuns(ctx, runlog.Filter{Root: runID})
	if err != nil {
		return
	}
	var all []runlog.Event
	for _, h := range runs {
		events, err := b.plane.Log().Events(ctx, h.RunID, "")
		if err != nil {
			return
		}
		all = append(all, events...)
	}
	if c, ok := r.Compare(all); ok {
		b.Streams.Rehearsed(c)
	}
}
