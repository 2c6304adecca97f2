// Package provider defines the contract between the engine and the code that creates, updates and deletes one resource: Cloud Control,
// a service's own API, a custom resource's handler, or the sandbox. It has the Provider interface, its typed errors, and the Registry
// that chooses a provider. Each implementation is a subpackage.
//
// An operation is one create, update or delete of a resource. A step is one call of a Provider method. A slow operation takes several
// steps, which a Handle connects.
package provider

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Route identifies the kind of provider that manages a resource: "sdk" for an SDK provider, "cc-api" for Cloud Control. The state stores
// it as provisionedBy (docs/maintainers/state-format.md#state-file). An existing resource keeps its route.
type Route string

// These are the two kinds of provider that a state file can name in a resource's provisionedBy field.
const (
	RouteSDK          Route = "sdk"
	RouteCloudControl Route = "cc-api"
)

// RouteHandOver makes Registry.For return Cloud Control for a resource that Slipway has so far managed through the service's own API. It
// works only if Cloud Control supports the resource type. This value is never stored in the state.
const RouteHandOver Route = "hand-over"

// Request is the input of one call to a Provider method, such as Create or Poll.
type Request struct {
	// Timeout is the user's limit on the time of the operation, or 0. See Limit.
	Timeout   time.Duration
	Stack     string
	Region    string
	Account   string
	LogicalID string
	Type      string

	// StackID is the StackId for the handler of a custom resource. If it is empty, an ID is derived from Stack, Region and Account.
	StackID string
	// Registered is the type's schema if the plan has read it from the account's CloudFormation registry. It is nil for all other types.
	Registered *schema.Type
	// PhysicalID is empty for a create.
	PhysicalID string
	// Properties are the desired properties, with all intrinsic functions resolved. They are decoded JSON, with json.Number for numbers.
	// They are set only for Create and Update.
	Properties map[string]any
	// Previous holds the properties that were last sent for the resource, as recorded in the state. An update compares them with Properties.
	Previous map[string]any
	// WasSent is set if Previous has a placeholder for a secret whose value is unknown.
	WasSent WasSent
	// Guards are the checks that the provider makes before it writes.
	Guards Guards
	// Attributes are the resource's attributes as recorded in the state. They are set only for Update, Delete and Read.
	Attributes map[string]any

	// Token makes the call idempotent: two requests with the same token count as one. It has at most 128 characters of
	// [-A-Za-z0-9+/=], as Cloud Control's ClientToken requires.
	Token string
	// Attempt is 1 for the first try. A deliberate retry after a recorded failure increments it, which also changes Token.
	Attempt int
	// Operation is an ID for the whole create, update or delete that this request is part of. It stays the same across retries, whereas
	// Token changes. If Operation is empty, Token serves as the ID.
	Operation string
	// Repeat is true if an earlier call of this Operation may have been sent and its outcome is unknown. A create then first checks whether
	// the earlier call created the resource.
	Repeat bool
	// Undoing is true if the operation is part of a rollback. Changes that AWS can't revert, such as an increased size, are then kept.
	Undoing bool
	// Withheld names the declared properties that the read after the last write has lacked, so that their absence is no drift.
	Withheld []string
	// Reverting is true if the update reverts drift. Previous then has live values, and what Properties lacks must go.
	Reverting bool
	// Former is set when rolling back an update that added properties. It holds the values that those properties had in AWS before the
	// update:
	//   - The key is the property's name, or the dotted path of a nested setting.
	//   - The value is nil if the property was not set. There is no entry if its value was not read.
	Former map[string]any
	// Attempted is set when rolling back an update that has failed partway. It has that update's properties, where Previous has live values.
	Attempted map[string]any
	// WasStopped is true if the resource was stopped before this update began, or before the update that it rolls back.
	WasStopped bool
	// Revision numbers the updates of a resource whose value has versions in AWS. Next is the number of this one. Restored is the number
	// that a rollback or a revert returns to, and nil in any other update.
	Revision struct {
		Next     int
		Restored *int
	}
	// Preview is true if the stack belongs to a preview, which must not take over anything.
	Preview bool
	// Wait says how long a create or update waits for the resource to stabilize.
	Wait WaitMode
	// UpdatePolicy and CreationPolicy are the template's resolved policies. They are set if the type's provider supports them.
	UpdatePolicy, CreationPolicy map[string]any
	// Signals is set if the resource's instances call cfn-init or cfn-signal. It is also set if they did so before this operation.
	Signals *Signals
	// FinalSnapshot is the name of the final snapshot that Delete takes first, or "" for none. A retried delete uses the same snapshot name. A
	// provider that can't take snapshots returns NoFinalSnapshot and deletes nothing.
	FinalSnapshot string
	// DeleteContents tells Delete to empty the bucket or repository first. It is set only for a resource that was created for a preview
	// environment.
	DeleteContents bool
	// NameSuffix is set when a resource with a generated name is replaced, so that the replacement's name differs from that of the old
	// resource, which still exists.
	NameSuffix string
	// NameEnd is the suffix of a generated name (see StableName). It is derived from the stack's instance ID, a UUID in the stack's state.
	// The suffix differs between accounts, regions and stacks, and changes each time the resource is recreated. It is empty in older
	// stacks, which have no instance ID.
	NameEnd string
	// BalancedName is true if a generated name shortens the stack's name where it would otherwise lose the logical ID.
	BalancedName bool
	// TwoPartName is true if the generated name of a secret has no hyphen but the one before NameEnd, which the CDK's secretName relies on.
	TwoPartName bool
	// Yielding has the physical IDs of the stack's resources of this type that give up something unique in the same run, such as a priority.
	Yielding []string
	// Joined has the items that this resource attaches and that another resource of the app has attached already, such as a group's users.
	Joined []string
	// SharedLinks has the slot keys of the links that another resource is known to declare. Those that this resource gives up are not in Previous.
	SharedLinks []string
	// WantAttributes lists the attributes of this resource that the template references.
	WantAttributes []string
	// AlsoRead lists further properties that Read must return in full. By default, Read skips a property that needs a separate API call,
	// unless the request includes that property.
	AlsoRead []string
	// SkipTags is true if the caller of Read does not need the tags. A provider may then save the API call that reads them.
	SkipTags bool
	// OwnStack is set if the resource is deployed in a CloudFormation stack of its own.
	OwnStack *OwnStack
	// Release is a channel that is closed to ask the provider to return early, because other work is waiting. The provider should then return
	// a Handle if the operation can continue in the background. If the channel is nil, the provider is never asked to return early.
	Release <-chan struct{}
	// Peek asks Poll to only check whether the operation has advanced, without changing anything. If it has not advanced, Poll returns the
	// same Handle that it was given. Any other result is discarded, and the deploy engine calls Poll again without Peek. Peek is set only
	// if the provider has allowed it with Handle.Passive.
	Peek bool
	// Stop is true if the run is stopping. It is never set together with Peek. The provider still makes the writes that it has left, with
	// three exceptions:
	//   - It stops spreading a version, as in a rolling update or a canary, and then returns Progress.Stopped.
	//   - It ends a wait for signals with an error that has CodeStopped.
	//   - It ends a wait that precedes its first write with such an error, which also has NoEffect.
	//
	// The engine itself ends a create or an update whose progress is OnlyReads.
	Stop bool
	// Unfinished is set for the Update or Delete of a resource whose last operation has not finished. The provider then waits until the
	// resource accepts writes, if it has any to make. An Update in which no property differs only waits as Wait says.
	Unfinished *Unfinished
}

