//go:build !noproviders

package controlplane

import (
	"log/slog"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/provider/custom"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
	"github.com/slipway-cdk/slipway/pkg/provider/pace"
	"github.com/slipway-cdk/slipway/pkg/provider/services"
)

// Serve is the main of a function: it serves invocations until Lambda ends the process.
func Serve(handle Handler) {
	ServeOn(func(cfg aws.Config, env Environment, logger *slog.Logger) (*Plane, error) {
		return New(cfg, env, logger), nil
	}, handle)
}

// New connects the engine. It calls nothing: clients connect when they are first used. cfg must have the
// function's own region and credentials.
func New(cfg aws.Config, env Environment, logger *slog.Logger) *Plane {
	p, accounts := withoutProviders(cfg, env, logger)
	p.Engine.Providers = accounts.Providers(p.clock, responses(cfg, env, p.bucket))
	return p
}

// Providers are the direct ones, and Cloud Control for every other type that it can provision. There is no fallback: a
// type that neither can provision is refused before anything is touched.
func (a *Accounts) Providers(clk clock.Clock, responses custom.Responses) *provider.Registry {
	buckets := &pace.Buckets{Clock: clk}
	own := services.Providers(direct.Env{Config: a.Config, Clock: clk})
	for typeName, p := range own {
		own[typeName] = buckets.Wrap(p)
	}
	return &provider.Registry{
		Custom:        &custom.Provider{Functions: a.functions, Topics: a.topics, Responses: responses, Clock: clk},
		Direct:        own,
		Unhandled:     services.Unhandled(),
		CloudControl:  buckets.Wrap(provider.Named{Provider: &cloudcontrol.Provider{Client: a.cloudControl, Clock: clk}}),
		Provisionable: cloudcontrol.Provisionable,
	}
}
