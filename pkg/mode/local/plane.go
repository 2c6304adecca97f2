// Package local implements --local. It runs the control plane's own state machines and handlers in this process, against one SQLite file
// and the sandbox. It only connects these parts, and has no engine logic of its own.
package local

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"log/slog"
	"path/filepath"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/asset/unused"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/wiring"
	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/inprocess"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/sandbox/simulated"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/localdir"
	objects "github.com/slipway-cdk/slipway/pkg/store/objectstore/sqlitestore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/carried"
	logs "github.com/slipway-cdk/slipway/pkg/store/runlog/sqlitelog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Options configures --local.
type Options struct {
	// Dir is the folder for all local data. Package localdir defines the names of the files in it.
	Dir string
	// Account and Region are the target of environment-agnostic stacks. If they are empty, the sandbox's defaults are used.
	Account string
	Region  string
	// Speed is the speed of the sandbox: 0 is instant, and N is N times faster than real time.
	Speed float64
	// Typical makes every simulated resource operation take its median duration, with no random variation.
	Typical bool
	// Eventual makes the sandbox eventually consistent, with delays that are derived from Seed. If Seed is 0, a random seed is used.
	Eventual bool
	Seed     uint64
	// MakeUpMissing makes the sandbox make up the SSM parameters, secrets, exports and stack outputs that its account lacks.
	MakeUpMissing bool
	Logger        *slog.Logger
	// ImageBuilder is the command that builds container images, such as docker.
	ImageBuilder string
	// Carrier starts the background process in which a run continues after the command exits (--detach). If it is nil, runs can't be
	// detached.
	Carrier inprocess.Carrier
	// Clock defaults to the system clock. It may jump backwards.
	Clock clock.Clock
	// WrapProvider, if set, wraps every resource provider. Tests use it to inject faults.
	WrapProvider func(provider.Provider) provider.Provider
}

// Plane implements --local. It is safe for concurrent use, and several processes may open one directory.
type Plane struct {
	*inprocess.Plane

	account, region string

	dir     string
	time    *clock.Steady
	folder  *localdir.Folder
	db      *sql.DB
	process *inprocess.Process
	sandbox *sandbox.Sandbox
	engine  *run.Engine

	// activity has the output of builds.
	activity *activity.Board

	closing sync.Once
	closed  error
}

var _ plane.Plane = (*Plane)(nil)

// Open opens the --local directory opts.Dir, and creates it if necessary.
func Open(ctx context.Context, opts Options) (*Plane, error) {
	p := &Plane{account: cmp.Or(opts.Account, sandbox.DefaultAccount), region: cmp.Or(partition.Region(opts.Region), sandbox.DefaultRegion), dir: opts.Dir}
	// Check both databases first, so that neither is modified unless both are usable.
	if err := errors.Join(localdb.Check(ctx, filepath.Join(opts.Dir, localdir.Database)), sandbox.CheckDatabase(ctx, opts.Dir)); err != nil {
		return nil, p.Explain(err)
	}
	if err := p.open(ctx, opts); err != nil {
		return nil, p.Explain(errors.Join(err, p.Close()))
	}
	return p, nil
}

