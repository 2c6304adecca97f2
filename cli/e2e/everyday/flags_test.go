//go:build emulators

package everyday

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/internal/cdkcli"
	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// cdkRegistry returns the file from which the CDK CLI generates its parser.
func cdkRegistry(t *testing.T) string {
	return everydayapps.Project(t) + "/node_modules/aws-cdk/lib/cli/cli-type-registry.json"
}

// The ways in which Slipway treats a flag of the CDK CLI.
const (
	honoured      = "honoured"
	withoutEffect = "accepted without effect"
	refusedFlag   = "refused with a way forward"
)

// cdkOption is an option in cdkRegistry.
type cdkOption struct {
	Type, Alias, NegativeAlias string
	Choices                    []string
}

// spelling is one way to write an option, and the value that it gives to the option.
type spelling struct {
	words []string
	value string
}

func (o cdkOption) spellings(name string) (list []spelling) {
	flags := []string{"--" + name}
	if len(o.Alias) == 1 {
		flags = append(flags, "-"+o.Alias)
	} else if o.Alias != "" {
		flags = append(flags, "--"+o.Alias)
	}
	values := o.Choices
	switch {
	case o.Type == "boolean":
		values = []string{"true", "false"}
		list = append(list, spelling{[]string{"--no-" + name}, "false"})
		for _, flag := range flags {
			list = append(list, spelling{[]string{flag}, "true"})
		}
	case o.Type == "number":
		values = []string{"2"}
	case values == nil:
		values = []string{"key=a value"}
	}
	if o.NegativeAlias != "" {
		list = append(list, spelling{[]string{"-" + o.NegativeAlias}, "false"})
	}
	for _, flag := range flags {
		for _, value := range values {
			list = append(list, spelling{[]string{flag, value}, value}, spelling{[]string{flag + "=" + value}, value})
		}
	}
	return list
}

// treatment checks that a command parses or refuses every spelling of an option. An option is honoured if any of its values is.
func treatment(t *testing.T, root *cobra.Command, commandName, name string, o cdkOption) string {
	t.Helper()
	known, ok := cdkcli.Find(cdkcli.Options(commandName), name)
	if !ok || known.TakesValue == (o.Type == "boolean") {
		t.Errorf("cdk %s --%s, of type %s, has no matching row in cli/internal/cdkcli/options.go", commandName, name, o.Type)
		return "unknown"
	}
	found := map[string]bool{}
	for _, s := range o.spellings(name) {
		line := cdkcli.Rewrite(root, append([]string{commandName}, s.words...))
		cmd, rest, err := root.Find(line.Args)
		if err == nil {
			err = cmd.ParseFlags(rest)
		}
		if err != nil || cmd.Flags().NArg() > 0 {
			t.Errorf("%s %q became %q, which has arguments or does not parse: %v", commandName, s.words, line.Args, err)
		}
		if line.Refusal != nil {
			found[refusedFlag] = true
			if diag.From(line.Refusal)[0].Next == "" {
				t.Errorf("%s %q is refused without advice: %v", commandName, s.words, line.Refusal)
			}
			continue
		}
		flags, _ := known.Translate(name, s.value)
		for _, f := range flags {
			found[honoured] = found[honoured] || len(rest) > 0
			if cmd.Flag(f.Name) == nil && commandName == "deploy" {
				t.Errorf("deploy %q becomes --%s, which deploy does not have", s.words, f.Name)
			}
		}
	}
	for _, way := range []string{honoured, refusedFlag} {
		if found[way] {
			return way
		}
	}
	return withoutEffect
}

func TestEveryFlagOfTheInstalledCDKIsTreated(t *testing.T) {
	var registry struct {
		GlobalOptions map[string]cdkOption
		Commands      map[string]struct{ Options json.RawMessage }
	}
	if err := json.Unmarshal(must(os.ReadFile(cdkRegistry(t))), &registry); err != nil {
		t.Fatal(err)
	}
	root := command.Tree()
	lists := map[string][]string{}
	for _, commandName := range slices.Sorted(maps.Keys(registry.Commands)) {
		if !cdkcli.IsShared(commandName) {
			if cmd, _, _ := root.Find([]string{commandName}); cmd == root && !cdkcli.IsAlias(commandName) && cdkcli.CommandAdvice(commandName).Plain == "" {
				t.Errorf("there is no advice for users of cdk %s", commandName)
			}
			continue
		}
		var own map[string]cdkOption
		if listed := registry.Commands[commandName].Options; listed != nil {
			if err := json.Unmarshal(listed, &own); err != nil {
				t.Fatalf("the options of cdk %s: %v", commandName, err)
			}
		}
		for name, o := range own {
			way := treatment(t, root, commandName, name, o)
			lists[way] = append(lists[way], commandName+" --"+name)
		}
		for name, o := range registry.GlobalOptions {
			// A global option is checked with every command, and counted once.
			way := treatment(t, root, commandName, name, o)
			if commandName == "deploy" {
				lists[way] = append(lists[way], "--"+name)
			}
		}
	}
	var text strings.Builder
	for _, way := range slices.Sorted(maps.Keys(lists)) {
		slices.Sort(lists[way])
		t.Logf("%d flags are %s", len(lists[way]), way)
		fmt.Fprintf(&text, "%d %s\n\t%s\n", len(lists[way]), way, strings.Join(lists[way], "\n\t"))
	}
	golden.Check(t, "testdata/cdk-flags.txt", text.String())
}