// Schema returns the schema of the resource's type, or an empty schema if the type is unknown.
func (r Request) Schema() *schema.Type {
	embedded, _ := schema.Lookup(r.Type)
	return cmp.Or(r.Registered, embedded, &schema.Type{})
}

// AskAgain returns the delay before the next poll for a custom resource's response. The argument is the number of polls so far. The delay
// starts at one second and grows by 10% with each poll, up to 30 seconds.
func AskAgain(asked int) time.Duration {
	return min(time.Duration(math.Pow(1.1, float64(min(asked, 40)))*float64(time.Second)), 30*time.Second)
}

// WaitMode says how long to wait for a create or an update to stabilize. A deletion is always awaited until it ends.
type WaitMode string

// The values of WaitMode.
const (
	// WaitDefault waits until the rest of the deploy can use the resource and the operation can no longer fail.
	WaitDefault WaitMode = ""
	// WaitNone waits only until the resource accepts calls.
	WaitNone WaitMode = "none"
	// WaitFull waits as long as CloudFormation would.
	WaitFull WaitMode = "full"
)

// Handle is the token that a provider returns for an operation that is still in progress. It has what Poll needs to continue the operation
// later, possibly in another process. Handles are stored, so they have a version and contain no secrets.
type Handle struct {
	Version  int             `json:"version"`
	Provider string          `json:"provider"`
	Data     json.RawMessage `json:"data"`
	// Passive is true if the operation is only waiting for the service, and the provider can check on it without changing anything (see
	// Request.Peek).
	Passive bool `json:"passive,omitempty"`
	// Request is the token of the open request to Cloud Control, or "". It becomes Unfinished.Request if the operation is given up.
	Request string `json:"request,omitempty"`
}

