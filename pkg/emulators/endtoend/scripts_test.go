//go:build emulators

package endtoend

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/pkg/iampolicy"
)

func TestAScriptKeepsItsLineForBootstrap(t *testing.T) {
	emulated.Require(t, emulated.MiniStack, "it has no accounts by access key")
	t.Parallel()
	c := &company{newReader(t)}
	c.Env = append(c.Env, "SLIPWAY_DIRECT=1")

	c.says(1, "slipway bootstrap aws://"+c.dev+"/"+guideRegion, "can't work in account "+c.dev)
	c.says(0, "slipway bootstrap aws://"+c.own+"/us-west-2 --context stage=dev", "Created bucket cdkd-state-"+c.own+" in us-west-2", "Assets of us-west-2 go to")
	c.says(0, "slipway bootstrap", "Nothing was changed")

	c.Run("slipway bootstrap --bucket-only --yes --profile dev")
	c.says(0, "slipway bootstrap --profile dev", "Nothing was changed", "To create asset storage")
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
