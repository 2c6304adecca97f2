package e2e

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const (
	keptBucket        = `{"Resources": {"Files": {"Type": "AWS::S3::Bucket", "DeletionPolicy": "Retain", "Properties": {"BucketName": "files"}}}}`
	deployPullRequest = "deploy --all --yes --preview pr"
)

func bakedFlow(options string) string {
	return `steps:
- type: com.gitlab.cd.steps.stage
  name: p
  on_failure: revert
  steps:
  - {type: com.slipway.steps.deploy, environment: prod, options: {` + options + `}}
  - {type: com.slipway.steps.bake, environment: prod, seconds: 1, alarms: [errors]}
`
}

// release rolls the app out. With an exit code other than 0, it fails its bake.
func (w groupWorld) release(code int, texts ...string) {
	w.Helper()
	w.write("flow.yaml", bakedFlow("group: shop, prune: true, allowChange: ['stateful=**']"))
	w.write("environments.yaml", "prod: {region: us-east-1}\n")
	w.expect(0, "sandbox set-alarm errors OK")
	if code != 0 {
		w.expect(0, "sandbox set-alarm errors ALARM --after-deploy")
	}
	w.expect(code, "rollout run --until-approval --environments "+filepath.Join(w.app, "environments.yaml")+" "+filepath.Join(w.app, "flow.yaml"), texts...)
}

func TestARolloutPrunesOnlyAfterItsStage(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Data", exportsQueue, "Web<Data", importsQueue)
	w.release(0)
	w.synth("Data", oneQueue)
	w.release(1, "prod is back")
	w.wantStacks("Data", "Web")
	w.release(0, "pruned of Web")
	w.wantStacks("Data")
}

func TestARevertTakesAResourceBackFromANewerStack(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Web", keptBucket)
	w.release(0)
	w.synth("Web", `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}}}`, "Data", keptBucket)
	w.expect(0, "refactor --yes")
	w.release(1, "prod is back")
	w.synth("Web", keptBucket)
	w.expect(0, "diff --fail")
}

func TestTheRevertOfAStageKeepsTheDataOfAnEarlierHotfixInUse(t *testing.T) {
	const kept = `{"Resources": {"Files": {"Type": "AWS::S3::Bucket", "UpdateReplacePolicy": "Retain"}}`
	w := newGroupWorld(t)
	w.synth("Web", kept+"}")
	w.release(0)
	w.expect(0, "deploy --yes --recreate Files --force-stateful-recreation")
	w.synth("Web", kept+`, "Outputs": {"V": {"Value": "2"}}}`)
	inUse := w.expectOutput("state show Web --json")

	w.release(1, "prod is back")

	id := regexp.MustCompile(`"physicalId": "[^"]+"`)
	if got, want := id.FindString(w.expectOutput("state show Web --json")), id.FindString(inUse); want == "" || got != want {
		t.Errorf("the stack has %s, want %s", got, want)
	}
}

func TestAnotherVariantIsNeverPruned(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("ProdApi", oneQueue, "ProdData", oneQueue)
	w.expect(0, deployShop)
	w.synth("DevApi", oneQueue, "DevData", oneQueue)
	w.expect(1, pruneShop, "slipway refactor", "slipway destroy")
	w.expect(0, deployShop+anyLoss)
	w.expect(1, pruneShop, "without any stack of this app")
}

func TestARefactorSeesAStackThatHasLeftTheApp(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Api", oneQueue, "Old", keptBucket)
	w.expect(0, deployShop)
	w.synth("Api", oneQueue, "New", keptBucket)
	w.expect(1, "refactor --yes -c env=dev", "nothing was changed", "--additional-stack-name Old", "!to New.Files")
	w.expect(0, "refactor --yes", "to New.Files")
	w.expect(0, pruneShop)
	w.wantStacks("Api", "New")
}

func TestAPreviewRetainsNothingInItsDeploys(t *testing.T) {
	w := newGroupWorld(t)
	for i, commit := range []string{keptBucket, oneQueue, keptBucket} {
		w.synth("Web-pr", commit)
		w.expect(0, fmt.Sprint(deployPullRequest, " --prune -c commit=", i))
	}
	w.synth("Web", keptBucket)
	w.expect(1, "deploy --yes", "slipway destroy --group pr")
	w.expect(0, "destroy --preview pr --yes")
	w.wantLive()
}

func TestAPreviewOverwritesNothing(t *testing.T) {
	const policy = `{"Resources": {"Policy": {"Type": "AWS::S3::BucketPolicy", "Properties": {"Bucket": "files", "PolicyDocument": {}}}}}`
	w := newGroupWorld(t)
	w.synth("Data", keptBucket, "Web<Data", policy)
	w.expect(0, "deploy --all --yes")
	w.expect(0, "state rm Web Policy --yes")
	w.synth("Web-pr", policy)
	w.expect(1, deployPullRequest, "would overwrite")
	w.synth("Web-pr", `{"Resources": {"Logs": {"Type": "AWS::ApiGateway::Account"}}}`)
	w.expect(0, deployPullRequest, "leaves AWS::ApiGateway::Account alone")
}

func (w groupWorld) expectOutput(line string) string {
	out, _ := w.execute(strings.Fields(line)...)
	return out
}
