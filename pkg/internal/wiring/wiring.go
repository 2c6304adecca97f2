// Package wiring has the constructor of the engine. --local, --direct, the control plane and the simulation all use it, so the simulation
// has the same caches, vault and coordination as the mode that it simulates.
//
// A Config has what every mode needs, and its Mode has the rest. The caller then connects the engine to an account, by setting its
// providers, facts and asset publisher. That is a separate step so that a function links only the AWS clients that it uses.
package wiring

import (
	"log/slog"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Config describes an engine.
type Config struct {
	Mode Mode
	// Objects and Log are the stores without read caches. New adds those of the mode.
	Objects objectstore.Store
	Log     runlog.Store
	// Sealer encrypts the vault. If it is nil, the engine refuses stacks that have NoEcho values.
	Sealer secret.Sealer
	Clock  clock.Clock
	Logger *slog.Logger
	// Account owns the state bucket, and Prefix is the prefix of the state's keys. An empty Prefix means the default.
	Account string
	Prefix  string
	// StateFormat is the format version of a new stack's state. 0 means the default.
	StateFormat int
	// Executions and Holder are those of run.Engine. They are empty for an inprocess.Plane, which provides them when it starts.
	Executions run.Executions
	Holder     string
}

// New builds an engine. It makes no request.
func New(c Config) *run.Engine {
	e := &run.Engine{
		Objects:     c.Objects,
		Log:         c.Log,
		Clock:       c.Clock,
		Logger:      c.Logger,
		StateFormat: c.StateFormat,
		Executions:  c.Executions,
		Holder:      c.Holder,
	}
	if c.Sealer != nil {
		e.Vault = &secret.Vault{Objects: c.Objects, Sealer: c.Sealer}
	}
	c.Mode.configure(e)
	e.States = &state.Store{Objects: e.Objects, Clock: c.Clock, Account: c.Account, Prefix: c.Prefix}
	return e
}
