// Package request defines the document that describes what a run has to do. A caller stores it before it starts the execution, and package
// run executes it.
package request

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Version is the version of request.json.
const Version = 1

// AccountsVersion is the version of a request with a stack whose state is below an account's prefix. Release 0.2.0 refuses it, and so
// can't recover such a run into the state of another account.
const AccountsVersion = 2

// Request describes what a run has to do. It is stored once, as slipway/runs/{id}/request.json, before the run's execution starts. The
// runs of a deployment's stacks get requests of their own, which the methods in derive.go derive from that of the deployment.
//
// The embedded structs group the fields by their author, and only that author writes a group. The JSON has no such levels.
type Request struct {
	// Version must be the first field. Otherwise format.Document would write a second version in front of it.
	Version int `json:"version"`

	// The caller sets the following fields first. The engine changes them in its copies, to describe another run or a trial plan.

	RunID   string         `json:"runId"`
	Command runlog.Command `json:"command"`
	// Of is the command whose plan a plan run computes: deploy or destroy.
	Of runlog.Command `json:"of,omitempty"`
	// Options are the caller's, with the additions of the admission policy.
	Options Options `json:"options"`
	// Stacks are the selected stacks in dependency order, which the planner may change. A stack's own run has exactly one.
	Stacks []Stack `json:"stacks"`
	// Assets are the assets to publish for the stacks. The planner drops those that need no publishing.
	Assets []Asset `json:"assets,omitempty"`
	// Moves is empty in the runs of single stacks. Admission adds its Rights and Policies, and the deployment its Sources.
	Moves Moves `json:"moves,omitzero"`

	// The following fields bind the run to a plan. The caller sets them, and the engine binds the run again once a plan is shown or approved.

	// PlanRun binds the run to a plan that was shown. The run refuses a stack whose state or template has changed since.
	PlanRun string `json:"planRun,omitempty"`
	// ShowPlan makes a deployment without a PlanRun report its own plan, and binds the runs of its stacks to that.
	ShowPlan bool `json:"showPlan,omitempty"`
	// ShownIn is PlanRun for a run that starts from state which its own deployment may have changed. It limits what the run deletes and risks.
	ShownIn string `json:"shownIn,omitempty"`
	// Unreviewed is that of run.Submission.
	Unreviewed bool `json:"unreviewed,omitempty"`

	// Both admission and callers set the following fields.

	// Audit says who requested a deployment, and what for. Admission replaces the caller's own. The runs of its stacks have none.
	Audit *runlog.Audit `json:"audit,omitempty"`
	// After is the run of the previous upload to the same key of an inbox, or that of an older rollout. This run starts when it has ended.
	After string `json:"after,omitempty"`

	Submitted
	Admitted
	Assigned
	Planned
}

// Submitted has the fields of a request that the caller decides. The caller is a command, a rollout or a schedule.
type Submitted struct {
	// Caller names the requester in the lock and the log, as "user@host".
	Caller string `json:"caller"`
	// Region is the caller's own region, which selects the exports index (docs/maintainers/state-format.md#outputs-and-exports).
	Region    string    `json:"region"`
	CreatedAt time.Time `json:"createdAt"`
	// Holder is the submitting process, in the modes that can detect its exit (--local and --direct). If it exits before it has started
	// the execution, the next process closes the run.
	Holder string `json:"holder,omitempty"`
	// Skipped are the selected stacks that a deploy leaves out, because they have no resources and are not deployed.
	Skipped []addrs.StackRef `json:"skipped,omitempty"`
	// App lists all stacks of a deployment's cloud assembly, sorted. It is empty without Options.Group and Options.Context.
	App []addrs.StackRef `json:"app,omitempty"`
	// FirstStack is the first stack of a deploy's cloud assembly, whether or not it is selected. It stands for the app.
	FirstStack addrs.StackRef `json:"firstStack,omitzero"`
	// OfRollout is set if a rollout is the caller.
	OfRollout OfRollout `json:"ofRollout,omitzero"`
	// Links are those between all stacks of the cloud assembly. The runs of single stacks have none.
	Links []assembly.Link `json:"links,omitempty"`
	// NewerCDK is the version of the app's aws-cdk-lib, if that is newer than the embedded schemas. It is set only for the sandbox.
	NewerCDK string `json:"newerCdk,omitempty"`
	// Watch and Hotswap are those of run.Submission.
	Watch   bool `json:"watch,omitempty"`
	Hotswap bool `json:"hotswap,omitempty"`
	// Notes are the warnings about the choice of a revert's versions. The runs of single stacks have none.
	Notes diag.Diagnostics `json:"notes,omitempty"`
	// ReadOnly and Reverts are those of run.Submission.
	ReadOnly bool     `json:"readOnly,omitempty"`
	Reverts  []string `json:"reverts,omitempty"`
	// Consented is that of run.Submission.
	Consented []plan.Consent `json:"consented,omitempty"`
	// CreatedBefore is that of run.Submission.
	CreatedBefore []plan.NewStore `json:"createdBefore,omitempty"`
}

