package cdkcli

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// This file has the commands and the options of cdkd 0.390.2 that neither the CDK CLI nor Slipway has.

// alias is a command of cdkd that Slipway has under another name.
type alias struct {
	// command is Slipway's. flags come last, so that the command line can't turn them off.
	command string
	flags   []string
	// options are translated even if the command has a flag of that name.
	options []Option
	// otherwise is the operand if the command line has none.
	otherwise string
	// eachStack is true if the command takes one stack, and then resources. It runs once for each operand.
	eachStack bool
}

// aliases are by the name of cdkd's command.
var aliases = map[string]alias{
	"validate":      {command: "deploy", flags: []string{"--dry-run"}, otherwise: "**"},
	"state destroy": {command: "destroy", flags: []string{"--from-state"}},
	"state orphan": {command: "state rm", eachStack: true, options: []Option{
		{names: "force f", becomes: ifOn(renamed("yes"))},
		{names: "resource", TakesValue: true, becomes: renamed(resourceOperand)},
	}},
	"state resources": {command: "state show", flags: []string{"--resources"}, options: []Option{
		{names: "long l", becomes: renamed("verbose")},
	}},
}

// IsAlias reports whether Slipway runs a command of another tool under its name there.
func IsAlias(command string) bool { return aliases[command].command != "" }

// These take the place of a flag's name in a translation. No flag has such a name.
const (
	stackOperand    = "STACK"
	resourceOperand = "RESOURCE"
	// stackRegion becomes --region, which it overrides.
	stackRegion = "REGION"
	// noDelete turns --delete off, wherever that stands.
	noDelete = "NO DELETE"
)

// cdkdCommandAdvice says what to use instead of the other commands of cdkd.
var cdkdCommandAdvice = map[string]diag.Text{
	"local":                  diag.Say("Use `cdkd local`, which reads the same state. --local deploys to a simulated AWS, and runs no code."),
	"state info":             diag.Say(diag.Slipway("doctor"), " shows the state bucket, and ", diag.Slipway("state list"), " shows its stacks."),
	"state migrate":          diag.Say("Use `cdkd state migrate`. Slipway also finds the state bucket under its old name."),
	"state refresh-observed": diag.Say(diag.Slipway("drift", "STACK").Flags("--accept"), " records the live values as the baseline."),
}

var (
	ownStorage  = refused("Create the storage with `cdkd bootstrap`. Slipway uses the storage that it finds.")
	keepsBucket = refused("Slipway never deletes a state bucket. Delete it in S3 once it has no stacks.")
	noRoute     = refused("Slipway sends every property, and uses Cloud Control for one that its SDK provider lacks. Leave the flag out.")
)

