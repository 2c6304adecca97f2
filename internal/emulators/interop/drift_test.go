//go:build emulators

package interop

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func TestManualGrantsAreDriftButGrantsOfAnotherStackAreNot(t *testing.T) {
	w := newWorld(t)
	w.write("grants", 1, 1, nil)
	w.mustRun("deploy --all --yes", "drift --all")
	grant := func() {
		must(iam.NewFromConfig(w.cfg).PutRolePolicy(t.Context(), &iam.PutRolePolicyInput{
			RoleName: new("worker"), PolicyName: new("everything"),
			PolicyDocument: new(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`),
		}))
		must(ec2.NewFromConfig(w.cfg).AuthorizeSecurityGroupIngress(t.Context(), &ec2.AuthorizeSecurityGroupIngressInput{
			GroupId:       &w.loadState("Base").Resources["Group"].PhysicalID,
			IpPermissions: []types.IpPermission{{IpProtocol: new("tcp"), FromPort: new(int32(22)), ToPort: new(int32(22)), IpRanges: []types.IpRange{{CidrIp: new("0.0.0.0/0")}}}},
		}))
	}
	grant()
	said, _ := w.run(1, w.slipway("drift Base --json"))
	for text, drifted := range map[string]bool{"everything": true, "0.0.0.0/0": true, "jobs": false, "10.0.0.0/8": false} {
		if strings.Contains(said, text) != drifted {
			t.Errorf("%s has drifted: %t, but the report is\n%s", text, drifted, said)
		}
	}
	w.mustRun("drift Base --revert --yes", "drift --all")
	w.expect(w.policies("worker"), "jobs")
	grant()
	w.mustRun("drift Base --accept --yes", "drift --all", "diff --fail")
	w.expect(slices.Sorted(slices.Values(w.policies("worker"))), "everything", "jobs")
	w.checkNoSecretsStored()
}

func TestAnSDKProviderKeepsIgnoredTagsInARevert(t *testing.T) {
	w := newWorld(t)
	declare := func(team string) {
		testfiles.Write(t, w.file(""), "manifest.json", testfiles.Manifest(testfiles.Stack{ID: "App"}))
		testfiles.Write(t, w.file(""), "App.json", `{"Metadata": {"slipway:ignoreTags": ["scan:*"]},
			"Resources": {"Jobs": {"Type": "AWS::SQS::Queue", "Properties": {"Tags": [{"Key": "team", "Value": "`+team+`"}]}}}}`)
	}
	declare("a")
	w.mustRun("deploy --yes")
	queues := sqs.NewFromConfig(w.cfg)
	url := &w.loadState("App").Resources["Jobs"].PhysicalID

	for _, step := range []struct{ command, team string }{
		{"drift App --revert --yes", "a"},
		{"deploy --yes --on-drift revert", "a"},
		{"deploy --yes --on-drift revert", "b"},
	} {
		must(queues.TagQueue(t.Context(), &sqs.TagQueueInput{QueueUrl: url, Tags: map[string]string{"scan:at": "now", "team": "other", "by": "hand"}}))
		declare(step.team)
		w.mustRun(step.command, "drift App")

		got := must(queues.ListQueueTags(t.Context(), &sqs.ListQueueTagsInput{QueueUrl: url})).Tags
		maps.DeleteFunc(got, func(key, _ string) bool { return strings.HasPrefix(key, "slipway:") })
		if want := (map[string]string{"scan:at": "now", "team": step.team}); !maps.Equal(got, want) {
			t.Errorf("after %s, the tags are %v, want %v", step.command, got, want)
		}
	}
}
