package services

import (
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/receiver"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// WithSignals wraps a provider so that it honors provider.Request.Signals. This lets instances call cfn-init and cfn-signal.
func WithSignals(p provider.Provider, env sdk.Env) provider.Provider {
	return receiver.Provider{Provider: p, Clock: env.Clock, Client: provider.Clients(func(account, region string) receiver.API {
		return cloudformation.NewFromConfig(env.Config(account, region))
	})}
}
