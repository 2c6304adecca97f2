// Package spec defines what a rollout exchanges with its callers and with the mode that runs it. Its inputs are its immutable spec (Order),
// its secrets, the decisions on its approval requests, and the alarms that its bake steps monitor after a deploy. A Review shows an
// approver what it will change.
//
// The package also finds the stack for each service. A service is the name by which a flow (the file of a rollout's steps) refers to a
// stack.
package spec

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Order is the spec of a rollout: everything that defines it except its secrets and the files of its assembly. It never changes after the
// rollout has started.
type Order struct {
	ID string `json:"id"`
	// Name is the name of the flow's file. It is used for display.
	Name string `json:"name"`
	// Caller is the user who started the rollout. It is used for display.
	Caller    string    `json:"caller"`
	CreatedAt time.Time `json:"createdAt"`

	// Drivers are the user's Starlark modules that implement step types. They are loaded in addition to the built-in driver.
	Drivers []rollout.Driver `json:"drivers,omitempty"`
	// Hash is a digest of the Starlark code that executes the rollout's steps, taken when the rollout started.
	Hash string `json:"hash,omitempty"`
	// Functions maps names to the Lambda functions and local executables that the rollout's Starlark code may call, in addition to
	// Slipway's built-in functions.
	Functions map[string]Function `json:"functions,omitempty"`

	// Flow lists the rollout's steps, Environments holds the settings of each environment, and VersionSet names the versions to roll out.
	// All three are user input. They are passed unchanged to the Starlark code that executes the steps, which validates them.
	Flow         any `json:"flow"`
	Environments any `json:"environments"`
	VersionSet   any `json:"versionSet"`
	// Organization is the first variable part of the rollout's full name, "organizations/ORGANIZATION/rollouts/NUMBER". The rollout's
	// Starlark code receives it as organization_id.
	Organization string `json:"organization"`
	// Number is the ID by which the server at the callback URL knows the rollout. It is passed to the Starlark program as rollout_id, and
	// defaults to Order.ID.
	Number string `json:"number,omitempty"`
	// Callback is the URL that the rollout's events are sent to, or "" if there is none.
	Callback string `json:"callback,omitempty"`

	Policies []Policy `json:"policies,omitempty"`
	// ApprovalTimeout is how many seconds the rollout waits for each approval.
	ApprovalTimeout int `json:"approvalTimeout"`
	// PolicyTimeout is how many seconds the rollout waits for a policy's verdict.
	PolicyTimeout int `json:"policyTimeout"`

	// Stacks are the stacks of the cloud assembly. Each comes after the stacks that it depends on.
	Stacks []Stack `json:"stacks,omitempty"`
	// StateFormat is the format version of a new stack's state file. 0 selects the default.
	StateFormat int    `json:"stateFormat,omitempty"`
	Origin      Origin `json:"origin"`
	// Settings are the default deploy options from cdk.json. A step's own options override them.
	Settings map[string]any `json:"settings,omitempty"`

	// Retry is set if this rollout retries a failed rollout. The caller then omits Flow and Stacks, and Slipway copies them from the failed
	// rollout.
	Retry *Retry `json:"retry,omitempty"`
	// Revert is set if this rollout reverts environments to an earlier version. The caller then omits Flow and Stacks, and Slipway fills
	// them in.
	Revert *Revert `json:"revert,omitempty"`
	// Start holds the values that Slipway computed when the rollout started. It is zero until then.
	Start Start `json:"start,omitzero"`
	// Legacy is true if release 0.2.0 began the rollout, and stored no Start. The rollout replays with that release's program, so it has
	// to get the same calls. It has no baseline and no kept assembly, and its state machine executes one run at a time.
	Legacy bool `json:"-"`
}

// Retry identifies a failed rollout to run again.
type Retry struct {
	Of string `json:"of"`
	// AllowStale lets the retry overwrite changes that were deployed after the failed rollout began, as a new rollout could.
	AllowStale bool `json:"allowStale,omitempty"`
}

// Revert specifies which environments to revert to an earlier version.
type Revert struct {
	Environments []string `json:"environments"`
	// Stack selects an app by the name of one of its stacks. It is needed if several apps have an environment with the same name.
	Stack string `json:"stack,omitempty"`
	// To is the version to revert to, or "" for the previous version.
	To string `json:"to,omitempty"`
	// Review makes the rollout wait for approval even if no data is at risk.
	Review bool `json:"review,omitempty"`
}

// Start holds the values that Slipway computes when a rollout starts. If a caller sends values for these fields, they are ignored.
type Start struct {
	// Version is the ID of the rollout whose assembly and parameters are deployed. It differs from the rollout's own ID only in a retry.
	Version string `json:"versionId"`
	// Rank is a sort key that is greater for newer rollouts. A rollout never overwrites a deployment made by a rollout with a greater rank.
	Rank string `json:"rank"`
	// Sequence is the sort key for listing rollouts. It equals Rank unless this rollout retries an earlier one. It is empty if release
	// 0.3.0 started the rollout.
	Sequence string `json:"sequence,omitempty"`
	// Baseline holds a digest of each stack's state, taken when the rollout began, so that later changes can be detected. It is keyed by
	// addrs.StackRef.String. The value is "" for a stack that had no state.
	Baseline map[string]string `json:"baseline,omitempty"`
	// FirstStep is the index of the top-level step that a retry begins with.
	FirstStep int `json:"firstStep,omitempty"`
	// Returns is set in a rollout that reverts environments. Each element is one deployment of an earlier version.
	Returns []Return `json:"returns,omitempty"`
}

