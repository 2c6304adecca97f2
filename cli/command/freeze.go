package command

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
)

// freezeFlags are the flags of freeze.
type freezeFlags struct {
	duration, until, reason string
	end                     bool
}

func newFreeze(inv *invocation) *cobra.Command {
	f := &freezeFlags{}
	cmd := &cobra.Command{
		Use:   "freeze",
		Short: "Stop changes to stacks for a time",
		Long: `Freeze makes a control plane refuse deploys and approvals for a time, as during an incident. It covers the stacks
of those of your admission rules that list the command freeze. It does not apply to your own role, nor to reverts and
rollbacks.

Repeat the command to change the end or the reason. "slipway rollout list" shows the freezes of your stacks.`,
		Example: `  slipway freeze --for 4h --reason "INC-12: checkout is down"
  slipway freeze --end`,
		Args:              argumentsBetween(0, 0),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, _ []string) error { return runFreeze(cmd.Context(), inv, f) },
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.duration, "for", "", "freeze for a `DURATION` such as 4h or 2d")
		fs.StringVar(&f.until, "until", "", "freeze until a `TIME` such as '2027-01-04 09:00+01:00'")
		fs.StringVar(&f.reason, "reason", "", "say why, in a `TEXT` that everybody sees")
		fs.BoolVar(&f.end, "end", false, "end the freeze now")
	})
	jsonFlag(cmd, new(bool), "print the freezes as one JSON document")
	return cmd
}

func (f *freezeFlags) order(now time.Time) (freeze.Order, error) {
	o := freeze.Order{End: f.end, Reason: strings.TrimSpace(f.reason)}
	switch {
	case f.end && f.duration+f.until+f.reason != "":
		return o, usage("--end takes no other flag", "")
	case f.end:
		return o, nil
	case (f.duration == "") == (f.until == ""):
		return o, usage("freeze needs either --for or --until", "Pass --end to end a freeze.")
	case o.Reason == "":
		return o, usage("freeze needs --reason", "The callers whose deploys it refuses see that text.")
	}

	var err error
	if f.until != "" {
		if o.Until, err = freeze.ParseTime(f.until); err != nil {
			return o, usage("--until is not valid, because "+err.Error(), "")
		}
	} else {
		duration, err := input.ParseDuration(f.duration)
		if err != nil {
			return o, usage("--for needs a duration such as 4h or 2d", "")
		}
		o.Until = now.Add(duration)
	}

	if err := o.Check(now); err != nil {
		return o, usage("the freeze can't begin, because "+err.Error(), "")
	}
	return o, nil
}

func runFreeze(ctx context.Context, inv *invocation, f *freezeFlags) (err error) {
	order, err := f.order(inv.Clock.Now())
	if err != nil {
		return err
	}

	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)

	queries := b.plane.Capabilities().Queries
	if queries == nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "unsupported_in_mode", Summary: "only a control plane has freezes",
			Detail: "nothing admits the deploys of --local and --direct", Next: "Run the command as a caller of the control plane.",
		}}
	}

	outcome, err := queries.Freeze(ctx, caller(inv.Getenv), order)
	if err != nil {
		return err
	}
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, outcome)
	}

	inv.Streams.Freezes(outcome)
	return nil
}
