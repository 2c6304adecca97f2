package command

import (
	"context"
	"errors"
	"io"
	"strings"
	"uuid"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/report/runcode"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// maxPayload is Lambda's limit for the payload of a synchronous invocation.
const maxPayload = 6 << 20

// fullLogTail is a little less than the 4 KB of its log that Lambda returns with an invocation.
const fullLogTail = 4000

type invokeFlags struct {
	Payload string
	Yes     bool
}

func newInvoke(inv *invocation) *cobra.Command {
	f := &invokeFlags{}
	cmd := &cobra.Command{
		Use:   "invoke STACK/CONSTRUCT",
		Short: "Call a deployed function, state machine or schedule",
		Long: `Invoke calls a Lambda function or runs a state machine, and waits for it. For a schedule or a rule, it calls the target
with the configured input. The result goes to standard output, and a function's log to standard error.
If the code fails, the exit code is 1. A call that may have run is never repeated.

Your own credentials need lambda:InvokeFunction, or states:StartExecution and states:DescribeExecution.
An express state machine takes states:StartSyncExecution. A control plane only finds the name, for which its admission
policy must allow the command "state-pull". The sandbox of --local runs no code.`,
		Example: `  slipway invoke Dev/Web/Worker --payload '{"orderId": 1042}'
  slipway invoke Dev/Web/Worker --payload @event.json

  # Run a scheduled job now
  slipway invoke Dev/Web/Nightly`,
		Args:              oneArgument("a function, a state machine, a schedule or a rule, as STACK/CONSTRUCT"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runInvoke(cmd.Context(), inv, f, args[0]) },
	}

	cmd.Flags().StringVar(&f.Payload, "payload", "", "the input as `JSON`, or @FILE, or @- for standard input (default {})")
	cmd.Flags().BoolVarP(&f.Yes, "yes", "y", false, "don't ask if the stack has termination protection")
	addPreviewFlag(cmd.Flags(), &inv.addressFlags)
	jsonFlag(cmd, new(bool), "print the result and the log as one JSON document")

	return cmd
}

func runInvoke(ctx context.Context, inv *invocation, f *invokeFlags, address string) error {
	call := runcode.Call{ID: uuid.NewV4().String(), Time: inv.Clock.Now()}

	var err error
	if inv.cmd.Flags().Changed("payload") {
		if call.Payload, err = readPayload(ctx, inv.Streams.In, f.Payload); err != nil {
			return err
		}
	}

	resource, target, err := findTarget(ctx, inv, f, address, call)
	if err != nil {
		return err
	}

	done := inv.Streams.Waiting("Invoking "+views.Clean(resource.Address), inv.Clock)
	result, err := invokeInAWS(ctx, inv, resource.Stack, target, call.ID)

	done()

	if err != nil && errors.Is(context.Cause(ctx), ErrInterrupted) {
		inv.Streams.Notice("Slipway has stopped waiting. If the call has begun, it continues in AWS.")
		return exitError{ExitInterrupted}
	}

	if err != nil {
		return err
	}

	return printInvocation(inv, resource, target, result)
}

// readPayload returns the JSON that the value of --payload has or names.
func readPayload(ctx context.Context, stdin io.Reader, flag string) (payload []byte, err error) {
	switch path, isFile := strings.CutPrefix(flag, "@"); {
	case path == "-":
		payload, err = input.Until(ctx, func() ([]byte, error) { return io.ReadAll(io.LimitReader(stdin, maxPayload+1)) })
	case isFile:
		payload, err = input.FileOrPipe(ctx, path, maxPayload)
	default:
		payload = []byte(flag)
	}

	if err == nil {
		err = input.Size(int64(len(payload)), maxPayload)
	}

	if err == nil {
		payload, err = input.JSON(payload)
	}

	if err != nil {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_usage", Summary: "the payload can't be used", Detail: err.Error(),
			Next: `Give JSON, as in --payload '{"id": 1}', or a file of it, as in --payload @event.json.`,
		}}
	}

	return payload, nil
}

// findTarget returns what an address calls, and gets the user's consent if that is needed. The Plane is closed afterwards.
func findTarget(ctx context.Context, inv *invocation, f *invokeFlags, address string, call runcode.Call) (r runcode.Deployed, t runcode.Target, err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return r, t, err
	}
	defer b.close(&err)

	code, err := b.deployedCodeAt(ctx, address)
	if err != nil {
		return r, t, err
	}

	if r, err = code.one("function, state machine, schedule or rule", runcode.Deployed.IsInvocable); err != nil {
		return r, t, err
	}

	call.Others = code.neighbours(r)
	if t, err = runcode.TargetOf(r, call); err != nil {
		return r, t, err
	}

	if b.plane.Capabilities().Simulation != nil {
		return r, t, refusal("unsupported_in_mode", "the sandbox runs no code, so "+r.Address+" can't be invoked",
			"Deploy with `--direct` to AWS, or to an emulator such as MiniStack or LocalStack, and invoke it there.")
	}

	stack := addrs.Outermost(r.Stack)
	if rec := code.states[stack]; rec != nil && rec.TerminationProtection && inv.Streams.InTerminal && !f.Yes {
		err = confirm(ctx, inv.Streams, "Stack "+stack.Name+" has termination protection. Invoke "+views.Clean(r.Address)+"?")
	}

	return r, t, err
}

func printInvocation(inv *invocation, r runcode.Deployed, t runcode.Target, result runcode.Result) error {
	document := views.InvocationDocument{
		Resource: r.Address, Target: t.Name, ID: result.ID, Succeeded: result.Failure == "", Failure: result.Failure, Log: result.Log,
	}
	if err := inv.Streams.Invocation(document, result.Output, inv.json); err != nil {
		return err
	}

	if len(result.Log) >= fullLogTail && r.IsFunction() && !inv.json && !inv.Streams.Quiet {
		inv.Streams.Notice("That is the end of the log. %s prints all of it.", diag.Slipway("logs").On(addrs.Outermost(r.Stack)).Option("--request", result.ID))
	}

	switch {
	case document.Succeeded:
		return nil
	case inv.json:
		return exitError{ExitFailed}
	}

	return diag.Diagnostics{{
		Severity: diag.Error, Code: "invocation_failed", Summary: r.Address + " has failed", Detail: result.Failure,
		Next: "Correct the code or the payload, and invoke it again.",
	}}
}