// Return is a deployment that reverts the stacks of one environment to earlier versions.
type Return struct {
	Environment string `json:"environment"`
	// Decision has no Stacks if release 0.12.0 or earlier has computed the revert. All Targets then return to the version To.
	revert.Decision
	// Targets are the stacks that return, and those that may have to give resources back.
	Targets []Target `json:"targets"`
	// Baseline holds a digest of each stack's state, taken when the revert was computed. It is keyed by addrs.StackRef.String.
	Baseline map[string]string `json:"baseline"`
	// Options are the options of the last deploy step of the stacks.
	Options map[string]any `json:"options,omitempty"`
	// Replace is true if a later version was deployed with the "replace" option. The revert then needs that option too.
	Replace bool `json:"replace,omitempty"`
	// Cautions are the reasons to ask that release 0.12.0 or earlier has found.
	Cautions []string `json:"cautions,omitempty"`
}

// Version returns the ID of the rollout whose assembly and parameters this one deploys.
func (o *Order) Version() string { return o.Start.Version }

// RunCaller returns the text that names the rollout and its caller in the locks and logs of its runs.
func (o *Order) RunCaller() string { return o.Caller + " by rollout " + o.ID }

// SplitCaller splits the text "NAME as PRINCIPAL", with which a control plane names a caller or an approver. Only the principal is verified.
// The name is "" if the caller has given none.
func SplitCaller(caller string) (name, principal string) {
	principal = caller[strings.LastIndexByte(caller, ' ')+1:]
	return strings.TrimSuffix(strings.TrimSuffix(caller, principal), " as "), principal
}

// Rank returns the rollout's sort key, which is greater for newer rollouts.
func (o *Order) Rank() string { return o.Start.Rank }

// RankTime is the layout of the timestamp at the start of a rank (see Start.Rank).
const RankTime = "20060102T150405.000"

// RankAfter returns a rank (the sort key that orders rollouts by age) for this rollout that is greater than all the given ranks. A rank is
// a timestamp followed by the rollout's ID. The timestamp comes first because earlier releases compare only timestamps. It is normally the
// rollout's start time. If clock skew would make the rank too small, a later time is used.
func (o *Order) RankAfter(others []string) string {
	at := o.CreatedAt.UTC()
	for _, rank := range others {
		text, _, _ := strings.Cut(rank, "-")
		if taken, err := time.Parse(RankTime, text); err == nil && at.Before(taken.Add(time.Millisecond)) {
			at = taken.Add(time.Millisecond)
		}
	}
	return at.Format(RankTime) + "-" + o.ID
}

// Origin is the part of a spec that depends on how the rollout was started: with --local, with --direct or through a control plane.
type Origin struct {
	// Account, Region and Role are the defaults for environments that don't set them.
	Account string `json:"account"`
	Region  string `json:"region"`
	Role    string `json:"role,omitempty"`
	// Roles maps AWS account IDs to the IAM roles to use there. In those accounts it overrides Role.
	Roles map[string]string `json:"roles,omitempty"`
	// Commit is the git commit of the app, for the audit trail. The caller supplies it.
	Commit string `json:"commit,omitempty"`
	// Subject is the first line of the git commit message. The caller supplies it.
	Subject string `json:"subject,omitempty"`
	// Message is what the caller has said about the rollout with --message.
	Message string `json:"message,omitempty"`
	// SourceURL is the address of the pull request or job that has started the rollout. The caller supplies it.
	SourceURL string `json:"sourceUrl,omitempty"`
	// OwnStorage is true if assets go to Slipway's own bucket and image repository, instead of those that `cdk bootstrap` creates.
	OwnStorage bool `json:"ownStorage,omitempty"`
	// Upload is the S3 key to which the caller uploaded the request for this rollout. The key proves the caller's identity.
	Upload string `json:"upload,omitempty"`
	// CallerARN is the ARN of the caller's IAM role or user, if a control plane's admission policy names it.
	CallerARN string `json:"callerArn,omitempty"`
	// Assembly is the digest of the cloud assembly's archive.
	Assembly string `json:"assembly,omitempty"`
	// Images maps the ID of each image asset to the digest of its manifest.
	Images map[string]string `json:"images,omitempty"`
	// FirstUpload is set only when this rollout retries a failed one. It is the S3 key of the original rollout's request (its Upload). The
	// retry needs it because the cloud assembly and the images are stored under the original caller's key prefix.
	FirstUpload string `json:"firstUpload,omitempty"`
	// Inbox is set if the cloud assembly is from an upload to an inbox. Upload is then that archive's key, unless a caller retries the rollout.
	Inbox *request.InboxArchive `json:"inbox,omitempty"`
}

