//go:build !noproviders

package accounts

import (
	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/internal/model/signals"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/provider/custom"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
	"github.com/slipway-cdk/slipway/pkg/provider/pace"
	"github.com/slipway-cdk/slipway/pkg/provider/services"
)

// Providers returns the SDK providers, and Cloud Control for every other type that it can provision. There is no fallback:
// a type that neither can provision is refused before anything is changed.
func (a *Accounts) Providers(clk clock.Clock, responses custom.Responses) *provider.Registry {

	handlers := &custom.Provider{Functions: a.functions, Topics: a.topics, Responses: responses, Clock: clk}
	buckets := &pace.Buckets{Clock: clk}
	env := direct.Env{Config: a.Config, Clock: clk}
	own := services.Providers(env)
	for typeName, p := range own {
		if own[typeName] = buckets.Wrap(p); signals.Receives(typeName) {
			own[typeName] = services.WithSignals(own[typeName], env)
		}
	}
	return &provider.Registry{
		Custom:        handlers,
		Direct:        own,
		Unhandled:     services.Unhandled(),
		CloudControl:  services.WithSignals(buckets.Wrap(provider.Named{Provider: &cloudcontrol.Provider{Client: a.cloudControl, Clock: clk}}), env),
		Provisionable: cloudcontrol.Provisionable,
		Identifier:    physical.CloudControlID,
	}
}
