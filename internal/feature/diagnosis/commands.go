package diagnosis

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// byRollout finds the rollout in the owner of a run that one has started.
var byRollout = regexp.MustCompile(` by rollout (\d+)`)

// again is the command that takes a run up.
func (to Reader) again(h runlog.Header, flags ...string) string {
	if m := byRollout.FindStringSubmatch(h.Owner); m != nil {
		return to.slipway("rollout", "show", m[1]) // a deploy by hand would pass its gates by, and go to another environment
	}
	stack := state.OutermostStack(h.Stack.Name)
	switch {
	case h.Command == runlog.CommandPlan, h.Command == runlog.CommandDeploy && stack == "":
		return to.command([]string{"diff", cmp.Or(stack, "--all")}, to.Home.AppFlags(h.Stack, &to.stacks))
	case stack == "", h.Command != runlog.CommandDeploy && stack != h.Stack.Name:
		// A nested stack is also destroyed by a deploy: nobody must be led to destroy the stack around it.
		return to.slipway("runs", "show", h.Root)
	case h.Command == runlog.CommandDeploy, h.Command == runlog.CommandDestroy:
		return to.command(append([]string{string(h.Command), stack}, flags...), to.Home.AppFlags(h.Stack, &to.stacks))
	case h.Command == runlog.CommandRollback:
		return to.onState("rollback", h.Stack, flags...)
	}
	return to.slipway("runs", "show", h.Root)
}

func (to Reader) slipway(args ...string) string { return to.command(args, nil) }

// onState is a command that finds a stack by its name.
func (to Reader) onState(command string, stack runlog.StackRef, flags ...string) string {
	return to.command(append([]string{command, state.OutermostStack(stack.Name)}, flags...), to.Home.StateFlags(stack, &to.stacks))
}

// command adds the reader's flags to a command. stackFlags replace those of the same name.
func (to Reader) command(args, stackFlags []string) string {
	kept := slices.DeleteFunc(slices.Clone(to.Flags), func(flag string) bool {
		name, _, _ := strings.Cut(flag, "=")
		return slices.ContainsFunc(stackFlags, func(other string) bool { return strings.HasPrefix(other, name+"=") })
	})
	return commandLine(slices.Concat([]string{"slipway"}, args, kept, stackFlags))
}

// aws is a command of AWS's command line, none where there is no AWS to ask.
func (to Reader) aws(region string, args ...string) []string {
	if to.Simulated {
		return nil
	}
	words := append([]string{"aws"}, args...)
	if region != "" {
		words = append(words, "--region", region)
	}
	if to.Profile != "" {
		words = append(words, "--profile", to.Profile)
	}
	return []string{commandLine(words)}
}

var plainWord = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// commandLine quotes words so that a shell takes each as it is.
func commandLine(words []string) string {
	for i, w := range words {
		if !plainWord.MatchString(w) {
			words[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}
