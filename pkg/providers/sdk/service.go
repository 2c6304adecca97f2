package sdk

import (
	"maps"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Service groups the resource types of one AWS service.
type Service[C any] struct {
	// Name is the service's endpoint prefix: "sqs".
	Name string
	// New creates the client.
	New func(aws.Config) C
	// Errors classifies the service's own error codes.
	Errors Errors
	Kinds  []Kind[C]
}

// NewService returns a Service that uses the SDK's standard client constructor, as in NewService("sqs", sqs.NewFromConfig, …).
func NewService[C, O any](name string, client func(aws.Config, ...func(*O)) C, errors Errors, kinds ...Kind[C]) Service[C] {
	return Service[C]{Name: name, New: func(cfg aws.Config) C { return client(cfg) }, Errors: errors, Kinds: kinds}
}

// Set is the interface that every Service implements, regardless of its client type.
type Set interface {
	// Providers creates a provider for each type.
	Providers(Env) map[string]provider.Provider
	// Coverage reports which properties each type's provider can set.
	Coverage() []Coverage
	// Client returns a new client of the service, or nil if the type is not one of its own.
	Client(cfg aws.Config, typeName string) any
}

// Env has the dependencies of the providers.
type Env struct {
	// Config returns the AWS configuration for the clients of an account and region.
	Config func(account, region string) aws.Config
	Clock  clock.Clock
}

// Coverage lists which properties of a type its provider can set.
type Coverage struct {
	Type    string
	Handled []string
	// Fixed are the handled properties that can't be changed after the resource is created.
	Fixed []string
	// Defaults are the values that the provider sends for properties that are removed from the template.
	Defaults map[string]any
	// Unhandled has the properties that the provider can't set, with the reason.
	Unhandled map[string]string
	// CloudControl is true if a resource that uses a property in Unhandled can be provisioned through Cloud Control instead.
	CloudControl bool
}

// Providers implements Set. Clients are cached for each account and region. The SDK's retries are turned off, because each phase retries its
// own calls, and a create must not be retried blindly.
func (s Service[C]) Providers(env Env) map[string]provider.Provider {
	clients := provider.Clients(func(account, region string) C {
		cfg := env.Config(account, region)
		cfg.Retryer = func() aws.Retryer { return aws.NopRetryer{} }
		return s.New(cfg)
	})
	out := map[string]provider.Provider{}
	for _, k := range s.Kinds {
		out[k.Type] = &machine[C]{kind: k, errors: s.Errors, client: clients, clock: env.Clock}
	}
	return out
}

// Client implements Set.
func (s Service[C]) Client(cfg aws.Config, typeName string) any {
	if !slices.ContainsFunc(s.Kinds, func(k Kind[C]) bool { return k.Type == typeName }) {
		return nil
	}
	return s.New(cfg)
}

// Coverage implements Set.
func (s Service[C]) Coverage() []Coverage {
	var out []Coverage
	for _, k := range s.Kinds {
		handled := slices.Clone(k.CreateOnly)
		defaults := map[string]any{}
		for _, f := range k.Facets {
			handled = append(handled, f.Properties...)
			for name, value := range f.Defaults {
				if slices.Contains(f.Properties, name) {
					defaults[name] = value
				}
			}
		}
		slices.Sort(handled)
		c := Coverage{Type: k.Type, Handled: slices.Compact(handled), Fixed: k.CreateOnly, Defaults: defaults, Unhandled: maps.Clone(k.Unhandled)}
		if t, ok := schema.Lookup(k.Type); ok {
			c.CloudControl = t.Provisionable
		}
		out = append(out, c)
	}
	return out
}
