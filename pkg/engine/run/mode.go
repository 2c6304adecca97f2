package run

import "github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"

// mode is the only place that infers from the engine's fields where it runs.
func (e *Engine) mode() scheduler.Mode {
	distributed := e.Wake != nil
	admits := e.Admission != nil
	return scheduler.Mode{
		Distributed: distributed,
		Together:    e.Together && !distributed,
		Background:  e.Beside != nil,
		Admits:      admits,
		SecretNames: admits && e.Vault != nil,
	}
}
