// Package testworld builds the environment for a test of the engine. It provides in-memory stores, and connects engines to them. A test can
// make any call to a store fail. Each call is also checked against the IAM policies of the control plane's Lambda functions.
//
// The other parts of the environment are in separate packages, so that a test links only what it uses. Package scripted has a fake cloud,
// package machines runs the control plane's state machines, and the packages under standins/ fake AWS services.
package testworld

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/functionroles"
	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// World holds the in-memory stores of one test, and the hooks that intercept calls to them. All deploy engines in the test share them.
type World struct {
	// Objects and Log are the underlying stores, without fault injection. A test may replace them between calls to an engine.
	Objects *memory.Objects
	Log     *memory.RunLog
	// Intercept is called for every call that a deploy engine makes to a store, so that a test can observe it or make it fail. Calling do
	// performs the call.
	Intercept func(c intercept.Call, do func() error) error
	// Guard fails the test if a call to a store is not allowed by the IAM role of the Lambda function that makes it. If the call's context
	// names no function, the planner function is assumed.
	Guard functionroles.Guard
}

// New returns a test environment with empty in-memory stores. No call to them is set up to fail yet.
func New(t testing.TB) *World {
	return &World{
		Objects:   &memory.Objects{},
		Log:       &memory.RunLog{},
		Intercept: func(_ intercept.Call, do func() error) error { return do() },
		Guard:     functionroles.Guard{Errorf: t.Errorf, Default: functionroles.Planner},
	}
}

// Connect makes the deploy engine e use the test's in-memory stores and the state commands, and returns e. The engine's clock must already be set. Each engine
// represents one process.
func (w *World) Connect(e *run.Engine) *run.Engine {
	e.Objects = intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		return w.Intercept(c, func() error { return do(w.Objects) })
	})
	e.Log = intercept.RunLog(func(c intercept.Call, do func(runlog.Store) error) error {
		return w.Intercept(c, func() error { return do(w.Log) })
	})
	e.States = &state.Store{Objects: e.Objects, Clock: e.Clock, Searches: new(state.SearchCache)}
	e.Commands = commands.All{}
	return w.Guard.Engine(e)
}

// States returns a state store for the test's own reads and writes. This store bypasses fault injection and policy checks.
func (w *World) States(clk clock.Clock) *state.Store {
	return &state.Store{Objects: w.Objects, Clock: clk}
}
