//go:build !noproviders

package accounts

import (
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn/cfnclient"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/providers/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/providers/custom"
	"github.com/slipway-cdk/slipway/pkg/providers/lastresort"
	"github.com/slipway-cdk/slipway/pkg/providers/pace"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/template/signals"
)

// Providers returns the registry that chooses how each resource type is deployed. The first choice is Slipway's own code for the type,
// which calls the service's API. The second is Cloud Control, if it supports the type. The last resort is CloudFormation.
func (a *Accounts) Providers(clk clock.Clock, responses custom.Responses) *provider.Registry {

	handlers := &custom.Provider{Functions: a.functions, Topics: a.topics, Responses: responses, Clock: clk}
	buckets := &pace.Buckets{Clock: clk}
	env := sdk.Env{Config: a.Config, Clock: clk}
	own := services.Providers(env)
	for typeName, p := range own {
		own[typeName] = buckets.Wrap(p)
		if signals.Receives(typeName) {
			own[typeName] = services.WithSignals(own[typeName], env)
		}
	}
	return &provider.Registry{
		Custom:         handlers,
		Direct:         own,
		Unhandled:      services.Unhandled(),
		CloudControl:   services.WithSignals(buckets.Wrap(provider.Named{Provider: &cloudcontrol.Provider{Client: a.cloudControl, Clock: clk}}), env),
		CloudFormation: provider.Named{Provider: lastresort.Provider{Connect: a.ownStacks}},
		Provisionable:  cloudcontrol.Provisionable,
		Identifier:     physical.CloudControlID,
		ForeignID:      physical.ForeignID,
	}
}

// ownStacks returns a CloudFormation client for the fallback provider (package lastresort), which deploys each resource through a stack of
// its own.
func (a *Accounts) ownStacks(account, region string, creates bool) lastresort.Service {
	return cfnclient.Client{API: cloudformation.NewFromConfig(a.Config(account, region)), Account: account, RetainExceptOnCreate: creates}
}