// cdkdOptions has no CDK_ variables, and no keys in cdk.json.
var cdkdOptions = []Option{
	{names: "stack", commands: "deploy destroy diff force-unlock publish-assets refactor scrub", TakesValue: true, becomes: renamed(stackOperand)},
	{
		names: "stack-region", TakesValue: true, becomes: renamed(stackRegion),
		commands: "destroy diagnose drift events export force-unlock orphan rollback state/rm state/show",
	},
	{names: "yes y", commands: "events force-unlock state/browse state/list state/show", becomes: noEffect},

	{names: "aggressive-vpc-parallel", commands: "deploy", becomes: renamed("relax-vpc-routes")},
	{names: "allow-unaddressed", commands: "deploy", becomes: ifOn(refused("A deploy that leaves a resource behind exits with 2. Let your script accept that code."))},
	{names: "allow-unsupported-types", commands: "deploy", TakesValue: true, becomes: refused("Pass those types to --cloudformation.")},
	{names: "allow-unsupported-types", commands: "destroy orphan", TakesValue: true, becomes: noEffect},
	{names: "asset-publish-concurrency", commands: "deploy publish-assets", TakesValue: true, becomes: noEffect},
	{names: "auto-asset-storage", commands: "deploy", becomes: noEffect},
	{names: "capture-observed-state", commands: "deploy", becomes: noEffect},
	{names: "image-build-concurrency", commands: "deploy publish-assets", TakesValue: true, becomes: noEffect},
	{names: "local-custom-resources", commands: "deploy destroy rollback", becomes: noEffect},
	{names: "pin-cc-api", commands: "deploy", TakesValue: true, becomes: refused("Pass the resource's type to --cloud-control.")},
	{names: "prefer-sdk-route", commands: "deploy import", TakesValue: true, becomes: noRoute},
	{names: "prefix-user-supplied-names", commands: "deploy diff", becomes: ifOn(refused(AdviceOnPrefixedNames))},
	{names: "replace-resource", commands: "deploy diff", TakesValue: true, becomes: refused("Pass the resource to --recreate.")},
	{names: "resource-warn-after", commands: "deploy destroy", TakesValue: true, becomes: noEffect},
	{names: "strict-getatt", commands: "deploy", becomes: noEffect},
	{names: "update-policy", commands: "deploy diff", becomes: ifOff(refused("Slipway follows an UpdatePolicy, as CloudFormation does. Remove the policy from the app."))},

	{names: "purge-events", commands: "destroy", becomes: ifOn(refused("Run ", diag.Slipway("events prune", "STACK").Flags("--all"), " after the destroy."))},

	{names: "adopt-existing-asset-storage", commands: "bootstrap", becomes: ifOn(ownStorage)},
	{names: "adopt-existing-state-bucket", commands: "bootstrap", becomes: ifOn(ownStorage)},
	{names: "asset-bucket", commands: "bootstrap", TakesValue: true, becomes: ownStorage},
	{names: "assets", commands: "bootstrap", becomes: same},
	{names: "bootstrap-kms-key-id", commands: "bootstrap", TakesValue: true, becomes: ownStorage},
	{names: "container-repo", commands: "bootstrap", TakesValue: true, becomes: ownStorage},
	{names: "force", commands: "bootstrap", becomes: noEffect},
	{names: "include-foreign-objects", commands: "bootstrap", becomes: ifOn(keepsBucket)},
	{names: "include-state-bucket", commands: "bootstrap", becomes: ifOn(keepsBucket)},
	{names: "state-kms-key-id", commands: "bootstrap", TakesValue: true, becomes: ownStorage},

	{names: "drop-failed", commands: "rollback", TakesValue: true, becomes: refused("Pass the resource to --orphan, which leaves it as it is.")},
	{names: "remove-protection", commands: "rollback", becomes: ifOn(refused("Turn the resource's deletion protection off in AWS, or pass the resource to --orphan."))},

	{names: "concurrency", commands: "drift", TakesValue: true, becomes: noEffect},
	{names: "dry-run", commands: "gc", becomes: ifOn(renamed(noDelete))},
	{names: "run", commands: "diagnose", TakesValue: true, becomes: refused("Name the run in place of the stack: ", diag.Slipway("diagnose", "RUN"), ".")},

	{names: "app a", commands: "events", TakesValue: true, becomes: noEffect},
	{names: "context c", commands: "events", TakesValue: true, becomes: noEffect},
	{names: "format", commands: "events", TakesValue: true, becomes: when("json", sets("json", "true"), refused("Pass --json, or leave the flag out."))},
	{names: "output", commands: "events", TakesValue: true, becomes: noEffect},

	{names: "long l", commands: "state/list", becomes: noEffect},
	{names: "tree", commands: "state/list", becomes: ifOn(refused("Leave the flag out. A nested stack is listed after its parent, as PARENT~ID."))},
	{names: "show-nested", commands: "state/show", becomes: ifOn(refused("Name a nested stack as PARENT~ID. ", diag.Slipway("state list"), " shows them."))},

	{names: "mask-unpositioned", commands: "scrub", becomes: ifOn(refused("Pass the values with --parameters, so that scrub can find them."))},
	{names: "purge-history", commands: "scrub", becomes: ifOn(refused("Change the secret, or run `cdkd scrub --purge-history`. Slipway deletes no earlier version of a state."))},

	{names: "force f", commands: "orphan", becomes: ifOn(renamed("yes"))},
	{names: "remove-protection", commands: "orphan", becomes: noEffect},

	{names: "all", commands: "refactor", becomes: noEffect},
	{names: "cfn-fallback", commands: "refactor", becomes: noEffect},

	{names: "tags t", commands: "export import", TakesValue: true, becomes: refused(`Set the tags in the app, or as "tags" in cdk.json.`)},

	{names: "accept-transient-context", commands: "export", becomes: noEffect},
	{names: "cfn-child-stack-name", commands: "export", TakesValue: true, becomes: refused("Leave the flag out. Slipway chooses the names of nested stacks.")},
	{names: "include-non-importable", commands: "export", becomes: ifOn(refused("Pass --recreate-custom-resources."))},
	{names: "parameter", commands: "export", TakesValue: true, becomes: renamed("parameters")},
	{names: "recreate-import-unsupported", commands: "export", becomes: ifOff(refused("Pass --dry-run, which lists the resources that can't be imported."))},
	{names: "skip-import-support-preflight", commands: "export", becomes: noEffect},
	{names: "strict-cross-stack", commands: "export", becomes: ifOn(refused("Pass --dry-run, and read its warnings."))},
	{names: "template", commands: "export", TakesValue: true, becomes: refused("Pass the file to --app.")},
}

// AdviceOnPrefixedNames is for cdkd's flag and variable that put the stack's name before each custom name.
const AdviceOnPrefixedNames = "Slipway uses a custom name as the app has it. Put the prefix into the app, or go on deploying these stacks with cdkd."

// cdkdOptionsOf returns cdkd's options for a command. In the table, a subcommand is written as "state/list".
func cdkdOptionsOf(command string) []Option {
	return slices.DeleteFunc(slices.Clone(cdkdOptions), func(o Option) bool { return !o.isOf(command) })
}
