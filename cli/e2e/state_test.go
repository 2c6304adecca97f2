package e2e

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

const appStateKey = "cdkd/App/us-east-1/state.json"

// runInteractive runs a command as if on a terminal, and supplies the given text as the user's input. The clock is advanced by the given number
// of days.
func (k deployedProject) runInteractive(days int, typed, line string, says ...string) {
	k.Helper()
	var out bytes.Buffer
	env := &command.Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: &out, Terminal: true}, Err: views.Stream{Writer: &out}, In: iotest.OneByteReader(strings.NewReader(typed)), InTerminal: true},
		Getenv:  func(string) string { return "" }, Clock: clocktest.NewFake(time.Now().AddDate(0, 0, days)), Open: k.open,
	}
	command.Run(k.Context(), env, append(strings.Fields(line), "--local", "--local-dir", filepath.Join(k.dir, "local")))
	for _, part := range says {
		if !strings.Contains(out.String(), part) {
			k.Errorf("%s does not say %q:\n%s", line, part, &out)
		}
	}
}

func TestStateIsEditedLostAndRestored(t *testing.T) {
	k := newDeployedProject(t, deployedAppTemplate)
	pulled := k.expectRun("state pull App", command.ExitDone, "stackInstanceId")
	k.write("kept.json", pulled)
	k.write("edited.json", "\ufeff// by hand\r\n"+strings.ReplaceAll(pulled, `"first"`, `"second"`))
	k.expectRun("state push App @/edited.json --yes", command.ExitDone, "App/Group", "properties")
	k.expectRun("state push App @/edited.json --yes", command.ExitDone, "nothing to change")
	k.expectRun("state browse App resources Group properties --json", command.ExitDone, `"second"`)
	k.runInteractive(0, "resources\n/SECOND\n0\n..\nq\n", "state browse App", "<withheld>", "AWS::Athena::WorkGroup  group", "App > resources > Group > attributes > Description")
	k.expectRun("state push App @/kept.json --yes", command.ExitFailed, "changed since")
	k.expectRun("state push App @/kept.json --yes --force", command.ExitDone)

	k.store(appStateKey, "{ damaged")
	k.expectRun("state pull App", command.ExitDone, "{ damaged")
	k.expectRun("state rm App --yes", command.ExitFailed, "damaged")
	k.expectRun("state push App @/kept.json --yes", command.ExitDone)

	k.runInteractive(0, "n\n", "state rm App", "not approved")
	k.runInteractive(0, "y\n", "state rm App", "App/Jobs", "Done in run")
	k.expectRun("state pull App", command.ExitFailed, "has no state")
	k.expectRun("state push App @/kept.json --yes", command.ExitDone)
	k.expectRun("deploy --app @ --yes --on-drift fail", command.ExitDone, "4 unchanged")
}

func TestOldEventsAndRunsAreDeleted(t *testing.T) {
	k := newDeployedProject(t, deployedAppTemplate)
	for _, word := range []string{"second", "third", "fourth"} {
		k.write("App.json", strings.Replace(deployedAppTemplate, "first", word, 1))
		k.expectRun("deploy --app @ --yes", command.ExitDone)
	}
	k.store("cdkd/App/us-east-1/deployments/20200101T000000000Z-00000000.jsonl", "")
	k.expectRun("events prune App --yes", command.ExitDone, "of 0 runs are deleted")
	k.expectRun("events prune App --older-than 24h --yes --json", command.ExitDone, `"20200101T`, `"kept": 4`)
	k.expectRun("events prune App --keep 1 --dry-run", command.ExitDone, "of 3 runs are deleted")
	k.expectRun("events prune App --keep 1 --yes", command.ExitDone, "of 3 runs are deleted")
	k.expectRun("events App", command.ExitDone, "Group")
	k.expectRun("events prune App --all --yes", command.ExitDone, "of 1 run are deleted")
	if text := k.expectRun("events App", command.ExitDone); strings.Contains(text, "Group") {
		t.Errorf("events are left:\n%s", text)
	}
	k.expectRun("gc --runs --delete --yes --json", command.ExitDone, `"runs": []`)
	k.runInteractive(31, "n\n", "gc --runs --delete", "not approved")
	// A run that stays also keeps the template from before it, to which its rollback would return.
	k.runInteractive(31, "", "gc --runs", "Not needed: 13 runs and 0 uploaded")
	k.dropVersions()
	k.runInteractive(31, "y\n", "gc --runs --delete", "Deleted: 13 runs and 1 uploaded template")
	k.runInteractive(31, "", "gc --runs", "Not needed: 0 runs and 0 uploaded")
	k.write("App.json", deployedAppTemplate)
	k.expectRun("deploy --app @ --yes", command.ExitDone, "1 updated")
}

func TestScrubLeavesNoSecretAndNoChange(t *testing.T) {
	const reference = "{{resolve:secretsmanager:word}}"
	k := newDeployedProject(t, `{"Parameters":{"Word":{"Type":"String","NoEcho":true,"Default":"`+marker+`-given"}},"Resources":{
		"Secret":{"Type":"AWS::SecretsManager::Secret","Properties":{"Name":"word","SecretString":{"Ref":"Word"}}},
		"Group":{"Type":"AWS::Athena::WorkGroup","DependsOn":"Secret","Properties":{"Name":"group","Description":"has `+reference+`","Tags":[{"Key":"k","Value":{"Ref":"Word"}}]}}},
		"Outputs":{"Word":{"Value":"`+reference+`","Export":{"Name":"word"}},"Given":{"Value":{"Ref":"Word"}}}}`)
	k.expectRun("scrub --app @ --dry-run --fail", command.ExitDone, "nothing to change")
	k.store(appStateKey, strings.NewReplacer(reference, marker+"-rotated", secret.Mask, marker+"-given").Replace(k.expectRun("state pull App", command.ExitDone)))
	k.store("cdkd/App/us-east-1/rollback-journal.json", `{"journalVersion":1,"stackName":"App","region":"us-east-1","segments":[{"timestamp":1,"reason":"auto-rollback-clean",
		"operations":[],"failedOperations":[{"logicalId":"Gone","changeType":"CREATE","resourceType":"AWS::SNS::Topic","attemptedProperties":{"DisplayName":"a `+marker+`-given"}}]}]}`)
	k.withDirectAccess(func(p *local.Plane, rec *state.Record) error {
		return p.States().UpdateExports(t.Context(), localRegion, "App", localRegion, rec.Exports())
	})
	seen := k.expectRun("scrub --app @ --dry-run --fail", command.ExitFailed, "App/Group", "outputs", "rollback journal") + k.expectRun("scrub --app @ --yes --json", command.ExitDone, "Change the secrets")
	k.withDirectAccess(func(p *local.Plane, _ *state.Record) error {
		infos, err := p.States().Objects.List(t.Context(), "", objectstore.Bounds{})
		for _, info := range infos {
			obj, _ := p.States().Objects.Get(t.Context(), info.Key)
			seen += string(obj.Body)
		}
		return err
	})
	if at := strings.Index(seen, marker); at >= 0 {
		t.Errorf("a secret is left: %s", seen[max(at-300, 0):at+30])
	}
	k.expectRun("scrub --app @ --dry-run --fail", command.ExitDone, "nothing to change")
	k.expectRun("diff --app @ --fail", command.ExitDone)
	k.expectRun("drift", command.ExitDone)
}