// OfRollout is what a rollout says about its deployment, besides the audit record.
type OfRollout struct {
	// Version is the ID of the rollout that has supplied the assembly, and SourceURL is the one that was reported for that rollout.
	Version   string `json:"version,omitempty"`
	SourceURL string `json:"sourceUrl,omitempty"`
	// Environment is that of all stacks of the deployment.
	Environment string `json:"environment,omitempty"`
}

// Admitted has the fields of a request that a control plane decides when it admits an upload.
type Admitted struct {
	// From is the key of the upload that the request was created from. Upload is the archive with the sources of the assets, whose paths
	// are relative to it. Both are empty if a process has submitted the request itself.
	From   string  `json:"from,omitempty"`
	Upload *Upload `json:"upload,omitempty"`
	// Images are the digests of the container images that were uploaded separately from the archive, by asset ID.
	Images map[string]string `json:"images,omitempty"`
	// InboxKey is the key of an upload to an inbox. The line of that key then says which runs come first, in place of After.
	InboxKey string `json:"inboxKey,omitempty"`
	// RoleAsked is the role that the caller has named. It is needed to find the caller's admission rule again.
	RoleAsked string `json:"roleAsked,omitempty"`
	// NotBefore delays the start of a scheduled run.
	NotBefore time.Time `json:"notBefore,omitzero"`
}

// Assigned has the fields of a request that a deployment decides, for itself and for the runs of its stacks.
type Assigned struct {
	// Root is the deployment that a stack's run belongs to. It is empty in the deployment's own request.
	Root string `json:"root,omitempty"`
	// Salt keeps callers from computing the IDs of the deployment's other runs, and so from submitting runs under them first.
	Salt string `json:"salt,omitempty"`
	// Cleanup marks the second run of a stack with Planned.DeferCleanup. It starts after the stack's consumers have been deployed.
	Cleanup bool `json:"cleanup,omitempty"`
	// Provenance is that of the header of a stack's run. The runs of nested stacks have none.
	Provenance *runlog.Provenance `json:"provenance,omitempty"`
	// Width is how many provisioners a wave of a stack's run may have. 0 is no limit.
	Width int `json:"width,omitempty"`
}

// Planned has the fields that the planner decides for the runs of a deployment's stacks. A deployment's stored request has none of them.
type Planned struct {
	// Again lists the nested stacks that run even if their resources are unchanged.
	Again []string `json:"again,omitempty"`
	// DeferCleanup makes a deploy delete nothing and keep the exports that the template drops. A second run does that later.
	DeferCleanup bool `json:"deferCleanup,omitempty"`
	// Slots are the owners of the slots that concern several stacks.
	Slots []SlotHolder `json:"slots,omitempty"`
	// Uncompared has the names of the stack and those of its nested stacks that the plan of the deployment could not compare.
	Uncompared []string `json:"uncompared,omitempty"`
	// Writers has the names of the shared settings that each nested stack may write, by the stack's name. Such stacks take turns.
	Writers map[string][]string `json:"writers,omitempty"`
	// Waits has the logical IDs that a resource waits for although its template does not say so. Each key is "STACK/LOGICAL-ID".
	Waits map[string][]string `json:"waits,omitempty"`
	// KeptKeys has the encryption keys that are retained because data that stays in AWS needs them. It maps a key's physical ID to that data.
	KeptKeys map[string]string `json:"keptKeys,omitempty"`
	// Forecast is what the plan of the deployment knows about the values between stacks.
	Forecast crossstack.Forecast `json:"forecast,omitzero"`
	// Accepted has the losses for which the plan of the deployment has found consent, and the stateful resources that it has found to be
	// expendable. A stack's own run does not judge them again.
	Accepted []plan.Consent `json:"accepted,omitempty"`
	// Created has the stores that the deployment creates, with those of CreatedBefore. Only a stack that may still find a switch gets it.
	Created []plan.NewStore `json:"created,omitempty"`
}