// Uploader returns what S3 has reported of the upload to an inbox that has started the rollout. It is nil if a caller has started it.
func (o Origin) Uploader() *runlog.Uploader {
	if o.Inbox == nil || o.Inbox.Key != o.Upload {
		return nil
	}
	return &o.Inbox.Uploader
}

// Function is external code that a rollout's step can call: a Lambda function (ARN), or an executable on the machine that runs the rollout
// (Program).
type Function struct {
	ARN     string `json:"arn,omitempty"`
	Program string `json:"program,omitempty"`
	// Repeatable marks the function as idempotent: it is called again if the outcome of a call is unknown.
	Repeatable bool `json:"repeatable,omitempty"`
}

func (f Function) String() string { return cmp.Or(f.ARN, f.Program) }

// The languages of policies.
const (
	CEL  = "cel"
	Rego = "rego"
)

// Policy decides whether a rollout may continue at a given point, such as the start of a stage. If Language is empty, the policy is a
// Lambda function, and Name is the function's ARN.
type Policy struct {
	Name     string `json:"name"`
	Language string `json:"language,omitempty"`
	Source   string `json:"source,omitempty"`
}

// These are the possible results of a Decision.
const (
	Approve = "approve"
	Reject  = "reject"
)

// Decision approves or rejects one approval request.
type Decision struct {
	// Reply identifies the approval request being answered, so that a late decision can't apply to the next request.
	Reply  string `json:"reply"`
	Result string `json:"result"`
	// Name is the approver's self-reported name. ID is the approver's verified identity, or equals Name if no identity was verified.
	Name    string `json:"name,omitempty"`
	ID      string `json:"id,omitempty"`
	Comment string `json:"comment,omitempty"`
	// PrincipalARN is the ARN of the approver's IAM role or user, if a control plane's admission policy names it.
	PrincipalARN string `json:"principalArn,omitempty"`
	// AllowStale is true if the approver wants to continue even though an earlier stage has been reverted.
	AllowStale bool `json:"allowStale,omitempty"`
}

// NewID returns a new rollout ID: a timestamp with one-second precision, followed by six random digits. The receivers of rollout events
// require an ID that fits in 63 bits.
func NewID(now time.Time) string {
	return fmt.Sprintf("%s%06d", now.UTC().Format("060102150405"), rand.IntN(1_000_000))
}

var idPattern = lazy.Regexp(`^[0-9]{18}$`)

// ValidID reports whether s has the form of a rollout ID.
func ValidID(s string) bool { return idPattern().MatchString(s) }

// PublicID returns the ID under which other systems know the rollout: Number if it is set, and otherwise ID. It is sent to the callback
// URL, and appears in the rollout's full name, "organizations/ORGANIZATION/rollouts/ID".
func (o *Order) PublicID() string { return cmp.Or(o.Number, o.ID) }

// Program returns the drivers (the Starlark modules that implement step types) of the rollout. Slipway's built-in driver comes first.
func (o *Order) Program() []rollout.Driver {
	return append([]rollout.Driver{rollout.Stacks()}, o.Drivers...)
}

// Arguments returns the arguments for the main function of the Starlark code that executes the rollout's steps. That code never needs the
// real token for the callback URL, so it gets a placeholder. Without a token it would emit no events, and the run log needs those events.
// The placeholder is therefore passed even if there is no callback URL.
func (o *Order) Arguments() map[string]any {
	arguments := map[string]any{
		"flow_definition": o.Flow, "environments": o.Environments, "version_set": o.VersionSet,
		"callback_token": "kept by the host", "rollout_id": o.PublicID(), "organization_id": o.Organization,
		"feature_flags": map[string]any{"hitl": true, "governance": len(o.Policies) > 0}, "approval_timeout": o.ApprovalTimeout,
	}
	if !o.Legacy {
		arguments["first_step"] = o.Start.FirstStep
	}
	return arguments
}

// Failure says why a rollout can't continue. It has the same fields as a failure in the rollout's events and in its Starlark code.
type Failure struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
	// Advised has the commands that Message advises.
	Advised diag.Advised `json:"advised,omitempty"`
}

// StartNew is the advice for a failure that a retry can't fix.
const StartNew = "Start a new rollout."

// Error implements error.
func (f *Failure) Error() string { return f.Message }

// AdvisedCommands implements diag.Advisor.
func (f *Failure) AdvisedCommands() diag.Advised { return f.Advised }

// ReasonPrefix begins each of Slipway's own reasons.
const ReasonPrefix = "com.slipway.reason."

// Code returns the code that was given to Failf.
func (f *Failure) Code() string { return strings.TrimPrefix(f.Reason, ReasonPrefix) }

// Failf returns a Failure with one of Slipway's own reason codes.
func Failf(code, format string, args ...any) *Failure {
	message := diag.Sayf(format, args...)
	return &Failure{Reason: ReasonPrefix + code, Message: message.Plain, Advised: message.Advised}
}
