package wiring

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/objectstore/once"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog/carried"
)

// Mode is Local, Direct or ControlPlane.
type Mode interface {
	configure(*run.Engine)
}

// Local is the mode of --local: one process, with its stores on the same machine.
type Local struct {
	// Runs caches the runs that the process executes.
	Runs *carried.Memory
	// RealTime is the clock that other processes go by. Config.Clock may be faster.
	RealTime clock.Clock
	// Instant is true if operations take no time, so that none has to be notified while it waits.
	Instant bool
}

func (m Local) configure(e *run.Engine) {
	cacheRuns(e, m.Runs, m.RealTime)
	e.Outside = m.RealTime
	e.Together = !m.Instant
}

// Direct is the mode of --direct: one process, which writes to a distant bucket in the background.
type Direct struct {
	// Runs caches the runs that the process executes.
	Runs *carried.Memory
	// Background starts work that the process finishes before it exits.
	Background func(do func())
}

func (m Direct) configure(e *run.Engine) {
	cacheObjects(e, 64<<20)
	cacheRuns(e, m.Runs, e.Clock)
	e.Beside = m.Background
	e.Together = true
}

// ControlPlane is the mode of the Lambda functions, where any process may take the next step of a run.
type ControlPlane struct {
	// ARN is that of the run state machine, which Machine controls.
	ARN     string
	Machine Machine
	// Limit is the capacity that runs queue for. 0 means no limit.
	Limit int
	// Uploads connects the engine to the uploads bucket. It is nil for a function that admits nothing.
	Uploads func(*run.Engine) Uploads
}

// Machine controls the executions of the run state machine. The fields of run.Engine with the same names describe its methods.
type Machine interface {
	Start(ctx context.Context, execution string, input []byte) error
	Ending(ctx context.Context, execution string) (*run.Refusal, error)
	Wake(ctx context.Context, token string) error
}

// Uploads has the parts of a control plane that use the uploads bucket.
type Uploads struct {
	Admitter interface {
		run.Admission
		run.Queries
	}
	Reports interface {
		run.Reports
		Finished(context.Context, run.Request, request.TaskReport) error
	}
	Publisher run.UploadPublisher
}

func (m ControlPlane) configure(e *run.Engine) {
	cacheObjects(e, 32<<20)
	e.Plane = m.ARN
	e.Limit = m.Limit
	e.Start = m.Machine.Start
	e.Ending = m.Machine.Ending
	e.Wake = m.Machine.Wake
	if m.Uploads == nil {
		return
	}
	uploads := m.Uploads(e)
	e.Admission = uploads.Admitter
	e.Queries = uploads.Admitter
	e.Reports = uploads.Reports
	e.TaskReports = uploads.Reports
	e.Uploads = uploads.Publisher
}

// cacheObjects enables prefetching, and keeps up to the given number of bytes of immutable objects in memory.
func cacheObjects(e *run.Engine, bytes int) {
	e.Objects = ahead.Store{Store: once.New(e.Objects, bytes, run.WrittenOnce)}
}

func cacheRuns(e *run.Engine, memory *carried.Memory, clk clock.Clock) {
	log := &carried.Log{Store: e.Log, Memory: memory, Clock: clk}
	e.Log = log
	e.UncachedHeader = log.Standing
}
