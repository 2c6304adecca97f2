package diagnosis

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// byRollout extracts a rollout's ID from the text that says who started a run (Header.Owner). If a rollout (a deploy to several
// environments in sequence) started the run, the text contains, for example, " by rollout 42".
var byRollout = regexp.MustCompile(` by rollout (\d+)`)

// retryCommand returns the command that retries or continues a run.
func (rd Reader) retryCommand(h runlog.Header, flags ...string) string {
	if m := byRollout.FindStringSubmatch(h.Owner); m != nil {
		// A rollout started this run, so suggest looking at the rollout. A manual deploy would bypass the rollout's approvals and checks,
		// and would target a different environment.
		return rd.slipway("runs", "show", m[1])
	}
	stack := state.OutermostStack(h.Stack.Name)
	switch {
	case h.Command == runlog.CommandPlan, h.Command == runlog.CommandDeploy && stack == "":
		return rd.onApp("diff", h)
	case stack == "", h.Command != runlog.CommandDeploy && stack != h.Stack.Name:
		// This run may have destroyed a nested stack because a deploy removed it from the parent's template. Suggesting `slipway destroy`
		// would destroy the whole parent stack, so only suggest showing the run.
		return rd.slipway("runs", "show", h.Root)
	case h.Command == runlog.CommandDeploy, h.Command == runlog.CommandDestroy:
		return rd.onApp(string(h.Command), h, flags...)
	case h.Command == runlog.CommandRollback:
		return rd.onState("rollback", h.Stack, flags...)
	}
	return rd.slipway("runs", "show", h.Root)
}

func (rd Reader) slipway(args ...string) string { return rd.command(args, nil) }

// onApp builds the command line for a Slipway command that needs the CDK app, such as deploy. The line names the stacks of the run that h
// describes.
func (rd Reader) onApp(command string, h runlog.Header, flags ...string) string {
	line := func(stack string) string {
		return rd.command(slices.Concat([]string{command}, strings.Fields(stack), flags), rd.Home.AppFlags(h.Stack, &rd.stacks))
	}
	stack := state.OutermostStack(h.Stack.Name)
	if rd.WithRequest == nil {
		return line(cmp.Or(stack, "--all"))
	}
	if completed, known := rd.WithRequest(h.Root, line(stack)); known {
		return completed
	}
	return line(cmp.Or(stack, "--all")) + "  # add the app, context and parameters of the run"
}

// onState builds the command line for a Slipway command that works on a stack's stored state and needs no CDK app, such as rollback.
func (rd Reader) onState(command string, stack runlog.StackRef, flags ...string) string {
	return rd.command(append([]string{command, state.OutermostStack(stack.Name)}, flags...), rd.Home.StateFlags(stack, &rd.stacks))
}

// command builds a `slipway` command line from args, the user's general flags (Reader.Flags) and the flags for one stack (stackFlags). If
// both lists have a flag of the same name, such as --region, the one in stackFlags is used.
func (rd Reader) command(args, stackFlags []string) string {
	kept := slices.DeleteFunc(slices.Clone(rd.Flags), func(flag string) bool {
		name, _, _ := strings.Cut(flag, "=")
		return slices.ContainsFunc(stackFlags, func(other string) bool { return strings.HasPrefix(other, name+"=") })
	})
	return commandLine(slices.Concat([]string{"slipway"}, args, kept, stackFlags))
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

var plainWord = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// commandLine joins words and quotes them for a POSIX shell.
func commandLine(words []string) string {
	for i, w := range words {
		if !plainWord.MatchString(w) {
			words[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}