// Approval is the approval that an admission rule demands for a stack.
type Approval struct {
	// Destructive, Stateful and Broadening limit it to plans of these kinds. If all are false, and Revert is too, every plan needs it.
	Destructive bool `json:"destructive,omitempty"`
	Stateful    bool `json:"stateful,omitempty"`
	Broadening  bool `json:"broadening,omitempty"`
	// Revert demands it for a plan that reverts drift.
	Revert bool `json:"revert,omitempty"`
	// Seconds is how long the run waits for it.
	Seconds int `json:"seconds"`
}

// Missing returns the name of the first required field that is empty, or "" if there is none.
func (r *Request) Missing() string {
	switch {
	case r.RunID == "":
		return "runId"
	case r.Command == "":
		return "command"
	}
	return ""
}

// Versioned returns the request with the lowest version that can describe it.
func (r Request) Versioned() Request {
	r.Version = Version
	if slices.ContainsFunc(r.Stacks, func(s Stack) bool { return s.AccountPrefix }) {
		r.Version = AccountsVersion
	}
	return r
}

// SaltedRoot returns the text from which the IDs of the deployment's other runs are derived.
func (r Request) SaltedRoot() string { return r.VaultRun() + r.Salt }

// VaultRun returns the run whose vault holds the request's secrets.
func (r Request) VaultRun() string { return cmp.Or(r.Root, r.RunID) }

// Stack is one stack of a request. Its fields are grouped by their author, as those of Request are.
type Stack struct {
	// The following fields identify the stack. Any code that refers to a stack sets them.

	addrs.StackRef
	DisplayName string `json:"displayName"`
	// AccountPrefix is copied from the stack's addrs.StateAddress. Label is "account/region/name" if another stack of the deployment has
	// the same name. The engine sets both when the request is submitted.
	AccountPrefix bool   `json:"accountPrefix,omitempty"`
	Label         string `json:"label,omitempty"`

	// The following fields have several authors.

	// Role is the role for the stack's calls to AWS. In a control plane admission chooses it, and elsewhere the caller does. If it is nil,
	// the calls use the credentials of the process.
	Role *acting.Role `json:"role,omitempty"`
	// DependsOn has IDs of stacks in the request. A caller may give names, and the planner adds the dependencies that it finds.
	DependsOn []string `json:"dependsOn,omitempty"`
	// Part is the stack's part in its app and its group. Pruned stacks come last in a request. Admission sets its Limit, and
	// the planner its App.
	Part stackgroup.Part `json:"part,omitzero"`

	StackSubmitted
	StackAdmitted
	StackAssigned
	StackPlanned
}

