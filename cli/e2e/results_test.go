package e2e

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestADeployThatChangesOnlyAnOutputSaysSo(t *testing.T) {
	w := newGroupWorld(t)
	withOutput := func(value string) string {
		return `{"Resources": {` + plainQueue + `}, "Outputs": {"Name": {"Value": "` + value + `"}}}`
	}
	w.synth("App", withOutput("one"))
	w.expect(0, deployAll, ": 1 created", "!output changed")
	w.synth("App", withOutput("two"))
	w.expect(0, deployAll, "1 output to change", ": 1 output changed, 1 unchanged", "!no changes")
	w.expect(0, "runs list", "1 output changed")
	w.expect(0, deployAll, "no changes", "!output changed")
}

func TestStateShowNamesAFirstDeployThatHasSavedNothing(t *testing.T) {
	const runID = "20270101T000000000Z-00000000"
	w := newGroupWorld(t)
	w.expect(1, "state show App", "has not been deployed here")
	if _, err := w.plane.States().Acquire(t.Context(), "App", localRegion, state.Owner("ann", runID), "deploy"); err != nil {
		t.Fatal(err)
	}
	w.expect(1, "state show App", "was interrupted", "slipway runs show "+runID, "!has not been deployed here")
}

func TestNoWaitSkipsTheWaitForADatabaseInTheSandbox(t *testing.T) {
	const database = `"Db": {"Type": "AWS::RDS::DBInstance", "Properties": {"Engine": "postgres", "DBInstanceClass": "db.t3.micro",
		"AllocatedStorage": "20", "MasterUsername": "a", "ManageMasterUserPassword": true}}`
	const reader = `"Host": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::GetAtt": ["Db", "Endpoint.Address"]}}}`
	w := newGroupWorld(t)
	w.synth("Alone", templateWith(database), "Read", templateWith(database, reader))
	w.expect(0, "rehearse Alone --app "+w.app, "4m 09s")
	w.expect(0, "rehearse Alone --no-wait --app "+w.app, "1.5 s", "!4m")
	w.expect(0, "rehearse Read --no-wait --app "+w.app, "4m 09s")
	w.expect(0, "deploy Alone --no-wait --yes", "Not stable yet")
	w.expect(0, "deploy Read --no-wait --yes", "!Not stable yet")
}

func TestAPlanClaimsToDeleteTheContentsOfAStoreOnlyIfSomethingEmptiesIt(t *testing.T) {
	const (
		onlyIfEmpty = "deleted, which fails unless it is empty"
		withData    = "deleted with its data"
		repository  = `"Images": {"Type": "AWS::ECR::Repository", "Properties": {"EmptyOnDelete": false}}`
	)
	for name, c := range map[string]struct{ before, after, says string }{
		"a plain bucket":                  {plainBucket, plainQueue, onlyIfEmpty},
		"a plain bucket that is replaced": {plainBucket, strings.Replace(plainBucket, `"files"`, `"others"`, 1), onlyIfEmpty},
		"a bucket with the CDK's tag":     {taggedBucket, plainQueue, withData},
		"a bucket with a deployment":      {plainBucket + "," + emptyingHandler + "," + deletingDeployment, plainQueue, withData},
		"a plain repository":              {repository, plainQueue, onlyIfEmpty},
		"a repository with emptyOnDelete": {strings.Replace(repository, "false", "true", 1), plainQueue, withData},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("App", templateWith(c.before))
			w.expect(0, deployAll)
			w.synth("App", templateWith(c.after))
			w.expect(1, "diff --fail-on stateful", c.says)
			w.expect(0, "destroy App --dry-run", c.says)
		})
	}
}

func TestTheDeleteOfABucketWithObjectsSaysWhatToDo(t *testing.T) {
	p := newFilledProject(t, plainBucket)
	p.declare(emptyingHandler)
	p.does("deploy", command.ExitPartial, "empty the bucket, or deploy it with autoDeleteObjects")
	p.wantObjects(1)
	p.declare(emptyingHandler, taggedBucket, autoDelete)
	p.does("deploy", 0)
	p.declare(emptyingHandler)
	p.does("deploy"+anyLoss, 0, "3 deleted")
}
