package services

import (
	"net/url"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestARoleTrustsAnAbsentExecutionRoleOfTheCDKByACondition(t *testing.T) {
	const (
		web = "arn:aws:iam::111111111111:role/cdk-hnb659fds-cfn-exec-role-111111111111-eu-west-1"
		api = "arn:aws:iam::222222222222:role/cdk-hnb659fds-cfn-exec-role-222222222222-eu-west-1"
		own = "arn:aws:iam::333333333333:role/absent"
	)
	trusting := func(principals string) string {
		return `{"RoleName": "r", "AssumeRolePolicyDocument": {"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": ` + principals + `}}]}}`
	}
	invalid := func(role string) string {
		return xmlError(`MalformedPolicyDocument Invalid principal in policy: "AWS":"` + role + `"`)
	}
	root := func(account string) string { return url.QueryEscape(account + ":root") }
	read := exchange{"GetRole", "", "<Role><RoleName>r</RoleName></Role>"}

	runScript(t, creating("AWS::IAM::Role", trusting(`"`+web+`"`)), "", exchange{"CreateRole", "!Condition", "<Role/>"}, read)
	runScript(t, creating("AWS::IAM::Role", trusting(`"`+web+`"`)), "",
		exchange{"CreateRole", "!Condition", invalid(web)}, exchange{"CreateRole", "PrincipalArn " + root("111111111111"), "<Role/>"}, read)
	runScript(t, updating("AWS::IAM::Role", "r", trusting(`"`+web+`"`), trusting(`["`+web+`", "`+api+`"]`)), "",
		exchange{"UpdateAssumeRolePolicy", "!Condition", invalid(api)},
		exchange{"UpdateAssumeRolePolicy", root("222222222222") + " !" + root("111111111111"), invalid(web)},
		exchange{"UpdateAssumeRolePolicy", root("222222222222") + " " + root("111111111111"), ""}, read)
	// Any other role may have been created a moment ago, so the engine repeats the operation.
	runScript(t, creating("AWS::IAM::Role", trusting(`["`+web+`", "`+own+`"]`)), provider.KindPropagation, exchange{"CreateRole", "!Condition", invalid(own)})
}
