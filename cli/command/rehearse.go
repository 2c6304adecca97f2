package command

import (
	"context"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/rehearsal"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

func newRehearse(env *environment, global *globalFlags) *cobra.Command {
	var failAt string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "rehearse [STACK…]",
		Short: "Play a deploy without touching anything: its waves, its time, what is in its way",
		Long: `Rehearse plans a deploy from what is deployed now, and plays it with the times that AWS typically takes,
without those of assets. It looks for fixed names that are taken, which is exit code 1, and warns of default
quotas that would be passed. The next deploy of the same changes from this machine says how close it came.`,
		Example: `  # How long will it take, and why?
  slipway rehearse Prod/Web --local

  # What would be undone if the service did not come up?
  slipway rehearse Prod/Web --fail-at Service9571FDD8 --local`,
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.StringVar(&failAt, "fail-at", "", "let the resource `[STACK/]ID` fail, and play the rollback")
	})
	jsonFlag(cmd, &asJSON, "print the rehearsal as one JSON document")
	beforeDeploy(env, global, cmd, func(ctx context.Context, plane Plane, d desired, c change) error {
		c.options.Rehearse = true
		p, err := env.plan(ctx, plane, d.asm, d.stacks, c)
		if err != nil {
			return err
		}
		r, err := rehearsal.Play(rehearsal.Input{Plan: p.views, Options: c.options, Latency: sandbox.Latency, FailAt: failAt})
		if err != nil {
			return err
		}
		if failAt == "" && r.Seconds > 0 {
			env.keepRehearsal(p.views, r)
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

// rehearsalFile is where the rehearsal of a plan waits for its deploy.
func rehearsalFile(key string) (string, error) {
	dir, err := os.UserCacheDir()
	return filepath.Join(dir, "slipway", "rehearsals", key+".json"), err
}

func (env *environment) keepRehearsal(list []plan.StackView, r rehearsal.Rehearsal) {
	path, err := rehearsalFile(rehearsal.Key(list))
	if err == nil {
		err = saveJSON(path, r)
	}
	if err != nil {
		env.streams.Notice("The prediction is not kept for the deploy: %v", err)
	}
}

// compareRehearsal says how close a deploy has come to its rehearsal. It is silent where there was none, or where that can't be told.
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
	_ = os.Remove(path) // else the same changes are compared with it once more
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
