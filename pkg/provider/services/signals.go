package services

import (
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
	"github.com/slipway-cdk/slipway/pkg/provider/internal/receiver"
)

// WithSignals makes a provider follow provider.Request.Signals, so that instances can call cfn-init and cfn-signal.
func WithSignals(p provider.Provider, env direct.Env) provider.Provider {
	return receiver.Provider{Provider: p, Clock: env.Clock, Client: provider.Clients(func(account, region string) receiver.API {
		return cloudformation.NewFromConfig(env.Config(account, region))
	})}
}
