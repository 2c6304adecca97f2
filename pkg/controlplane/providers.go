//go:build !noproviders

package controlplane

import (
	"log/slog"

	"github.com/aws/aws-sdk-go-v2/aws"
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
	p.Engine.Providers, p.Engine.CustomCleaner = accounts.ProvidersAndCleaner(p.clock, responses(cfg, env, p.bucket))
	return p
}
