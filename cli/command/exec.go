package command

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/report/runcode"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func newExec(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "exec STACK|CONSTRUCT [-- [COMMAND…]]",
		Short: "Run a command with a function's variables or a stack's outputs",
		Long: `Exec runs a command on this machine with the environment variables of a deployed function, or with the outputs of a
stack. It also sets AWS_REGION. Without a command, it prints the variables as a .env file.

It leaves out secrets, and variables that change how programs load, such as NODE_OPTIONS. A variable that is set
already keeps its value. The command starts without a shell, and uses your own credentials and --profile.
Its exit code is that of Slipway.

The admission policy of a control plane must allow the command "state-pull".`,
		Example: `  slipway exec Dev/Web/Worker -- node --inspect debug.js
  slipway exec Dev/Web -- npm test
  slipway exec Dev/Web/Worker > .env.worker`,
		Args: func(cmd *cobra.Command, args []string) error {
			if dash := cmd.ArgsLenAtDash(); dash == 1 || (dash < 0 && len(args) == 1) {
				return nil
			}

			return usage("exec takes one stack or function, and then a command after --", "Put Slipway's flags before the --, and the command after it.")
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runExec(cmd.Context(), inv, args[0], args[1:]) },
	}

	addPreviewFlag(cmd.Flags(), &inv.addressFlags)
	jsonFlag(cmd, new(bool), "print the variables as one JSON document")

	return cmd
}

func runExec(ctx context.Context, inv *invocation, address string, command []string) error {
	if len(command) == 0 {
		found, err := findVariables(ctx, inv, address)
		if err != nil {
			return err
		}

		return printVariables(inv, found.values)
	}

	if inv.json {
		return usage("--json can't be combined with a command", "Leave out one of them.")
	}

	program, err := exec.LookPath(command[0])
	if err != nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_usage", Summary: fmt.Sprintf("%q can't be run", command[0]), Detail: err.Error(),
			Next: "Name a program and its arguments. For a pipe or a variable, use `sh -c`.",
		}}
	}

	return execWithVariables(ctx, inv, address, program, command)
}

// deployedVariables are the variables of a function or a stack.
type deployedVariables struct {
	values map[string]string
	// account is the stack's account. It is empty in the sandbox.
	account string
}

// findVariables returns the variables of an address, and names those that it leaves out. The Plane is closed afterwards.
func findVariables(ctx context.Context, inv *invocation, address string) (found deployedVariables, err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return found, err
	}
	defer b.close(&err)

	code, err := b.deployedCodeAt(ctx, address)
	if err != nil {
		return found, err
	}

	stack, v, err := code.variables(inv.Streams)
	if err != nil {
		return found, err
	}

	if len(v.Secrets) > 0 {
		inv.Streams.Notice("Leaving out secrets: %s.", views.Clean(strings.Join(v.Secrets, ", ")))
	}

	if len(v.Loaders) > 0 {
		inv.Streams.Notice("Leaving out variables that change how programs load: %s.", views.Clean(strings.Join(v.Loaders, ", ")))
	}

	found.values = collections.Merge(v.Values, map[string]string{"AWS_REGION": stack.Region})
	if b.plane.Capabilities().Simulation == nil {
		found.account = stack.Account
	}

	return found, nil
}

// variables returns those of the function, or the outputs of the stack, that the address names.
func (c deployedCode) variables(streams *views.Streams) (addrs.StackRef, runcode.Variables, error) {
	if c.isStack {
		outputs := storedOutputs(c.states[c.stack])
		withoutGenerated(streams, map[string]map[string]any{"": outputs})

		return c.stack, runcode.VariablesOf(outputs), nil
	}

	function, err := c.one("function", runcode.Deployed.IsFunction)
	if err != nil {
		return c.stack, runcode.Variables{}, err
	}

	return function.Stack, runcode.FunctionVariables(function), nil
}

func printVariables(inv *invocation, values map[string]string) error {
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, values)
	}

	var file strings.Builder

	for _, name := range slices.Sorted(maps.Keys(values)) {
		quoted, fidelity := quoteForEnv(values[name])

		switch fidelity {
		case readNowhere:
			inv.Streams.Notice("Leaving out %s, because a .env file can't safely hold its value. --json prints it.", name)
			continue
		case readOnlyByShell:
			inv.Streams.Notice("%s is quoted for sh, and a dotenv library may read it differently.", name)
		case readEverywhere:
		}

		file.WriteString(name + "=" + quoted + "\n")
	}

	_, err := fmt.Fprint(inv.Streams.Out.Writer, file.String())

	return err
}

// execWithVariables replaces this process with a command, which so gets the terminal and all signals.
func execWithVariables(ctx context.Context, inv *invocation, address, program string, command []string) error {
	identifying, stop := context.WithCancel(ctx)
	defer stop()

	own := parallel.Start(func() (string, error) { return ownAccount(identifying, *inv.global) })

	found, err := findVariables(ctx, inv, address)
	if err != nil {
		return err
	}

	if found.account != "" {
		if account, err := own.Result(); err == nil && account != found.account {
			inv.Streams.Diagnostics(diag.Diagnostics{{
				Severity: diag.Warning, Code: "other_account", Summary: "the command's credentials are for account " + account,
				Detail: address + " is in account " + found.account, Next: "If the command calls AWS, give it credentials of that account.",
			}})
		}
	}

	env := commandEnvironment(inv, found.values)
	inv.global.assembly.Release()

	return replaceProcess(program, command, env)
}

// commandEnvironment adds variables to those of this process, which win.
func commandEnvironment(inv *invocation, values map[string]string) []string {
	env := os.Environ()

	if inv.cmd.Flags().Changed("profile") { // The SDKs prefer access keys to AWS_PROFILE.
		replaced := []string{"AWS_PROFILE", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"}
		env = slices.DeleteFunc(env, func(variable string) bool {
			name, _, _ := strings.Cut(variable, "=")
			return slices.Contains(replaced, name)
		})
		env = append(env, "AWS_PROFILE="+inv.global.Profile)
	}

	var kept []string

	for _, name := range slices.Sorted(maps.Keys(values)) {
		if own, isSet := os.LookupEnv(name); !isSet {
			env = append(env, name+"="+values[name])
		} else if own != values[name] {
			kept = append(kept, name)
		}
	}

	if len(kept) > 0 {
		inv.Streams.Notice("Keeping your own values of: %s.", strings.Join(kept, ", "))
	}

	return env
}
