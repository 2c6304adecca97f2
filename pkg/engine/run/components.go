package run

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/ending"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/executor"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// states returns the bucket that has the state of all stacks.
func (e *Engine) states() stackstate.Bucket { return stackstate.New(e.States, e.Log) }

// runs reads runs and their executions.
func (e *Engine) runs() runstore.Runs {
	l := runstore.Runs{Store: e.Log, Clock: e.Clock, Executions: e.Executions, Shared: e.mode().SecretNames, Vault: e.Vault}
	if e.mode().Distributed {
		l.Locks = new(e.states()) // a woken run may continue before the execution that woke it has ended
	}
	return l
}

// mover moves the state of another account's stack away from a key that a stack needs.
func (e *Engine) mover() stackstate.Mover { return stackstate.Mover{Bucket: e.states(), Log: e.Log} }

// notifier wakes the executions that wait for the runs of stacks.
func (e *Engine) notifier() scheduler.Notifier {
	return scheduler.Notifier{Objects: e.Objects, Runs: e.runs(), Mode: e.mode(), Wake: e.Wake, Logger: e.logger()}
}

// waves reads the inputs of waves.
func (e *Engine) waves() runstore.WaveReader {
	return runstore.WaveReader{Objects: e.Objects, Cache: &e.waveCache, Log: e.Log}
}

// events writes the events of runs.
func (e *Engine) events() runstore.EventWriter {
	return runstore.EventWriter{Log: e.Log, States: e.states(), Clock: e.Clock, Logger: e.logger(), Background: e.Beside}
}

// secrets stores and resolves the secrets of runs.
func (e *Engine) secrets() secrets.Vault {
	return secrets.Vault{Vault: e.Vault, Secrets: e.Secrets, Resolvers: &e.resolvers}
}

// providers returns the resource providers, together with the engine's own provider for nested stacks.
func (e *Engine) providers() Providers {
	return nested.WithProvider(e.Providers, nested.Provider{
		Objects: e.Objects, States: e.states(), Runs: e.runs(), Clock: e.Clock, Vault: e.Vault, Fetcher: e.fetcher(),
		Recover: func(ctx context.Context, runID string) error {
			_, err := e.Settle(ctx, runID)
			return err
		},
	})
}

// fetcher reads the templates of nested stacks from S3.
func (e *Engine) fetcher() nested.Fetcher {
	return nested.Fetcher{Objects: e.Objects, Vault: e.Vault, Source: e.Templates, Publishers: e.Uploads}
}

// liveReader reads resources from AWS.
func (e *Engine) liveReader() workingstate.LiveReader {
	return workingstate.LiveReader{Providers: e.providers()}
}

// journal reads and writes the rollback journals of stacks.
func (e *Engine) journal() workingstate.Journal {
	return workingstate.Journal{States: e.states(), Runs: e.runs(), Clock: e.Clock, Live: e.liveReader(), Waves: e.waves()}
}

// macros runs the macros of templates.
func (e *Engine) macros() resolver.MacroRunner {
	return resolver.MacroRunner{
		Objects: e.Objects, Runs: e.runs(), Clock: e.Clock, Macros: e.Macros, Simulated: e.Lookups.Simulated, Logger: e.logger(),
		Documents: e.documents(),
	}
}

// exports checks which stacks import which exports.
func (e *Engine) exports() resolver.ExportGuard {
	return resolver.ExportGuard{Objects: e.Objects, States: e.states(), Documents: e.documents()}
}

// planner plans stacks.
func (e *Engine) planner() planner.Planner {
	return planner.Planner{
		Clock: e.Clock, Objects: e.Objects, States: e.states(), Runs: e.runs(), Providers: e.providers(), Roles: e.Roles,
		Facts:      resolver.Gatherer{Objects: e.Objects, States: e.states(), Account: e.Facts, Lookups: e.Lookups, Sealing: e.secrets(), Clock: e.Clock},
		Identities: workingstate.IdentityFinder{States: e.states(), StateFormat: e.StateFormat, NewInstance: e.NewInstance},
		Live:       e.liveReader(), Journal: e.journal(), Macros: e.macros(), Exports: e.exports(),
		Sealing: e.secrets(), RecoverFirst: e.recoverBeforeRollback, Closed: e.Closed, Judge: e.Judge, Targets: e.AssetTargets,
		CloudFormation: e.CloudFormation, Fetcher: e.fetcher(), Importer: e.Commands, Publishers: e.Uploads,
		Cache: scheduler.PlannerCache(e.memory()),
	}
}

// stateWriter saves the state of stacks.
func (e *Engine) stateWriter() workingstate.Writer {
	return workingstate.Writer{
		Objects: e.Objects, States: e.states(), Clock: e.Clock, Runs: e.runs(), Live: e.liveReader(), Waves: e.waves(), Unsaved: e.Unsaved,
		ReadsLock: e.mode().Distributed,
	}
}

// closer writes the last files of runs and determines their results.
func (e *Engine) closer() ending.Closer {
	return ending.Closer{Writer: e.stateWriter(), Sealing: e.secrets(), Journal: e.journal(), Reports: e.Reports, Events: e.events()}
}

// executor executes operations.
func (e *Engine) executor() executor.Executor {
	return executor.Executor{
		Log: e.Log, States: e.states(), Clock: e.Clock, Providers: e.providers(), Sealing: e.secrets(), Events: e.events(), Logger: e.logger(),
		Holder: e.Holder, AtWork: cmp.Or(e.Work, &e.ownWork), Waves: e.waves(), HolderAlive: e.Executions.HolderAlive, Assets: e.Assets, Uploads: e.Uploads,
		RegisterBucket: e.RegisterBucket, CustomCleaner: e.CustomCleaner, PublicEvents: e.Plane != "" || e.mode().Admits,
	}
}

// memory returns this process's cache of its latest decisions.
func (e *Engine) memory() *Memory { return cmp.Or(e.Memory, &e.ownMemory) }

// documents returns this process's cache of the documents that describe all stacks of a deployment.
func (e *Engine) documents() *runstore.DocumentCache {
	return &scheduler.PlannerCache(e.memory()).Documents
}

// turn returns the scheduler's context for one decision of a run.
func (e *Engine) turn(h runlog.Header, decision int) *scheduler.Turn {
	t := &scheduler.Turn{
		Objects: e.Objects, States: e.states(), Clock: e.Clock, Runs: e.runs(), Events: e.events(), Waves: e.waves(), Sealing: e.secrets(),
		Mode: e.mode(), Header: h, Number: decision, Memory: e.memory(),
	}
	if t.Mode.Distributed {
		t.Await = func(groups [][]string) { t.Awaited = groups }
	} else if t.Mode.Together {
		began := e.Clock.Now()
		t.Await = func(groups [][]string) {
			cmp.Or(e.Work, &e.ownWork).Await(h.RunID, groups, clock.Played(e.Clock, e.Clock.Now().Sub(began)))
		}
	}
	if h.Kind == runlog.KindDeployment {
		t.Documents = e.documents()
	}
	return t
}

func (e *Engine) logger() *slog.Logger {
	if e.Logger != nil {
		return e.Logger
	}
	return slog.New(slog.DiscardHandler)
}

// sleepRealTime waits in real time if the engine's clock is scaled, and otherwise returns at once. A scaled clock does not speed up other
// processes, and polling them faster would only fill the execution's history.
func (e *Engine) sleepRealTime(ctx context.Context, d time.Duration) error {
	if e.Outside == nil {
		return nil
	}
	return e.Outside.Sleep(ctx, d)
}
