package admission

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/inspection"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// submissionVersion is the format version of the Submission and Options documents that this release writes and reads.
const submissionVersion = 1

// oldestProtocol is the lowest protocol of a submission that the control plane accepts, and oldestRelease is the first release that sends
// it. Raise both whenever an older command line would need a branch here.
const (
	oldestProtocol = 8
	oldestRelease  = "0.9.0"
)

// maxSubmission is the largest submission that is read, in bytes.
const maxSubmission = 8 << 20

// ArchiveKey returns the key to which a caller uploads the archive that has the given digest.
func ArchiveKey(who, digest string) string {
	return layout.Archive.Key(who, digest)
}

// LayerKey returns the key to which a caller uploads an image's layer, manifest or configuration. Images that share a layer share its key.
func LayerKey(who, digest string) string {
	return layout.Layer.Key(who, strings.TrimPrefix(digest, "sha256:"))
}

// ImageKey returns the key at which a caller records the image built for an asset, so that its next deploy can reuse the image.
func ImageKey(who, assetID string) string {
	return layout.Image.Key(who, assetID)
}

// SubmissionKey returns the key to which a caller uploads the Submission of a run.
func SubmissionKey(who, runID string) string {
	return layout.Submission.Key(who, runID)
}

// ReportKey returns the key at which the control plane stores a Report for the caller. The report contains a run's plans or a stack's
// outputs.
func ReportKey(who, runID string) string { return layout.Report.Key(who, runID) }

// Submission is the request that a caller uploads for one run. It is read once, when the run is admitted.
type Submission struct {
	Version int            `json:"version"`
	RunID   string         `json:"runId"`
	Command runlog.Command `json:"command"`
	// Of is the command that is being planned, if Command is "plan".
	Of runlog.Command `json:"of,omitempty"`
	// Assembly is the digest of the archive. It is required for deploying, and for planning a deploy.
	Assembly string `json:"assembly,omitempty"`
	// Images maps the ID of each image asset to the digest of its manifest. Manifests, configurations and layers are stored at LayerKey.
	Images map[string]string `json:"images,omitempty"`
	// Stacks are the selected stacks, in dependency order. A deploy uses only their IDs, and reads all other stack details from the archive.
	Stacks  []Stack         `json:"stacks,omitempty"`
	Options request.Options `json:"options"`
	PlanRun string          `json:"planRun,omitempty"`
	// Caller is the caller's self-reported name, for display only. The caller's identity comes from the upload's S3 key.
	Caller string `json:"caller,omitempty"`
	// Region is the target region for environment-agnostic stacks. "" means the control plane's region.
	Region string `json:"region,omitempty"`
	// Account is the target account for stacks that don't specify one. "" means the control plane's account.
	Account string `json:"account,omitempty"`
	// Role selects one of the execution roles that the policy allows.
	Role string `json:"role,omitempty"`
	// Parameters holds the stack parameter values, by stack ID and then by parameter name.
	Parameters map[string]map[string]string `json:"parameters,omitempty"`
	// Sealed holds the NoEcho parameter values as encrypted JSON, in the same shape as Parameters. It is encrypted with the control plane's
	// key for secrets, and can be decrypted only for a submission at the same S3 key.
	Sealed []byte `json:"sealed,omitempty"`
	// Run is the run to cancel or to review.
	Run string `json:"run,omitempty"`

	// Protocol is the descriptor.Protocol of the caller's command line. A cancellation has none.
	Protocol int `json:"protocol,omitempty"`
	// Commit is the git commit of the app, for the audit trail.
	Commit string `json:"commit,omitempty"`
	// Subject is the first line of that commit's message.
	Subject string `json:"subject,omitempty"`
	// Message is the value of --message.
	Message string `json:"message,omitempty"`
	// SourceURL is the address of the caller's pull request or job, for the audit trail.
	SourceURL string `json:"sourceUrl,omitempty"`
	// ShowPlan asks the deploy to return the plan that it computes. It has no effect if the deploy applies an earlier plan (PlanRun).
	ShowPlan bool `json:"showPlan,omitempty"`
	// Unreviewed is that of run.Submission. It has no effect on an approval that the admission policy demands.
	Unreviewed bool `json:"unreviewed,omitempty"`
	// Consented is that of run.Submission. It does not replace an approval that a rule's `when` demands.
	Consented []plan.Consent `json:"consented,omitempty"`
	// Detach is true if the caller won't follow the run, so that its failure has to be announced.
	Detach bool `json:"detach,omitempty"`
	// Watch is true for a run of `slipway watch`, whose failure is not announced.
	Watch bool `json:"watch,omitempty"`
	// Hotswap is that of run.Submission.
	Hotswap bool `json:"hotswap,omitempty"`
	// Executed is that of run.Submission.
	Executed bool `json:"executed,omitempty"`
	// FindAssets asks the plan of a deploy to report the assets that need no upload.
	FindAssets bool `json:"findAssets,omitempty"`
	// Decision is the reviewer's approval or rejection, if Command is tasks.Approve.
	Decision *approval.Decision `json:"decision,omitempty"`
	// Search selects the audit records to return, if Command is tasks.Audit.
	Search *audit.Filter `json:"search,omitempty"`
	// View is the web console's query, if Command is tasks.StackView.
	View *stackview.Query `json:"view,omitempty"`
	// Inspect is set if Command is tasks.Doctor.
	Inspect *inspection.Query `json:"inspect,omitempty"`
	// Freeze is set if Command is tasks.Freeze.
	Freeze *freeze.Order `json:"freeze,omitempty"`
}

