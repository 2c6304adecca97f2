package services

import (
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
	"github.com/slipway-cdk/slipway/pkg/provider/internal/receiver"
)

// WithSignals wraps a provider so that it honors provider.Request.Signals. This lets instances call cfn-init and cfn-signal.
func WithSignals(p provider.Provider, env direct.Env) provider.Provider {
	return receiver.Provider{Provider: p, Clock: env.Clock, Client: provider.Clients(func(account, region string) receiver.API {
		return cloudformation.NewFromConfig(env.Config(account, region))
	})}
}
