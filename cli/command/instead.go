package command

import (
	"slices"
	"strings"
)

// unsupportedFlags is a table of advice for the CDK CLI flags that Slipway does not support. Each entry also covers the flag's "no-" form.
var unsupportedFlags = []struct{ flags, advice string }{
	{"method change-set-name change-set changeset execute", "Leave it out: there are no change sets. --dry-run shows the plan and stops."},
	{"toolkit-stack-name toolkit-bucket-name", "Leave it out: no bootstrap stack is needed."},
	{"notification-arns", "Subscribe to the events of the control plane."},
	{"import-existing-resources", "Only a deploy imports, and only with --import-existing-resources."},
	{"previous-parameters", "Leave it out: parameters that are not given keep their values."},
	{"asset-parallelism asset-prebuild asset-build-concurrency", "Leave it out: assets are published in parallel."},
	{"rollback", "Leave it out: a failed deploy is rolled back unless --no-rollback is given."},
	{"rollback-trigger-alarm-arns monitoring-time-minutes", "Watch the alarms in the bake step of a rollout: `slipway rollout --help`."},
	{"color", "Set NO_COLOR=1."},
	{"build", `Name the command as "build" in cdk.json.`},
	{"path-metadata version-reporting telemetry", `Set "pathMetadata" or "versionReporting" in cdk.json.`},
	{"staging asset-metadata", "Leave it out: assets and nested templates must be found in the cloud assembly."},
	{"lookups", "Leave it out: only values that are missing from cdk.context.json are looked up."},
	{"plugin", "Plugins run only in cdk. Synthesize with cdk, and pass --app cdk.out."},
	{"proxy", "Set HTTPS_PROXY."},
	{"ca-bundle-path", "Set AWS_CA_BUNDLE."},
	{"ec2creds", "Leave it out: an instance's role is found unless AWS_EC2_METADATA_DISABLED=true."},
	{"trace debug debug-app debug-cli", "Pass --verbose, and set CDK_DEBUG=true for the app."},
	{"revert-drift", "Pass --on-drift revert to a deploy."},
	{"express", "Pass --no-wait to a deploy."},
	{"show-dependencies", "Pass --json."},
	{"template processed context-lines include-moves", "Leave it out: the app is compared with the stack's state, property by property."},
	{"build-exclude notices unstable telemetry-file ignore-no-stacks", "Leave it out: Slipway has no equivalent."},
	{"hotswap-ecs-minimum-healthy-percent hotswap-ecs-maximum-healthy-percent hotswap-ecs-stabilization-timeout-seconds", "Set it on the service in the app."},
}

// unsupportedFlagAdvice returns the advice for the flag in an "unknown flag" error, or "" if there is none.
func unsupportedFlagAdvice(err error) string {
	_, flag, _ := strings.Cut(err.Error(), "unknown flag: --")
	for _, i := range unsupportedFlags {
		if slices.Contains(strings.Fields(i.flags), strings.TrimPrefix(flag, "no-")) {
			return i.advice
		}
	}
	return ""
}
