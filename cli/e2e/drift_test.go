package e2e

import (
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestDriftIsFoundRevertedAndAccepted(t *testing.T) {
	k := newDeployedProject(t, deployedAppTemplate)
	k.expectRun("drift", command.ExitDone, "3 in sync, 1 unchecked")
	meddle := func() {
		k.changeOutOfBand("Jobs", func(live object) { live["DelaySeconds"], live["Tags"] = 7, []any{object{"Key": "by", "Value": "hand"}} })
		k.changeOutOfBand("Group", func(live object) { live["Description"] = "second" })
	}
	meddle()
	k.expectRun("drift App", command.ExitFailed, "2 modified", "DelaySeconds\n      - 1\n      + 7", "Tags.by")
	k.expectRun("drift --all --json", command.ExitFailed, `"actual": "second"`)
	k.expectRun("events App", command.ExitDone, "create", "drift  SUCCEEDED")
	k.expectRun("runs show App --json", command.ExitDone, `"command": "deploy"`)
	k.expectRun("drift --revert --dry-run", command.ExitDone, "Nothing was changed")
	k.expectRun("drift --revert", command.ExitFailed, "approval is needed")
	before := k.expectRun("state pull App", command.ExitDone)
	k.expectRun("drift --revert --yes", command.ExitDone, "2 reverted")
	k.expectRun("state pull App", command.ExitDone, before)
	k.expectRun("events App --json", command.ExitDone, "RESOURCE_DRIFTED", "DelaySeconds, Tags")
	k.expectRun("runs watch App", command.ExitDone)
	k.expectRun("drift", command.ExitDone, "3 in sync")

	meddle()
	k.expectRun("drift --accept --yes", command.ExitDone, "2 accepted")
	k.expectRun("drift", command.ExitDone, "3 in sync")
	k.expectRun("diff --fail --app @", command.ExitDone)

	k.changeOutOfBand("Mail", nil)
	said := k.expectRun("drift", command.ExitFailed, "1 deleted")
	advised := regexp.MustCompile("`slipway (state rm [^`]+)`").FindStringSubmatch(said)
	if advised == nil || strings.Contains(said, "--revert") {
		t.Fatalf("a deleted queue can't be reverted, but the advice is:\n%s", said)
	}
	k.expectRun("drift --revert --yes", command.ExitPartial, "slipway state rm "+atHome+"App Mail")
	k.expectRun("deploy --app @ --yes --on-drift revert", command.ExitFailed, "nothing was deployed")
	k.expectRun(advised[1]+" --yes", command.ExitDone)
	k.expectRun("deploy --app @ --yes --on-drift fail", command.ExitDone, "1 created")
}

func TestADeployHandlesDriftAsItsFlagSays(t *testing.T) {
	k := deployedProject{newInProcess(t, deployedAppTemplate)}
	k.expectRun("deploy --app @ --yes --on-drift fail", command.ExitDone, "4 created")
	k.changeOutOfBand("Jobs", func(live object) { live["DelaySeconds"] = 7 })
	k.expectRun("deploy --app @ --yes --on-drift warn", command.ExitDone, "1 modified")
	k.expectRun("deploy --app @ --yes --on-drift revert --dry-run", command.ExitDone, "reverts the drift of DelaySeconds")
	k.expectRun("deploy --app @ --on-drift revert", command.ExitFailed, "approval is needed")
	k.expectRun("deploy --app @ --yes --on-drift fail --json", command.ExitFailed, "there is drift in 1", `"result": "FAILED"`)
	k.expectRun("deploy --app @ --yes --on-drift revert", command.ExitDone, "1 updated")
	k.expectRun("drift", command.ExitDone)
}

func TestDriftSurvivesADeployOfOtherProperties(t *testing.T) {
	k := newDeployedProject(t, deployedAppTemplate)
	k.changeOutOfBand("Jobs", func(live object) { live["DelaySeconds"] = 7 })
	k.changeOutOfBand("Mail", func(live object) { live["KmsMasterKeyId"] = "alias/aws/sqs" })
	k.changeOutOfBand("Group", func(live object) { live["State"] = "DISABLED" })
	changed := newInProcess(t, strings.NewReplacer(
		`"QueueName":"jobs"`, `"QueueName":"jobs","VisibilityTimeout":90`,
		`"QueueName":"mail"`, `"QueueName":"mail","Tags":[{"Key":"team","Value":"a"}]`,
		`"first"`, `"second"`,
	).Replace(deployedAppTemplate))
	k.expectRun("deploy --yes --app "+changed.app, command.ExitDone, "3 updated")
	said := k.expectRun("drift", command.ExitFailed, "3 modified", "DelaySeconds\n      - 1\n      + 7", "alias/aws/sqs", "DISABLED")
	for _, deployed := range []string{"VisibilityTimeout", "Tags", "Description"} {
		if strings.Contains(said, deployed) {
			t.Errorf("the deploy wrote %s, but it is reported:\n%s", deployed, said)
		}
	}
	k.expectRun("drift --revert --yes", command.ExitDone, "3 reverted")
	k.expectRun("drift", command.ExitDone, "3 in sync")
}

func TestASettingThatAnOlderBaselineLacksIsNotComparedUntilItIsAccepted(t *testing.T) {
	k := newDeployedProject(t, deployedAppTemplate)
	k.withDirectAccess(func(p *local.Plane, _ *state.Record) error {
		rec, etag, err := p.States().Load(k.Context(), "App", localRegion)
		if err != nil {
			return err
		}
		mail := rec.Resources["Mail"]
		mail.SetBaseline(mail.ObservedProperties, false, nil)
		_, err = p.States().Save(k.Context(), rec, etag)
		return err
	})
	k.changeOutOfBand("Mail", func(live object) { live["KmsMasterKeyId"] = "alias/first" })
	k.expectRun("drift", command.ExitDone, "3 in sync", "Mail  AWS::SQS::Queue  KmsMasterKeyId (not in the baseline)", "--accept records")
	k.expectRun("drift --revert --yes", command.ExitDone)
	k.expectRun("drift --accept --dry-run", command.ExitDone, "alias/first", "Nothing was changed")
	k.expectRun("drift --accept --yes", command.ExitDone, "recorded   Mail", "alias/first")
	k.changeOutOfBand("Mail", func(live object) {
		live["KmsMasterKeyId"], live["RedriveAllowPolicy"] = "alias/second", object{"redrivePermission": "denyAll"}
	})
	k.expectRun("drift", command.ExitFailed, "1 modified", "alias/second", "denyAll")
}

// driftNextToSecrets causes drift in the resources of secretsApp. It changes the object and list properties that also contain secrets.
func (k deployedProject) driftNextToSecrets() {
	k.changeOutOfBand("Function", func(live object) { live["Environment"].(object)["Variables"].(object)["By"] = "hand" })
	k.changeOutOfBand("JoinedGroup", func(live object) {
		live["Tags"] = append([]any{object{"Key": "by", "Value": "hand"}}, live["Tags"].([]any)...)
	})
}
