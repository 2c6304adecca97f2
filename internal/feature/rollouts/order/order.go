// Package order has what people ask of rollouts: the order that one begins with and that never changes, its secrets, and the
// decisions on its approvals. Nothing here does anything.
package order

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// Order is all that a rollout is made of, but for its secrets and the files of its assembly.
type Order struct {
	ID string `json:"id"`
	// Name is that of the flow's file, and Caller who has asked; both are for people.
	Name      string    `json:"name"`
	Caller    string    `json:"caller"`
	CreatedAt time.Time `json:"createdAt"`

	// Drivers come beside the built-in one. Hash is that of the program that the rollout has begun with.
	Drivers []rollout.Driver `json:"drivers,omitempty"`
	Hash    string           `json:"hash,omitempty"`
	// Functions are all that drivers may call besides the built-in ones, by name.
	Functions map[string]Function `json:"functions,omitempty"`

	// Flow, Environments and VersionSet are the program's, as they were written: it is the program that checks them.
	Flow         any `json:"flow"`
	Environments any `json:"environments"`
	VersionSet   any `json:"versionSet"`
	// Organization and Number make the canonical name. Number is what the receiver knows the rollout by; "" is ID.
	Organization string `json:"organization"`
	Number       string `json:"number,omitempty"`
	// Callback is the URL of the receiver of events, "" for none.
	Callback string `json:"callback,omitempty"`

	Policies []Policy `json:"policies,omitempty"`
	// ApprovalTimeout and PolicyTimeout are how long each gate waits for its answer, in seconds.
	ApprovalTimeout int `json:"approvalTimeout"`
	PolicyTimeout   int `json:"policyTimeout"`

	// Stacks are those of the assembly, dependencies first. StateFormat is as run.Options has it.
	Stacks      []Stack `json:"stacks,omitempty"`
	StateFormat int     `json:"stateFormat,omitempty"`
	Origin      Origin  `json:"origin"`
}

// Origin is what the plane adds to an order.
type Origin struct {
	// Account, Region and Role are those of an environment that names none.
	Account string `json:"account"`
	Region  string `json:"region"`
	Role    string `json:"role,omitempty"`
	// Roles take the place of Role in single accounts, as in submit.Desk.
	Roles map[string]string `json:"roles,omitempty"`
	// Commit is the git commit of the app, for the audit trail.
	Commit string `json:"commit,omitempty"`
	// OwnStorage is as submit.Desk has it.
	OwnStorage bool `json:"ownStorage,omitempty"`
	// Upload is the key that the order has come under, which proves whose it is. Assembly and Images are digests, as
	// admission.Submission has them.
	Upload   string            `json:"upload,omitempty"`
	Assembly string            `json:"assembly,omitempty"`
	Images   map[string]string `json:"images,omitempty"`
}

// Function is a function of Lambda, or a program of the machine that carries the rollout.
type Function struct {
	ARN     string `json:"arn,omitempty"`
	Program string `json:"program,omitempty"`
	// Repeatable: it is called again where nobody knows what has become of a call.
	Repeatable bool `json:"repeatable,omitempty"`
}

func (f Function) String() string { return cmp.Or(f.ARN, f.Program) }

// The languages of policies.
const (
	CEL  = "cel"
	Rego = "rego"
)

// Policy judges the boundaries of a rollout. One without a language is a function, whose ARN is its name.
type Policy struct {
	Name     string `json:"name"`
	Language string `json:"language,omitempty"`
	Source   string `json:"source,omitempty"`
}

// The results of decisions.
const (
	Approve = "approve"
	Reject  = "reject"
)

// Decision answers one request for approval.
type Decision struct {
	// Reply is the request's channel: a late answer is never taken for one to the next request.
	Reply  string `json:"reply"`
	Result string `json:"result"`
	// Name is how the decider calls itself. ID is who it is, where that can be proven; else it is Name.
	Name    string `json:"name,omitempty"`
	ID      string `json:"id,omitempty"`
	Comment string `json:"comment,omitempty"`
}

// NewID draws the id of a rollout: the second, then six digits. Receivers take numbers of 63 bits.
func NewID(now time.Time) string {
	return fmt.Sprintf("%s%06d", now.UTC().Format("060102150405"), rand.IntN(1_000_000))
}

var idPattern = regexp.MustCompile(`^[0-9]{18}$`)

// ValidID reports whether a text has the form of a rollout's id.
func ValidID(s string) bool { return idPattern.MatchString(s) }

// PublicID is the rollout's id in canonical names and for the receiver.
func (o *Order) PublicID() string { return cmp.Or(o.Number, o.ID) }

// Program are all drivers of the rollout.
func (o *Order) Program() []rollout.Driver {
	return append([]rollout.Driver{rollout.Stacks()}, o.Drivers...)
}

// Arguments are those of the engine's main. It always has somebody to report to, the run log, and never needs the token.
func (o *Order) Arguments() map[string]any {
	return map[string]any{
		"flow_definition": o.Flow, "environments": o.Environments, "version_set": o.VersionSet,
		"callback_token": "kept by the host", "rollout_id": o.PublicID(), "organization_id": o.Organization,
		"feature_flags": map[string]any{"hitl": true, "governance": len(o.Policies) > 0}, "approval_timeout": o.ApprovalTimeout,
	}
}

// Failure is why a rollout can't go on, as drivers and events describe it.
type Failure struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

// Error implements error.
func (f *Failure) Error() string { return f.Message }

// Failf makes a failure with one of Slipway's own reasons.
func Failf(code, format string, args ...any) *Failure {
	return &Failure{Reason: "com.slipway.reason." + code, Message: fmt.Sprintf(format, args...)}
}
