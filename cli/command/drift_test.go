package command

import (
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/local"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestDriftIsFoundRevertedAndAccepted(t *testing.T) {
	k := newKept(t, keptApp)
	k.does("drift", exitDone, "3 in sync, 1 unchecked")
	meddle := func() {
		k.byHand("Jobs", func(live object) { live["DelaySeconds"], live["Tags"] = 7, []any{object{"Key": "by", "Value": "hand"}} })
		k.byHand("Group", func(live object) { live["Description"] = "second" })
	}
	meddle()
	k.does("drift App", exitFailed, "2 modified", "DelaySeconds\n      - 1\n      + 7", "Tags.by")
	k.does("drift --all --json", exitFailed, `"actual": "second"`)
	k.does("events App", exitDone, "create", "drift  SUCCEEDED")
	k.does("runs show App --json", exitDone, `"command": "deploy"`)
	k.does("drift --revert --dry-run", exitDone, "Nothing was changed")
	k.does("drift --revert", exitFailed, "approval is needed")
	before := k.does("state pull App", exitDone)
	k.does("drift --revert --yes", exitDone, "2 reverted")
	k.does("state pull App", exitDone, before)
	k.does("events App --json", exitDone, "RESOURCE_DRIFTED", "DelaySeconds, Tags")
	k.does("runs watch App", exitDone)
	k.does("drift", exitDone, "3 in sync")

	meddle()
	k.does("drift --accept --yes", exitDone, "2 accepted")
	k.does("drift", exitDone, "3 in sync")
	k.does("diff --fail --app @", exitDone)

	k.byHand("Mail", nil)
	said := k.does("drift", exitFailed, "1 deleted")
	advised := regexp.MustCompile("`slipway (state rm [^`]+)`").FindStringSubmatch(said)
	if advised == nil || strings.Contains(said, "--revert") {
		t.Fatalf("a deleted queue can't be reverted, but the advice is:\n%s", said)
	}
	k.does("drift --revert --yes", exitPartial, "slipway state rm App Mail")
	k.does("deploy --app @ --yes --on-drift revert", exitFailed, "nothing was deployed")
	k.does(advised[1]+" --yes", exitDone)
	k.does("deploy --app @ --yes --on-drift fail", exitDone, "1 created")
}

func TestADeployHandlesDriftAsItsFlagSays(t *testing.T) {
	k := kept{newInside(t, keptApp)}
	k.does("deploy --app @ --yes --on-drift fail", exitDone, "4 created")
	k.byHand("Jobs", func(live object) { live["DelaySeconds"] = 7 })
	k.does("deploy --app @ --yes --on-drift warn", exitDone, "1 modified")
	k.does("deploy --app @ --yes --on-drift revert --dry-run", exitDone, "would revert this drift")
	k.does("deploy --app @ --on-drift revert", exitFailed, "approval is needed")
	k.does("deploy --app @ --yes --on-drift fail --json", exitFailed, "there is drift in 1", `"result": "FAILED"`)
	k.does("deploy --app @ --yes --on-drift revert", exitDone, "1 reverted")
	k.does("drift", exitDone)
}

func TestDriftSurvivesADeployOfOtherProperties(t *testing.T) {
	k := newKept(t, keptApp)
	k.byHand("Jobs", func(live object) { live["DelaySeconds"] = 7 })
	k.byHand("Mail", func(live object) { live["KmsMasterKeyId"] = "alias/aws/sqs" })
	k.byHand("Group", func(live object) { live["State"] = "DISABLED" })
	changed := newInside(t, strings.NewReplacer(
		`"QueueName":"jobs"`, `"QueueName":"jobs","VisibilityTimeout":90`,
		`"QueueName":"mail"`, `"QueueName":"mail","Tags":[{"Key":"team","Value":"a"}]`,
		`"first"`, `"second"`,
	).Replace(keptApp))
	k.does("deploy --yes --app "+changed.app, exitDone, "3 updated")
	said := k.does("drift", exitFailed, "3 modified", "DelaySeconds\n      - 1\n      + 7", "alias/aws/sqs", "DISABLED")
	for _, deployed := range []string{"VisibilityTimeout", "Tags", "Description"} {
		if strings.Contains(said, deployed) {
			t.Errorf("the deploy wrote %s, but it is reported:\n%s", deployed, said)
		}
	}
	k.does("drift --revert --yes", exitDone, "3 reverted")
	k.does("drift", exitDone, "3 in sync")
}

func TestASettingThatAnOlderBaselineLacksIsNotComparedUntilItIsAccepted(t *testing.T) {
	k := newKept(t, keptApp)
	k.behind(func(p *local.Plane, _ *state.Record) error {
		rec, etag, err := p.States().Load(k.Context(), "App", localRegion)
		if err != nil {
			return err
		}
		mail := rec.Resources["Mail"]
		mail.SetBaseline(mail.ObservedProperties, false, nil)
		_, err = p.States().Save(k.Context(), rec, etag)
		return err
	})
	k.byHand("Mail", func(live object) { live["KmsMasterKeyId"] = "alias/first" })
	k.does("drift", exitDone, "3 in sync", "Mail  AWS::SQS::Queue  KmsMasterKeyId (not in the baseline)", "--accept records")
	k.does("drift --revert --yes", exitDone)
	k.does("drift --accept --dry-run", exitDone, "alias/first", "Nothing was changed")
	k.does("drift --accept --yes", exitDone, "recorded   Mail", "alias/first")
	k.byHand("Mail", func(live object) {
		live["KmsMasterKeyId"], live["RedriveAllowPolicy"] = "alias/second", object{"redrivePermission": "denyAll"}
	})
	k.does("drift", exitFailed, "1 modified", "alias/second", "denyAll")
}

// driftNextToSecrets causes drift in the resources of secretsApp. It changes the object and list properties that also contain secrets.
func (k kept) driftNextToSecrets() {
	k.byHand("Function", func(live object) { live["Environment"].(object)["Variables"].(object)["By"] = "hand" })
	k.byHand("JoinedGroup", func(live object) {
		live["Tags"] = append([]any{object{"Key": "by", "Value": "hand"}}, live["Tags"].([]any)...)
	})
}
