//go:build !noproviders

package controlplane

import (
	"context"
	"log/slog"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/pkg/accounts/responsestore"
	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/providers/custom"
)

// Serve is the entry point of a Lambda function. It serves invocations until Lambda ends the process.
func Serve(handle Handler) {
	ServeOn(func(cfg aws.Config, env Environment, logger *slog.Logger) (*Plane, error) {
		return New(cfg, env, logger), nil
	}, handle)
}

// New creates an engine that uses AWS. It sends no requests, because the clients connect on first use. cfg must have the function's own
// region and credentials.
func New(cfg aws.Config, env Environment, logger *slog.Logger) *Plane {
	cfg = connections.Configure(cfg)
	p, accounts := withoutProviders(cfg, env, logger)
	bucket := responses(cfg, env, p.bucket)
	store := responsestore.Store{Config: cfg, StateBucket: func(context.Context) (*custom.Bucket, error) { return bucket, nil }}
	p.Engine.Providers = accounts.Providers(p.clock, store)
	p.Engine.CustomCleaner = &custom.Provider{Responses: store}
	p.Engine.Lookups.Responses = store
	if env.RolloutFunction != "" {
		p.Engine.StartRollout = rolloutFunction{client: lambda.NewFromConfig(cfg), name: env.RolloutFunction}.start
	}
	return p
}