func (p *Plane) open(ctx context.Context, opts Options) error {
	var err error
	if p.folder, err = localdir.Open(ctx, opts.Dir); err != nil {
		return err
	}
	if p.db, err = localdb.Open(filepath.Join(opts.Dir, localdir.Database)); err != nil {
		return err
	}
	if err := p.initClock(ctx, opts.Clock); err != nil {
		return err
	}
	if p.process, err = inprocess.OpenProcess(filepath.Join(opts.Dir, localdir.Processes), ""); err != nil {
		return err
	}
	simulated := sandbox.Options{Speed: opts.Speed, Typical: opts.Typical, Clock: p.time, Eventual: opts.Eventual, Seed: opts.Seed}
	if p.sandbox, err = sandbox.Open(ctx, opts.Dir, simulated); err != nil {
		return err
	}
	if err := p.advanceClock(ctx); err != nil {
		return err
	}
	endpoint, err := p.sandbox.Serve()
	if err != nil {
		return err
	}
	store, err := objects.New(p.db, p.time)
	if err != nil {
		return err
	}
	log, err := logs.New(p.db)
	if err != nil {
		return err
	}
	clk := folderClock{Scaled: clock.Scaled{Speed: simulated.WaitSpeed()}, time: p.time}
	p.engine = wiring.New(wiring.Config{
		Mode:    wiring.Local{Runs: &carried.Memory{}, RealTime: clock.Real{}, Instant: clk.Speed <= 0},
		Objects: store,
		Log:     log,
		Sealer:  &secret.KeyFile{Path: filepath.Join(opts.Dir, localdir.Key)},
		Clock:   clk,
		Logger:  opts.Logger,
		Account: p.account,
	})
	p.connectSandbox(endpoint, opts)
	p.activity = &activity.Board{}
	p.Plane = &inprocess.Plane{
		Engine: p.engine, Account: p.account, Region: p.region, Holder: p.process, Executions: &executions{db: p.db},
		Clock: clk, Logger: opts.Logger, Carrier: opts.Carrier, Unwritable: p.unwritable, RolloutDir: filepath.Join(opts.Dir, localdir.Rollouts),
		Invoking: func(ctx context.Context, _ string) context.Context { return activity.With(ctx, p.activity) },
	}
	return p.Start()
}

// connectSandbox makes the engine deploy to the sandbox (the simulated AWS), and publish assets to the --local directory.
func (p *Plane) connectSandbox(endpoint string, opts Options) {
	e := p.engine
	e.Providers = simulated.Registry(endpoint, sandbox.NewHTTPClient(), e.Clock, opts.WrapProvider)
	assets := filepath.Join(opts.Dir, localdir.Assets)
	e.Assets = &asset.Publisher{
		Bucket: bucket{asset.LocalBucket{Dir: assets}, opts.Dir}, Missing: asset.SkipMissing, Commands: true,
		Images: &image.Publisher{
			// "_images" is not a valid bucket name, so it can't collide with the directory of an asset bucket.
			Registry: image.Folder{Dir: filepath.Join(assets, "_images")},
			Source:   &image.Builder{Command: opts.ImageBuilder}, Lenient: true,
		},
	}
	account := facts{sandbox: p.sandbox, makeUpMissing: opts.MakeUpMissing}
	e.Facts = account
	e.Lookups = run.Lookups{Attributes: account, TypeSchemas: account, Inventory: account, Simulated: true, MakeUpMissing: opts.MakeUpMissing}
	e.Secrets = account
	e.Closed = true
}

// Capabilities implements plane.Plane.
func (p *Plane) Capabilities() plane.Capabilities {
	c := p.Plane.Capabilities()
	c.Simulation = &plane.Simulation{List: p.sandbox.List, StartOver: p.StartOver, SetAlarm: spec.SimulatedAlarms{Objects: p.engine.Objects, Clock: p.engine.Clock}.Set}
	c.Explain = p.Explain
	c.Clock = p.time
	c.Activity = p.activity
	c.Published = func(context.Context) ([]unused.Storage, error) {
		return []unused.Storage{unused.Folder{Dir: filepath.Join(p.dir, localdir.Assets)}}, nil
	}
	return c
}

// Close stops this process's work on its runs. The next process that finds an unfinished run recovers it. Close is idempotent.
func (p *Plane) Close() error {
	p.closing.Do(func() { p.closed = p.close() })
	return p.closed
}

func (p *Plane) close() error {
	var errs []error
	if p.Plane != nil {
		errs = append(errs, p.Plane.Close())
	}
	if p.sandbox != nil {
		errs = append(errs, p.sandbox.Close())
	}
	if p.db != nil {
		errs = append(errs, p.db.Close())
	}
	if p.process != nil {
		errs = append(errs, p.process.Close())
	}
	if p.folder != nil {
		errs = append(errs, p.folder.Close())
	}
	return errors.Join(errs...)
}

// Sandbox is the simulated AWS.
func (p *Plane) Sandbox() *sandbox.Sandbox { return p.sandbox }
