// Package lookup performs the context lookups that a CDK app requests during synthesis, such as the Availability Zones of a region. Each
// kind of lookup has a Provider, and a Registry holds the providers. The registry returned by Local works without an AWS account. The
// subpackage "cloud" queries AWS. Package synth runs the app and caches the results.
package lookup

import (
	"context"
	"fmt"
)

// Query is one context lookup that a CDK app needs. It comes from the list "missing" in the manifest of the app's cloud assembly.
type Query struct {
	// Kind names the provider: "availability-zones", "vpc-provider", …
	Kind string
	// Account and Region say where to perform the lookup. If the app's query omits them, they are the ones that the app is synthesized for.
	Account string
	Region  string
	// Props are all properties of the query, account and region included.
	Props map[string]any
}

// Provider performs one kind of lookup. It must be safe for concurrent use.
//
// The result is a JSON value in the format that the CDK construct expects, and becomes part of the app's context. An error means that the
// lookup failed, for example because nothing matched or access was denied. The error may have a method Next() string, which returns one
// sentence of advice.
type Provider interface {
	Lookup(ctx context.Context, q Query) (any, error)
}

// Func adapts a function to a Provider.
type Func func(ctx context.Context, q Query) (any, error)

// Lookup calls f.
func (f Func) Lookup(ctx context.Context, q Query) (any, error) { return f(ctx, q) }

// Kinds are the lookups that aws-cdk-lib can ask for (@aws-cdk/cloud-assembly-schema, ContextProvider).
func Kinds() []string {
	return []string{
		"ami", "availability-zones", "cc-api-provider", "endpoint-service-availability-zones", "hosted-zone",
		"key-provider", "load-balancer", "load-balancer-listener", "plugin", "security-group", "ssm", "vpc-provider",
	}
}

// Registry holds a Provider for each kind of context lookup, such as "vpc-provider". The zero value is an empty registry.
type Registry struct {
	providers map[string]Provider
	// why is an optional function that builds the error for a kind without a provider. The default is a plain *UnavailableError.
	why func(kind string) error
}

// Register sets the Provider that performs one kind of lookup, such as "vpc-provider". It must not be called concurrently with Lookup.
func (r *Registry) Register(kind string, p Provider) {
	if r.providers == nil {
		r.providers = map[string]Provider{}
	}
	r.providers[kind] = p
}

// Lookup performs q with the provider of its kind, or fails with an *UnavailableError when there is none.
func (r *Registry) Lookup(ctx context.Context, q Query) (any, error) {
	if p := r.providers[q.Kind]; p != nil {
		v, err := p.Lookup(ctx, q)
		if err != nil {
			return nil, fmt.Errorf("%s lookup: %w", q.Kind, err)
		}
		return v, nil
	}
	if r.why != nil {
		return nil, r.why(q.Kind)
	}
	return nil, &UnavailableError{Kind: q.Kind}
}

// UnavailableError reports that a kind of lookup has no provider.
type UnavailableError struct {
	Kind string
	// Local is true if the reason is that --local has no AWS account to query.
	Local bool
}

// Error implements error.
func (e *UnavailableError) Error() string {
	if e.Local {
		return fmt.Sprintf("lookups of kind %s need an AWS account; not available with --local", e.Kind)
	}
	return fmt.Sprintf("lookups of kind %s are not supported", e.Kind)
}