// Progress is the result of one call to Create, Update, Delete or Poll. If the operation is done, Progress describes the resource.
// Otherwise its Handle field holds the token with which to poll the operation.
type Progress struct {
	// KeepsRoute is true if the physical ID is not that of the provider, so the state must keep the route that it belongs to.
	KeepsRoute bool
	Done       bool
	// PhysicalID is the ID to store in the state (docs/maintainers/state-format.md#physical-ids). If it is set before Done, it is recorded
	// immediately, so that a failed create can be cleaned up.
	PhysicalID string
	// Attributes are the values that Fn::GetAtt reads, by attribute name. A nested attribute may be stored under a dotted key or in a nested
	// object.
	Attributes map[string]any
	// Effective has the properties to store in the state. A provider sets it if the values that it sent differ from Request.Properties. If
	// it is nil, the engine stores the requested properties.
	Effective map[string]any
	// Observed has the live properties after the step. Drift detection later compares the resource with them. Observed is nil if the
	// resource was not read.
	Observed map[string]any
	// Unread lists the properties that the provider did not fetch from AWS when it filled in Observed.
	Unread []string
	// NoEcho is true if the attributes are secret. The state then stores "***". Other resources in the same run read the real values from the
	// vault, which is the run's store for secrets.
	NoEcho bool
	// Unstable is true if the operation is done as far as Request.Wait demands, but the resource is not known to be stable yet.
	Unstable bool
	// Skipped is the reason why a delete left the resource in place, for example because a custom resource has no handler. The resource then
	// stays in the state, and the run ends as PARTIAL.
	Skipped string
	// SkippedFor is the error whose message Skipped quotes, or nil.
	SkippedFor *Error

	// Warning is a message to report at the end of the run. The operation still counts as successful.
	Warning string
	// NotInForce is set if a part of a finished create or update has had no effect.
	NotInForce *NotInForce

	// WrittenCode is the digest of the code that the operation has given a function, or "" if it has written none.
	WrittenCode string
	// Mark is that of Snapshot.
	Mark string
	// PolicyWritten is when a nested stack last wrote an IAM policy.
	PolicyWritten time.Time
	// Writes are those of a nested stack.
	Writes Writes
	// Recreated has the IDs, names and ARNs of the resources that a nested stack has recreated, and that its outputs refer to.
	Recreated []string
	// OwnStack identifies the CloudFormation stack that now contains the resource. It is set if Request.OwnStack was set.
	OwnStack *OwnStack
	// Handle is set when Done is false. The caller passes it to Poll to continue the operation.
	Handle *Handle
	// OnlyReads is true if the unfinished operation has made its last write, so that no later Poll changes anything.
	OnlyReads bool
	// Stopped is true, together with Done, if the provider has stopped spreading a version. The resource is then unfinished.
	Stopped bool
	// Outstanding describes an operation that is not done.
	Outstanding Outstanding
	// Waiting is a sentence that says what the unfinished operation waits for, or "". Each new sentence is an event, so it must not have a
	// clock in it. Apart from names, it must not quote the properties, because the callers of a control plane see it.
	Waiting string
	// Retrying is the error of the request that the next Poll repeats, or nil.
	Retrying *Error
	// Throttled is true if the operation has to wait because AWS has throttled a request.
	Throttled bool
	// RetryAfter is how long the caller should wait, at least, before the next Poll.
	RetryAfter time.Duration
}

// Snapshot is a live resource as read from its service.
type Snapshot struct {
	PhysicalID string
	Properties map[string]any
	Attributes map[string]any
	// Unread lists the properties that the provider did not read. They may still be set on the resource.
	Unread []string
	// Unstable is true if the last change of the resource is still in progress, or has failed. Only a Read with WaitFull reports it.
	Unstable bool
	// Failing is true if that change is not only slow: it has failed, or its tasks keep failing.
	Failing bool
	// Stopped is true for an instance that is stopped or stopping.
	Stopped bool
	// Code is the digest of a function's code, or "".
	Code string
	// Mark is the tag that names the operation which has created the resource. It is read only for a preview.
	Mark string
}

// Provider creates, updates, deletes and reads the resources of one or more resource types.
//
// Every call is idempotent for a given Request.Token, so the deploy engine may repeat it after a crash or a lost response. Errors are
// *Error values, whose Kind decides what the engine does next. If a failed call leaves a resource behind, Error.PhysicalID identifies that
// resource. No method sleeps. If the work is slow, the method returns a Handle, a token that the engine later passes to Poll.
type Provider interface {
	// Create creates the resource. If the name is already taken, the error satisfies IsAlreadyExists.
	Create(ctx context.Context, req Request) (Progress, error)
	// Update changes the resource in place from req.Previous to req.Properties.
	Update(ctx context.Context, req Request) (Progress, error)
	// Delete deletes the resource, after a final snapshot if req asks for one. If the resource does not exist, the result is Done.
	Delete(ctx context.Context, req Request) (Progress, error)
	// Poll continues an unfinished operation. h is the token that the previous call returned in Progress.Handle, and req is the request
	// that started the operation.
	Poll(ctx context.Context, req Request, h Handle) (Progress, error)
	// Read returns the live resource, for drift detection, import and recovery. If it does not exist, the error satisfies IsNotFound.
	Read(ctx context.Context, req Request) (Snapshot, error)
}

// Cleaner is implemented by a provider that stores temporary data to make its calls idempotent. The data is needed until the deploy engine
// has recorded the call's result.
type Cleaner interface {
	// Clean removes the temporary data that a call to Create, Update or Delete has stored. req is the request of that call. Clean may be
	// called several times, or never. Data that is left behind is not used again.
	Clean(ctx context.Context, req Request) error
}
