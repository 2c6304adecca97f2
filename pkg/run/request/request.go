// Package request has what a run is asked to do: the document that a caller writes before it starts the execution. How it is
// carried out is package run's.
package request

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/construct"
	"github.com/slipway-cdk/slipway/pkg/run/acting"
	"github.com/slipway-cdk/slipway/pkg/run/execution"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Version is the version of request.json.
const Version = 1

// AccountsVersion is the version of a request with a stack whose state is below an account's prefix. Release 0.2.0 refuses it, and so
// can't recover such a run into the state of another account.
const AccountsVersion = 2

// Request is what a run is asked to do: slipway/runs/{id}/request.json. The caller writes it once, before it
// starts the execution; a deployment's Open writes one for each of its stacks.
type Request struct {
	Version int    `json:"version"`
	RunID   string `json:"runId"`
	// Root is the deployment run that a stack's own run belongs to; empty in the deployment's request.
	Root    string         `json:"root,omitempty"`
	Command runlog.Command `json:"command"`
	// Caller is who asked, for the lock and the log: "user@host".
	Caller string `json:"caller"`
	// Region is the caller's own region: the key of the exports index (docs/state-format.md#outputs-and-exports).
	Region string `json:"region"`
	// Stacks are the selected stacks in dependency order. A stack's own run has exactly one.
	Stacks []Stack `json:"stacks"`
	// Assets are what the stacks need published.
	Assets    []Asset   `json:"assets,omitempty"`
	Options   Options   `json:"options"`
	CreatedAt time.Time `json:"createdAt"`
	// From is the key of the upload that the request was made of, and Upload the archive that the sources of its assets
	// are in; their paths are those in the archive. Both are empty for a request that a process has submitted itself.
	From   string  `json:"from,omitempty"`
	Upload *Upload `json:"upload,omitempty"`
	// Images are the digests of the container images that came beside the archive, by the ids of their assets.
	Images map[string]string `json:"images,omitempty"`
	// After is the run of what was put under the same key of an inbox before: this one begins when that has ended.
	After string `json:"after,omitempty"`
	// Of is the command whose plan a plan run computes: deploy or destroy.
	Of runlog.Command `json:"of,omitempty"`
	// PlanRun binds the run to a plan that was shown: a stack whose record or template has changed since is
	// refused.
	PlanRun string `json:"planRun,omitempty"`
	// ShownIn is PlanRun for a run that starts from state which its own deployment may have changed. It limits only what the run deletes.
	ShownIn string `json:"shownIn,omitempty"`
	// Again are the nested stacks that run even where their resources stay as they are. A deployment tells the runs of its stacks.
	Again []string `json:"again,omitempty"`
	// DeferCleanup makes a deploy delete nothing and keep the exports that the template drops. Cleanup marks the second run of the same
	// stack, which does the rest after the stacks that read from it have been deployed.
	DeferCleanup bool `json:"deferCleanup,omitempty"`
	Cleanup      bool `json:"cleanup,omitempty"`
	// Slots are the holders of the slots that concern several stacks. A deployment tells the runs of its stacks.
	Slots []SlotHolder `json:"slots,omitempty"`
	// Holder is the process that submits the run, where it can be known that it is gone (--local, --direct): a
	// run whose execution it has not come to start is then closed by the next process.
	Holder string `json:"holder,omitempty"`
	// Audit says who requested a deployment, and what for. The runs of its stacks have none.
	Audit *runlog.Audit `json:"audit,omitempty"`
	// RoleAsked is the role that the caller has named. It is needed to find the caller's admission rule again.
	RoleAsked string `json:"roleAsked,omitempty"`
	// OldClient is true if the caller's program, such as release 0.2.0, knows neither approvals nor the queue.
	OldClient bool `json:"oldClient,omitempty"`
	// NotBefore delays the start of a scheduled run.
	NotBefore time.Time `json:"notBefore,omitzero"`
	// Salt keeps callers from computing the IDs of the deployment's other runs, and so from submitting runs under them first.
	Salt string `json:"salt,omitempty"`
	// Width is how many provisioners a wave of a stack's run may have. 0 is no limit.
	Width int `json:"width,omitempty"`
}

// Approval is the approval that an admission rule demands for a stack.
type Approval struct {
	// Destructive and Broadening limit it to plans of these kinds. If both are false, every plan needs it.
	Destructive bool `json:"destructive,omitempty"`
	Broadening  bool `json:"broadening,omitempty"`
	// Seconds is how long the run waits for it.
	Seconds int `json:"seconds"`
}

// Missing names the first member that no request can be without and that this one has not, "" when it has all.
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
	if r.Version = Version; slices.ContainsFunc(r.Stacks, func(s Stack) bool { return s.AccountPrefix }) {
		r.Version = AccountsVersion
	}
	return r
}

// SaltedRoot returns the text from which the IDs of the deployment's other runs are derived.
func (r Request) SaltedRoot() string { return r.VaultRun() + r.Salt }

// VaultRun is the run whose vault holds the request's secrets.
func (r Request) VaultRun() string { return cmp.Or(r.Root, r.RunID) }

