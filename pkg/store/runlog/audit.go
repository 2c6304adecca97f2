package runlog

import (
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Audit records who requested a run and what they requested. All callers of a control plane can read it, so it contains only names, such
// as those of stacks and options, and no values. Subject and Message are texts that the requester has written for others to read.
type Audit struct {
	// Principal is the verified identity of the requester: an aws:userid, "inbox/NAME" or "schedule". It is empty with --direct and --local.
	Principal string `json:"principal,omitempty"`
	// PrincipalARN is the ARN of the requester's IAM role or user. It is set if the admission policy names the requester by that ARN.
	PrincipalARN string `json:"principalArn,omitempty"`
	// Name is the requester's self-reported name, such as user@host. It is not verified.
	Name string `json:"name,omitempty"`
	// Credentials is the ARN of the IAM user or role session that has run a command with --direct. That command has written it itself.
	Credentials string `json:"credentials,omitempty"`
	// Uploader is set if the run was started by an upload to an inbox, or by the rollout of such an upload.
	Uploader *Uploader `json:"uploader,omitempty"`
	// Flow is the flow file that such an upload names. The run then has no stacks, and only starts a rollout.
	Flow string `json:"flow,omitempty"`
	// StartedRollout is the ID of that rollout, once it has started.
	StartedRollout string `json:"startedRollout,omitempty"`
	// Rollout is the ID of the rollout that started the run.
	Rollout string `json:"rollout,omitempty"`
	// Revert is set if the run returns the stacks to an earlier version. Only the control plane sets it.
	Revert *Revert `json:"revert,omitempty"`
	// For is set for a plan whose requester goes on to run this command, unless the plan fails.
	For Command `json:"for,omitempty"`
	// Stacks are the requested stacks.
	Stacks []AuditedStack `json:"stacks,omitempty"`
	// Options are the names of the options that were set.
	Options []string `json:"options,omitempty"`
	// AllowChange has the values of --allow-change. A very long list ends with the number of values that it leaves out.
	AllowChange []string `json:"allowChange,omitempty"`
	// Assembly is the SHA-256 digest of the uploaded assembly. If nothing was uploaded, it is the digest of the stacks' templates.
	Assembly string `json:"assembly,omitempty"`
	// PolicyVersion is the S3 version ID of the admission policy that `slipway policy put` has stored.
	PolicyVersion string `json:"policyVersion,omitempty"`
	// Commit is the git commit that the requester reported. It ends in "-dirty" if the work tree had changes.
	Commit string `json:"commit,omitempty"`
	// Subject is the first line of that commit's message, as the requester reported it. It is not verified.
	Subject string `json:"subject,omitempty"`
	// Message is what the requester has said about the request with --message. It is not verified.
	Message string `json:"message,omitempty"`
	// SourceURL is the address of the pull request or job that the requester reported. It is not verified.
	SourceURL string `json:"sourceUrl,omitempty"`
	// Reviews are the approvals that the run has received, and its rejection if there is one.
	Reviews []Review `json:"reviews,omitempty"`
}

// HasFlow reports whether a record, which may be nil, is of an upload that asks for a rollout. Its run deploys nothing.
func (a *Audit) HasFlow() bool { return a != nil && a.Flow != "" }

// Revert describes a deploy that returns to an earlier version.
type Revert struct {
	// Version is the ID of that version, or of the newest one if the stacks return to several.
	Version string `json:"version"`
	// Stage is the rollout stage whose failure has caused the revert. It is empty if the requester has asked for it.
	Stage string `json:"stage,omitempty"`
	// Alarm is the stage's error, if that is an alarm which has fired.
	Alarm string `json:"alarm,omitempty"`
}

// AuditedStack is a requested stack and the ARN of the role that it is deployed with, if any.
type AuditedStack struct {
	addrs.StackRef
	Role string `json:"role,omitempty"`
}

// Uploader has the details that S3 reports about the request that put an archive into an inbox.
type Uploader struct {
	// Requester is an account ID or a service principal. To find the full identity, search CloudTrail for RequestID.
	Requester string `json:"requester,omitempty"`
	SourceIP  string `json:"sourceIp,omitempty"`
	RequestID string `json:"requestId,omitempty"`
	// Key is the S3 key of the archive.
	Key string `json:"key,omitempty"`
	// Version is the S3 version ID of the archive.
	Version string `json:"version,omitempty"`
}

// Review is one principal's decision on a run that needs approval.
type Review struct {
	Approved bool `json:"approved"`
	// Principal is the reviewer's verified identity.
	Principal string `json:"principal"`
	// PrincipalARN is the ARN of the reviewer's IAM role or user. It is set if the admission policy names the reviewer by that ARN.
	PrincipalARN string `json:"principalArn,omitempty"`
	// Rollout is set if the decision was on a request of this rollout. Such a review never counts for an admission rule's approval.
	Rollout string `json:"rollout,omitempty"`
	// Name is the reviewer's self-reported name, which is not verified.
	Name    string    `json:"name,omitempty"`
	At      time.Time `json:"at"`
	Comment string    `json:"comment,omitempty"`
	// Stacks are the stacks that the decision is for.
	Stacks []addrs.StackRef `json:"stacks"`
}
