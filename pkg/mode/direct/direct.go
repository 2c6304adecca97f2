package direct

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/accounts/responsestore"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/asset/unused"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/aws/macro"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/wiring"
	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/inprocess"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/providers/custom"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/rollout/alarms"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/carried"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Options configure a Plane.
type Options struct {
	// Config has the caller's credentials and region.
	Config aws.Config
	// Bucket has the settings that select the state bucket.
	Bucket statebucket.Choice
	// Dir is a local directory in which each Slipway process keeps a lock file. The files let a process tell immediately whether another
	// process on this machine is alive.
	Dir string
	// ControlPlane is the name of a control plane. If that control plane is installed, its KMS key encrypts secrets. "" means the default
	// name.
	ControlPlane string
	// ControlPlaneRegion is the region of the control plane given in ControlPlane. If it is empty, Config.Region is used.
	ControlPlaneRegion string
	// Roles maps account IDs to the ARNs of the roles to deploy with. An entry overrides Role for that account.
	Roles map[string]string
	// Profiles maps account IDs to the names of the AWS profiles to deploy with. An entry overrides Role for that account. An entry for the
	// caller's own account is ignored.
	Profiles map[string]string
	// LoadProfile loads a profile that Profiles names.
	LoadProfile func(ctx context.Context, name string) (aws.Config, error)
	// Role is the ARN of the role that deploys the stacks' resources. "" means the caller's own credentials. Requests to the state bucket
	// always use the caller's credentials.
	Role   string
	Logger *slog.Logger
	// CDKStorage publishes assets to the storage of the CDK's bootstrap stack, even if Slipway's own storage is configured in the state
	// bucket.
	CDKStorage bool
	// ImageBuilder is the command that builds container images, such as docker.
	ImageBuilder string
	// Carrier starts the background process that continues a run after the command has exited (a detached run). If it is nil, runs can't be
	// detached.
	Carrier inprocess.Carrier
	// VerifyLater lets Open return before STS has confirmed the account, if the account ID is known from the credentials or a cache. The
	// Ready method and every access to the state bucket then wait for the STS call, and return an error if that call fails.
	VerifyLater bool
	// ReadOnly keeps the writes to the state bucket in memory, and creates no key. The Plane then only computes transient plans.
	// It only tries to upload a template that has macros and is too large for a request to CloudFormation.
	ReadOnly bool
	// WrapProvider, when set, decorates every provider. Tests inject faults with it.
	WrapProvider func(provider.Provider) provider.Provider
}

// Plane implements the --direct mode, which runs deploys on this machine. It is safe for concurrent use.
type Plane struct {
	*inprocess.Plane

	opts     Options
	cfg      aws.Config
	accounts *accounts.Accounts
	plane    string
	// planeRegion is the region in which to look for the control plane.
	planeRegion string
	bucket      *statebucket.Store
	heartbeat   *heartbeater
	// spares is nil if the HTTP client comes from the caller.
	spares *connections.Spares
	// writeBehind wraps the state bucket. It writes the objects of this process's runs in the background, so that a run need not wait for S3.
	writeBehind *behind.Store
	// transient holds the run ID of the last plan that was kept only in memory, and not written to the state bucket.
	transient atomic.Value
	// commit holds the function that stores a deploy's buffered writes. It is set only during a deploy that is expected to change nothing.
	commit atomic.Pointer[func(context.Context)]
	// retired is true once successor has closed the Plane.
	retired atomic.Bool
	// activity has the progress of builds and uploads.
	activity activity.Board
}

var _ plane.Plane = (*Plane)(nil)

// followEvery is the polling interval for a run that another process executes. Each poll costs one request.
const followEvery = 500 * time.Millisecond

// Open finds the account of the credentials, and starts to look for the state bucket in the background. The first use of the bucket waits
// for the result.
func Open(ctx context.Context, opts Options) (*Plane, error) {
	opts.Config = connections.Configure(opts.Config)
	return open(ctx, opts, newNetwork(opts.Config.HTTPClient, clock.Real{}))
}

