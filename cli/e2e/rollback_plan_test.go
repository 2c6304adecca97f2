package e2e

import (
	"strings"
	"testing"
)

func TestTheRollbackOfSeveralReplacementsShowsOneRow(t *testing.T) {
	w := newGroupWorld(t)
	w.synthIn(false, jobsNamed("good"))
	w.expect(0, deployAll)
	before := w.live()
	for _, name := range []string{"bad1", "bad2", "bad3"} {
		w.synthIn(false, jobsNamed(name), failingAfterJobs)
		w.expect(1, deployAll+" --no-rollback --force-stateful-recreation")
	}

	w.expect(0, "rollback Shop --dry-run", `"bad3" → "good"`, "reverts 3 replacements", "Plan: 1 to replace", "!bad2")
	w.expect(0, "rollback Shop --dry-run --verbose", `"bad2" → "bad1"`, "Plan: 3 to replace")
	document, _ := w.execute("rollback", "Shop", "--dry-run", "--json")
	if n := strings.Count(document, `"action": "replace"`); n != 3 {
		t.Errorf("the JSON has %d replacements, want all three steps:\n%s", n, document)
	}

	w.expect(0, "rollback Shop --yes")
	w.wantLive(before...)
}

func TestAFailedResourceThatARollbackUpdatesHasOneRow(t *testing.T) {
	w := newGroupWorld(t)
	w.synthIn(false, jobsWith(60), afterJobs(workerWith(3)))
	w.expect(0, deployAll)
	w.synthIn(false, jobsWith(90), afterJobs(workerWith(4)), `"Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "Worker"}`)
	w.expect(1, deployAll+" --no-rollback")
	w.expect(0, "rollback Shop --dry-run", "Failing AWS::SQS::Queue not reverted")

	w.deleteByHand("Worker")
	w.synthIn(false, jobsWith(90), afterJobs(workerWith(5)))
	w.expect(1, deployAll+" --no-rollback")
	w.expect(0, "rollback Shop --dry-run", "update Worker", "!Worker AWS::Lambda::Function not reverted")
}

func TestARollbackKnowsWhatTheAutomaticRollbackHasReverted(t *testing.T) {
	w := newGroupWorld(t)
	w.synthIn(false, jobsWith(60))
	w.expect(0, deployAll)
	w.synthIn(false, jobsWith(90), failingAfterJobs)
	w.expect(1, deployAll)

	w.expect(0, "rollback Shop --dry-run", "its deploy was rolled back", "!not reverted")
}
