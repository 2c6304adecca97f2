package onboarding

import (
	"encoding/json"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
)

const planeAccount, prodAccount = "111122223333", "444455556666"

// stored converts a policy to JSON and parses it again, as happens when the policy is written to IAM and read back.
func stored(t *testing.T, d iampolicy.Document) iampolicy.Document {
	t.Helper()
	text, err := d.JSON()
	if err == nil {
		d, err = iampolicy.Parse(text)
	}
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestTheRoleTrustsOnlyTheFunctionsAndTheNamedPrincipals(t *testing.T) {
	const roles, ci, id = "arn:aws:iam::" + planeAccount + ":role/", "arn:aws:iam::" + planeAccount + ":role/ci", "external-id"
	policy := stored(t, Trust{PlaneAccount: planeAccount, PlaneRoles: functionRoles("slipway"), ExternalID: id, Principals: []string{ci}}.document("aws"))
	for _, c := range []struct {
		name, principal, externalID, tag string
		want                             bool
	}{
		{"the provisioner", roles + "SlipwayControlPlane-ProvisionerRole-0123456789ab", id, "", true},
		{"the publisher, installed by CloudFormation", roles + "SlipwayControlPlane-PublisherRole-1A2B3C4D5E6F", id, "", true},
		{"a named principal", ci, "", "", true},
		{"a function without the external ID", roles + "SlipwayControlPlane-PlannerRole-0123456789ab", "", "", false},
		{"a function with another external ID", roles + "SlipwayControlPlane-PlannerRole-0123456789ab", "other", "", false},
		{"a function with a session tag of its own", roles + "SlipwayControlPlane-PlannerRole-0123456789ab", id, "admin", false},
		{"a named principal with a session tag of its own", ci, "", "admin", false},
		{"the trigger", roles + "SlipwayControlPlane-TriggerRole-0123456789ab", id, "", false},
		{"another control plane", roles + "SlipwayControlPlane-other-PlannerRole-0123456789ab", id, "", false},
		{"another role of the account", roles + "admin", id, "", false},
		{"a function of another account", "arn:aws:iam::999999999999:role/SlipwayControlPlane-PlannerRole-0123456789ab", id, "", false},
	} {
		request := map[string][]string{"aws:PrincipalArn": {c.principal}, "aws:TagKeys": strings.Fields(accounts.StackTag + " " + accounts.RunTag + " " + c.tag)}
		if c.externalID != "" {
			request["sts:ExternalId"] = []string{c.externalID}
		}
		account, _, _ := strings.Cut(c.principal, ":role/")
		allowed := true
		for _, action := range []string{"sts:AssumeRole", "sts:TagSession"} {
			trust, err := policy.Trusts(action, c.principal, account+":root", request)
			if err != nil {
				t.Fatal(err)
			}
			allowed = allowed && trust != iampolicy.TrustNone
		}
		if allowed != c.want {
			t.Errorf("%s: allowed is %t", c.name, allowed)
		}
	}
}

func TestThePatternsMatchTheGeneratedNamesOfAnyControlPlane(t *testing.T) {
	rule, _ := provider.NameRuleOf("AWS::IAM::Role")
	for length := 1; length <= 31; length++ {
		plane := strings.Repeat("team-", 7)[:length]
		for _, name := range []string{
			provider.StableName(rule, bootstrap.StackName(plane), "ProvisionerRole", "0123456789ab", nil),
			provider.GeneratedName(rule, bootstrap.StackName(plane), "ProvisionerRole", "", nil),
		} {
			matched := false
			for _, pattern := range functionRoles(plane) {
				matched = matched || iampolicy.Matches(pattern, name)
			}
			if !matched {
				t.Errorf("%s matches none of %q", name, functionRoles(plane))
			}
		}
	}
}

func TestTheSettingsAreReadBackFromTheTrustPolicy(t *testing.T) {
	want := Trust{PlaneAccount: planeAccount, PlaneRoles: functionRoles("slipway"), ExternalID: "external-id", Principals: []string{"arn:aws:iam::111122223333:root"}}
	read := stored(t, want.document("aws"))
	if got := trustOf(read); !reflect.DeepEqual(got, want) || !samePolicy(read, want.document("aws")) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	read.Statement[0] = read.Statement[0].If("StringLike", "aws:RequestTag/slipway:stack", "web-*")
	if samePolicy(read, want.document("aws")) {
		t.Error("a condition that somebody added is not noticed")
	}
}

// examplePolicy returns the inline policy of examples/execution-role.
func examplePolicy(t *testing.T) iampolicy.Document {
	text, err := os.ReadFile("../../../examples/execution-role/template.json")
	if err != nil {
		t.Fatal(err)
	}
	text = regexp.MustCompile(`\{ "Fn::Sub": ("[^"]*") \}`).ReplaceAll(text, []byte("$1"))
	var template struct {
		Resources map[string]struct {
			Properties struct {
				Policies []struct{ PolicyDocument json.RawMessage }
			}
		}
	}
	if err := json.Unmarshal([]byte(strings.NewReplacer("${AWS::Partition}", "aws", "${AWS::AccountId}", prodAccount).Replace(string(text))), &template); err != nil {
		t.Fatal(err)
	}
	policy, err := iampolicy.Parse(template.Resources["Role"].Properties.Policies[0].PolicyDocument)
	if err != nil {
		t.Fatal(err)
	}
	return policy
}

func TestTheRolePublishesToAssetStorageOnly(t *testing.T) {
	base, cdk := executionrole.BasePolicy("aws", prodAccount), assetstore.CDKNames("team1", prodAccount, "eu-west-1")
	for _, c := range []struct {
		name, owner string
		policy      iampolicy.Document
		storage     assetstore.Storage
		want        bool
	}{
		{"the CDK's storage", prodAccount, base, cdk, true},
		{"the CDK's storage, under the example role", prodAccount, examplePolicy(t), cdk, true},
		{"storage of one's own", prodAccount, base, assetstore.OwnNames(prodAccount, "eu-west-1"), true},
		{"other storage", prodAccount, base, assetstore.Storage{Bucket: "data", Repository: "images"}, false},
		{"the same names in another account", "999999999999", base, cdk, false},
	} {
		for _, call := range PublishCalls("aws", c.owner, "eu-west-1", c.storage) {
			d, err := iampolicy.Evaluate(call, c.policy)
			if err != nil || call.Resource != "*" && d.Allowed != c.want || c.want && !d.Allowed {
				t.Errorf("%s: %s is allowed: %t, %v", c.name, call.Action, d.Allowed, err)
			}
		}
	}
}
