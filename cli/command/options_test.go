package command

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/option"
)

func TestEachCommandHasTheFlagsThatTheTableOfOptionsGivesIt(t *testing.T) {
	root := Tree()
	for _, o := range option.Table {
		for _, f := range o.Flags {
			for _, name := range f.Commands {
				cmd := commandAt(root, name)
				if got := cmd.Flags().Lookup(f.Name); commandName(cmd) != name || got == nil || got.Usage != f.Usage {
					t.Errorf("slipway %s does not have --%s as the table declares it", name, f.Name)
				}
			}
		}
	}
}

func TestEachFlagSetsItsOwnOptionInTheRequest(t *testing.T) {
	t.Parallel()
	policy := filepath.Join(t.TempDir(), "allow.cel")
	if err := os.WriteFile(policy, []byte("true"), 0o600); err != nil {
		t.Fatal(err)
	}
	values := map[string]string{
		"recreate": "Table", "recreate-via-cc-api": "Table", "recreate-via-sdk-provider": "Table", "tags": "a=b", "cloud-control": "all",
		"cloudformation": "AWS::SQS::Queue", "state-account": "111122223333", "policy": policy, "wait-for-lock": "1m", "concurrency": "3",
		"stack-concurrency": "2", "delete-retained": "false", "on-drift": "warn", "allow-change": "Shop/Data/**",
		"resource-timeout": "1m",
	}
	requested := func(args ...string) (options map[string]any) {
		s := &session{plane: onePlan(create)}
		s.run(t.Context(), "", append(args, "Shop/Data", "--app", "testdata/assembly")...)
		if len(s.plane.submitted) == 0 {
			t.Fatalf("%q submits nothing:\n%s", args, &s.errs)
		}
		body, err := json.Marshal(s.plane.submitted[0].Options)
		if err != nil || json.Unmarshal(body, &options) != nil {
			t.Fatalf("the options of %q can't be encoded: %v", args, err)
		}
		return options
	}
	for _, command := range []string{"deploy", "plan", "diff", "destroy", "publish-assets"} {
		without := requested(command)
		for _, o := range option.Table {
			if o.Key == "group" {
				continue // Its flags need each other, and group_test.go covers them.
			}
			for _, f := range o.FlagsOf(command) {
				flag := "--" + f.Name
				if value, ok := values[f.Name]; ok {
					flag += "=" + value
				}
				with := requested(command, flag)
				keys := maps.Clone(with)
				maps.Copy(keys, without)
				maps.DeleteFunc(keys, func(key string, _ any) bool { return reflect.DeepEqual(with[key], without[key]) })
				want := []string{o.Key}
				if o.Key == "stacks" {
					want = []string{"moreSmallStacks", "stacks"} // The number replaces the default.
				}
				if changed := slices.Sorted(maps.Keys(keys)); !slices.Equal(changed, want) {
					t.Errorf("%s %s changes the options %q, want only %q", command, flag, changed, want)
				}
			}
		}
	}
}

func TestOnlyAnExplicitFalseMovesTheAssets(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"deploy", "plan", "diff", "publish-assets"} {
		for flag, want := range map[string]bool{"--verbose": false, "--use-cdk-bootstrap-assets": false, "--use-cdk-bootstrap-assets=false": true} {
			s := &session{plane: onePlan(create)}
			s.run(t.Context(), "", command, flag, "Shop/Data", "--app", "testdata/assembly")
			if len(s.plane.submitted) == 0 {
				t.Fatalf("%s %s submits nothing:\n%s", command, flag, &s.errs)
			}
			if got := s.plane.submitted[0].Options; got.MoveAssets != want || got.KeepAssets {
				t.Errorf("%s %s has the options %+v, want moveAssets to be %t", command, flag, got, want)
			}
		}
	}
}