func open(ctx context.Context, opts Options, network *network) (*Plane, error) {
	cfg := opts.Config
	logger := opts.Logger
	if logger == nil {
		logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Region == "" {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "region_missing", Summary: "no region is known", Detail: "neither the command line nor the AWS configuration names one",
			Next: "Give --region, or set AWS_REGION.",
		}}
	}
	clk := clock.Real{}
	heartbeat := &heartbeater{clock: clk, logger: logger, network: network}
	forBucket := opts
	forBucket.Config = heartbeat.guardWrites(cfg)
	spares := connections.SparesOf(cfg.HTTPClient)
	caller := &identity{spares: spares}
	account, bucket, err := caller.findBucket(ctx, forBucket)
	if err != nil {
		return nil, err
	}
	process, err := inprocess.OpenProcess(filepath.Join(opts.Dir, "processes"), "@"+hostname())
	if err != nil {
		return nil, err
	}
	heartbeat.process = process
	process.KeepsFiles = opts.ReadOnly // The next process that can write needs them to delete the heartbeats.
	p := &Plane{cfg: cfg, plane: opts.ControlPlane, planeRegion: cmp.Or(opts.ControlPlaneRegion, cfg.Region), bucket: bucket, heartbeat: heartbeat, spares: spares}
	var urls macro.Templates = templates{plane: p}
	if opts.ReadOnly {
		p.bucket = p.withWritesInMemory(ctx, bucket)
		urls = storedTemplates{templates: templates{plane: p}, bucket: bucket}
	}
	heartbeat.objects = p.bucket
	clients := &accounts.Accounts{Base: p.heartbeat.guard(cfg), Own: account, Clock: clk, Direct: true}
	p.opts = opts
	p.accounts = clients
	engine := p.engine(account, opts.Bucket.Prefix, clk, logger)
	engine.CallerARN = func(ctx context.Context) string { return caller.await(ctx, bucket) }
	responses := responsestore.Store{Config: cfg, StateBucket: p.responses}
	engine.Providers = wrapProviders(clients.Providers(clk, responses), opts.WrapProvider)
	engine.CustomCleaner = &custom.Provider{Responses: responses}
	storage := accounts.NewAssetStorage(clients, !opts.CDKStorage)
	storage.Notes = filepath.Join(opts.Dir, "uploads")
	engine.AssetTargets = storage
	engine.RegisterBucket = (&accounts.Registrar{Storage: storage, StateBucket: func(ctx context.Context) (statebucket.Found, error) {
		return p.bucket.Found(ctx)
	}}).Register
	engine.AssetPublished = func(ctx context.Context, a assembly.Asset, env asset.Env) (bool, error) {
		return image.Published(ctx, storage, clients.Registry(), a, env)
	}
	engine.Assets = &asset.Publisher{
		Commands: true,
		Create: func(ctx context.Context, at asset.Location, body io.ReadSeeker, size int64) (bool, error) {
			if p.commit.Load() != nil {
				// This deploy is expected to change nothing, so the asset is probably in S3 already. Returning an error makes the publisher
				// check whether the asset exists before it uploads anything.
				return false, errors.ErrUnsupported
			}
			return storage.Create(ctx, at, body, size)
		},
		Bucket: asset.AtMost(asset.Uploads, storage), Images: &image.Publisher{Registry: clients.Registry(), Source: &image.Builder{Command: opts.ImageBuilder}},
	}
	clients.Connect(engine, urls, clk, "")
	if opts.ReadOnly {
		engine.Macros = &readOnlyMacros{Macros: engine.Macros}
	}
	engine.Lookups.Responses = responses
	p.Plane = p.inProcess(engine)
	p.Account, p.Region, p.Carrier, p.OwnStorage = account, cfg.Region, p.withFlushBeforeDetach(opts.Carrier), !opts.CDKStorage
	p.RolloutDir = filepath.Join(opts.Dir, "rollouts")
	p.Accounts = clients.Config
	p.CloudWatch = func(as acting.Acting) spec.AlarmReader { return alarms.Reader(clients.Config, as) }
	p.useCredentials(opts)
	if err := p.Start(); err != nil {
		return nil, errors.Join(err, process.Close())
	}
	return p, nil
}

