package sim

import (
	"github.com/slipway-cdk/slipway/internal/testsupport/functionroles"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/wiring"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// engine builds the engine for p, which is a function invocation or a CLI process. It uses the production constructor. Every outgoing call
// of the engine is attributed to p, and blocks until the simulation's scheduler lets it proceed.
func (pl *executionHost) engine(p *process) *run.Engine {
	w := pl.w
	// The roles wrapper fails the simulation if a Lambda function makes a call that its IAM role would not allow. In a CLI process, it only
	// rejects S3 keys that Slipway does not define.
	roles := functionroles.Guard{Errorf: w.denied}
	c := wiring.Config{
		Objects:    roles.Objects(w.objectsOf(p)),
		Log:        w.logOf(p),
		Sealer:     sealer{p},
		Clock:      p,
		Logger:     w.logger(),
		Account:    w.bucketAccount(),
		Executions: livenessChecker{p, w},
		Holder:     pl.p.name,
	}
	switch {
	case pl.writeBehind != nil:
		c.Mode = wiring.Direct{Runs: pl.logCache, Background: func(do func()) { pl.inBackground(p, do) }}
		c.Objects = p.yieldingObjects(w.access.requestedBy(p, pl.writeBehind.For(c.Objects)))
		c.Log = p.yieldingLog(pl.log, w.access)
	case pl.local:
		c.Mode = wiring.Local{Runs: pl.logCache, RealTime: p, Instant: hashed(w.seed, "instant")%4 == 0}
	default:
		c.Mode = wiring.ControlPlane{ARN: runMachine, Machine: stepFunctions{pl, p}, Limit: w.queue.limit, Uploads: w.uploadsOf(p)}
		c.Holder = p.function + "/" + p.name
		c.Log = roles.RunLog(c.Log)
		c.Sealer = roles.Vault(&secret.Vault{Sealer: c.Sealer}).Sealer
	}
	e := wiring.New(c)
	e.Vault.Objects = stableVaultKeys{e.Vault.Objects, &w.secrets}
	w.connectCloud(e, p)
	pl.shareMemory(e, p)

	// Give the engine low limits, so that even the simulation's small stacks reach the code that handles large ones.
	e.History = w.history
	e.Unsaved = []int{0, 2, 100}[hashed(w.seed, "unsaved")%3]
	e.NewInstance = w.newInstance
	return e
}

// connectCloud makes an engine deploy to the simulated accounts.
func (w *world) connectCloud(e *run.Engine, p *process) {
	e.Providers = w.providers(p)
	e.Assets = assets{p, w}
	e.Facts = noFacts{}
	e.Secrets = secretsManager{p}
}

// shareMemory connects an engine to the in-memory caches of its process. A Lambda invocation runs in one of two warm execution
// environments, which keep their caches, or starts cold and gets no shared cache.
func (pl *executionHost) shareMemory(e *run.Engine, p *process) {
	if pl.local {
		e.Work = &pl.work
		e.Memory = &pl.schedulerCaches[0]
		e.States.Searches = &pl.searchCaches[0]
	} else if warm := hashed(pl.w.seed, p.name, "warm") % 3; warm < 2 {
		e.Memory = &pl.schedulerCaches[warm]
		e.States.Searches = &pl.searchCaches[warm]
	}
}

// denied fails the simulation. It is called when a Lambda function makes a call that its role does not allow.
func (w *world) denied(why string, args ...any) {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	w.violate("a function's role allows its calls", why, args...)
}
