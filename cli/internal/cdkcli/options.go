package cdkcli

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// sharedCommands are the commands that have the same purpose in the CDK CLI and in Slipway. Its bootstrap, gc and migrate have another.
var sharedCommands = []string{
	"deploy", "destroy", "diagnose", "diff", "doctor", "drift", "import", "list", "orphan", "publish-assets", "refactor", "rollback", "synth", "watch",
}

// IsShared reports whether a command has the same purpose in the CDK CLI and in Slipway.
func IsShared(command string) bool { return slices.Contains(sharedCommands, command) }

// CommandAdvice returns what to use instead of a command of the CDK CLI or of cdkd that Slipway lacks, or "" for any other word.
func CommandAdvice(command string) diag.Text {
	switch {
	case command == "context":
		return diag.Say("Use `cdk context`. Slipway reads and writes the same cdk.context.json, and looks up a value again after you reset it.")
	case slices.Contains(strings.Fields("ack acknowledge cli-telemetry doc docs explore flags init lsp metadata notices"), command):
		return diag.Say("Use `cdk ", command, "`. Slipway deploys the same projects as the CDK CLI.")
	}
	return cdkdCommandAdvice[command]
}

var (
	dryRun        = sets("dry-run", "true")
	watchesAlarms = refused("Watch the alarms in the bake step of a rollout: ", diag.Slipway("rollout").Flags("--help"), ".")
	tunesService  = refused("Slipway does not hotswap. Set the deployment's limits on the service in the app.")
	noToolkit     = refused("Slipway creates no bootstrap stack. ",
		diag.Slipway("bootstrap").Flags("--help"), " describes what it installs, and `cdk bootstrap` still works beside it.")
)