// Stack is one stack of a submission.
type Stack struct {
	// ID identifies the stack within the cloud assembly (see assembly.Stack.ID).
	ID                    string   `json:"id"`
	Name                  string   `json:"name,omitempty"`
	DisplayName           string   `json:"displayName,omitempty"`
	Account               string   `json:"account,omitempty"`
	Region                string   `json:"region,omitempty"`
	DependsOn             []string `json:"dependsOn,omitempty"`
	TerminationProtection bool     `json:"terminationProtection,omitempty"`
}

// NewSubmission returns a submission with the current format version and protocol. A cancellation has no protocol, because the control
// plane of every release has to accept it, and the earliest ones reject that key.
func NewSubmission(runID string, command runlog.Command) Submission {
	s := Submission{Version: submissionVersion, RunID: runID, Command: command}
	if command != runlog.CommandCancel {
		s.Protocol = descriptor.Protocol
	}
	return s
}

// Encode returns the submission as JSON.
func (s Submission) Encode() ([]byte, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(s); err != nil {
		return nil, fmt.Errorf("encoding the submission: %w", err)
	}
	return b.Bytes(), nil
}

// Options is the content of slipway.json, which says how to deploy a cloud assembly. The file is an optional part of a zipped assembly that
// is uploaded to an inbox (an S3 prefix where every upload starts a deploy).
type Options struct {
	Version int `json:"version"`
	// Flow is the path of a flow file in the archive. The upload then starts a rollout, whose steps say what is deployed and how.
	Flow string `json:"flow,omitempty"`
	// Environments is the path of that rollout's file of environments in the archive.
	Environments string `json:"environments,omitempty"`
	// Stacks selects stacks by name, path or glob, like the arguments of `slipway deploy`. If it is empty, all stacks are deployed,
	// unless they are in several Stages, or in a Stage and outside it.
	Stacks []string `json:"stacks,omitempty"`
	// Exclusively deploys only the selected stacks, without their dependencies.
	Exclusively bool                         `json:"exclusively,omitempty"`
	Options     request.Options              `json:"options"`
	Region      string                       `json:"region,omitempty"`
	Role        string                       `json:"role,omitempty"`
	Parameters  map[string]map[string]string `json:"parameters,omitempty"`
	// Strict refuses the upload if a construct or a validation plugin reports a warning, like --strict.
	Strict bool `json:"strict,omitempty"`
	// IgnoreErrors deploys even if a construct or a validation plugin reports an error, like --ignore-errors.
	IgnoreErrors bool `json:"ignoreErrors,omitempty"`
	// Commit is the git commit that the archive was built from, for the audit trail.
	Commit string `json:"commit,omitempty"`
	// Message says why the archive is deployed, like --message. Approvers and all callers can read it. It has at most 1,000 bytes.
	Message string `json:"message,omitempty"`
}

// decodeStrict decodes one JSON document. It rejects unknown fields, so that the control plane never silently ignores an option.
func decodeStrict(b []byte, into any) error { return input.DecodeKnown(b, into) }

// toStandardJSON converts a JSON file that a person wrote, which may contain comments, to standard JSON. It rejects a file that is too
// large.
func toStandardJSON(b []byte) ([]byte, error) {
	if err := input.Size(int64(len(b)), limits.Settings); err != nil {
		return nil, err
	}
	return input.JSON(b)
}

// parsedKey holds the parts of an upload's S3 key: who uploaded the object, and the rest of the key.
type parsedKey struct {
	who Who
	// rest is the part of the S3 key after the prefix that names the uploader, such as "uploads/{aws:userid}/".
	rest string
}

// parseUploadKey parses the S3 key of an upload. ok is false if the key is not below the prefix of a caller or an inbox.
func parseUploadKey(key string) (p parsedKey, ok bool) {
	kind := ""
	in := false
	if kind, in = strings.CutPrefix(key, layout.UploadsPrefix); in {
		p.who.Principal, p.rest, ok = strings.Cut(kind, "/")
		return p, ok && p.who.Principal != "" && p.rest != ""
	}
	if kind, in = strings.CutPrefix(key, layout.InboxPrefix); in {
		p.who.Inbox, p.rest, ok = strings.Cut(kind, "/")
		return p, ok && p.who.Inbox != "" && p.rest != ""
	}
	return parsedKey{}, false
}