// StackSubmitted has the fields of a stack that the caller decides. The caller of a nested stack is its parent.
type StackSubmitted struct {
	// TemplateKey is the object key of the template. It is empty for a destroy.
	TemplateKey string            `json:"templateKey,omitempty"`
	Assets      []string          `json:"assets,omitempty"` // asset IDs
	Parameters  map[string]string `json:"parameters,omitempty"`
	// AssetNames are the object keys and image tags that the stack's template may refer to, whether or not the run publishes them.
	// It is nil in the request of an earlier release, and empty for a stack without assets.
	AssetNames []string `json:"assetNames,omitzero"`
	// AssetUses are the destinations of its assets. A control plane judges their publishers, and a revert looks for them.
	AssetUses []AssetUse `json:"assetUses,omitempty"`
	// CDKStorage is true if the templates were left as they are because the stack keeps the asset storage of cdk bootstrap, or is to keep
	// it. Redirected is true if they were prepared for Slipway's own storage. Both are false if there was nothing to choose.
	CDKStorage bool `json:"cdkStorage,omitempty"`
	Redirected bool `json:"redirected,omitempty"`
	// NoEcho has the vault entry IDs of the values of NoEcho parameters.
	NoEcho map[string]string `json:"noEcho,omitempty"`
	// Defaults has the vault entry IDs of their default values, which are removed from the stored template.
	Defaults              map[string]string `json:"defaults,omitempty"`
	Tags                  map[string]string `json:"tags,omitempty"`
	TerminationProtection bool              `json:"terminationProtection,omitempty"`
	// NotificationARNs is the value of AWS::NotificationARNs.
	NotificationARNs []string `json:"notificationArns,omitempty"`
	// Nested are the templates of the stack's nested stacks, by logical ID.
	Nested map[string]Nested `json:"nested,omitempty"`
	// Constructs maps the stack's resources to their constructs in the app.
	Constructs *construct.Tree `json:"constructs,omitempty"`
	// Stage is the path of the innermost Stage that contains the stack, or "".
	Stage string `json:"stage,omitempty"`
	// Passed is set only for a nested stack.
	Passed *Passed `json:"passed,omitempty"`
	// ExpectedState is the ETag that the stack's state must have, or "" if the stack must not exist. The deployment checks it before it
	// changes anything, and the stack's run checks it again under the lock. If it is nil, any state is accepted.
	ExpectedState *string `json:"expectedState,omitempty"`
	// Inherits replaces the last deploy as the source of the parameters that the request has no value for. A revert sets it.
	Inherits *Inherited `json:"inherits,omitempty"`
	// Restore has the resources and values of earlier versions. Only a revert and a rollout set it.
	Restore *restore.Spec `json:"restore,omitempty"`
	// Return is set for each outermost stack of a request with Options.Revert.
	Return *Return `json:"return,omitempty"`
}

// StackAdmitted has the fields of a stack that a control plane decides when it admits an upload.
type StackAdmitted struct {
	// Approval is nil unless the stack's admission rule demands one.
	Approval *Approval `json:"approval,omitempty"`
	// RevertDenied is the error of a plan that reverts drift, if the admission policy does not allow that.
	RevertDenied *diag.Diagnostic `json:"revertDenied,omitempty"`
	// Warnings are the app's own warnings, for a run that no command has shown them for, such as that of an upload to an inbox.
	Warnings diag.Diagnostics `json:"warnings,omitempty"`
}

// StackAssigned has the fields of a stack that its deployment decides.
type StackAssigned struct {
	// Displaces is the account whose stack uses this stack's state key. The stack's run moves that state away before it plans.
	Displaces string `json:"displaces,omitempty"`
	// Moved is set if the deployment has changed the stack's state by its moves.
	Moved *Moved `json:"moved,omitempty"`
}

// StackPlanned has the fields of a stack that the planner decides.
type StackPlanned struct {
	// Unchanged is true if the deployment's plan has no change for the stack. The stack's run checks that again, at first without the
	// lock.
	Unchanged bool `json:"unchanged,omitempty"`
}

// Inherited are the parameters that a stack had after a deploy. All others had their default.
type Inherited struct {
	Parameters map[string]string `json:"parameters,omitempty"`
	// NoEcho has the digests of the NoEcho parameters. Their values are not known, so they keep those of the last deploy.
	NoEcho map[string]string `json:"noEcho,omitempty"`
}

// SummaryUnexpectedState is the summary of the failure of a run that did not find a stack's ExpectedState.
const SummaryUnexpectedState = "another run has changed the stack since this run was requested"

// ID identifies the stack within its deployment.
func (s Stack) ID() string { return cmp.Or(s.Label, s.Name) }

// State returns the address of the stack's state.
func (s Stack) State() addrs.StateAddress {
	return addrs.StateAddress{StackRef: s.StackRef, AccountPrefix: s.AccountPrefix}
}

