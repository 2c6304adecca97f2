package command

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/guidetest"
)

// helpAt returns a command's help as a terminal of the given width shows it.
func helpAt(cmd *cobra.Command, width int) string {
	var out strings.Builder
	streams := &views.Streams{Out: views.Stream{Writer: &out, Terminal: true, Size: func() (int, int) { return width, 24 }}}
	streams.Help(helpText(cmd))
	return out.String()
}

func TestEveryHelpFitsItsTerminal(t *testing.T) {
	// A wrapped comment repeats its "#".
	letters := strings.NewReplacer(" ", "", "\n", "", "#", "").Replace
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		if lines := guidetest.TooWide(helpAt(cmd, guidetest.Columns)); len(lines) > 0 {
			t.Errorf("%s --help has lines that are too wide:\n%s", cmd.CommandPath(), strings.Join(lines, "\n"))
		}
		for _, width := range []int{40, guidetest.Columns, 200} {
			if got := helpAt(cmd, width); letters(got) != letters(helpText(cmd)) {
				t.Errorf("%s --help loses text at %d columns:\n%s", cmd.CommandPath(), width, got)
			}
		}
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	root := Tree()
	root.InitDefaultHelpCmd()
	visit(root)
}

func TestTheOverviewFitsOnOneScreen(t *testing.T) {
	var out strings.Builder
	streams := &views.Streams{Out: views.Stream{Writer: &out}}

	streams.Help(overview(Tree()))

	if lines := strings.Count(out.String(), "\n"); lines > 22 {
		t.Errorf("the overview has %d lines, and leaves no room for the command and the prompt:\n%s", lines, out.String())
	}
	if lines := guidetest.TooWide(out.String()); len(lines) > 0 {
		t.Errorf("these lines are too wide: %q", lines)
	}
}

func TestAShortHelpHasExactlyTheEverydayFlags(t *testing.T) {
	listed := regexp.MustCompile(`(?m)^  (?:-\w,|   ) --([\w-]+)`)
	for name, want := range everydayFlags {
		var got []string
		for _, m := range listed.FindAllStringSubmatch(shortHelp(commandAt(Tree(), name)), -1) {
			got = append(got, m[1])
		}

		if !slices.Equal(got, want) {
			t.Errorf("%s -h has the flags %v, want %v", name, got, want)
		}
	}
}

func TestAHelpShowsFourFlagsForTheModeAndATopicHasAll(t *testing.T) {
	root := Tree()
	root.InitDefaultHelpCmd()
	var all []string
	root.PersistentFlags().VisitAll(func(f *pflag.Flag) {
		if isModeFlag(f) && inHelp(root, f) {
			all = append(all, f.Name)
		}
	})
	listed := regexp.MustCompile(`(?m)^  (?:-\w,|   ) --([\w-]+)`)
	four := []string{"direct", "local", "profile", "region"}
	for name, want := range map[string][]string{
		"deploy": four, "state show": four, "sandbox list": {"local-dir"}, "completion": nil, "version": nil, "schema": nil, modesTopic: all,
	} {
		var got []string
		for _, m := range listed.FindAllStringSubmatch(helpText(commandAt(root, name)), -1) {
			if slices.Contains(all, m[1]) {
				got = append(got, m[1])
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("the help of %s has %q, want %q", name, got, want)
		}
	}
	for name := range fewerModeFlags {
		if commandName(commandAt(root, name)) != name {
			t.Errorf("there is no command %s", name)
		}
	}
}

func TestTheHelpShowsTheContextFlagWhereItFindsStacks(t *testing.T) {
	for _, name := range []string{"outputs", "logs", "drift", "rollback", "diagnose", "runs list"} {
		if help := helpAt(commandAt(Tree(), name), 100); !strings.Contains(help, "-c, --context") {
			t.Errorf("the help of %s lacks --context:\n%s", name, help)
		}
	}
}

func TestTheShortHelpOfARolloutLeavesOutDriversAndCallbacks(t *testing.T) {
	cmd := commandAt(Tree(), "rollout run")

	for _, flag := range strings.Fields("driver function callback organization-id rollout-id version-set repeatable policy policy-timeout") {
		if strings.Contains(shortHelp(cmd), "--"+flag) {
			t.Errorf("-h has --%s", flag)
		}
		if !strings.Contains(helpText(cmd), "--"+flag+" ") {
			t.Errorf("--help lacks --%s", flag)
		}
	}
}
