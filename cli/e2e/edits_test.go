package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
)

// ordinaryEdits has the assemblies of examples/everyday/edits.ts. To record them again, delete it and run the test with SLIPWAY_TEST_UPDATE=1.
const ordinaryEdits = "testdata/edits.zip"

// lossesOfEdits has the value of --allow-change that each edit with a loss needs. No other edit may be refused.
var lossesOfEdits = map[string]string{
	"api-key-is-renamed":               "stateful=S/Partner",
	"audit-logs-are-renamed":           "stateful=S/Audit",
	"dead-letters-go-to-a-new-queue":   "stateful=S/Jobs#RedrivePolicy",
	"function-reads-a-new-table":       "stateful=S/Worker",
	"group-of-users-gets-another-name": "stateful=S/Users/Admins",
	"instance-gets-a-new-image":        "stateful=S/Host",
	"release-deletes-its-old-prefix":   "stateful=S/Release/CustomResource",
	"secret-gets-a-longer-password":    "stateful=S/Login#GenerateSecretString",
	"table-is-removed":                 "stateful=S/Orders",
}

var advisedValue = regexp.MustCompile("stateful=[^\\s`']+")

func TestAnOrdinaryEditIsRefusedOnlyIfItLosesData(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.CopyFS(dir, recordedAssemblies(t, ordinaryEdits, "everyday/edits.ts")); err != nil {
		t.Fatal(err)
	}
	edits, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}

	for _, edit := range edits {
		t.Run(edit.Name(), func(t *testing.T) {
			const deploy = "deploy --all --yes --skip-assets"
			w := newGroupWorld(t)
			w.app = filepath.Join(dir, edit.Name(), "before")
			w.expect(0, deploy)
			w.app = filepath.Join(dir, edit.Name(), "after")

			value, loses := lossesOfEdits[edit.Name()]
			if !loses {
				w.expect(0, deploy, "!no changes")
				return
			}

			out, code := w.execute(append(strings.Fields(deploy), "--app", w.app)...)
			if code != command.ExitFailed {
				t.Fatalf("the exit code is %d, want a refusal:\n%s", code, out)
			}
			if got := slices.Compact(advisedValue.FindAllString(out, -1)); !slices.Equal(got, []string{value}) {
				t.Fatalf("the advice has %q, want only %s", got, value)
			}
			w.expect(0, deploy+" --allow-change "+value)
		})
	}
}

func TestTheValueForAnUpdateAllowsNoLaterDelete(t *testing.T) {
	const consent = deployAll + " --allow-change stateful=Shop/Login#GenerateSecretString"
	login := func(length string) string {
		return `"Login": {"Type": "AWS::SecretsManager::Secret", "Properties": {"GenerateSecretString": {"PasswordLength": ` + length + `}}}`
	}
	w := newGroupWorld(t)
	for _, length := range []string{"32", "40"} {
		w.synth("Shop", resourcesOf(plainTopic, login(length)))
		w.expect(0, consent)
	}

	w.synth("Shop", resourcesOf(plainTopic))

	w.expect(1, consent, "Shop/Login is deleted")
}

func TestAnAddressThatMovesIntoANestedStackIsALoss(t *testing.T) {
	const address = `"Address": {"Type": "AWS::EC2::EIP", "Properties": {"Domain": "vpc"}}`
	w := newGroupWorld(t)
	w.synthIn(false, address)
	w.expect(0, deployAll)

	w.synthIn(true, address)

	w.expect(1, deployAll, "Shop/Address is deleted, and its successor has another IP address")
}

func TestAColleaguesStackIsAPredecessorOnlyInANamedGroup(t *testing.T) {
	for flags, want := range map[string]int{"": 0, " --group shop": 1} {
		t.Run(flags, func(t *testing.T) {
			w := newGroupWorld(t)
			deployAs := func(user string, code int, texts ...string) {
				w.synth("Network", oneTopic, "Shop-"+user, resourcesOf(plainQueue))
				w.expect(code, deployAll+flags, texts...)
			}
			deployAs("alice", 0)

			if want == 0 {
				deployAs("bob", 0, "Shop-alice is still deployed", "!slipway refactor", "!slipway destroy")
			} else {
				deployAs("bob", 1, "starts empty in place of Shop-alice/Queue")
			}
		})
	}
}
