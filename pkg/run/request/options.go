package request

import (
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// StacksAtOnce is how many stacks are worked on at once where nothing else is said.
const StacksAtOnce = 4

// Options are the switches of a deploy or destroy.
type Options struct {
	// Concurrency caps the operations in one wave. 0 means 40.
	Concurrency int `json:"concurrency,omitempty"`
	// NoRollback keeps what a failed deploy has done.
	NoRollback bool `json:"noRollback,omitempty"`
	// ForceStatefulRecreation allows the replacement of a stateful resource.
	ForceStatefulRecreation bool `json:"forceStatefulRecreation,omitempty"`
	// Replace allows a replacement that keeps a custom name: the old resource is deleted first.
	Replace bool `json:"replace,omitempty"`
	// DisableValidation leaves it to AWS what values a property may have: enumerations, patterns and ranges of the schemas
	// are warnings.
	DisableValidation bool `json:"disableValidation,omitempty"`
	// RelaxVPCRoutes drops the DependsOn edges from functions and roles to routes that CDK adds by habit.
	RelaxVPCRoutes bool `json:"relaxVpcRoutes,omitempty"`
	// RemoveProtection lets a destroy pass a stack's termination protection.
	RemoveProtection bool `json:"removeProtection,omitempty"`
	// DeleteRetained makes a destroy delete what the templates say to retain, too. In a simulated account
	// there is nobody to retain it for.
	DeleteRetained bool `json:"deleteRetained,omitempty"`
	// Wait says how far creates and updates are followed.
	Wait provider.WaitMode `json:"wait,omitempty"`
	// SkipFinalSnapshot deletes without the final snapshot that a policy of Snapshot asks for.
	SkipFinalSnapshot bool `json:"skipFinalSnapshot,omitempty"`
	// RevertFailed makes a rollback revert what has failed, too; Force give up what can't be reverted, for good; Orphans
	// leave these resources as they are: see plan.ReplayInput.
	RevertFailed bool     `json:"revertFailed,omitempty"`
	Force        bool     `json:"force,omitempty"`
	Orphans      []string `json:"orphans,omitempty"`
	// RecreateVia are recorded resources, by logical id, that are replaced so that another layer provisions them.
	RecreateVia map[string]provider.Route `json:"recreateVia,omitempty"`
	// CloudControl selects the types that are created, updated and deleted through Cloud Control although they have an SDK provider.
	CloudControl provider.TypePatterns `json:"cloudControl,omitempty"`
	// WaitForLock is for how many seconds a run waits for the lock of a stack that somebody else works on, in the
	// order in which the runs have come. 0 refuses at once; more than MaxWaitForLock is MaxWaitForLock.
	WaitForLock int `json:"waitForLock,omitempty"`
	// Task is what a command is asked that works on records.
	Task *Task `json:"task,omitempty"`
	// Lenient is for a plan that is only looked at (diff): a damaged state is repaired, and what a deploy
	// would refuse for the sake of data is a warning.
	Lenient bool `json:"lenient,omitempty"`
	// Recursive is what older callers ask for nested stacks with, which every plan has.
	Recursive bool `json:"recursive,omitempty"`
	// BuildImages asks for every container image to be built where an image that can't be is left out otherwise: in a
	// simulated account.
	BuildImages bool `json:"buildImages,omitempty"`
	// SkipAssets deploys without publishing anything; AssetsOnly publishes what the stacks need and deploys nothing.
	SkipAssets bool `json:"skipAssets,omitempty"`
	AssetsOnly bool `json:"assetsOnly,omitempty"`
	// Tags are more tags of all stacks; they win over the app's.
	Tags map[string]string `json:"tags,omitempty"`
	// NoCloudFormation refuses an export or output that no stack's state has, without looking in CloudFormation.
	NoCloudFormation bool `json:"noCfnFallback,omitempty"`
	// Policies judge the plan of every stack.
	Policies []plan.Policy `json:"policies,omitempty"`
	// Outline has a plan report its operations and what it was made from. Rehearse has it look for what is in their way, too.
	Outline  bool `json:"outline,omitempty"`
	Rehearse bool `json:"rehearse,omitempty"`
	// Stacks caps the stacks that are worked on at once. 0 means StacksAtOnce.
	Stacks int `json:"stacks,omitempty"`
	// StateFormat is the version that the state of a new stack gets. 0 leaves it to the engine.
	StateFormat int `json:"stateFormat,omitempty"`
	// StateAccount is the account of existing state that names none. Without it a stack outside the bucket's own account is refused if
	// such state has its name and region.
	StateAccount string `json:"stateAccount,omitempty"`
}

// Severity is that of what a deploy refuses, and a plan that is only looked at tells.
func (o Options) Severity() diag.Severity {
	if o.Lenient {
		return diag.Warning
	}
	return diag.Error
}