// engine creates an engine that stores its data in the state bucket. The caller adds the providers and the other AWS clients.
func (p *Plane) engine(account, prefix string, clk clock.Clock, logger *slog.Logger) *run.Engine {
	memory := &carried.Memory{}
	var bucket objectstore.Store = &versionedBucket{Store: p.bucket, cfg: p.heartbeat.guardWrites(p.cfg)}
	var sealer secret.Sealer = &secret.Chosen{Choose: p.sealer}
	if p.opts.ReadOnly {
		bucket = p.bucket // Old versions are deleted with a client of their own.
		sealer = newReadOnlySealer(sealer)
	}
	p.writeBehind = behind.New(bucket, clk, wiring.WriteKind)
	p.writeBehind.Lost = func(run string) {
		if stopped := p.writeBehind.Failure(""); stopped != nil {
			p.heartbeat.giveUp(stopped)
		}
		memory.Lost(run)
	}
	return wiring.New(wiring.Config{
		Mode:    wiring.Direct{Runs: memory, Background: p.writeBehind.Do},
		Objects: p.writeBehind,
		Log:     &objects.Store{Objects: p.writeBehind, Behind: p.writeBehind, Clock: clk},
		Sealer:  sealer,
		Clock:   clk,
		Logger:  logger,
		Account: account,
		Prefix:  prefix,
	})
}

// inProcess returns the runner that executes the engine's commands, such as deploys, in this process instead of in Step Functions and
// Lambda.
func (p *Plane) inProcess(engine *run.Engine) *inprocess.Plane {
	records := &executions{objects: p.writeBehind}
	return &inprocess.Plane{
		Engine: engine, Holder: p.heartbeat, Fresh: p.heartbeat.Fresh, Announce: p.heartbeat.Begin, Glances: true, Clock: engine.Clock, Logger: engine.Logger, Poll: followEvery,
		Executions: heartbeatExecutions{executions: records, heartbeat: p.heartbeat}, Transient: p.holdTransient,
		Invoking: func(ctx context.Context, _ string) context.Context { return activity.With(ctx, &p.activity) },
	}
}

// withFlushBeforeDetach wraps the function that hands a run, such as a deploy, over to a background process. Before the handover, the
// wrapper sends the run's buffered writes to the state bucket, because the background process reads the run from there.
func (p *Plane) withFlushBeforeDetach(carrier inprocess.Carrier) inprocess.Carrier {
	if carrier == nil {
		return nil
	}
	return func(ctx context.Context, runID string) (<-chan struct{}, error) {
		if err := p.writeBehind.Leave(ctx, runID); err != nil {
			return nil, fmt.Errorf("recording run %s: %w", runID, err)
		}
		return carrier(ctx, runID)
	}
}

var notHostChar = regexp.MustCompile(`[^A-Za-z0-9-]+`)

func hostname() string {
	name, err := os.Hostname()
	if err != nil || name == "" {
		return "unknown"
	}
	name = notHostChar.ReplaceAllString(name, "-")
	return name[:min(len(name), 60)]
}

// Capabilities implements plane.Plane.
func (p *Plane) Capabilities() plane.Capabilities {
	c := p.Plane.Capabilities()
	c.Ready = p.Ready
	c.FollowEvery = followEvery
	c.Remembers = true
	c.Activity = &p.activity
	c.Published = p.configuredAssetStorage
	c.StateBuckets = p.stateBuckets
	c.WarmUp = p.warmUp
	c.KeyNeeds = p.keyNeeds
	c.FunctionLogs = p.functionLogs
	c.Successor = p.successor
	c.Explain = p.heartbeat.explain
	if p.opts.ReadOnly { // A recovery would change resources, and its results would be lost.
		c.Recover = nil
	}
	watchRecoveries := c.WatchDelays
	c.WatchDelays = func(notice func(diag.Text)) {
		watchRecoveries(notice)
		p.heartbeat.network.notice.Store(&notice)
	}
	return c
}

// configuredAssetStorage returns the asset storage that is configured in the state bucket for the Plane's region, if any.
func (p *Plane) configuredAssetStorage(ctx context.Context) ([]unused.Storage, error) {
	own, err := assetstore.Read(ctx, p.bucket, p.Region)
	if err != nil || own == (assetstore.Storage{}) {
		return nil, err
	}
	return p.accounts.Published(p.Region, own), nil
}

// stateBuckets returns the state buckets that use the storage of configuredAssetStorage.
func (p *Plane) stateBuckets(ctx context.Context) ([]unused.StateBucket, error) {
	name, err := p.bucketName(ctx)
	if err != nil {
		return nil, err
	}
	own, err := assetstore.Read(ctx, p.bucket, p.Region)
	if err != nil || own == (assetstore.Storage{}) {
		return []unused.StateBucket{{Name: name, Account: p.Account, Own: true}}, err
	}
	in := asset.Target{Account: p.Account, Region: p.Region, Bucket: own.Bucket}
	return accounts.NewAssetStorage(p.accounts, p.OwnStorage).StateBuckets(ctx, in, name)
}

