package run

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/ending"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/executor"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
)

// This file exports the names of the engine's internal packages that the modes need.

// AtWork tracks the operations that a process is executing. The zero value is ready to use, and safe for concurrent use.
type AtWork = executor.AtWork

// Memory caches a process's latest decisions for its runs. The zero value is ready to use, and safe for concurrent use.
type Memory = scheduler.Memory

// These are the engine's dependencies on AWS and on the mode that it runs in.
type (
	// Reports sends the caller of an admitted run the results that the run log does not contain.
	Reports = ending.Reports
	// Publisher publishes assets.
	Publisher = executor.Publisher
	// UploadPublisher publishes the assets of requests that came with an upload.
	UploadPublisher = executor.UploadPublisher
	// Macros runs the macros of a template in AWS.
	Macros = resolver.MacroService
	// TemplateSource reads the template at the TemplateURL of a nested stack.
	TemplateSource = nested.Source
	// Providers chooses the provider of a resource type; *provider.Registry is one.
	Providers = workingstate.Providers
	// Facts reads what a plan needs to know about an account, under the stack's role.
	Facts = resolver.Account
	// Lookups are the optional requests that a plan makes to an account.
	Lookups = resolver.Lookups
	// Attributes reads the attributes that Fn::ValueOf uses in the Rules of a template.
	Attributes = resolver.Attributes
)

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
