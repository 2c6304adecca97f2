package option

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// These are the sets of commands that share flags.
var (
	// deploying are the commands that carry out a deploy. preparing also has those that plan it for later, and planning also has diff.
	deploying = []string{"deploy", "watch"}
	preparing = and(deploying, "plan", "rehearse")
	planning  = and(preparing, "diff")
	// editing are the commands that edit a stack's state.
	editing = []string{
		"drift", "events prune", "export", "import", "migrate", "orphan", "refactor", "scrub", "state mv", "state push", "state restore", "state rm",
	}
)

func and(commands []string, more ...string) []string { return slices.Concat(commands, more) }

func only(commands ...string) []string { return commands }

// These are the reasons why an option is harmless.
const (
	asTemplate = "the caller's template could do the same, and the plan shows it"
	howOrWhen  = "it changes how or when an allowed change is made, and not which"
	doesLess   = "it can only make the run do less, or refuse it"
	planOnly   = "it only applies to a plan, which changes nothing"
	ofCommand  = "it is a detail of a command that a rule must name, within that rule's stacks and role"
	ofGroup    = "a rule must allow a preview, its life and the destroy of each pruned stack, and the rest only selects or refuses"
)

// Table has a row for each field of request.Options.
var Table = []Option{
	// These options decide what a deploy changes.
	{
		Key: "replace", ChangesPlan: true, Step: "replace", OneTime: true, Guard: "replace",
		Flags: []Flag{{Name: "replace", Commands: and(planning, "revert"), Usage: "allow replacing resources that have a custom name; the old resource is deleted first"}},
	},
	{
		Key: "forceStatefulRecreation", ChangesPlan: true, Step: "forceStatefulRecreation", OneTime: true, Guard: "forceStatefulRecreation",
		Flags: []Flag{{Name: "force-stateful-recreation", Commands: and(planning, "revert"), Usage: "allow any loss of data, even by replacement"}},
	},
	{
		Key: "allowChange", ChangesPlan: true, Step: "allowChange", OneTime: true,
		Harmless: "it is the caller's own consent, and neither a plan policy nor an approval of the admission policy reads it",
		Flags: []Flag{{
			Name: "allow-change", Commands: and(planning, "revert"),
			Usage: "expect the changes that `VALUE` selects: [CHECKS=]RESOURCE[#PROPERTY]; stateful=PATH allows a loss of data; may be repeated",
		}},
	},
	{
		Key: "recreate", ChangesPlan: true, Step: "recreate", OneTime: true, Guard: "recreateVia",
		Flags: []Flag{{Name: "recreate", Commands: planning, Usage: "replace the resource with this logical `ID` or path; may be repeated"}},
	},
	{
		Key: "recreateVia", ChangesPlan: true, Step: "recreateVia", OneTime: true, Guard: "recreateVia",
		Flags: []Flag{{
			Name: "recreate-via-cc-api", Commands: planning, Into: func(g *Given) any { return &g.ViaCloudControl },
			Usage: "recreate the resource with this logical `ID` or path through Cloud Control; may be repeated",
		}, {
			Name: "recreate-via-sdk-provider", Commands: planning, Into: func(g *Given) any { return &g.ViaSDK },
			Usage: "recreate the resource with this logical `ID` or path through its SDK provider; may be repeated",
		}},
	},
	{
		Key: "importExistingResources", ChangesPlan: true, Step: "importExistingResources", OneTime: true,
		Harmless: "a rule must allow the command import",
		Flags: []Flag{
			{Name: "import-existing-resources", Commands: preparing, Usage: "import new resources whose custom names exist, if their DeletionPolicy retains them"},
			{Name: "import-existing-resources", Commands: only("diff"), Usage: "show what a deploy with this flag would import"},
		},
	},
	{
		Key: "noPreviousParameters", ChangesPlan: true, Step: "noPreviousParameters", OneTime: true, Harmless: asTemplate,
		Flags: []Flag{{Name: "no-previous-parameters", Commands: planning, Usage: "give parameters that you don't pass their defaults, not the values of the last deploy"}},
	},
	{
		Key: "onDrift", ChangesPlan: true, WithSavedPlan: true, Step: "onDrift", OneTime: true,
		Harmless: "a rule must allow the command drift, and drift-revert for a plan that reverts",
		Flags:    []Flag{{Name: "on-drift", Commands: planning, Usage: "check all resources for drift, and then do `WHAT`: warn, fail or revert"}},
	},
	{
		Key: "allowHandlerChange", ChangesPlan: true, Step: "allowHandlerChange", Harmless: asTemplate,
		Flags: []Flag{{Name: "allow-handler-change", Commands: planning, Usage: "allow another ServiceToken or type name for custom resources"}},
	},
	{
		Key: "disableValidation", ChangesPlan: true, Step: "disableValidation", Harmless: asTemplate,
		Flags: []Flag{{Name: "disable-validation", Commands: planning, Usage: "treat schema validation errors as warnings, and don't look for taken names"}},
	},
	{
		Key: "resendReferences", ChangesPlan: true, Step: "resendReferences", Harmless: asTemplate,
		Flags: []Flag{{Name: "resend-references", Commands: planning, Usage: "update the resources whose SSM references still name a resource that is to be deleted"}},
	},
	{
		Key: "relaxVpcRoutes", ChangesPlan: true, Step: "relaxVpcRoutes", Harmless: asTemplate,
		Flags: []Flag{{
			Name: "relax-vpc-routes", Commands: planning, Default: true, Into: func(g *Given) any { return &g.RelaxRoutes },
			Usage: "create new functions and roles without waiting for the routes of their VPC",
		}},
	},
	{
		Key: "noCfnFallback", ChangesPlan: true, Step: "noCfnFallback", Harmless: doesLess,
		Flags: []Flag{{Name: "no-cfn-fallback", Commands: planning, Usage: "don't look in CloudFormation for exports and outputs that are not in Slipway's state"}},
	},
	{
		Key: "tags", ChangesPlan: true, Step: "tags", Harmless: asTemplate,
		Flags: []Flag{{
			Name: "tags", Shorthand: "t", Commands: planning, Into: func(g *Given) any { return &g.TagPairs },
			Usage: "tag the stacks with `KEY=VALUE`; may be repeated",
		}},
	},
	{Key: "moveAssets", ChangesPlan: true, Harmless: asTemplate}, // The global flag --use-cdk-bootstrap-assets sets it, and keepAssets too.
	{Key: "stackNameTag", ChangesPlan: true, Step: "stackNameTag", Harmless: asTemplate},
	{
		Key: "cloudControl", ChangesPlan: true, Step: "cloudControl", Harmless: howOrWhen,
		Flags: []Flag{{
			Name: "cloud-control", Commands: and(planning, "destroy", "rollback"),
			Usage: "use Cloud Control instead of SDK providers for these resource `TYPES`: all, or names such as AWS::RDS::*",
		}},
	},
	{
		Key: "cloudFormation", ChangesPlan: true, Step: "cloudFormation", Harmless: howOrWhen,
		Flags: []Flag{{
			Name: "cloudformation", Commands: and(planning, "destroy", "rollback"),
			Usage: "deploy each resource of these `TYPES` in a CloudFormation stack of its own",
		}},
	},
	{
		Key: "skipFinalSnapshot", ChangesPlan: true, Step: "skipFinalSnapshot", OneTime: true, Guard: "skipFinalSnapshot",
		Flags: []Flag{{Name: "skip-final-snapshot", Commands: and(planning, "destroy", "revert", "rollback"), Usage: "skip the final snapshots that deletion policies require"}},
	},
	{
		Key: "group", ChangesPlan: true, Harmless: ofGroup,
		Flags: []Flag{{
			Name: "group", Commands: planning, Selects: true, Into: func(g *Given) any { return &g.GroupName },
			Usage: "put the stacks into the group `NAME` (context.slipway.group in cdk.json)",
		}, {
			Name: "prune", Commands: planning, Selects: true, Into: func(g *Given) any { return &g.Group.Prune },
			Usage: "with --all or '**': destroy the stacks of the group that the app no longer has",
		}, {
			Name: "change-group", Commands: planning, Selects: true, Into: func(g *Given) any { return &g.Group.Change },
			Usage: "take the stacks out of the group that they belong to",
		}, {
			Name: "preview", Commands: planning, Selects: true, Into: func(g *Given) any { return &g.PreviewName },
			Usage: "use the disposable preview `NAME`; the app gets the name as the context value " + stackgroup.ContextKey,
		}, {
			Name: "expires", Commands: planning, Selects: true, Into: func(g *Given) any { return &g.Expires },
			Usage: "let the preview expire `TIME` after this deploy (default 3d)",
		}, {
			Name: "group", Commands: only("destroy"), Selects: true, Into: func(g *Given) any { return &g.GroupName },
			Usage: "destroy the group or preview `NAME`, without running the app",
		}, {
			Name: "preview", Commands: only("destroy"), Selects: true, Into: func(g *Given) any { return &g.GroupName },
			Usage: "destroy the preview `NAME`, without running the app",
		}},
	},
	{Key: "context", ChangesPlan: true, Harmless: ofGroup},
	{
		Key: "stateAccount", ChangesPlan: true, Guard: "stateAccount",
		Flags: []Flag{{
			Name: "state-account", Selects: true, Global: true, Usage: "`ID` of the account that owns state which does not name its account",
			Commands: slices.Concat(planning, editing, []string{
				"destroy", "force-unlock", "logs", "outputs", "rollback", "state browse", "state list", "state pull", "state show", "state versions",
			}),
		}},
	},

	// These options decide whether and how a plan is carried out.
	{
		Key: "policies", WithSavedPlan: true, Step: "policies", Harmless: doesLess,
		Flags: []Flag{{
			Name: "policy", Commands: and(preparing, "destroy", "revert"), Into: func(g *Given) any { return &g.PolicyFiles },
			Usage: "refuse a plan that the CEL expression in `FILE` does not allow; may be repeated",
		}},
	},
	{
		Key: "noRollback", Step: "noRollback", OneTime: true, Guard: "noRollback",
		Flags: []Flag{{Name: "no-rollback", Commands: and(preparing, "revert"), Usage: "keep the changes of a failed deploy, so that the next deploy continues from there"}},
	},
	{
		Key: "wait", Step: "wait", Harmless: howOrWhen,
		Flags: []Flag{{
			Name: "no-wait", Commands: and(preparing, "revert"), Into: func(g *Given) any { return &g.NoWait },
			Usage: "don't wait for databases, gateways and load balancers to stabilize",
		}, {
			Name: "full-wait", Commands: and(preparing, "revert"), Into: func(g *Given) any { return &g.FullWait },
			Usage: "wait for everything that CloudFormation waits for, including distributions",
		}},
	},
	{
		Key: "resourceTimeouts", WithSavedPlan: true, Step: "resourceTimeouts", OneTime: true, Harmless: howOrWhen,
		Flags: []Flag{{
			Name: "resource-timeout", Commands: and(deploying, "plan", "destroy", "revert", "rollback"),
			Usage: "fail an operation after `TIME`, such as 10m, or AWS::RDS::*=3h for some types; may be repeated",
		}},
	},
	{
		Key: "waitForLock", WithSavedPlan: true, Step: "waitForLock", OneTime: true, Harmless: howOrWhen,
		Flags: []Flag{{
			Name: "wait-for-lock", Commands: and(deploying, "destroy", "rollback"), Into: func(g *Given) any { return &g.LockTimeout },
			Usage: "wait up to `TIME` (such as 10m) for a locked stack; waiting runs go in order of arrival",
		}, {
			Name: "wait-for-lock", Commands: editing, Into: func(g *Given) any { return &g.LockTimeout },
			Usage: "wait up to `TIME` (such as 10m) for a locked stack",
		}},
	},
	{
		Key: "concurrency", Step: "concurrency", Harmless: howOrWhen,
		Flags: []Flag{{
			Name: "concurrency", Commands: and(preparing, "destroy", "revert", "rollback"), Default: plan.MapWidth,
			Usage: "run at most `N` operations of a stack at once; without this flag, --direct runs up to 64",
		}},
	},
	{
		Key: "stacks", Step: "stackConcurrency", Harmless: howOrWhen,
		Flags: []Flag{{
			Name: "stack-concurrency", Commands: and(preparing, "destroy", "revert"), Default: request.StacksAtOnce,
			Usage: "work on at most `N` stacks at once; without this flag, on up to 16 if they are small",
		}},
	},
	{Key: "moreSmallStacks", Harmless: howOrWhen}, // It is set unless the user gives a number of stacks.
	{
		Key: "buildImages", Step: "buildImages", Harmless: howOrWhen,
		Flags: []Flag{{Name: "build", Commands: and(preparing, "publish-assets"), Usage: "with --local: fail if a container image can't be built"}},
	},
	{
		Key: "skipAssets", Step: "skipAssets", Harmless: doesLess,
		Flags: []Flag{{Name: "skip-assets", Commands: preparing, Usage: "skip assets, because slipway publish-assets has published them"}},
	},
	{Key: "stateFormat", Harmless: howOrWhen},
	{Key: "skipLiveReads", Harmless: "it is ignored if a plan policy or an approval of the admission policy judges the plan"},

	// These options belong to other commands than deploy.
	{
		Key: "removeProtection", Step: "removeProtection", OneTime: true, Guard: "removeProtection",
		Flags: []Flag{{Name: "remove-protection", Commands: only("destroy"), Usage: "destroy stacks that have termination protection; for resources, see --remove-deletion-protection"}},
	},
	{
		Key: "removeDeletionProtection", Step: "removeDeletionProtection", OneTime: true, Guard: "removeDeletionProtection",
		Flags: []Flag{{Name: "remove-deletion-protection", Commands: only("destroy"), Usage: "turn off the deletion protection of the resources that are deleted"}},
	},
	{
		Key: "deleteRetained", Guard: "deleteRetained",
		Flags: []Flag{{Name: "delete-retained", Commands: only("destroy"), Default: true, Usage: "with --local: also delete resources with DeletionPolicy: Retain"}},
	},
	{Key: "revert", Harmless: "a rule must allow the command deploy or revert, and the control plane takes the request from a version that it has kept"},
	{Key: "ignoreWeakReaders", Harmless: ofCommand},
	{
		Key: "revertFailed", Harmless: ofCommand,
		Flags: []Flag{{Name: "revert-failed", Commands: only("rollback"), Usage: "also revert partial changes of the operations that failed"}},
	},
	{
		Key: "orphans", Harmless: ofCommand,
		Flags: []Flag{{Name: "orphan", Commands: only("rollback"), Usage: "skip the resource with this `LOGICALID` or construct path; may be repeated"}},
	},
	{
		Key: "force", Guard: "force",
		Flags: []Flag{
			{Name: "force", Commands: only("rollback"), Usage: "skip changes whose previous secret value is not stored, and accept a journal that seems outdated"},
			{Name: "force", Commands: only("state push"), Usage: "push the file even if it is outdated, has unknown fields or removes an export that is in use"},
			{Name: "force", Commands: only("state restore"), Usage: "restore even after a failed deploy, from an earlier stack of this name, or without an export that is in use"},
			{Name: "force", Commands: only("state rm"), Usage: "remove state even if it is damaged, protected, left by a failed deploy, or its exports are in use"},
		},
	},
	{
		Key: "recursive", Harmless: planOnly,
		Flags: []Flag{{Name: "recursive", Commands: only("diff"), Usage: "has no effect; nested stacks are always compared"}},
	},
	{Key: "keepAssets", Harmless: ofCommand},
	{Key: "assetsOnly", Harmless: doesLess},
	{Key: "lenient", Harmless: planOnly},
	{Key: "outline", Harmless: planOnly},
	{Key: "rehearse", Harmless: planOnly},
	{Key: "task", Harmless: "its own fields are accounted for"},
}
