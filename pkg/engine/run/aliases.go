package run

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/executor"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
)

// These types describe what a run is requested to do, and on whose behalf it acts.
type (
	// Request describes what a run has to do.
	Request = request.Request
	// StackRequest is one stack of a request.
	StackRequest = request.Stack
	// AssetRequest is one asset to publish.
	AssetRequest = request.Asset
	// NestedTemplate is the template of a nested stack.
	NestedTemplate = request.Nested
	// TemplateSource reads the template at the TemplateURL of a nested stack.
	TemplateSource = nested.Source
	// Options are the settings of a deploy or destroy.
	Options = request.Options
	// Upload is the archive that contains the sources of a request's assets.
	Upload = request.Upload
	// UploadRef identifies the uploaded object that requests a run.
	UploadRef = execution.UploadRef
	// UploadExecution is the input of the execution that is started for an upload.
	UploadExecution = execution.Upload
	// Role is the IAM role under which the engine calls AWS for a stack.
	Role = acting.Role
	// Acting identifies the stack, run and role of a call to AWS.
	Acting = acting.Acting
	// Roles checks whether a role can be assumed.
	Roles = acting.Roles
)

// AtWork tracks the operations that a process is executing. The zero value is ready to use, and safe for concurrent use.
type AtWork = executor.AtWork

// Memory caches a process's latest decisions for its runs. The zero value is ready to use, and safe for concurrent use.
type Memory = scheduler.Memory

// Cancellation records who cancelled a run, and when.
type Cancellation = scheduler.Cancellation

// RequestVersion is the version of request.json.
const RequestVersion = request.Version

// WithActing returns a context whose calls to AWS are made on behalf of a stack.
func WithActing(ctx context.Context, a Acting) context.Context { return acting.With(ctx, a) }

// ActingOf returns the Acting of a context, or the zero value if it has none.
func ActingOf(ctx context.Context) Acting { return acting.Of(ctx) }

// These are the engine's dependencies on AWS and on the mode that it runs in.
type (
	// Reports sends the caller of an admitted run the results that the run log does not contain.
	Reports = scheduler.Reports
	// Publisher publishes assets.
	Publisher = executor.Publisher
	// UploadPublisher publishes the assets of requests that came with an upload.
	UploadPublisher = executor.UploadPublisher
	// Macros runs the macros of a template in AWS.
	Macros = resolver.MacroService
	// Providers chooses the provider of a resource type; *provider.Registry is one.
	Providers = workingstate.Providers
	// Facts reads what a plan needs to know about an account, under the stack's role.
	Facts = resolver.Account
	// Lookups are the optional requests that a plan makes to an account.
	Lookups = resolver.Lookups
	// Attributes reads the attributes that Fn::ValueOf uses in the Rules of a template.
	Attributes = resolver.Attributes
)

// These types are the planner function's responses to the state machine.
type (
	// Step is the planner's response to open and next.
	Step = step.Step
	// StepKind tells the state machine what to do next.
	StepKind = step.Kind
	// Item is one operation of a wave as the state machine sees it.
	Item = step.Item
)

// The kinds of step.
const (
	StepOpen     = step.Open
	StepNext     = step.Next
	StepWave     = step.Wave
	StepWait     = step.Wait
	StepContinue = step.Continue
	StepDone     = step.Done
	StepRefused  = step.Refused
	StepEnded    = step.Ended
)

// TemplateKey returns the object key of the template with the given digest.
func TemplateKey(digest string) string { return runstore.TemplateKey(digest) }

// WrittenOnce reports whether the object with this key never changes until it is deleted.
func WrittenOnce(key string) bool { return runstore.WrittenOnce(key) }

// DivideParameters splits a stack's parameter values into those that may be stored and those that are secret. The values of NoEcho
// parameters are secret, as are those of parameters that the template does not declare.
func DivideParameters(source []byte, values map[string]string) (plain, secret map[string]string, err error) {
	return secrets.DivideParameters(source, values)
}

// SealParameters stores the values of a stack's NoEcho parameters in the vault of the root run. It returns their vault entry IDs, and the
// other values as they are. Every mode calls it before it stores a request.
func (e *Engine) SealParameters(ctx context.Context, root string, source []byte, values map[string]string) (plain, handles map[string]string, err error) {
	return secrets.SealParameters(ctx, e.Vault, root, source, values)
}
