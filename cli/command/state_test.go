package command

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/local"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const appRecord = "cdkd/App/us-east-1/state.json"

// attended runs a command as if on a terminal, and supplies the given text as the user's input. The clock is advanced by the given number
// of days.
func (k kept) attended(days int, typed, command string, says ...string) {
	k.Helper()
	var out bytes.Buffer
	env := &environment{
		streams: &views.Streams{Out: views.Stream{Writer: &out, Terminal: true}, Err: views.Stream{Writer: &out}, In: iotest.OneByteReader(strings.NewReader(typed)), InTerminal: true},
		getenv:  func(string) string { return "" }, clock: clock.NewFake(time.Now().AddDate(0, 0, days)), open: k.open,
	}
	execute(k.Context(), env, append(strings.Fields(command), "--local", "--local-dir", filepath.Join(k.dir, "local")))
	for _, part := range says {
		if !strings.Contains(out.String(), part) {
			k.Errorf("%s does not say %q:\n%s", command, part, &out)
		}
	}
}

func TestStateIsEditedLostAndRestored(t *testing.T) {
	k := newKept(t, keptApp)
	pulled := k.does("state pull App", exitDone, "stackInstanceId")
	k.write("kept.json", pulled)
	k.write("edited.json", "\ufeff// by hand\r\n"+strings.ReplaceAll(pulled, `"first"`, `"second"`))
	k.does("state push App @/edited.json --yes", exitDone, "App/Group", "properties")
	k.does("state push App @/edited.json --yes", exitDone, "nothing to change")
	k.does("state browse App resources Group properties --json", exitDone, `"second"`)
	k.attended(0, "resources\n/SECOND\n0\n..\nq\n", "state browse App", "<withheld>", "AWS::Athena::WorkGroup  group", "App > resources > Group > attributes > Description")
	k.does("state push App @/kept.json --yes", exitFailed, "changed since")
	k.does("state push App @/kept.json --yes --force", exitDone)

	k.store(appRecord, "{ damaged")
	k.does("state pull App", exitDone, "{ damaged")
	k.does("state rm App --yes", exitFailed, "damaged")
	k.does("state push App @/kept.json --yes", exitDone)

	k.attended(0, "n\n", "state rm App", "not approved")
	k.attended(0, "y\n", "state rm App", "App/Jobs", "Done in run")
	k.does("state pull App", exitFailed, "has no state")
	k.does("state push App @/kept.json --yes", exitDone)
	k.does("deploy --app @ --yes --on-drift fail", exitDone, "4 unchanged")
}

func TestOldEventsAndRunsAreDeleted(t *testing.T) {
	k := newKept(t, keptApp)
	for _, word := range []string{"second", "third", "fourth"} {
		k.write("App.json", strings.Replace(keptApp, "first", word, 1))
		k.does("deploy --app @ --yes", exitDone)
	}
	k.store("cdkd/App/us-east-1/deployments/20200101T000000000Z-00000000.jsonl", "")
	k.does("events prune App --yes", exitDone, "of 0 runs are deleted")
	k.does("events prune App --older-than 24h --yes --json", exitDone, `"20200101T`, `"kept": 4`)
	k.does("events prune App --keep 1 --dry-run", exitDone, "of 3 runs are deleted")
	k.does("events prune App --keep 1 --yes", exitDone, "of 3 runs are deleted")
	k.does("events App", exitDone, "Group")
	k.does("events prune App --all --yes", exitDone, "of 1 run are deleted")
	if text := k.does("events App", exitDone); strings.Contains(text, "Group") {
		t.Errorf("events are left:\n%s", text)
	}
	k.does("gc --runs --delete --yes --json", exitDone, `"runs": []`)
	k.attended(31, "n\n", "gc --runs --delete", "not approved")
	k.attended(31, "y\n", "gc --runs --delete", "Deleted: 13 runs and 2 uploaded templates")
	k.attended(31, "", "gc --runs", "Not needed: 0 runs and 0 uploaded")
	k.write("App.json", keptApp)
	k.does("deploy --app @ --yes", exitDone, "1 updated")
}

func TestScrubLeavesNoSecretAndNoChange(t *testing.T) {
	const reference = "{{resolve:secretsmanager:word}}"
	k := newKept(t, `{"Parameters":{"Word":{"Type":"String","NoEcho":true,"Default":"`+marker+`-given"}},"Resources":{
		"Secret":{"Type":"AWS::SecretsManager::Secret","Properties":{"Name":"word","SecretString":{"Ref":"Word"}}},
		"Group":{"Type":"AWS::Athena::WorkGroup","DependsOn":"Secret","Properties":{"Name":"group","Description":"has `+reference+`","Tags":[{"Key":"k","Value":{"Ref":"Word"}}]}}},
		"Outputs":{"Word":{"Value":"`+reference+`","Export":{"Name":"word"}},"Given":{"Value":{"Ref":"Word"}}}}`)
	k.does("scrub --app @ --dry-run --fail", exitDone, "nothing to change")
	k.store(appRecord, strings.NewReplacer(reference, marker+"-rotated", secret.Mask, marker+"-given").Replace(k.does("state pull App", exitDone)))
	k.store("cdkd/App/us-east-1/rollback-journal.json", `{"journalVersion":1,"stackName":"App","region":"us-east-1","segments":[{"timestamp":1,"reason":"auto-rollback-clean",
		"operations":[],"failedOperations":[{"logicalId":"Gone","changeType":"CREATE","resourceType":"AWS::SNS::Topic","attemptedProperties":{"DisplayName":"a `+marker+`-given"}}]}]}`)
	k.behind(func(p *local.Plane, rec *state.Record) error {
		return p.States().UpdateExports(t.Context(), localRegion, "App", localRegion, rec.Exports())
	})
	seen := k.does("scrub --app @ --dry-run --fail", exitFailed, "App/Group", "outputs", "rollback journal") + k.does("scrub --app @ --yes --json", exitDone, "Change the secrets")
	k.behind(func(p *local.Plane, _ *state.Record) error {
		infos, err := p.States().Objects.List(t.Context(), "")
		for _, info := range infos {
			obj, _ := p.States().Objects.Get(t.Context(), info.Key)
			seen += string(obj.Body)
		}
		return err
	})
	if at := strings.Index(seen, marker); at >= 0 {
		t.Errorf("a secret is left: %s", seen[max(at-300, 0):at+30])
	}
	k.does("scrub --app @ --dry-run --fail", exitDone, "nothing to change")
	k.does("diff --app @ --fail", exitDone)
	k.does("drift", exitDone)
}
