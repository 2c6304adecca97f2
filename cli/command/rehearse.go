package command

import (
	"context"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/rehearsal"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/internal/model/addrs/planaddrs"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func newRehearse(env *environment, global *globalFlags) *cobra.Command {
	var failAt string
	var asJSON, printPolicy bool
	cmd := &cobra.Command{
		Use:   "rehearse [STACK…]",
		Short: "Estimate a deploy's duration, and check names, quotas and permissions",
		Long: `Rehearse plans a deploy and simulates it with the times that AWS typically takes, not counting assets. It changes
nothing. It exits with 1 if a custom name is already in use, and warns if the deploy would exceed a default quota, or if
the role lacks a permission that the deploy or its rollback needs.
The next deploy of the same changes from this machine reports how accurate the estimate was.

Use rehearse before a large or first deploy. To see the changes property by property, use "slipway diff".`,
		Example: `  # How long will it take, and why?
  slipway rehearse Prod/Web --local

  # What would be rolled back if the service failed to start?
  slipway rehearse Prod/Web --fail-at Service9571FDD8 --local

  # Which permissions does the app need?
  slipway rehearse --all --print-policy --direct`,
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&printPolicy, "print-policy", false, "print the IAM policy that the stacks need for their whole life, and nothing else")
		fs.StringVar(&failAt, "fail-at", "", "simulate a failure of the resource `[STACK/]ID` or construct path, and the rollback")
	})
	jsonFlag(cmd, &asJSON, "print the rehearsal as one JSON document")
	beforeDeploy(env, global, cmd, func(ctx context.Context, plane Plane, d desired, c change) error {
		c.options.Rehearse = true
		p, err := env.plan(ctx, plane, d.asm, d.stacks, c)
		if err != nil {
			return err
		}
		if printPolicy {
			policy, problems := rehearsal.Policy(p.views)
			if problems.HasErrors() {
				return problems
			}
			env.streams.Diagnostics(problems)
			return views.WriteJSON(env.streams.Out, policy)
		}
		failing, err := resolveFailAt(p.views, d, failAt)
		if err != nil {
			return err
		}
		r, err := rehearsal.Play(rehearsal.Input{Plan: p.views, Options: c.options, Latency: sandbox.Latency, FailAt: failing})
		if err != nil {
			return err
		}
		if failAt == "" && r.Seconds > 0 {
			env.saveRehearsal(p.views, r)
		}
		if asJSON {
			err = views.WriteJSON(env.streams.Out, r)
		} else {
			env.streams.Rehearsal(r)
		}
		env.streams.Diagnostics(r.Obstacles)
		if err == nil && r.Obstacles.HasErrors() {
			return exitError{exitFailed}
		}
		return err
	})
	return cmd
}

// resolveFailAt looks up the resource that --fail-at names, for example by its construct path. It returns the resource's name in the form
// that `slipway rehearse` uses to simulate the failure.
func resolveFailAt(plans []plan.StackView, d desired, address string) (string, error) {
	var changed []addrs.Resource
	for _, v := range plans {
		stack := planaddrs.Stack(v)
		outermost := planaddrs.Stack(v)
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
	return planaddrs.Set(plans).Label(r.Stack) + "/" + r.LogicalID, nil
}

// rehearsalFile returns the path at which a rehearsal is saved for comparison with the later deploy.
func rehearsalFile(key string) (string, error) {
	dir, err := os.UserCacheDir()
	return filepath.Join(dir, "slipway", "rehearsals", key+".json"), err
}

func (env *environment) saveRehearsal(list []plan.StackView, r rehearsal.Rehearsal) {
	path, err := rehearsalFile(rehearsal.Key(list))
	if err == nil {
		err = saveJSON(path, r)
	}
	if err != nil {
		env.streams.Notice("The estimate could not be saved for the deploy: %v", err)
	}
}

// compareRehearsal compares a deploy's duration with its saved rehearsal. It prints nothing if there is none, or on any error.
func (env *environment) compareRehearsal(ctx context.Context, plane Plane, runID, key string) {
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
	runs, err := plane.Log().ListRuns(ctx, runlog.Filter{Root: runID})
	if err != nil {
		return
	}
	var all []runlog.Event
	for _, h := range runs {
		events, err := plane.Log().Events(ctx, h.RunID, "")
		if err != nil {
			return
		}
		all = append(all, events...)
	}
	if c, ok := r.Compare(all); ok {
		env.streams.Rehearsed(c)
	}
}
