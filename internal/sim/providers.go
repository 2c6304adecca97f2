package sim

import (
	"context"
	"slices"

	cc "github.com/slipway-cdk/slipway/pkg/providers/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// providers returns the resource providers of a process. Each request goes to the fake cloud for its account and region.
func (w *world) providers(p *process) *provider.Registry {
	sdk := provider.Named{Provider: routed(func(req provider.Request) provider.Provider {
		return &direct{p: p, c: w.cloudOf(req.Account, req.Region)}
	})}
	registry := &provider.Registry{
		Custom: routed(func(req provider.Request) provider.Provider {
			return &custom{p: p, c: w.cloudOf(req.Account, req.Region)}
		}),
		Direct: map[string]provider.Provider{"AWS::SSM::Parameter": sdk, "AWS::IAM::Policy": sdk},
		CloudControl: provider.Named{Provider: identifiedByName{&cc.Provider{Clock: p, Client: func(account, region string) cc.API {
			return ccAPI{p: p, c: w.cloudOf(account, region)}
		}}}},
		CloudFormation: routed(func(req provider.Request) provider.Provider { return w.exactRoute(p, req) }),
		Provisionable: func(typ string) bool {
			return slices.ContainsFunc(kinds, func(k kind) bool { return k.name == typ && k.route == "" })
		},
	}
	if w.incident == nil {
		return registry
	}

	registry.Direct[definitionKind.name] = &direct{p: p, c: w.clouds[home]}
	for _, k := range workloadKinds {
		registry.Direct[k.name] = &workload{direct{p: p, c: w.clouds[home]}}
	}
	for typ, inner := range registry.Direct {
		registry.Direct[typ] = judged{inner, w.incident}
	}
	registry.CloudFormation = judged{registry.CloudFormation, w.incident}
	registry.Custom = judged{registry.Custom, w.incident}
	registry.CloudControl = judged{registry.CloudControl, w.incident}
	return registry
}

// cloudOf returns the cloud of an account and region.
func (w *world) cloudOf(account, region string) *cloud {
	env := environment{account, region}
	if c := w.clouds[env]; c != nil {
		return c
	}
	w.violate("every request goes to the account and region of a stack", "a request goes to account %q and region %q", account, region)
	return newCloud(w, env)
}

// mutations returns the total number of creates, updates and deletes in all simulated environments.
func (w *world) mutations() (n int) {
	for _, c := range w.clouds {
		n += c.mutations
	}
	return n
}

// call simulates a request to a service. It adds the account and region to the detail string, by which the scheduler tells calls apart.
// Otherwise the scheduler would treat calls to different environments as identical, and resume them together.
func (c *cloud) call(p *process, kind callKind, method, detail string, a faultResponses, do func() error) error {
	return p.call(kind, method, c.env.qualify(detail), a, do)
}

// routed is a function that selects a provider for a request. It implements the Provider interface by forwarding each request to the
// selected provider.
type routed func(provider.Request) provider.Provider

var _ provider.Provider = routed(nil)

// Create implements provider.Provider.
func (r routed) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return r(req).Create(ctx, req)
}

// Update implements provider.Provider.
func (r routed) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return r(req).Update(ctx, req)
}

// Delete implements provider.Provider.
func (r routed) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return r(req).Delete(ctx, req)
}

// Poll implements provider.Provider.
func (r routed) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	return r(req).Poll(ctx, req, h)
}

// Read implements provider.Provider.
func (r routed) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	return r(req).Read(ctx, req)
}
