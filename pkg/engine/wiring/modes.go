package wiring

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/once"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/carried"
)

// Mode holds the mode-specific settings of an engine. It is implemented by Local, Direct and ControlPlane.
type Mode interface {
	configure(*run.Engine)
}

// Local is the mode of --local: one process, with its stores on the same machine.
type Local struct {
	// Runs caches the runs that the process executes.
	Runs *carried.Memory
	// RealTime is the wall clock, which other processes also use. Config.Clock may run faster.
	RealTime clock.Clock
	// Instant is true if the simulated resource operations complete immediately. An operation then never waits for another, so the engine
	// needs no notifications between operations.
	Instant bool
}

func (m Local) configure(e *run.Engine) {
	cacheRuns(e, m.Runs, m.RealTime)
	e.Outside = m.RealTime
	e.Together = !m.Instant
}

// Direct configures the engine for --direct. A single process executes the runs. Its writes to the S3 state bucket happen in the
// background.
type Direct struct {
	// Runs caches the runs that the process executes.
	Runs *carried.Memory
	// Background runs a function in the background. The process waits for that function before exiting.
	Background func(do func())
}

func (m Direct) configure(e *run.Engine) {
	cacheObjects(e, 64<<20)
	cacheRuns(e, m.Runs, e.Clock)
	e.Beside = m.Background
	e.Together = true
}

// ControlPlane configures the engine for the control plane's Lambda functions. There, consecutive steps of one run may execute in different
// processes.
type ControlPlane struct {
	// ARN is the ARN of the state machine that executes runs.
	ARN string
	// Machine controls the executions of the Step Functions state machine that executes runs.
	Machine Machine
	// Limit is the maximum number of concurrent operations across all runs. Runs queue for this capacity. 0 means no limit.
	Limit int
	// Uploads connects the engine to the bucket to which clients upload their requests. It is nil in the Lambda functions that don't accept
	// those requests.
	Uploads func(*run.Engine) Uploads
}

// Machine controls the executions of the state machine that executes runs. Each method is documented on the run.Engine field of the same
// name.
type Machine interface {
	Start(ctx context.Context, execution string, input []byte) error
	Ending(ctx context.Context, execution string) (*run.Refusal, error)
	Wake(ctx context.Context, token string) error
}

// Uploads holds the components that use the S3 bucket to which clients upload their requests and cloud assemblies.
type Uploads struct {
	Admitter interface {
		run.Admission
		run.Queries
	}
	Reports interface {
		run.Reports
		Finished(context.Context, request.Request, request.TaskReport) error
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

// cacheObjects wraps the engine's object store in two layers. One prefetches objects. The other caches objects that never change, up to the
// given number of bytes.
func cacheObjects(e *run.Engine, bytes int) {
	e.Objects = ahead.Store{Store: once.New(e.Objects, bytes, run.WrittenOnce)}
}

func cacheRuns(e *run.Engine, memory *carried.Memory, clk clock.Clock) {
	e.Log = &carried.Log{Store: e.Log, Memory: memory, Clock: clk}
}
