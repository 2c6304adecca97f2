package run

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/run/acting"
	"github.com/slipway-cdk/slipway/pkg/run/execution"
	"github.com/slipway-cdk/slipway/pkg/run/internal/executor"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/run/step"
)

// What a run is asked for, and on whose behalf it acts.
type (
	// Request is what a run is asked to do.
	Request = request.Request
	// StackRequest is one stack of a request.
	StackRequest = request.Stack
	// AssetRequest is one asset to publish.
	AssetRequest = request.Asset
	// NestedTemplate is the template of a nested stack.
	NestedTemplate = request.Nested
	// TemplateSource reads the template at the TemplateURL of a nested stack.
	TemplateSource = nested.Source
	// Options are the switches of a deploy or destroy.
	Options = request.Options
	// Upload is the archive that the sources of a request's assets are in.
	Upload = request.Upload
	// UploadRef points to what a run was asked for with.
	UploadRef = execution.UploadRef
	// UploadExecution is the input of the execution that an upload begins with.
	UploadExecution = execution.Upload
	// Role is an IAM role that the calls to AWS for a stack are made under.
	Role = acting.Role
	// Acting tells on whose behalf a call to AWS is made.
	Acting = acting.Acting
	// Roles tells whether a role can be assumed.
	Roles = acting.Roles
)

// AtWork are the operations that a process is working on. The zero value is ready, and safe for concurrent use.
type AtWork = executor.AtWork

// Memory is what a process remembers of the runs that it has decided for. The zero value is ready, and safe for concurrent use.
type Memory = scheduler.Memory

// Cancellation is who wants a run to end, and since when.
type Cancellation = scheduler.Cancellation

// RequestVersion is the version of request.json.
const RequestVersion = request.Version

// WithActing returns a context whose calls to AWS are made on behalf of a stack.
func WithActing(ctx context.Context, a Acting) context.Context { return acting.With(ctx, a) }

// ActingOf returns on whose behalf calls are made: the zero Acting where nobody has said so.
func ActingOf(ctx context.Context) Acting { return acting.Of(ctx) }

// What the engine asks AWS by.
type (
	// Reports tell the caller of an admitted run what the run log does not hold.
	Reports = scheduler.Reports
	// Publisher publishes assets.
	Publisher = executor.Publisher
	// UploadPublisher publishes the assets of requests that came with an upload.
	UploadPublisher = executor.UploadPublisher
	// Macros runs the macros of a template in AWS.
	Macros = resolver.MacroService
	// Providers chooses the provider of a resource type; *provider.Registry is one.
	Providers = workingstate.Providers
	// Facts are what a plan needs to know of AWS, read under the stack's role.
	Facts = resolver.Account
	// Lookups are the optional requests that a plan makes to an account.
	Lookups = resolver.Lookups
	// Attributes is what Facts may tell as well: the attributes that Fn::ValueOf reads in the Rules of a template.
	Attributes = resolver.Attributes
)

// What the planner answers to the state machine.
type (
	// Step is the planner's answer to open and next.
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

// TemplateKey is the object that holds a template, by its digest.
func TemplateKey(digest string) string { return runstore.TemplateKey(digest) }

// WrittenOnce reports whether what stands under a key stays as it is until it is removed.
func WrittenOnce(key string) bool { return runstore.WrittenOnce(key) }

// DivideParameters divides the values that a stack is given into those that may be stored and those that may not: of
// NoEcho parameters, and of parameters that the template does not declare.
func DivideParameters(source []byte, values map[string]string) (plain, secret map[string]string, err error) {
	return secrets.DivideParameters(source, values)
}

// SealParameters divides the values that a stack is given: those of NoEcho parameters go into the vault of the
// root run, and only their handles come back. A plane calls it before it stores a request.
func (e *Engine) SealParameters(ctx context.Context, root string, source []byte, values map[string]string) (plain, handles map[string]string, err error) {
	return secrets.SealParameters(ctx, e.Vault, root, source, values)
}
