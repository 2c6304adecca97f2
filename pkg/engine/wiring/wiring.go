// Package wiring constructs the deployment engine. It is used by --local, --direct, the control plane and the simulation. The simulation
// therefore has the same caches, storage of secrets and coordination as the mode that it simulates.
//
// A Config has the settings that all modes need, and Config.Mode has the mode-specific settings. The caller then connects the new engine to
// an AWS account, by setting its resource providers, its account lookups and its asset publisher. This is a separate step so that each
// Lambda binary links only the AWS clients that it uses.
package wiring

import (
	"log/slog"

	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Config describes an engine.
type Config struct {
	Mode Mode
	// Objects and Log are the underlying stores, without read caches. New wraps them in the caches that the mode uses.
	Objects objectstore.Store
	Log     runlog.Store
	// Sealer encrypts secret values before they are stored. If Sealer is nil, the engine rejects stacks that have NoEcho values.
	Sealer secret.Sealer
	Clock  clock.Clock
	Logger *slog.Logger
	// Account is the AWS account that owns the state bucket.
	Account string
	// Prefix is the key prefix of the state files in that bucket. "" means the default.
	Prefix string
	// StateFormat is the format version of a new stack's state. 0 means the default.
	StateFormat int
	// Executions and Holder set the run.Engine fields of the same names. Leave them empty for an inprocess.Plane, which sets them when it
	// starts.
	Executions run.Executions
	Holder     string
}

// New builds an engine. It makes no request.
func New(c Config) *run.Engine {
	e := &run.Engine{
		Objects:     c.Objects,
		Log:         c.Log,
		Clock:       c.Clock,
		Commands:    commands.All{},
		Logger:      c.Logger,
		StateFormat: c.StateFormat,
		Executions:  c.Executions,
		Holder:      c.Holder,
	}
	if c.Sealer != nil {
		e.Vault = &secret.Vault{Objects: c.Objects, Sealer: c.Sealer}
	}
	c.Mode.configure(e)
	e.States = &state.Store{Objects: e.Objects, Clock: c.Clock, Account: c.Account, Prefix: c.Prefix, Searches: new(state.SearchCache)}
	return e
}