// Stack is one stack of a request.
type Stack struct {
	runlog.StackRef
	DisplayName string `json:"displayName"`
	// AccountPrefix is that of the stack's runlog.StateAddress. Label is "account/region/name" if another stack of the deployment has the
	// same name. The engine sets both when the request is submitted.
	AccountPrefix bool   `json:"accountPrefix,omitempty"`
	Label         string `json:"label,omitempty"`
	// Displaces is the account whose stack uses this stack's state key. The stack's run moves that state away before it plans.
	Displaces string `json:"displaces,omitempty"`
	// TemplateKey is the object that holds the template; empty for a destroy.
	TemplateKey string            `json:"templateKey,omitempty"`
	DependsOn   []string          `json:"dependsOn,omitempty"` // IDs of stacks in the request; a caller may give names
	Assets      []string          `json:"assets,omitempty"`    // Asset ids
	Parameters  map[string]string `json:"parameters,omitempty"`
	// AssetNames are the object keys and image tags that the stack's template may refer to, whether or not the run publishes them.
	// It is nil in the request of an earlier release, and empty for a stack without assets.
	AssetNames []string `json:"assetNames,omitzero"`
	// NoEcho are the handles in the run vault under which the values of NoEcho parameters are.
	NoEcho map[string]string `json:"noEcho,omitempty"`
	// Defaults are those under which their Defaults are, which the stored template does not have.
	Defaults              map[string]string `json:"defaults,omitempty"`
	Tags                  map[string]string `json:"tags,omitempty"`
	TerminationProtection bool              `json:"terminationProtection,omitempty"`
	// NotificationARNs are what AWS::NotificationARNs comes to.
	NotificationARNs []string `json:"notificationArns,omitempty"`
	// Role is what the calls for the stack are made under; nil for the credentials of the process.
	Role *acting.Role `json:"role,omitempty"`
	// Nested are the templates of the stacks nested in it, by logical ID: what Options.Recursive looks into.
	Nested map[string]Nested `json:"nested,omitempty"`
	// Constructs tells where in the app its resources come from.
	Constructs *construct.Tree `json:"constructs,omitempty"`

	// Passed is set for a nested stack: what the stack around it passes to it besides values.
	Passed *Passed `json:"passed,omitempty"`

	// Unchanged: its deployment has found nothing to do. The stack's own run looks again, at first without the lock.
	Unchanged bool `json:"unchanged,omitempty"`
	// Approval is nil unless the stack's admission rule demands one.
	Approval *Approval `json:"approval,omitempty"`
}

// ID tells the stack from the others of its deployment.
func (s Stack) ID() string { return cmp.Or(s.Label, s.Name) }

// State returns the address of the stack's state.
func (s Stack) State() runlog.StateAddress {
	return runlog.StateAddress{StackRef: s.StackRef, AccountPrefix: s.AccountPrefix}
}

// Asset is one asset to publish. The source is a path below the assembly that the publisher can read.
type Asset struct {
	ID    string         `json:"id"`
	Asset assembly.Asset `json:"asset"`
}

// Nested is the template of a nested stack, and those of the stacks nested in it.
type Nested struct {
	// TemplateKey is the object that holds the template.
	TemplateKey string            `json:"templateKey"`
	Defaults    map[string]string `json:"defaults,omitempty"` // as Stack has them
	Nested      map[string]Nested `json:"nested,omitempty"`   // by logical ID
	// AssetNames are the object keys and image tags that the template refers to, itself or through its nested stacks.
	AssetNames []string `json:"assetNames,omitempty"`
}

// Passed is what a nested stack gets from its parent besides values.
type Passed struct {
	// Parent is the name of the stack around it, and LogicalID that stack's resource.
	Parent    string `json:"parent,omitempty"`
	LogicalID string `json:"logicalId,omitempty"`
	// Of is the run of the nested stack that this one belongs to: a rollback takes it back, and a deploy brings it to its end, with
	// what had to wait for the stack around it. "" is a rollback of all that the rollback journal tells, and a deploy of its own.
	Of string `json:"of,omitempty"`
	// Deployment begins the ids of the runs that a rollback of an earlier deployment takes back: all runs of one begin with the same
	// moment. "" is every one.
	Deployment string `json:"deployment,omitempty"`
	// Deployments takes the place of Deployment while a plan is made, which shows the rollback of several deployments at once.
	Deployments []string `json:"-"`
	// Hold: what an update removes stays until the stack around it has done the rest.
	Hold bool `json:"hold,omitempty"`
	// Unknown are, while a plan is made, the parameters whose value is not known before the deploy of the parent, or is a secret of
	// the parent.
	Unknown []string `json:"-"`
	// Same are those of them that the parent passes as it did before.
	Same []string `json:"-"`
}

// Upload is the archive that the sources of a request's assets are in, as it was admitted.
type Upload struct {
	execution.UploadRef
	// Digest is that of its index; the archive's own, or the one that was computed and is kept with the run.
	Digest string `json:"digest"`
	// Computed: the archive came without an index.
	Computed bool `json:"computed,omitempty"`
}

// Set holds the names and regions of the stacks of a request, whatever their accounts.
func (r Request) Set() map[state.Ref]bool {
	set := map[state.Ref]bool{}
	for _, s := range r.Stacks {
		set[state.Ref{Stack: s.Name, Region: state.Region(s.Region)}] = true
	}
	return set
}

// Acting is the context of calls for the stack.
func (s Stack) Acting(ctx context.Context, runID string) context.Context {
	a := acting.Acting{RunID: runID, Stack: s.StackRef, AccountPrefix: s.AccountPrefix}
	if s.Role != nil {
		a.Role = *s.Role
	}
	return acting.With(ctx, a)
}
