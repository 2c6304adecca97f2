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
	"github.com/slipway-cdk/slipway/cli/views/pipeline"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// tokenVariable is the environment variable that holds the bearer token for --callback. A flag would expose the token to every user of the
// machine.
const tokenVariable = "SLIPWAY_CALLBACK_TOKEN"

// rolloutRunFlags are the flags of the commands that start a rollout: run, retry and revert. Each command registers only the flags that it
// needs.
type rolloutRunFlags struct {
	flow flowFlags

	Callback, Organization, Number string
	ApprovalTimeout, PolicyTimeout time.Duration
	Detach, UntilApproval          bool
	Message                        string
}

func (f *rolloutRunFlags) registerReceiver(fs *pflag.FlagSet) {
	fs.StringVar(&f.Callback, "callback", "", "send events to `URL`/api/v4/rollouts/ID, with the token in env "+tokenVariable)
	fs.StringVar(&f.Number, "rollout-id", "", "`ID` that the receiver and the policies know the rollout by (default: its own)")
}

func (f *rolloutRunFlags) registerWaiting(cmd *cobra.Command) {
	f.PolicyTimeout = defaultPolicyTimeout
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		durationFlag(fs, &f.ApprovalTimeout, "approval-timeout", 7*24*time.Hour, "fail if an approval is not decided within `TIME`, such as 7d")
		fs.BoolVar(&f.Detach, "detach", false, "return once the rollout has started")
		fs.BoolVar(&f.UntilApproval, "until-approval", false, "return when the rollout waits for an approval")
		messageFlag(fs, &f.Message)
	})
}

const defaultPolicyTimeout = 5 * time.Minute

func newRolloutRun(inv *invocation) *cobra.Command {
	f := &rolloutRunFlags{}
	cmd := &cobra.Command{
		Use:   "run FLOW",
		Short: "Start a rollout and follow it",
		Long: `Run synthesizes the app once, validates the whole flow, and deploys that one assembly through the stages. It does not
prompt. Where a person has to agree, add an approval step to the flow, or give a step the option requireApproval.

Ctrl-C stops following the rollout, and does not cancel it. A control plane continues it. With --local and --direct it
pauses until "slipway runs watch" or a decision resumes it, as it does after a crash.`,
		Example: `  slipway rollout run flow.yaml --environments environments.yaml --local

  # In a job that ends when a person is needed
  slipway rollout run flow.yaml --environments environments.yaml --until-approval`,
		Args: oneArgument("the file of a FLOW"),
		RunE: func(cmd *cobra.Command, args []string) error { return runRolloutRun(cmd.Context(), inv, f, args) },
	}
	f.flow.register(cmd.Flags())
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		f.registerReceiver(fs)
		fs.StringVar(&f.Organization, "organization-id", "1", "`ID` of the organization in the names of steps")
		durationFlag(fs, &f.PolicyTimeout, "policy-timeout", defaultPolicyTimeout, "fail if a policy function does not respond within `TIME`")
	})
	f.registerWaiting(cmd)
	jsonFlag(cmd, new(bool), "print one JSON document at the end")
	return cmd
}

func runRolloutRun(ctx context.Context, inv *invocation, f *rolloutRunFlags, args []string) (err error) {
	token, err := f.check(inv.Getenv)
	if err != nil {
		return err
	}
	o, err := f.flow.order(ctx, args[0])
	if err != nil {
		return err
	}
	o.Organization, o.PolicyTimeout = f.Organization, int(math.Ceil(f.PolicyTimeout.Seconds()))
	if o.StateFormat, err = state.ParseFormat(inv.Getenv(state.FormatVariable)); err != nil {
		return err
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	return startRollout(ctx, b, f, o, token)
}

// check validates the flags, and returns the bearer token for the --callback endpoint. Without --callback, the token is "".
func (f *rolloutRunFlags) check(getenv func(string) string) (string, error) {
	if err := checkMessage(f.Message); err != nil {
		return "", err
	}

	token := strings.TrimSpace(getenv(tokenVariable))
	switch {
	case f.ApprovalTimeout <= 0 || f.PolicyTimeout <= 0:
		return "", usage("--approval-timeout and --policy-timeout must be more than 0", "")
	case f.Detach && f.UntilApproval:
		return "", usage("--detach and --until-approval exclude each other", "")
	case f.Callback == "":
		return "", nil
	case token == "" || len(token) > durable.MaxCallbackToken || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }):
		return "", usage("--callback needs a bearer token", "Set "+tokenVariable+" to it: one word of at most 4096 characters.")
	}
	_, err := durable.CallbackOrigin(f.Callback)
	return token, err
}

func startRollout(ctx context.Context, b *backend, f *rolloutRunFlags, o *spec.Order, token string) error {
	asm, secrets, err := addApp(ctx, b, &f.flow, o)
	if err != nil {
		return err
	}
	if err := b.awaitSetupChecks(ctx); err != nil {
		return err
	}
	if err := b.rollouts().checkRollout(ctx, o, asm, secrets); err != nil {
		return err
	}
	if err := b.refuseRolloutWithoutMoves(ctx, o, asm); err != nil {
		return err
	}
	head := gitHead(ctx)
	o.Origin.Commit = head.hash
	o.Origin.Subject = head.subject
	secrets.Token = token
	return beginRollout(ctx, b, f, o, secrets, asm)
}

// beginRollout starts a rollout and, depending on the flags, follows its progress. asm is nil if no cloud assembly is submitted with the
// rollout.
func beginRollout(ctx context.Context, b *backend, f *rolloutRunFlags, o *spec.Order, secrets spec.Secrets, asm *assembly.Assembly) error {
	o.Callback, o.Number, o.Caller, o.ApprovalTimeout = f.Callback, f.Number, caller(b.Getenv), int(math.Ceil(f.ApprovalTimeout.Seconds()))
	o.CreatedAt = cmp.Or(b.plane.Capabilities().Clock, b.Clock).Now().UTC()
	o.ID = spec.NewID(o.CreatedAt)
	o.Origin.SourceURL = pipeline.SourceURL(b.Getenv)
	o.Origin.Message = f.Message
	if err := b.plane.Capabilities().Rollouts.Begin(ctx, o, secrets, asm); err != nil {
		return err
	}
	b.global.assembly.Release() // The rollout has its own copy.
	r := views.NewRolloutDocument(o.ID)
	if f.Detach {
		return b.rollouts().leaveRollout(ctx, r, "has started", "")
	}
	return b.rollouts().followRollout(ctx, r, f.UntilApproval)
}
