package command

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/sandbox/published"
)

// addFlagCompletions makes the flags that cmd defines complete their values.
func addFlagCompletions(cmd *cobra.Command, inv *invocation) {
	add := func(f *pflag.Flag) {
		if f.NoOptDefVal == "" {
			// The only possible error is that another command shares the flag, which then has its function already.
			_ = cmd.RegisterFlagCompletionFunc(f.Name, flagCompletion(inv, f))
		}
	}
	cmd.PersistentFlags().VisitAll(add)
	cmd.Flags().VisitAll(add)
}

// flagCompletion returns the function that completes a flag's value. Most flags need no entry here, because their help names the kind of
// value, such as FILE.
func flagCompletion(inv *invocation, f *pflag.Flag) cobra.CompletionFunc {
	kind, _ := pflag.UnquoteUsage(f)
	switch f.Name {
	case "require-approval", "fail-on":
		return offering(approveAnyChange, approveBroadening, approveDestructive, approveStateful, approveNever)
	case "on-drift":
		return offering(request.WarnOfDrift, request.FailOnDrift, request.RevertDrift)
	case "progress":
		return offering("bar", "events", "errors-only")
	case "profile":
		kind = "profile"
	case "stack":
		kind = "stack"
	case "run":
		return func(cmd *cobra.Command, _ []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
			return completeRuns(inv)(cmd, nil, word)
		}
	case "app", "policy", "trace", "ca-bundle-path":
		kind = "file"
	}
	return func(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		switch strings.ToLower(kind) {
		case "file":
			return nil, cobra.ShellCompDirectiveDefault
		case "directory":
			return nil, cobra.ShellCompDirectiveFilterDirs
		case "stack":
			return completeStacks(inv, cmd, nil, word), cobra.ShellCompDirectiveNoFileComp
		case "profile":
			return offering(profileNames(inv.Getenv)...)(cmd, args, word)
		case "region":
			return offering(regionCompletions()...)(cmd, args, word)
		}
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
}

// offering returns a function that offers those of the values that begin with the typed word.
func offering(values ...cobra.Completion) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		matching := slices.DeleteFunc(slices.Clone(values), func(value string) bool { return !strings.HasPrefix(value, word) })
		return matching, cobra.ShellCompDirectiveNoFileComp
	}
}

func regionCompletions() (list []cobra.Completion) {
	for code, name := range published.RegionNames() {
		list = append(list, cobra.CompletionWithDesc(code, name))
	}
	slices.Sort(list)
	return list
}

// profileNames returns the profiles in the shared files of the AWS CLI. The SDK has no function that lists them.
func profileNames(getenv func(string) string) (names []string) {
	home, _ := os.UserHomeDir() // Without a home directory, only the variables name files.
	for _, section := range sectionsOf(cmp.Or(getenv("AWS_CONFIG_FILE"), filepath.Join(home, ".aws", "config"))) {
		if name, isProfile := strings.CutPrefix(section, "profile "); isProfile || section == "default" {
			names = append(names, strings.TrimSpace(name))
		}
	}
	names = append(names, sectionsOf(cmp.Or(getenv("AWS_SHARED_CREDENTIALS_FILE"), filepath.Join(home, ".aws", "credentials")))...)
	slices.Sort(names)
	return slices.Compact(names)
}

// sectionsOf returns the names of the sections of an INI file, or nil if the file can't be read.
func sectionsOf(path string) (names []string) {
	text, _ := input.File(path, limits.Settings)
	for line := range strings.Lines(string(text)) {
		rest, opened := strings.CutPrefix(strings.TrimSpace(line), "[")
		if name, _, closed := strings.Cut(rest, "]"); opened && closed {
			names = append(names, views.Clean(strings.TrimSpace(name)))
		}
	}
	return names
}
