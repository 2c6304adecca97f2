// Package testworld builds the world of a test of the engine: stores in memory, and engines that reach them through a fault injector and
// under the IAM policies of the control plane's functions.
//
// The other parts of a world have packages of their own, so that a test links only what it uses. Package scripted has a cloud, package
// machines runs the shipped state machines, and the packages in standins imitate services.
package testworld

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/functionroles"
	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// World has what the engines of one test share.
type World struct {
	// Objects and Log are the stores themselves, without faults. A test may replace them between two calls of an engine.
	Objects *memory.Objects
	Log     *memory.RunLog
	// Intercept wraps every call of an engine to a store. It calls do to make the call.
	Intercept func(c intercept.Call, do func() error) error
	// Guard fails the test on a call that the function's role denies. A context that names no function is the planner's.
	Guard functionroles.Guard
}

// New returns a world with empty stores and no faults.
func New(t testing.TB) *World {
	return &World{
		Objects:   &memory.Objects{},
		Log:       &memory.RunLog{},
		Intercept: func(_ intercept.Call, do func() error) error { return do() },
		Guard:     functionroles.Guard{Errorf: t.Errorf, Default: functionroles.Planner},
	}
}

// Connect gives the world's stores to an engine that has a clock, and returns the engine. Each engine stands for one process.
func (w *World) Connect(e *run.Engine) *run.Engine {
	e.Objects = intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		return w.Intercept(c, func() error { return do(w.Objects) })
	})
	e.Log = intercept.RunLog(func(c intercept.Call, do func(runlog.Store) error) error {
		return w.Intercept(c, func() error { return do(w.Log) })
	})
	e.States = &state.Store{Objects: e.Objects, Clock: e.Clock}
	return w.Guard.Engine(e)
}

// States returns a state store for the test's own reads and writes, which meet no faults and no policies.
func (w *World) States(clk clock.Clock) *state.Store {
	return &state.Store{Objects: w.Objects, Clock: clk}
}
