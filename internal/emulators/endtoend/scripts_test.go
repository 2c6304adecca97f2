//go:build emulators

package endtoend

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/internal/testsupport/diffrole"
	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
)

func TestAScriptKeepsItsLineForBootstrap(t *testing.T) {
	emulated.Require(t, emulated.MiniStack, "it has no accounts by access key")
	t.Parallel()
	c := &company{newReader(t)}
	c.Env = append(c.Env, "SLIPWAY_DIRECT=1")

	c.says(1, "slipway bootstrap aws://"+c.dev+"/"+guideRegion, "can't work in account "+c.dev)
	c.says(0, "slipway bootstrap aws://"+c.own+"/us-west-2 --context stage=dev", "Created bucket cdkd-state-"+c.own+" in us-west-2", "Assets of us-west-2 go to")
	c.says(0, "slipway bootstrap --region us-west-2", "Nothing was changed")

	c.says(0, "slipway bootstrap --region eu-north-1 --dry-run", "cdkd-assets-"+c.own+"-eu-north-1")
	c.says(0, "slipway bootstrap aws://"+c.own+"/eu-north-1", "Assets of eu-north-1 go to", "Custom resources in eu-north-1 respond to")
	c.says(0, "slipway bootstrap aws://"+c.own+"/eu-north-1", "Nothing was changed")

	// The stacks of a region with state may use storage with another qualifier.
	c.Save("queue/manifest.json", testfiles.Manifest(testfiles.Stack{ID: "Queue"}))
	c.Save("queue/Queue.json", `{"Resources": {"Jobs": {"Type": "AWS::SQS::Queue"}}}`)
	c.Run("slipway deploy --app queue --yes --region eu-west-3")
	c.says(0, "slipway bootstrap --region eu-west-3", "Nothing was changed", "To create asset storage")

	// This stack stands for a control plane in another region of the account.
	c.Save("queue/manifest.json", testfiles.Manifest(testfiles.Stack{ID: "Queue", Name: install.StackName("")}))
	c.Run("slipway deploy --app queue --yes --region eu-west-3")
	c.says(0, "slipway bootstrap --region eu-west-2", "Nothing was changed", "To create asset storage")
}

func TestAScriptsBootstrapLeavesAnAccountToTheControlPlaneThatDeploysToIt(t *testing.T) {
	emulated.Require(t, emulated.MiniStack, "it has no accounts by access key")
	t.Parallel()
	c := &company{newReader(t)}
	c.Run("slipway bootstrap --bucket-only --yes")

	trust := `{"Version": "2012-10-17", "Statement": [{"Sid": "` + executionrole.PlaneSid + `", "Effect": "Allow", "Action": "sts:AssumeRole",
		"Principal": {"AWS": "` + c.dev + `"}, "Condition": {"ArnLike": {"aws:PrincipalArn": ["arn:aws:iam::` + c.dev + `:role/*"]}}}]}`
	input := &iam.CreateRoleInput{RoleName: new(executionrole.NamePrefix + descriptor.DefaultName), AssumeRolePolicyDocument: &trust}
	c.must(errorOf(iam.NewFromConfig(c.config()).CreateRole(t.Context(), input)))

	c.says(0, "SLIPWAY_DIRECT=1 slipway bootstrap", "control plane in account "+c.dev, "Nothing was created")
}

func TestAScriptsBootstrapOnlyWarnsIfItsRoleMayNotPrepareARegion(t *testing.T) {
	emulated.Require(t, emulated.MiniStack, "it has no accounts by access key")
	t.Parallel()
	c := &company{newReader(t)}
	c.Run("slipway bootstrap --bucket-only --assets --yes")

	// actAsPipeline uses a new role each time, because the bridge caches a role's policies.
	actAsPipeline := func(actionsOfPolicyArn ...string) {
		name := "pipeline-" + randomHex(4)
		c.Save(".aws/config", "[profile pipeline]\nsource_profile = default\nrole_arn = "+createRole(t, c.config(), c.own, name)+"\n")
		for policy, document := range map[string]iampolicy.Document{
			"slipway": diffrole.DeployPolicy(t, testfiles.Root(t), c.own), "stacks": iampolicy.New(iampolicy.Allow("", actionsOfPolicyArn, "*")),
		} {
			input := &iam.PutRolePolicyInput{RoleName: &name, PolicyName: &policy, PolicyDocument: new(string(succeeds(document.JSON())(t)))}
			c.must(errorOf(iam.NewFromConfig(c.config()).PutRolePolicy(t.Context(), input)))
		}
	}
	const bootstrap = "AWS_PROFILE=pipeline SLIPWAY_DIRECT=1 slipway bootstrap --region "
	const further = bootstrap + "eu-north-1"

	actAsPipeline("sqs:*")
	c.says(0, bootstrap+guideRegion, "Nothing was changed")
	// The bridge denies the lookup of the CDK's bucket even if that bucket does not exist.
	c.says(0, further, "the asset storage of eu-north-1 could not be created", "allow s3:ListBucket")
	actAsPipeline("s3:ListBucket")
	c.says(0, further, "allow iam:GetRole")
	actAsPipeline("s3:ListBucket", "iam:GetRole")
	c.says(0, further, "allow s3:CreateBucket")
	actAsPipeline("s3:*", "iam:GetRole")
	c.says(0, further, "allow ecr:CreateRepository")

	c.says(0, c.advised("bootstrap"), "Assets of eu-north-1 go to")
	actAsPipeline("sqs:*")
	c.says(0, further, "Nothing was changed")
}

func TestTheCheckOfAMigrationUsesTheLookupRole(t *testing.T) {
	emulated.Require(t, emulated.MiniStack, "it has no accounts by access key")
	t.Parallel()
	c := &company{newReader(t)}
	c.Run("cdk bootstrap && cdk deploy --all")

	name := "cdk-hnb659fds-lookup-role-" + c.own + "-" + guideRegion
	lookup := createRole(t, c.config(), c.own, name)
	reads := succeeds(iampolicy.New(iampolicy.Allow("", []string{"*:Describe*", "*:Get*", "*:List*"}, "*")).JSON())(t)
	input := &iam.PutRolePolicyInput{RoleName: &name, PolicyName: new("reads"), PolicyDocument: new(string(reads))}
	c.must(errorOf(iam.NewFromConfig(c.config()).PutRolePolicy(t.Context(), input)))

	c.Save(".aws/config", "[profile caller]\nsource_profile = default\nrole_arn = "+createRole(t, c.config(), c.own, guideCaller)+"\n")
	c.actWith("sts:AssumeRole")

	c.says(0, "slipway migrate --check 'OrdersD*'", "Using the CDK's lookup role", "OrdersData: ready")
	c.says(0, "slipway migrate --check OrdersData --role-arn "+lookup, "Orders AWS::DynamoDB::Table")
	if advice := c.advised("migrate"); strings.Contains(advice, "--role-arn") {
		t.Errorf("the advice migrates with the role that only reads: %s", advice)
	}
}
