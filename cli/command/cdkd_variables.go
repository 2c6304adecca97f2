package command

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/internal/cdkcli"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
)

// This file follows or refuses the variables of cdkd that choose an account, an endpoint, a wait or a name.

const cdkdRoleVariable = "CDKD_ROLE_ARN"

// callerRole is a role that a command assumes for all of its requests, with the credentials of a profile.
type callerRole struct{ arn, profile string }

// unfollowedVariables have the advice for each variable that Slipway can't follow in a command that changes resources.
var unfollowedVariables = []struct{ name, advice string }{
	{"CDKD_NO_WAIT", "Pass --no-wait."},
	{"CDKD_FULL_WAIT", "Pass --full-wait."},
	{"CDKD_ACM_POLL_ATTEMPTS", "Pass --resource-timeout AWS::CertificateManager::Certificate=TIME."},
	{"CDKD_ACM_POLL_INTERVAL_MS", "Pass --resource-timeout AWS::CertificateManager::Certificate=TIME."},
	{"CDKD_MICROVM_IMAGE_POLL_ATTEMPTS", "Pass --resource-timeout AWS::Lambda::MicrovmImage=TIME."},
	{"CDKD_R53_ACCEL_RECOVERY_POLL_TIMEOUT_MS", "Pass --resource-timeout AWS::Route53::HostedZone=TIME."},
	{"CDKD_PREFIX_USER_SUPPLIED_NAMES", cdkcli.AdviceOnPrefixedNames},
}

// applyCdkdVariables must run after the mode and the profile are known.
func applyCdkdVariables(inv *invocation) error {
	if err := applyCdkdRole(inv); err != nil {
		return err
	}
	if !slices.Contains([]string{"deploy", "watch", "plan", "destroy", "revert", "rollback"}, commandName(inv.cmd)) {
		return nil
	}

	for _, v := range unfollowedVariables {
		if value := inv.Getenv(v.name); value != "" && value != "false" {
			return refusal("unsupported_cdk_option", "Slipway can't do what "+v.name+" asks for", v.advice, " Then unset the variable.")
		}
	}

	const responses = "CDKD_CR_S3_ENDPOINT_URL"
	wanted := strings.TrimSuffix(inv.Getenv(responses), "/")
	own := strings.TrimSuffix(cmp.Or(inv.Getenv("AWS_ENDPOINT_URL_S3"), inv.Getenv("AWS_ENDPOINT_URL")), "/")
	if wanted != "" && wanted != own && !inv.global.Local {
		return refusal("unsupported_cdk_option", "Slipway can't do what "+responses+" asks for",
			"A handler responds to the endpoint in AWS_ENDPOINT_URL_S3. Set that to an address which the handlers can reach too, and unset the variable.")
	}
	return nil
}

// applyCdkdRole makes the command act as the role of cdkd's variable. As in cdkd, that role's account then has the state bucket, and gets
// the stacks that name no account. --role-arn overrides the variable.
func applyCdkdRole(inv *invocation) error {
	g := inv.global
	role := strings.TrimSpace(inv.Getenv(cdkdRoleVariable))
	if role == "" || g.Local || g.emulator != nil || inv.cmd.Flags().Changed("role-arn") {
		return nil
	}
	if synth.RoleAccount(role) == "" {
		return refusal("invalid_setting", cdkdRoleVariable+" is not the ARN of a role", "Set it to arn:aws:iam::ACCOUNT:role/NAME, or unset it.")
	}

	g.callerRole = callerRole{arn: role, profile: g.Profile}
	return nil
}

// forProfile returns the role that the credentials of a profile assume, or "". The profiles of other accounts assume none.
func (r callerRole) forProfile(profile string) string {
	if profile != r.profile {
		return ""
	}
	return r.arn
}
