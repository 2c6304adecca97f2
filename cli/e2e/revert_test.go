package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/retention"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const (
	deployApp      = "deploy --all --yes"
	retainedOrders = `"Orders": {"Type": "AWS::DynamoDB::Table", "DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain", "Properties": {
		"BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "%[1]s", "KeyType": "HASH"}],
		"AttributeDefinitions": [{"AttributeName": "%[1]s", "AttributeType": "S"}]}}`
	failsAfterTopic = `"Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "Topic"}`
)

// topicShowing returns a topic whose display name shows which version runs.
func topicShowing(value string) string {
	return fmt.Sprintf(`"Topic": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": %q}}`, value)
}

// deployTopics deploys the stack Shop once for each value.
func (w groupWorld) deployTopics(values ...string) {
	w.Helper()
	for _, value := range values {
		w.synth("Shop", resourcesOf(topicShowing(value)))
		w.expect(0, deployApp)
	}
}

func (w groupWorld) wantShown(want ...string) {
	w.Helper()
	list, err := w.plane.Capabilities().Simulation.List(w.Context(), sandbox.Filter{})
	if err != nil {
		w.Fatal(err)
	}

	var got []string
	for _, r := range list {
		if value, has := r.Properties["DisplayName"].(string); has {
			got = append(got, value)
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		w.Fatalf("the topics show %q, want %q", got, want)
	}
}

func (w groupWorld) idInShop(logicalID string) string {
	w.Helper()
	saved, _, err := w.plane.States().Load(w.Context(), "Shop", localRegion)
	if err != nil {
		w.Fatal(err)
	}
	return saved.Resources[logicalID].PhysicalID
}

func (w groupWorld) versionsOf(stack string) views.StackVersions {
	w.Helper()
	out, _ := w.execute("revert", stack, "--list", "--json")
	var list []views.StackVersions
	if err := json.NewDecoder(strings.NewReader(out[max(strings.Index(out, "["), 0):])).Decode(&list); err != nil {
		w.Fatalf("%v:\n%s", err, out)
	}
	return list[0]
}

func (w groupWorld) versionFiles() []objectstore.Info {
	w.Helper()
	files, err := w.plane.States().Objects.List(w.Context(), layout.Version.Prefix(), objectstore.Bounds{})
	if err != nil {
		w.Fatal(err)
	}
	return files
}

func (w groupWorld) overwrite(key, body string) {
	w.Helper()
	if _, err := w.plane.States().Objects.Put(w.Context(), key, []byte(body), objectstore.Condition{}); err != nil {
		w.Fatal(err)
	}
}

// deployFix deploys the app with the consent that the hold of a stack needs.
func (w groupWorld) deployFix(stack, flags string) {
	w.Helper()
	w.expect(0, deployApp+" --allow-change revert="+w.versionsOf(stack).HeldBy+flags)
}

func TestARevertUndoesOnlyTheNewestDeploy(t *testing.T) {
	w := newGroupWorld(t)
	for _, values := range [][2]string{{"data1", "web1"}, {"data2", "web2"}, {"data2", "web3"}, {"data2", "web3"}} {
		w.synth("Data", resourcesOf(topicShowing(values[0])), "Web<Data", resourcesOf(topicShowing(values[1])))
		w.expect(0, deployApp)
	}

	w.expect(0, "revert * --dry-run", "returns to version "+w.versionsOf("Web").Versions[1].ID, "!Stack Data")
	w.wantShown("data2", "web3")

	w.expect(0, "revert * --yes", "1 updated")
	w.wantShown("data2", "web2")
}

func TestARepeatedRevertNamesBothDirections(t *testing.T) {
	w := newGroupWorld(t)
	w.deployTopics("one", "two", "three")
	versions := w.versionsOf("Shop").Versions
	w.expect(0, "revert shop --yes")

	w.expect(1, "revert Shop --yes", "never goes further back", "--to "+versions[2].ID, "--to "+versions[0].ID)
	w.wantShown("two")

	for range 2 {
		w.expect(0, "revert Shop --yes --to "+versions[2].ID)
		w.wantShown("one")
	}
	w.expect(0, "revert Shop --yes --to "+versions[0].ID)
	w.wantShown("three")
}

func TestARevertOfMoreStacksFinishesTheFirst(t *testing.T) {
	w := newGroupWorld(t)
	for _, n := range []string{"1", "2"} {
		w.synth("Data", resourcesOf(topicShowing("data"+n)), "Web", resourcesOf(topicShowing("web"+n)))
		w.expect(0, deployApp)
	}

	w.expect(0, "revert Web --yes", "the reverted deploy has also changed Data")
	w.wantShown("data2", "web1")

	w.expect(0, "revert Data Web --yes")
	w.wantShown("data1", "web1")
}

func TestOnlyItsOwnConsentEndsAHold(t *testing.T) {
	w := newGroupWorld(t)
	w.deployTopics("good", "bad")
	w.expect(0, "revert Shop --yes")
	consent := "--allow-change revert=" + w.versionsOf("Shop").HeldBy

	for _, flags := range []string{"", "--force-stateful-recreation", anyLoss, "--allow-change **", "--allow-change revert=other", "--hotswap"} {
		w.expect(1, deployApp+" "+flags, "would change a reverted stack", "`"+consent+"`")
	}
	w.expect(1, deployApp+" --allow-change revert=*", "without wildcards")
	w.answer("no", "--require-approval broadening").Has("was reverted by run", "the plan was not approved")
	w.wantShown("good")

	w.synth("Shop", resourcesOf(topicShowing("fixed"), failsAfterTopic))
	w.expect(1, deployApp+" "+consent, "rolled back")
	w.synth("Shop", resourcesOf(topicShowing("fixed")))
	w.expect(1, deployApp, "would change a reverted stack")

	w.expect(0, deployApp+" "+consent)
	w.deployTopics("later")
}

func TestAnAnswerOrAnUnchangedDeployEndsAHold(t *testing.T) {
	w := newGroupWorld(t)
	w.deployTopics("good", "bad")

	w.expect(0, "revert Shop --yes")
	w.deployTopics("good", "bad again")

	w.expect(0, "revert Shop --yes")
	w.answer("yes", "").Has("1 updated")
	w.deployTopics("later")
}

func TestARevertUndoesAnIncompleteDeployAndSkipsOneThatWasRolledBack(t *testing.T) {
	w := newGroupWorld(t)
	w.deployTopics("one", "two")
	w.synth("Shop", resourcesOf(topicShowing("three"), failsAfterTopic))

	w.expect(1, deployApp)
	w.expect(0, "revert Shop --dry-run", "the revert skips the newer deploy", `"two" → "one"`)

	w.expect(1, deployApp+" --no-rollback")
	w.expect(0, "revert Shop --yes")
	w.wantShown("two")
	w.expect(0, "rollback Shop --yes", "nothing to roll back", "slipway revert Shop")
}

func TestARevertSwitchesBackToARetainedTableAndTheFixToItsSuccessor(t *testing.T) {
	w := newGroupWorld(t)
	table := func() string { return w.idInShop("Orders") }
	w.synth("Shop", resourcesOf(fmt.Sprintf(retainedOrders, "id")))
	w.expect(0, deployApp)
	first := table()
	w.synth("Shop", resourcesOf(fmt.Sprintf(retainedOrders, "key")))
	w.expect(0, deployApp+" --force-stateful-recreation")
	second := table()

	w.expect(1, "revert Shop --yes", "would lose data")
	w.expect(0, "revert Shop --yes --force-stateful-recreation")
	if table() != first {
		t.Fatalf("the revert has the table %s, want %s", table(), first)
	}

	w.deployFix("Shop", " --force-stateful-recreation")
	if table() != second {
		t.Fatalf("the fix has the table %s, want %s", table(), second)
	}
}

func TestTheFixAdoptsWhatARevertHasRetained(t *testing.T) {
	w := newGroupWorld(t)
	w.deployTopics("one")
	w.synth("Shop", resourcesOf(topicShowing("two"), fmt.Sprintf(retainedOrders, "id")))
	w.expect(0, deployApp)
	before := w.live()

	w.expect(0, "revert Shop --yes")
	w.deployFix("Shop", "")

	w.wantLive(before...)
}

func TestARevertThatCreatesAnEmptyQueueNeedsConsent(t *testing.T) {
	w := queueHasLeft(t)
	w.expect(0, deployApp+anyLoss)

	w.expect(1, "revert Shop --yes", "would not be exact", "Shop/Queue: it is created empty", "`--allow-change inexact=Shop`")
	w.wantQueues(0)

	w.expect(0, "revert Shop --yes --allow-change inexact=Shop")
	w.wantQueues(1)
}

func TestAnAddedStackStaysAndAPrunedOneReturns(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Old", resourcesOf(topicShowing("old")), "Web", resourcesOf(plainTopic))
	w.expect(0, deployShop)
	w.synth("New", resourcesOf(topicShowing("new")), "Web", resourcesOf(plainTopic))
	w.expect(0, pruneShop)

	w.expect(1, "revert New --yes", "the deploy to revert has created it")
	w.expect(1, "revert * --yes", "stack Old is created again")
	w.expect(0, "revert * --yes --allow-change inexact=Old", "stack New stays")

	w.wantShown("new", "old")
}

func TestARevertMovesAResourceBackFromAnAddedStack(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Shop", resourcesOf(plainQueue, plainTopic))
	w.expect(0, deployApp)
	queue := w.idInShop("Queue")
	w.synth("Shop", resourcesOf(plainTopic), "Jobs", resourcesOf(plainQueue, plainTopic))
	w.expect(0, "refactor --yes --move Shop.Queue=Jobs.Queue")
	w.expect(0, deployApp)

	w.expect(0, "revert Shop Jobs --yes")

	if got := w.idInShop("Queue"); got != queue {
		t.Errorf("the stack has the queue %s, want %s", got, queue)
	}
	w.wantQueues(1)
}

func TestARevertMovesAResourceBackFromAStackThatNoDeployHasChanged(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Shop", resourcesOf(plainQueue, plainTopic))
	w.expect(0, deployApp)
	queue := w.idInShop("Queue")
	w.synth("Shop", resourcesOf(plainTopic), "Jobs", resourcesOf(plainQueue))
	w.expect(0, "refactor --yes --move Shop.Queue=Jobs.Queue")
	w.expect(0, deployApp)

	w.expect(0, "revert Shop Jobs --yes")

	if got := w.idInShop("Queue"); got != queue {
		t.Errorf("the stack has the queue %s, want %s", got, queue)
	}
	w.wantQueues(1)
}

func TestARevertRestoresSecretsThatNoFileHasInClearText(t *testing.T) {
	w := newGroupWorld(t)
	app := func(tail, more string) {
		w.synth("Shop", `{
			"Parameters": {"Word": {"Type": "String", "NoEcho": true}, "Tail": {"Type": "String", "NoEcho": true, "Default": "`+tail+`"}},
			"Resources": {`+more+`"Topic": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": {"Fn::Sub": "${Word} ${Tail}"}}}}}`)
	}
	app("hidden-a", "")
	w.expect(0, deployApp+" --parameters Word=hidden-one")
	app("hidden-a", plainQueue+",")
	w.expect(0, deployApp) // This version keeps the value, and so can't store it.
	app("hidden-b", plainQueue+",")
	w.expect(0, deployApp+" --parameters Word=hidden-two")

	w.expect(0, "revert Shop --yes", "!hidden-")

	w.wantShown("hidden-one hidden-a")
	for _, info := range w.versionFiles() {
		file, err := w.plane.States().Objects.Get(t.Context(), info.Key)
		if err != nil || strings.Contains(string(file.Body), "hidden-") {
			t.Errorf("%s has a secret, or can't be read: %v", info.Key, err)
		}
	}
}

func TestADamagedVersionRefusesItsRevertAndNoDeploy(t *testing.T) {
	for name, damage := range map[string]func(string) string{
		"cut off": func(body string) string { return body[:len(body)/2] },
		"empty":   func(string) string { return "{}" },
		"edited":  func(body string) string { return strings.Replace(body, "AWS::SNS::Topic ", "AWS::SNS::Topic x", 1) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.deployTopics("one")
			key := w.versionFiles()[0].Key
			file, err := w.plane.States().Objects.Get(t.Context(), key)
			if err != nil {
				t.Fatal(err)
			}
			w.overwrite(key, damage(string(file.Body)))
			w.deployTopics("two")

			w.expect(1, "revert Shop --yes", "can't be restored", "is damaged")
			w.wantShown("two")

			w.deployTopics("three")
			w.expect(0, "revert Shop --yes")
		})
	}
}

