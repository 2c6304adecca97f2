package command

import (
	"cmp"
	"context"
	"math"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/callback"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// tokenVariable has the bearer token for --callback. A flag would show it to everybody on the machine.
const tokenVariable = "SLIPWAY_CALLBACK_TOKEN"

// rolloutRunFlags are the flags of rollout run.
type rolloutRunFlags struct {
	flow flowFlags

	Callback, Organization, Number string
	ApprovalTimeout, PolicyTimeout time.Duration
	Detach, UntilApproval          bool
}

func newRolloutRun(env *environment, global *globalFlags) *cobra.Command {
	f := &rolloutRunFlags{}
	cmd := &cobra.Command{
		Use:   "run FLOW",
		Short: "Start a rollout and follow it",
		Long: `Run synthesizes the app once, validates the whole flow, and deploys that one assembly through the stages. It does not
prompt. Add an approval step to the flow wherever a person has to agree.

Ctrl-C stops following the rollout, and does not cancel it. A control plane continues it. With --local and --direct it
pauses until "slipway rollout watch" or a decision resumes it, as it does after a crash.`,
		Example: `  slipway rollout run flow.yaml --environments environments.yaml --local

  # With a policy, in a job that ends when a person is needed
  slipway rollout run flow.yaml --environments environments.yaml --policy order.cel --until-approval

  # With a driver of your own, and the function that it calls
  slipway rollout run canary.yaml --driver canary.star --function traffic=./traffic.sh --local`,
		Args: oneArgument("the file of a FLOW"),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			token, err := f.check(env.getenv)
			if err != nil {
				return err
			}
			o, err := f.flow.order(ctx, args[0])
			if err != nil {
				return err
			}
			o.Callback, o.Organization, o.Number, o.Caller = f.Callback, f.Organization, f.Number, caller(env.getenv)
			o.ApprovalTimeout, o.PolicyTimeout = int(math.Ceil(f.ApprovalTimeout.Seconds())), int(math.Ceil(f.PolicyTimeout.Seconds()))
			if o.StateFormat, err = state.ParseFormat(env.getenv(state.FormatVariable)); err != nil {
				return err
			}
			return env.withPlane(ctx, global, func(p Plane) error { return env.runRollout(ctx, p, *global, f, o, token) })
		},
	}
	f.flow.register(cmd.Flags())
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.Callback, "callback", "", "send events to `URL`/api/v4/rollouts/ID, with the token in env "+tokenVariable)
		fs.StringVar(&f.Number, "rollout-id", "", "`ID` that the receiver and the policies know the rollout by (default: its own)")
		fs.StringVar(&f.Organization, "organization-id", "1", "`ID` of the organization in the names of steps")
		durationFlag(fs, &f.ApprovalTimeout, "approval-timeout", 7*24*time.Hour, "fail if an approval is not decided within `TIME`, such as 7d")
		durationFlag(fs, &f.PolicyTimeout, "policy-timeout", 5*time.Minute, "fail if a policy function does not respond within `TIME`")
		fs.BoolVar(&f.Detach, "detach", false, "return once the rollout has started")
	})
	untilApprovalFlag(cmd, &f.UntilApproval)
	jsonFlag(cmd, new(bool), "print one JSON document at the end")
	return cmd
}

// check refuses flags that mean nothing, and returns the callback's token.
func (f *rolloutRunFlags) check(getenv func(string) string) (string, error) {
	token := strings.TrimSpace(getenv(tokenVariable))
	switch {
	case f.ApprovalTimeout <= 0 || f.PolicyTimeout <= 0:
		return "", usage("--approval-timeout and --policy-timeout must be more than 0", "")
	case f.Detach && f.UntilApproval:
		return "", usage("--detach and --until-approval exclude each other", "")
	case f.Callback == "":
		return "", nil
	case token == "" || len(token) > callback.MaxToken || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }):
		return "", usage("--callback needs a bearer token", "Set "+tokenVariable+" to it: one word of at most 4096 characters.")
	}
	_, err := callback.Origin(f.Callback)
	return token, err
}

func (env *environment) runRollout(ctx context.Context, p Plane, g globalFlags, f *rolloutRunFlags, o *spec.Order, token string) error {
	rollouts, err := rolloutsOf(p)
	if err != nil {
		return err
	}
	asm, secrets, err := env.addApp(ctx, p, g, &f.flow, o)
	if err != nil {
		return err
	}
	if err := env.ready(ctx, p); err != nil {
		return err
	}
	if err := env.checkRollout(ctx, p, o, asm, secrets); err != nil {
		return err
	}
	o.CreatedAt = cmp.Or(p.Capabilities().Clock, env.clock).Now().UTC()
	o.Origin.Commit = gitCommit(ctx)
	o.ID, secrets.Token = spec.NewID(o.CreatedAt), token
	if err := rollouts.Begin(ctx, o, secrets, asm); err != nil {
		return err
	}
	r := views.NewRolloutDocument(o.ID)
	if f.Detach {
		return env.leaveRollout(ctx, p, r, "has started", "")
	}
	return env.followRollout(ctx, p, r, f.UntilApproval)
}
