//go:build emulators

package everyday

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

var (
	// createdLine matches a line of a log. Its groups are the whole path and the type.
	createdLine = regexp.MustCompile(`(?m)^\S+  created (Dev/Shop/\S+) \((\S+)\)`)
	warningLine = regexp.MustCompile(`(?m)^(?:Warning: |\S+  warning ).*`)
	// needsAction matches the warnings that remain for a first deploy, a wrap or a destroy, because a plan can't show what they say.
	needsAction = regexp.MustCompile(`the sandbox (makes up|has made up|can't check)`)
)

// TestEveryPrintedNameWorksAndEveryWarningNeedsAction deploys, wraps and destroys each app in a Stage. It starts a process for each
// resource, so only the nightly run has it.
func TestEveryPrintedNameWorksAndEveryWarningNeedsAction(t *testing.T) {
	if sample.Partial(t) {
		t.Skip("runs with SAMPLE=1")
	}
	chosen := slices.DeleteFunc(everydayapps.Choose(t, slices.Sorted(maps.Keys(readResults(t)))), func(name string) bool { return refusedBySandbox[name] != "" })
	assemblies := synthesizeForms(t, chosen)
	for _, name := range chosen {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tr := trial{&movingApp{name: name, assemblies: filepath.Join(assemblies, name)}, asStages, newWorkspace(t)}
			first := commit{form: "first"}
			tr.use(first, tr.dev)
			deployed := tr.succeed("slipway deploy Dev --yes").stderr
			tr.checkNames(deployed)
			ofCDK := tr.succeed("slipway synth Dev --quiet").stderr // It has the warnings of the app's constructs.
			wrapped, _ := tr.refactor(first, "wrapped")
			tr.use(wrapped, tr.dev)
			ofCDK += tr.succeed("slipway synth Dev --quiet").stderr
			printed := deployed + tr.succeed("slipway deploy Dev --yes --force-stateful-recreation").stderr
			printed += tr.succeed("slipway destroy Dev --yes --remove-protection").stderr
			for _, warning := range collections.SortUnique(warningLine.FindAllString(printed, -1)) {
				if !needsAction.MatchString(warning) && !strings.Contains(ofCDK, warning) {
					t.Errorf("the reader need not act on this: %s", warning)
				}
			}
		})
	}
}

// checkNames gives the whole paths in a deploy's log to the commands that take a resource.
func (tr trial) checkNames(log string) {
	created := createdLine.FindAllStringSubmatch(log, -1)
	for _, m := range created {
		if tr.succeed("slipway runs list '"+m[1]+"'").stdout == "" {
			tr.t.Errorf("runs list does not find %s", m[1])
		}
		if m[2] == "AWS::Lambda::Function" {
			tr.succeed("slipway logs '" + m[1] + "'")
		}
	}
	if len(created) == 0 {
		tr.t.Fatalf("the log has no whole path:\n%s", log)
	}
	inStack := strings.TrimPrefix(created[len(created)-1][1], "Dev/Shop/")
	if tr.succeed("slipway runs list --stack Dev-Shop '"+inStack+"'").stdout == "" {
		tr.t.Errorf("runs list does not find %s in its stack", inStack)
	}
}
