package sim

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// environment is an account and a region. Each environment has its own fake cloud and its own copy of the app.
type environment struct{ account, region string }

func environmentOf(ref addrs.StackRef) environment { return environment{ref.Account, ref.Region} }

var (
	// home is the account and region that contain the state bucket and the control plane (the service that runs the deploys).
	home = environment{account, region}
	// second is the additional account of a simulation that deploys to more than one. It is the only account in which the simulation lets
	// Slipway 0.2.0 write state.
	second = environment{"222222222222", region}
	// thirds lists the accounts and regions from which a simulation picks one, if it deploys to a third besides home and second.
	thirds = []environment{{"333333333333", region}, {"333333333333", region}, {account, "us-east-1"}, {second.account, "us-east-1"}}
)

// qualify prefixes a name with the environment. Names in the home environment get no prefix, because most simulations have only that
// environment.
func (e environment) qualify(name string) string {
	if e == home {
		return name
	}
	return e.account[:3] + ":" + e.region + ":" + name
}

// ref returns the stack's account, region and name.
func (s *stack) ref() addrs.StackRef {
	return addrs.StackRef{Account: s.env.account, Region: s.env.region, Name: s.name}
}

// id returns a name for the stack that is unique across the simulated accounts and regions. Stacks in different ones may share s.name.
func (s *stack) id() string { return s.env.qualify(s.name) }

// addEnvironments copies the app to one or two more accounts or regions. It does so in a third of the simulations. The copies start with
// identical templates and then change independently. In half of those simulations, Slipway 0.2.0 makes the first deploy to the second
// account.
func (w *world) addEnvironments(rng *rand.Rand) {
	if rng.IntN(3) > 0 {
		return
	}
	w.s.met[SeveralAccounts] = true
	more := []environment{second}
	if rng.IntN(3) == 0 {
		more = append(more, thirds[rng.IntN(len(thirds))])
	}
	w.legacy = rng.IntN(2) == 0
	// Shrink the app, so that simulating several environments costs about as much as simulating one.
	app := w.stacks[:min(len(w.stacks), 2)]
	w.stacks = slices.Clone(app)
	for _, s := range w.all() {
		s.shorten(2 + rng.IntN(2))
	}
	for _, env := range more {
		w.environments = append(w.environments, env)
		w.clouds[env] = newCloud(w, env)
		w.clouds[env].slow, w.clouds[env].strict = w.clouds[home].slow, w.clouds[home].strict
		for _, s := range app {
			w.stacks = append(w.stacks, s.copyTo(env))
		}
	}
}

// shorten keeps only the stack's first n resources. The Fn::ImportValue references of the removed resources move to the last remaining one.
func (s *stack) shorten(n int) {
	n = min(n, len(s.resources))
	last := s.resources[n-1]
	for _, r := range s.resources[n:] {
		last.imports = append(last.imports, r.imports...)
	}
	s.resources = s.resources[:n]
}

// copyTo returns the same stack, with its nested stacks, in another environment.
func (s *stack) copyTo(env environment) *stack {
	c := &stack{name: s.name, env: env, dependsOn: s.dependsOn, serial: s.serial, everRetained: map[string]bool{}}
	for _, r := range s.resources {
		copied := *r
		copied.refs = slices.Clone(r.refs)
		c.resources = append(c.resources, &copied)
	}
	if s.child != nil {
		c.child = s.child.copyTo(env)
		c.child.outer = c
	}
	return c
}

// stacksIn returns the stacks of a list that are in one environment.
func stacksIn(env environment, stacks []*stack) []*stack {
	return slices.DeleteFunc(slices.Clone(stacks), func(s *stack) bool { return s.env != env })
}

// selectEnvironments chooses the stacks that a user's command applies to. It also decides whether each environment gets a separate
// deployment.
func (w *world) selectEnvironments() (stacks []*stack, separately bool) {
	if len(w.environments) == 1 {
		return w.stacks, false
	}
	if w.oldRelease {
		return stacksIn(second, w.stacks), false
	}
	switch n := w.rng.IntN(5); {
	case n < 2:
		return w.stacks, n == 0
	case n == 2 && w.legacy:
		return stacksIn(second, w.stacks), false
	}
	return stacksIn(w.environments[w.rng.IntN(len(w.environments))], w.stacks), false
}

// submitSeparately submits a separate deployment for each environment of a command, so that the deployments overlap. It returns the run ID
// of the last deployment.
func (w *world) submitSeparately(o order) (runID string) {
	all := o.stacks
	for _, i := range w.rng.Perm(len(w.environments)) {
		if o.stacks = stacksIn(w.environments[i], all); len(o.stacks) > 0 {
			w.restartCLI()
			runID = w.submit(o)
			w.pause(time.Duration(w.rng.IntN(1500)) * time.Millisecond)
		}
	}
	return runID
}

// bucketAccount returns the ID of the state bucket's account, for configuring a new engine. It returns "" while the simulation acts as
// release 0.2.0. That release did not know the ID, so it stored every stack under object keys without an account prefix.
func (w *world) bucketAccount() string {
	if w.oldRelease {
		return ""
	}
	return account
}

// upgrade replaces release 0.2.0 with the current engine. The old release's interrupted runs and delayed calls survive the upgrade. Some
// simulations also remove the account ID from each sidecar (the metadata file next to a stack's state), as if an even earlier release had
// written it.
func (w *world) upgrade() {
	w.quiesce()
	w.oldRelease = false
	w.s.note("somebody", "upgrade", "")
	if w.rng.IntN(4) > 0 {
		return
	}
	ctx := context.Background()
	for _, s := range stacksIn(second, w.all()) {
		// Skip a locked stack. Its run may still save the sidecar with a conditional write, and a change here would make that write fail.
		if _, err := w.states.ReadLock(ctx, state.OutermostStack(s.name), region); err == nil {
			continue
		}
		sidecar, etag, err := w.states.LoadSidecar(ctx, s.name, region)
		if err != nil || sidecar.Next.RunID == "" && len(sidecar.Cleanup) == 0 {
			// Keep the account ID in this stack's metadata file (the sidecar). If the ID is missing, the engine takes the account from a
			// run that the file mentions, but this file mentions no run.
			continue
		}
		sidecar.Next.Account = ""
		if _, err := w.states.SaveSidecar(ctx, sidecar, etag); err != nil {
			panic(err) // the in-memory store never fails
		}
	}
}