func TestARevertAsksBeforeItDiscardsTheDeployOfAnotherTool(t *testing.T) {
	w := newGroupWorld(t)
	w.deployTopics("one", "two")
	key := w.plane.States().StateKey("Shop", localRegion)
	saved, err := w.plane.States().Objects.Get(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	w.overwrite(key, strings.ReplaceAll(string(saved.Body), `"two"`, `"by cdkd"`))

	w.expect(1, "revert Shop --yes", "a later change without a version", `"by cdkd" → "two"`)

	w.deployTopics("three")
	w.expect(1, "revert Shop --yes", "a later change without a version", `"three" → "two"`)
}

func TestAStateCommandDoesNotCountAsADeploy(t *testing.T) {
	w := newGroupWorld(t)
	w.deployTopics("one", "two")
	w.expect(0, "state mv Shop Topic Renamed --yes")

	w.expect(0, "revert Shop --yes", "!created")

	w.wantShown("one")
}

func TestTheStorageOfVersionsIsBounded(t *testing.T) {
	w := newGroupWorld(t)
	for i := range deployed.MaxVersions + 2 {
		w.deployTopics(fmt.Sprint("v", i))
	}
	if got := len(w.versionFiles()); got != deployed.MaxVersions {
		t.Errorf("%d versions have files, want %d", got, deployed.MaxVersions)
	}

	w.expect(0, "destroy Shop --from-state --yes")
	if got := w.versionFiles(); len(got) > 0 {
		t.Errorf("a destroy has left %v", got)
	}
}

func TestACollectionKeepsWhatAListedVersionNeeds(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Old", resourcesOf(plainTopic), "Shop", resourcesOf(topicShowing("one")))
	w.expect(0, deployShop)
	w.synth("Shop", resourcesOf(topicShowing("two")))
	w.expect(0, pruneShop)
	w.overwrite(layout.Version.Key(layout.DefaultPrefix, "111111111111", localRegion, "Lost", "run"), "{}")

	w.clock.Advance(90 * 24 * time.Hour)
	for range 2 {
		old, err := retention.Find(t.Context(), w.plane.States().Objects, w.plane.Log(), w.clock.Now(), 0)
		if err == nil {
			err = old.Delete(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
	}

	if got := len(w.versionFiles()); got != 2 {
		t.Errorf("%d versions have files, want the two of Shop", got)
	}
	w.expect(0, "revert * --yes")
	w.wantShown("one")
}

func TestAStackWithoutVersionsGetsItsFirstFromAnUnchangedDeploy(t *testing.T) {
	w := newGroupWorld(t)
	w.deployTopics("one")
	records, err := w.plane.States().Objects.List(t.Context(), layout.Deployed.Prefix(), objectstore.Bounds{})
	if err != nil {
		t.Fatal(err)
	}
	w.overwrite(records[0].Key, "damaged")

	w.deployTopics("one")
	w.expect(1, "revert Shop --yes", "has no earlier version")

	w.deployTopics("two")
	w.expect(0, "revert Shop --yes")
	w.wantShown("one")
}
