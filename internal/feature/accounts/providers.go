//go:build !noproviders

package accounts

import (
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/slipway-cdk/slipway/internal/aws/cfn/client"
	"github.com/slipway-cdk/slipway/internal/feature/accounts/lastresort"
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

// Providers returns the registry of resource providers. A type uses its SDK provider if it has one, and otherwise Cloud Control if that
// supports the type. CloudFormation is the last resort.
func (a *Accounts) Providers(clk clock.Clock, responses custom.Responses) *provider.Registry {

	handlers := &custom.Provider{Functions: a.functions, Topics: a.topics, Responses: responses, Clock: clk}
	buckets := &pace.Buckets{Clock: clk}
	env := direct.Env{Config: a.Config, Clock: clk}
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
	}
}

// ownStacks returns the CloudFormation client with which lastresort.Provider manages its single-resource stacks.
func (a *Accounts) ownStacks(account, region string, creates bool) lastresort.Service {
	return client.Client{API: cloudformation.NewFromConfig(a.Config(account, region)), Account: account, RetainExceptOnCreate: creates}
}
