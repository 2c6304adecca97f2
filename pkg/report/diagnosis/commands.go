package diagnosis

import (
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// byRollout extracts a rollout's ID from the text that says who started a run (Header.Owner). If a rollout (a deploy to several
// environments in sequence) started the run, the text contains, for example, " by rollout 42".
var byRollout = regexp.MustCompile(` by rollout (\d+)`)

// retryCommand returns the command that retries or continues a run.
func (rd Reader) retryCommand(h runlog.Header, flags ...diag.Arg) string {
	if m := byRollout.FindStringSubmatch(h.Owner); m != nil {
		// A rollout started this run, so suggest looking at the rollout. A manual deploy would bypass the rollout's approvals and checks,
		// and would target a different environment.
		return rd.slipway("runs show", m[1])
	}
	stack := state.OutermostStack(h.Stack.Name)
	switch {
	case h.Command == runlog.CommandPlan, h.Command == runlog.CommandDeploy && stack == "":
		return rd.onApp("diff", h)
	case stack == "", h.Command != runlog.CommandDeploy && stack != h.Stack.Name:
		// This run may have destroyed a nested stack because a deploy removed it from the parent's template. Suggesting `slipway destroy`
		// would destroy the whole parent stack, so only suggest showing the run.
		return rd.slipway("runs show", h.Root)
	case h.Command == runlog.CommandDeploy, h.Command == runlog.CommandDestroy:
		return rd.onApp(string(h.Command), h, flags...)
	case h.Command == runlog.CommandRollback:
		return rd.onStack("rollback", h.Stack, flags...)
	}
	return rd.slipway("runs show", h.Root)
}

// inMode adds the user's general flags (Reader.Flags) to a command.
func (rd Reader) inMode(command diag.Command) diag.Command {
	kept := slices.DeleteFunc(slices.Clone(rd.Flags), func(flag string) bool {
		account, isAccount := strings.CutPrefix(flag, "--account=")
		return isAccount && addrs.NamesOtherAccount(command, account)
	})
	return command.Flags(kept...)
}

// slipway builds the command line for a Slipway command that names no stack.
func (rd Reader) slipway(path string, operands ...string) string {
	return rd.inMode(diag.Slipway(path, operands...)).Line()
}

// onApp builds the command line for a Slipway command that needs the CDK app, such as deploy. The line names the stacks of the run that h
// describes.
func (rd Reader) onApp(path string, h runlog.Header, flags ...diag.Arg) string {
	command := func(requested ...addrs.StackRef) diag.Command {
		if h.Stack.Name != "" {
			requested = []addrs.StackRef{addrs.Outermost(h.Stack)}
		}
		return rd.inMode(diag.Slipway(path).On(requested...).Append(flags...))
	}

	line := command(audit.Stacks(h.Audit)...).Line()
	if rd.WithRequest == nil {
		return line
	}
	if completed, known := rd.WithRequest(h.Root, command()); known {
		return completed.Line()
	}
	return line + "  # add the app, context and parameters of the run"
}

// onStack builds the command line for a Slipway command on one stack, such as rollback.
func (rd Reader) onStack(path string, stack addrs.StackRef, flags ...diag.Arg) string {
	return rd.inMode(diag.Slipway(path).On(addrs.Outermost(stack)).Append(flags...)).Line()
}

// aws returns an AWS CLI command. It returns nil if AWS is simulated.
func (rd Reader) aws(region string, args ...string) []string {
	if rd.Simulated {
		return nil
	}
	words := append([]string{"aws"}, args...)
	if region != "" {
		words = append(words, "--region", region)
	}
	if rd.Profile != "" {
		words = append(words, "--profile", rd.Profile)
	}
	return []string{commandLine(words)}
}

// commandLine joins words and quotes them for a shell.
func commandLine(words []string) string {
	return strings.Join(collections.Map(words, texts.ForShell), " ")
}