// options has every option of the CDK CLI for the shared commands. A test compares it with the installed CDK CLI. On a command line, a
// flag that the command itself has is not translated.
var options = []Option{
	// The global options.
	{names: "app a", TakesValue: true, becomes: same, Variable: ReadElsewhere},
	{names: "asset-metadata", becomes: same},
	{names: "build", TakesValue: true, becomes: renamed("build-command")},
	{names: "ca-bundle-path", TakesValue: true, becomes: same},
	{names: "ci", becomes: same},
	{names: "color", becomes: same},
	{names: "context c", TakesValue: true, becomes: pair},
	{names: "debug", becomes: ifOn(renamed("debug-app", "verbose")), Variable: ReadElsewhere},
	{names: "debug-app", becomes: same},
	{names: "debug-cli", becomes: ifOn(renamed("verbose"))},
	{names: "ec2creds i", becomes: noEffect},
	{names: "ignore-errors", becomes: same},
	{names: "lookups", becomes: inverted, Variable: Guard},
	{names: "no-color", becomes: ifOn(sets("color", "false"))},
	{names: "notices", becomes: noEffect},
	{names: "output o", TakesValue: true, becomes: same},
	{names: "path-metadata", becomes: same},
	{names: "plugin p", TakesValue: true, becomes: refused("Plugins run only in cdk. Synthesize with cdk, and pass --app cdk.out. For credentials, use a profile with credential_process.")},
	{names: "profile", TakesValue: true, becomes: same},
	{names: "proxy", TakesValue: true, becomes: same},
	{names: "region", TakesValue: true, becomes: same},
	{names: "role-arn r", TakesValue: true, becomes: same},
	{names: "staging", becomes: noEffect},
	{names: "strict", becomes: same},
	{names: "telemetry-file", TakesValue: true, becomes: noEffect},
	{names: "trace", becomes: noEffect},
	{names: "unstable", TakesValue: true, becomes: noEffect},
	{names: "validation", becomes: inverted, Variable: ReadElsewhere},
	{names: "verbose v", becomes: same},
	{names: "version-reporting telemetry", becomes: same},
	{names: "yes y", becomes: same, Variable: NeverFollowed},

	// The options of several commands.
	{names: "all", commands: "deploy destroy publish-assets", becomes: same, Variable: NeverFollowed},
	{names: "allow-change", commands: "deploy diff", TakesValue: true, becomes: same, Variable: NeverFollowed},
	{names: "change-set-name", commands: "deploy diff import", TakesValue: true, becomes: noEffect},
	{names: "exclusively e", commands: "deploy destroy diff publish-assets", becomes: same, Variable: Guard},
	{names: "execute", commands: "bootstrap deploy import", becomes: ifOff(dryRun), Variable: Guard},
	{names: "fail", commands: "diff drift", becomes: same},
	{names: "import-existing-resources", commands: "deploy diff", becomes: same, Variable: NeverFollowed},
	{names: "json j", commands: "list synth", becomes: same},
	{names: "notification-arns", commands: "deploy import", TakesValue: true, becomes: refused("Subscribe to the EventBridge events of the control plane.")},
	{names: "parameters", commands: "deploy diff", TakesValue: true, becomes: pair},
	{names: "quiet q", commands: "diff synth", becomes: same},
	{names: "toolkit-stack-name", commands: "deploy diagnose diff import refactor rollback", TakesValue: true, becomes: noEffect},

	{names: "asset-build-concurrency", commands: "deploy", TakesValue: true, becomes: noEffect},
	{names: "asset-parallelism", commands: "deploy", becomes: noEffect},
	{names: "asset-prebuild", commands: "deploy", becomes: noEffect},
	{names: "build-exclude E", commands: "deploy", TakesValue: true, becomes: noEffect},
	{names: "concurrency", commands: "deploy", TakesValue: true, becomes: renamed("stack-concurrency")},
	{names: "express", commands: "deploy", becomes: ifOn(renamed("no-wait"))},
	{names: "force f", commands: "deploy import", becomes: noEffect},
	{names: "hotswap", commands: "deploy", becomes: same},
	{names: "hotswap-ecs-maximum-healthy-percent", commands: "deploy", TakesValue: true, becomes: tunesService},
	{names: "hotswap-ecs-minimum-healthy-percent", commands: "deploy", TakesValue: true, becomes: tunesService},
	{names: "hotswap-ecs-stabilization-timeout-seconds", commands: "deploy", TakesValue: true, becomes: tunesService},
	{names: "hotswap-fallback", commands: "deploy", becomes: noEffect},
	{names: "ignore-no-stacks", commands: "deploy", becomes: same},
	{names: "logs", commands: "deploy", becomes: same},
	{names: "method m", commands: "deploy", TakesValue: true, Variable: Guard, becomes: oneOf(map[string]translation{
		"direct":             noEffect,
		"change-set":         noEffect,
		"prepare-change-set": dryRun,
		"execute-change-set": refused("There are no change sets. Save a plan with ",
			diag.Slipway("plan").Option("-o", "plan.json"), ", and deploy it with ", diag.Slipway("deploy").Option("--plan", "plan.json"), "."),
	})},
	{names: "monitoring-time-minutes", commands: "deploy", TakesValue: true, becomes: watchesAlarms},
	{names: "no-rollback R", commands: "deploy", becomes: same},
	{names: "outputs-file O", commands: "deploy", TakesValue: true, becomes: same},
	{names: "previous-parameters", commands: "deploy", becomes: inverted, Variable: Guard},
	{names: "progress", commands: "deploy", TakesValue: true, becomes: same},
	{names: "require-approval", commands: "deploy", TakesValue: true, becomes: same},
	{names: "revert-drift", commands: "deploy", becomes: ifOn(sets("on-drift", "revert")), Variable: NeverFollowed},
	{names: "rollback", commands: "deploy", becomes: inverted},
	{names: "rollback-trigger-alarm-arns", commands: "deploy", TakesValue: true, becomes: when("none", noEffect, watchesAlarms), Variable: Guard},
	{names: "tags t", commands: "deploy", TakesValue: true, becomes: pair},
	{names: "watch", commands: "deploy", becomes: same, Variable: NeverFollowed},

	{names: "concurrency", commands: "destroy", TakesValue: true, becomes: same, Variable: NeverFollowed},
	{names: "express", commands: "destroy", becomes: noEffect},
	{names: "force f", commands: "destroy refactor", becomes: ifOn(renamed("yes")), Variable: NeverFollowed},

	{names: "change-set changeset", commands: "diff", becomes: noEffect},
	{names: "context-lines", commands: "diff", TakesValue: true, becomes: noEffect},
	{names: "fail-on", commands: "diff", TakesValue: true, becomes: same},
	{names: "include-moves", commands: "diff", becomes: noEffect},
	{names: "method m", commands: "diff", TakesValue: true, becomes: oneOf(map[string]translation{"auto": noEffect, "change-set": noEffect, "template": noEffect})},
	{names: "processed", commands: "diff", becomes: noEffect},
	{names: "security-only", commands: "diff", becomes: same},
	{names: "template", commands: "diff", TakesValue: true, becomes: refused("Slipway compares the app with the deployed stacks. To compare it with a file, use `cdk diff --template`, which needs no deployed stack.")},

	{names: "record-resource-mapping", commands: "import", TakesValue: true, Variable: Guard, becomes: refused("--dry-run shows what would be imported. ", diag.Slipway("import").Flags("--help"), " describes the file for --resource-mapping.")},
	{names: "resource-mapping m", commands: "import", TakesValue: true, becomes: same},
	{names: "resource-mapping-inline", commands: "import", TakesValue: true, becomes: same},
	{names: "rollback", commands: "import", becomes: noEffect},

	{names: "long l", commands: "list", becomes: same},
	{names: "show-dependencies d", commands: "list", becomes: ifOn(renamed("long"))},

	{names: "concurrency", commands: "diagnose publish-assets", TakesValue: true, becomes: noEffect},
	{names: "force f", commands: "publish-assets", becomes: ifOn(refused("Slipway publishes only the assets that are missing. To publish one again, first delete it from its bucket or repository."))},

	{names: "additional-stack-name", commands: "refactor", TakesValue: true, becomes: same, Variable: NeverFollowed},
	{names: "dry-run", commands: "refactor", becomes: same, Variable: Guard},
	{names: "override-file", commands: "refactor", TakesValue: true, becomes: same},
	{names: "revert", commands: "refactor", becomes: same, Variable: Guard},

	{names: "all", commands: "rollback", becomes: noEffect},
	{names: "force f", commands: "rollback", becomes: same, Variable: NeverFollowed},
	{names: "orphan", commands: "rollback", TakesValue: true, becomes: same},
	{names: "validate-bootstrap-version", commands: "rollback", becomes: noEffect},

	{names: "exclusively e", commands: "synth", becomes: noEffect},
	{names: "staging", commands: "synth", becomes: ifOff(refused("Slipway reads only assets that are in the cloud assembly. For the SAM CLI, use `cdk synth --no-staging`."))},
	{names: "watch", commands: "synth", becomes: ifOn(refused("Use `cdk synth --watch`, or ", diag.Slipway("watch").Flags("--dry-run"), " to see the plan after each change."))},

	// Scripts pass these options to commands that don't have them, and cdk only warns. None of them approves anything.
	{names: "all", commands: "list synth", becomes: noEffect, Variable: ReadElsewhere},
	{names: "require-approval", commands: "bootstrap destroy diff list synth", TakesValue: true, becomes: noEffect, Variable: ReadElsewhere},

	// Slipway's bootstrap does not run the app.
	{names: "app a", commands: "bootstrap", TakesValue: true, becomes: noEffect, Variable: ReadElsewhere},
	{names: "context c", commands: "bootstrap", TakesValue: true, becomes: noEffect, Variable: ReadElsewhere},
	{names: "toolkit-bucket-name bootstrap-bucket-name", commands: "bootstrap", TakesValue: true, becomes: noToolkit},
	{names: "toolkit-stack-name", commands: "bootstrap", TakesValue: true, becomes: noToolkit},
	{names: "qualifier", commands: "bootstrap", TakesValue: true, becomes: refused("Slipway's own asset storage serves the apps of every qualifier. Leave it out.")},
}
