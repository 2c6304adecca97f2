package e2e

import (
	"strings"
	"testing"
)

const (
	retainedQueue = `"Kept": {"Type": "AWS::SQS::Queue", "DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain"}`
	// failsAfterKept is the rest of a template that fails after it has created retainedQueue.
	failsAfterKept = `"Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "Kept"}`
	orphanStays    = "stays in AWS as an orphan"
)

// withNewNestedStack deploys App, and then adds a queue and a nested stack that depends on it. That stack retains a resource and fails.
func withNewNestedStack(t *testing.T, deploy string) groupWorld {
	w := newGroupWorld(t)
	w.synth("App", templateWith(plainQueue))
	w.expect(0, deploy)
	w.write("inner.json", templateWith(retainedQueue, failsAfterKept))
	w.synth("App", templateWith(plainQueue, `"Given": {"Type": "AWS::SQS::Queue"}`, strings.Replace(innerStack, `"Type"`, `"DependsOn": "Given", "Type"`, 1)))
	return w
}

func TestAFailedNestedStackIsReportedAsItIs(t *testing.T) {
	w := withNewNestedStack(t, deployAll)
	w.expect(1, deployAll, "FAILED create App/Inner ", "!FAILED update", "!was not rolled back", "`slipway state rm '"+atHome+"App~Inner' --force ")
	w.expect(0, "diagnose App", "Failing", "!the rollback could not")
	w.expect(0, "state list", "!deployed")

	w.expect(1, deployAll+" --no-rollback", "FAILED create App/Inner ", "!FAILED update")
	w.expect(0, "rollback App --yes")
	w.expect(0, "state list", "App~Inner", "!deployed")
	w.expect(0, "state show App~Inner", "Orphan: a rollback has retained AWS::SQS::Queue")

	w.expect(0, "state rm App~Inner --force --yes")
	w.wantStacks("App")
}

func TestDiagnoseNamesTheNestedStackThatKeepsARollbackFromEnding(t *testing.T) {
	w := withNewNestedStack(t, deployAll)
	const guarded = `"Kept": {"Type": "AWS::Logs::LogGroup", "Properties": {"DeletionProtectionEnabled": true}}`
	w.write("inner.json", templateWith(guarded, failsAfterKept))
	w.expect(1, deployAll, "FAILED create App/Inner ", "was not rolled back")
	w.expect(0, "diagnose App", "Given: a nested stack that was not rolled back may still use it")
}

func TestAPreviewDeletesWhatAFailedNestedStackHasRetained(t *testing.T) {
	w := withNewNestedStack(t, deployPreview)
	w.expect(1, deployPreview, "!was not rolled back")
	w.expect(0, destroyPreview)
	w.wantLive()
	w.wantStacks()

	// The first deploy fails, and only the innermost stack creates anything.
	w.write("deep.json", templateWith(retainedQueue, failsAfterKept))
	w.write("inner.json", templateWith(strings.ReplaceAll(innerStack, "inner.json", "deep.json")))
	w.synth("App", templateWith(innerStack))
	w.expect(1, deployPreview)
	w.expect(0, destroyPreview)
	w.wantLive()
	w.wantStacks()
}

func TestAnOrphanThatCannotBeUsedAgainIsReportedOnce(t *testing.T) {
	w := newGroupWorld(t)
	for range 2 { // An orphan of a later rollback is reported too.
		w.synth("App", templateWith(plainQueue, retainedQueue, failsAfterKept))
		w.expect(1, deployAll)
		w.synth("App", templateWith(plainQueue))
		w.expect(0, "diff", orphanStays)
		w.expect(0, deployAll, orphanStays)
		w.expect(0, "diff --fail", "!orphan")
		w.expect(0, deployAll, "!orphan")
		w.expect(0, "state show App", "Orphan: a rollback has retained AWS::SQS::Queue")
	}
	w.expect(0, "destroy App --yes --delete-retained=false", orphanStays)
	w.expect(0, "state list", "destroyed")
}

func TestAnOrphanOfANestedStackIsReportedWhenThatStackNextChanges(t *testing.T) {
	w := newGroupWorld(t)
	version := func(key string, resources ...string) {
		parent := strings.Replace(innerStack, "assets/inner", "assets/"+key, 1)
		if key == "failing" {
			parent += `, "Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "Inner"}`
		}
		w.write("inner.json", templateWith(resources...))
		w.synth("App", templateWith(parent))
	}
	version("first", plainQueue)
	w.expect(0, deployAll)
	version("failing", plainQueue, retainedQueue)
	w.expect(1, deployAll)
	version("first", plainQueue)
	w.expect(0, "diff --fail", "!orphan")
	version("changed", plainQueue, `"Other": {"Type": "AWS::SNS::Topic"}`)
	w.expect(0, deployAll, orphanStays)
	w.expect(0, "diff --fail", "!orphan")

	// An earlier release has left no mark. Only a run of the nested stack can write one.
	sidecar, etag, err := w.plane.States().LoadSidecar(t.Context(), "App~Inner", localRegion)
	if err == nil {
		sidecar.Extensions.ReportedOrphans.Clear()
		_, err = w.plane.States().SaveSidecar(t.Context(), sidecar, etag)
	}
	if err != nil {
		t.Fatal(err)
	}
	w.expect(0, deployAll, "!orphan")
	version("second", plainQueue, `"Topic": {"Type": "AWS::SNS::Topic"}`)
	w.expect(0, deployAll, orphanStays)
	version("third", plainQueue)
	w.expect(0, deployAll, "!orphan")
}