// bucketName waits until the state bucket is found, and returns its name.
func (p *Plane) bucketName(ctx context.Context) (string, error) {
	found, err := p.bucket.Found(ctx)
	return found.Name, err
}

// Ready waits until the state bucket is found, and returns the warnings about it.
func (p *Plane) Ready(ctx context.Context) (diag.Diagnostics, error) {
	found, err := p.bucket.Found(ctx)
	return found.Warnings, err
}

// Wait implements plane.Plane. It returns once the run's result is stored in the state bucket. If the run only computes a plan, Wait does
// not wait for the pending writes, because nothing depends on them.
func (p *Plane) Wait(ctx context.Context, runID string) (runlog.Header, error) {
	h, err := p.Plane.Wait(ctx, runID)
	if err != nil {
		return h, err
	}
	if h.Command == runlog.CommandPlan {
		p.writeBehind.Apart(runID)
		return h, nil
	}
	p.commitBatch(ctx)
	if err := p.writeBehind.Flush(ctx); err != nil {
		return h, fmt.Errorf("recording the end of run %s: %w", runID, err)
	}
	if !p.heartbeat.Fresh() {
		return h, fmt.Errorf("releasing the locks of run %s: %w", runID, ErrSilent)
	}
	return p.withLateWarnings(ctx, h)
}

// Close stops executing runs, and stores the pending writes. The next process that finds an unfinished run recovers it.
func (p *Plane) Close() error {
	if p.retired.Load() {
		return nil
	}
	ctx := context.Background()
	stopped := p.Plane.Close()
	p.writeBehind.DropHeld()
	err := errors.Join(stopped, p.writeBehind.FlushAll(ctx), p.heartbeat.Close(ctx), p.writeBehind.Wait(ctx))
	if _, lapsed := p.heartbeat.lapsed(); lapsed {
		return nil // Wait has reported every loss that matters. The next process writes or removes the rest.
	}
	return err
}

// heartbeatExecutions wraps the store of state machine executions. It sends this process's first heartbeat before it stores a new
// execution. Otherwise, other processes would find an execution whose owner has no heartbeat, and would consider that owner dead.
type heartbeatExecutions struct {
	*executions
	heartbeat *heartbeater
}

// Create implements asl.Store.
func (r heartbeatExecutions) Create(ctx context.Context, e asl.Execution, first []asl.Event) (asl.Execution, bool, error) {
	if err := r.heartbeat.Begin(ctx); err != nil {
		return asl.Execution{}, false, err
	}
	return r.executions.Create(ctx, e, first)
}

// wrapProviders decorates the providers of a registry.
func wrapProviders(r *provider.Registry, wrap func(provider.Provider) provider.Provider) *provider.Registry {
	if wrap == nil {
		return r
	}
	r.Custom, r.CloudControl = wrap(r.Custom), wrap(r.CloudControl)
	r.CloudFormation = wrap(r.CloudFormation)
	for name, p := range r.Direct {
		r.Direct[name] = wrap(p)
	}
	return r
}

// templates stores templates in the state bucket and provides their URLs to CloudFormation. It is used for templates that are too large to
// send inline.
type templates struct{ plane *Plane }

var _ macro.Templates = templates{}

// URL implements macro.Templates.
func (t templates) URL(ctx context.Context, key string) (string, error) {
	if err := t.plane.writeBehind.Flush(ctx); err != nil {
		return "", fmt.Errorf("writing %s: %w", key, err)
	}
	found, err := t.plane.bucket.Found(ctx)
	if err != nil {
		return "", err
	}
	return macro.Bucket{Client: s3store.NewClient(t.plane.cfg, found.Region), Name: found.Name}.URL(ctx, key)
}

// responses gives access to the objects in the state bucket to which custom resource handlers upload their responses.
func (p *Plane) responses(ctx context.Context) (*custom.Bucket, error) {
	found, err := p.bucket.Found(ctx)
	if err != nil {
		return nil, err
	}
	return &custom.Bucket{Client: s3store.NewClient(p.cfg, found.Region), Name: found.Name, Owner: found.Owner}, nil
}
