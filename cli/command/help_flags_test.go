package command

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func TestTheHelpBeginsWithTheEverydayFlags(t *testing.T) {
	root := Tree()
	for name, flags := range everydayFlags {
		var help strings.Builder
		flagsHelp(&help, commandAt(root, name))
		first, _, _ := strings.Cut(help.String(), "\n\n")
		for _, flag := range flags {
			if !strings.HasPrefix(first, "\n"+everydayHeading) || !strings.Contains(first, " --"+flag+" ") {
				t.Errorf("the flags of %s do not begin with --%s:%s", name, flag, first)
			}
		}
	}
}

func TestAReferenceFlagExistsAndIsNotInTheHelp(t *testing.T) {
	root := Tree()
	seen := map[string]bool{}
	visitCommands(root, func(cmd *cobra.Command) {
		help := helpText(cmd)
		check := func(f *pflag.Flag) {
			for _, key := range []string{"--" + f.Name, commandName(cmd) + " --" + f.Name} {
				if !slices.Contains(referenceFlags, key) {
					continue
				}
				seen[key] = true
				if strings.Contains(help, " --"+f.Name+" ") {
					t.Errorf("the help of %s has --%s", commandName(cmd), f.Name)
				}
			}
		}
		cmd.LocalFlags().VisitAll(check)
		cmd.InheritedFlags().VisitAll(check)
	})
	for _, key := range referenceFlags {
		if !seen[key] {
			t.Errorf("there is no flag %s", key)
		}
	}
}