// Asset is one asset to publish. The source is a path below the assembly that the publisher can read.
type Asset struct {
	ID    string         `json:"id"`
	Asset assembly.Asset `json:"asset"`
	// Source is the archive with the source of a file asset, if that is not Request.Upload.
	Source *Upload `json:"source,omitempty"`
	// Omitted is true if the source was not uploaded. A deploy then needs the asset to be at its destinations, and a plan looks for it there.
	Omitted bool `json:"omitted,omitempty"`
	// StorageBucket is set if the asset goes to Slipway's own storage, and that storage has custom names. It is the name of its bucket.
	StorageBucket string `json:"storageBucket,omitempty"`
	// Present is true once a run has found that it does not need the omitted source. Unchecked is why it could not find that out.
	Present   bool   `json:"-"`
	Unchecked string `json:"-"`
	// Disputed is true once a run has found that a stack accepts the published content only if the caller has the same.
	Disputed bool `json:"-"`
}

const (
	// SummaryOmitted is the summary of the error of a deploy that has changed nothing, because it needs the source of an omitted asset.
	SummaryOmitted = "an asset is neither published nor uploaded"
	// NextForOmitted is the advice for an omitted asset that is missing.
	NextForOmitted = "Deploy again, or start a new rollout. Both upload the assets that are missing."
)

// Nested is the template of a nested stack, with the templates of its own nested stacks.
type Nested struct {
	// TemplateKey is the object key of the template.
	TemplateKey string            `json:"templateKey"`
	Defaults    map[string]string `json:"defaults,omitempty"` // see Stack.Defaults
	Nested      map[string]Nested `json:"nested,omitempty"`   // by logical ID
	// AssetNames are the object keys and image tags that the template refers to, itself or through its nested stacks.
	AssetNames []string `json:"assetNames,omitempty"`
}

// Passed is what a nested stack receives from its parent besides parameter values.
type Passed struct {
	// Parent is the name of the parent stack, and LogicalID is the nested stack's resource in it.
	Parent    string `json:"parent,omitempty"`
	LogicalID string `json:"logicalId,omitempty"`
	// Of is the earlier run of the nested stack that this run belongs to. A rollback reverts that run. A deploy finishes it, with the
	// operations that had to wait for the parent. If Of is empty, a rollback reverts the whole rollback journal, and a deploy is an
	// ordinary one.
	Of string `json:"of,omitempty"`
	// Deployment selects the runs that the rollback of an earlier deployment reverts. It is the prefix of their IDs, because all runs of a
	// deployment have the same timestamp. If it is empty, all runs are selected. A destroy has it if it is a part of such a rollback.
	// Several prefixes are separated by commas.
	Deployment string `json:"deployment,omitempty"`
	// Deployments replaces Deployment during planning, because a plan shows the rollback of several deployments at once.
	Deployments []string `json:"-"`
	// Hold postpones the deletes of an update until the parent has finished its other operations.
	Hold bool `json:"hold,omitempty"`
	// Recreated has the IDs, names and ARNs of the resources that were recreated outside the nested stack, and that its parameters refer to.
	Recreated []string `json:"recreated,omitempty"`
	// Unknown lists, during planning, the parameters whose values are secrets of the parent or are not known until it is deployed.
	Unknown []string `json:"-"`
	// Same lists those of the Unknown parameters that the parent passes unchanged.
	Same []string `json:"-"`
}

// RecreatedByParent returns Passed.Recreated, or nil for a stack that is not nested.
func (s Stack) RecreatedByParent() []string {
	if s.Passed == nil {
		return nil
	}
	return s.Passed.Recreated
}

// Upload is the admitted archive that contains the sources of a request's assets.
type Upload struct {
	execution.UploadRef
	// Digest is the digest of the archive's index.
	Digest string `json:"digest"`
	// Computed is true if the archive had no index. One was then computed, and is stored with the run.
	Computed bool `json:"computed,omitempty"`
}

// Set returns the names and regions of the request's stacks, without their accounts.
func (r Request) Set() map[state.Ref]bool {
	set := map[state.Ref]bool{}
	for _, s := range r.Stacks {
		set[state.Ref{Stack: s.Name, Region: partition.Region(s.Region)}] = true
	}
	return set
}

// Acting returns the context for the stack's calls to AWS.
func (s Stack) Acting(ctx context.Context, runID string) context.Context {
	a := acting.Acting{RunID: runID, Stack: s.StackRef, AccountPrefix: s.AccountPrefix}
	if s.Role != nil {
		a.Role = *s.Role
	}
	return acting.With(ctx, a)
}
