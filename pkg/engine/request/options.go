package request

import (
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// StacksAtOnce is how many stacks of any size a deployment works on at once, unless Options.Stacks is set.
const StacksAtOnce = 4

// The values of Options.OnDrift.
const (
	WarnOfDrift = "warn"
	FailOnDrift = "fail"
	RevertDrift = "revert"
)

// IsOnDrift reports whether a word is a value of Options.OnDrift.
func IsOnDrift(word string) bool {
	return word == WarnOfDrift || word == FailOnDrift || word == RevertDrift
}

// Options are the settings of a deploy or destroy.
type Options struct {
	// Concurrency caps the operations in one wave. 0 means 40, or up to 64 with --direct.
	Concurrency int `json:"concurrency,omitempty"`
	// NoRollback keeps the changes of a failed deploy.
	NoRollback bool `json:"noRollback,omitempty"`
	// NoPreviousParameters gives the parameters that have no value in the request their defaults, instead of the values of the last deploy.
	NoPreviousParameters bool `json:"noPreviousParameters,omitempty"`
	// ForceStatefulRecreation allows the replacement of a stateful resource.
	ForceStatefulRecreation bool `json:"forceStatefulRecreation,omitempty"`
	// AllowChange lists the expected changes, each as [CHECKS=]RESOURCE[#PROPERTY]. They don't count for the caller's approval level. Only
	// a value with the check "stateful" consents to a loss of data.
	AllowChange []string `json:"allowChange,omitempty"`
	// AllowHandlerChange lets a custom resource get another ServiceToken or type name. The new handler gets an Update, and nothing is deleted.
	AllowHandlerChange bool `json:"allowHandlerChange,omitempty"`
	// Replace allows a replacement that keeps a custom name: the old resource is deleted first.
	Replace bool `json:"replace,omitempty"`
	// DisableValidation leaves the validation of property values to AWS. A value that violates an enumeration, pattern or range of its
	// schema is only a warning, and custom names are not looked up.
	DisableValidation bool `json:"disableValidation,omitempty"`
	// ResendReferences updates the resources whose dynamic references still name a resource that the deploy would delete.
	ResendReferences bool `json:"resendReferences,omitempty"`
	// RelaxVPCRoutes is false if new functions and roles wait for the routes of their VPC, on which the CDK makes them depend. The default
	// is true.
	RelaxVPCRoutes *bool `json:"relaxVpcRoutes,omitempty"`
	// RemoveProtection lets a destroy ignore a stack's termination protection.
	RemoveProtection bool `json:"removeProtection,omitempty"`
	// RemoveDeletionProtection lets a destroy turn off the deletion protection of the resources that it deletes.
	RemoveDeletionProtection bool `json:"removeDeletionProtection,omitempty"`
	// DeleteRetained makes a destroy also delete the resources that the templates retain. A simulated account has no use for them.
	DeleteRetained bool `json:"deleteRetained,omitempty"`
	// IgnoreWeakReaders lets a destroy go ahead although other stacks read its outputs with Fn::GetStackOutput.
	IgnoreWeakReaders bool `json:"ignoreWeakReaders,omitempty"`
	// Wait sets how long creates and updates wait for their resources to stabilize.
	Wait provider.WaitMode `json:"wait,omitempty"`
	// ResourceTimeouts limit how long an operation may take, each as TIME or TYPE=TIME.
	ResourceTimeouts provider.Timeouts `json:"resourceTimeouts,omitempty"`
	// SkipFinalSnapshot deletes resources without the final snapshot that a Snapshot policy requires.
	SkipFinalSnapshot bool `json:"skipFinalSnapshot,omitempty"`
	// These three are for rollbacks, and plan.ReplayInput has the details. RevertFailed also reverts the operations that failed. Force
	// permanently skips the changes that can't be reverted. Orphans are resources that the rollback leaves as they are.
	RevertFailed bool     `json:"revertFailed,omitempty"`
	Force        bool     `json:"force,omitempty"`
	Orphans      []string `json:"orphans,omitempty"`
	// RecreateVia lists existing resources, by logical ID, that are replaced so that another kind of provider manages them.
	RecreateVia map[string]provider.Route `json:"recreateVia,omitempty"`
	// Recreate lists existing resources that are replaced, whatever their provider: "ID", or "NESTED/ID" in a nested stack.
	Recreate []string `json:"recreate,omitempty"`
	// ImportExisting imports a new resource instead of creating it, if its custom name exists and its DeletionPolicy retains it.
	ImportExisting bool `json:"importExistingResources,omitempty"`
	// CloudControl selects the types that are created, updated and deleted through Cloud Control although they have an SDK provider.
	CloudControl provider.TypePatterns `json:"cloudControl,omitempty"`
	// CloudFormation selects the types whose resources each get a CloudFormation stack of their own. It takes precedence over CloudControl.
	CloudFormation provider.TypePatterns `json:"cloudFormation,omitempty"`
	// OnDrift makes the plan of a deploy check all resources for drift, and says what to do about it. It is empty for no such check.
	OnDrift string `json:"onDrift,omitempty"`
	// SkipLiveReads keeps the plan from reading the resources that it updates. It then relies on the request's PlanRun, which has just read
	// them, or else on their baselines. With a PlanRun, only each stack's own run reads the deletion protection again.
	SkipLiveReads bool `json:"skipLiveReads,omitempty"`
	// WaitForLock is how many seconds a run waits for a stack's lock. Waiting runs get the lock in the order of their arrival. With 0, the
	// run is refused at once if the stack is locked. The limit is run.MaxWaitForLock.
	WaitForLock int `json:"waitForLock,omitempty"`
	// Revert makes a deploy return its stacks to earlier versions, in place of deploying a cloud assembly.
	Revert *Revert `json:"revert,omitempty"`
	// Task is the input of a state command.
	Task *Task `json:"task,omitempty"`
	// Lenient is for a plan that is only displayed, as by diff. Damaged state is repaired, and the checks that protect stateful resources
	// produce warnings instead of errors.
	Lenient bool `json:"lenient,omitempty"`
	// Recursive has no effect. Older callers set it to include nested stacks, which every plan now does.
	Recursive bool `json:"recursive,omitempty"`
	// BuildImages requires every container image to be built. Without it, a simulated account skips the images that can't be built.
	BuildImages bool `json:"buildImages,omitempty"`
	// SkipAssets deploys without publishing assets. AssetsOnly publishes the stacks' assets and deploys nothing. Its plan checks
	// only the roles and the asset storage.
	SkipAssets bool `json:"skipAssets,omitempty"`
	AssetsOnly bool `json:"assetsOnly,omitempty"`
	// KeepAssets makes a migration record that its stack keeps its assets in the storage of cdk bootstrap. MoveAssets ignores that record,
	// and a deploy that succeeds with it removes the record.
	KeepAssets bool `json:"keepAssets,omitempty"`
	MoveAssets bool `json:"moveAssets,omitempty"`
	// Tags are additional tags for all stacks. They override the app's tags.
	Tags map[string]string `json:"tags,omitempty"`
	// StackNameTag is the key of a further tag for all stacks, whose value is the stack's name. Any other tag with that key overrides it.
	StackNameTag string `json:"stackNameTag,omitempty"`
	// NoCloudFormation refuses an export or output that no stack's state has, without looking in CloudFormation.
	NoCloudFormation bool `json:"noCfnFallback,omitempty"`
	// Policies are the plan policies that every stack's plan has to pass.
	Policies []plan.Policy `json:"policies,omitempty"`
	// Outline makes a plan report its operations and its inputs. Rehearse also makes it look for obstacles to those operations.
	Outline  bool `json:"outline,omitempty"`
	Rehearse bool `json:"rehearse,omitempty"`
	// Stacks caps the stacks that are worked on at once. 0 means StacksAtOnce.
	Stacks int `json:"stacks,omitempty"`
	// MoreSmallStacks lets up to 16 stacks run at once while they have at most 160 planned operations together. It has no effect if Stacks
	// is set. The command line, inboxes and flows set it by default.
	MoreSmallStacks bool `json:"moreSmallStacks,omitempty"`
	// StateFormat is the format version of a new stack's state. 0 leaves the choice to the engine.
	StateFormat int `json:"stateFormat,omitempty"`
	// StateAccount is the account of existing state that names none. Without it a stack outside the bucket's own account is refused if
	// such state has its name and region.
	StateAccount string `json:"stateAccount,omitempty"`
	// Group names the group or preview of a deploy or destroy.
	Group stackgroup.Spec `json:"group,omitzero"`
	// Context is a digest of the context that the command line has given to the app. It is empty if that is not known.
	Context string `json:"context,omitempty"`
}

// Severity returns the severity of a problem that blocks a deploy. It is only a warning in a lenient plan.
func (o Options) Severity() diag.Severity {
	if o.Lenient {
		return diag.Warning
	}
	return diag.Error
}
