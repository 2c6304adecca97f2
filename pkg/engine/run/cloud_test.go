package run_test

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/scripted"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// cloud is the scripted cloud with a list of its calls, and with the routes of a provider registry.
type cloud struct {
	*scripted.Cloud
	clk clock.Clock
	// live is Cloud.Live.
	live map[string]thing

	mu      sync.Mutex
	calls   []call
	scripts map[string]script

	// around wraps every create, update and delete. It calls do to make the change.
	around func(ctx context.Context, verb string, req provider.Request, do try) (provider.Progress, error)
	// unread returns the error of a read, or nil if the resource can be read.
	unread func(ctx context.Context, req provider.Request) *provider.Error
	// unstable is what a read says of every resource, and reported are attributes that it returns beside the usual ones.
	unstable bool
	reported map[string]any
	// lacks is a property that nobody can set.
	lacks string
	// lastResort serves provider.RouteCloudFormation. It may be nil.
	lastResort provider.Provider
	// routes are those that a provider was asked for with, by type.
	routes map[string]provider.Route
}

// thing is a live resource.
type thing = scripted.Resource

// call is one call of the engine.
type call struct {
	step, physicalID, token string
	// snapshot is the final snapshot that a deletion was asked for.
	snapshot             string
	attempt              int
	properties, previous map[string]any
	wasSent              provider.WasSent
	guards               provider.Guards
}

// try makes a call.
type try = func() (provider.Progress, error)

// script has the fields of scripted.Script, which describes them.
type script struct {
	takes   time.Duration
	fails   func(attempt int) *provider.Error
	remnant bool
	leaves  map[string]any
	id      string
	silent  func(n int) bool
	skip    string
	before  func()
}

func newCloud(clk clock.Clock) *cloud {
	c := &cloud{
		// What a test names Bad can't be created, unless the test says otherwise.
		scripts: map[string]script{"create Bad": {fails: fails(provider.KindInvalid)}},
		clk:     clk,
		around: func(_ context.Context, _ string, _ provider.Request, do try) (provider.Progress, error) {
			return do()
		},
		unread: func(context.Context, provider.Request) *provider.Error { return nil }, routes: map[string]provider.Route{},
	}
	c.Cloud = scripted.New(func() time.Time { return c.clk.Now() })
	c.ScriptOf = c.scriptOf
	c.OnCall = c.note
	c.live = c.Live
	return c
}

// For implements run.Providers.
func (c *cloud) For(typeName string, recorded provider.Route, properties []string) (provider.Provider, provider.Route, error) {
	c.mu.Lock()
	c.routes[typeName] = recorded
	c.mu.Unlock()
	if recorded == provider.RouteCloudFormation || typeName == meshType {
		return (&provider.Registry{CloudFormation: c.lastResort}).For(typeName, recorded, properties)
	}
	if slices.Contains(properties, c.lacks) {
		return nil, "", diag.Diagnostic{Severity: diag.Error, Summary: "nobody can set " + c.lacks + " of " + typeName}
	}
	if recorded != "" && recorded != provider.RouteHandOver {
		return c, recorded, nil
	}
	return c, provider.RouteSDK, nil
}

func (c *cloud) script(step string, s script) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.scripts[step] = s
}

// fails refuses for a reason of its own: it can't come from anything that was written a moment ago.
func fails(kind provider.Kind) func(int) *provider.Error {
	return func(int) *provider.Error {
		return &provider.Error{Kind: kind, Code: "Test" + string(kind), Message: "refused by the test: this is not supported"}
	}
}

// failsFirst makes the first call fail, and no other.
func failsFirst() func(int) *provider.Error {
	n := 0
	return func(attempt int) *provider.Error {
		if n++; n == 1 {
			return fails(provider.KindAccessDenied)(attempt)
		}
		return nil
	}
}

// failsUntil makes the attempts before n fail.
func failsUntil(n int, kind provider.Kind) func(int) *provider.Error {
	return func(attempt int) *provider.Error {
		if attempt < n {
			return fails(kind)(attempt)
		}
		return nil
	}
}

func (c *cloud) scriptOf(step string) scripted.Script {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.scripts[step]
	return scripted.Script{Takes: s.takes, Fails: s.fails, Remnant: s.remnant, Leaves: s.leaves, ID: s.id, Silent: s.silent, Skip: s.skip, Before: s.before}
}

func (c *cloud) note(step string, req provider.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls = append(c.calls, call{
		step: step, physicalID: req.PhysicalID, token: req.Token, attempt: req.Attempt,
		properties: req.Properties, previous: req.Previous, snapshot: req.FinalSnapshot, wasSent: req.WasSent, guards: req.Guards,
	})
}

func (c *cloud) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return c.around(ctx, "create", req, func() (provider.Progress, error) { return c.Cloud.Create(ctx, req) })
}

func (c *cloud) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return c.around(ctx, "update", req, func() (provider.Progress, error) { return c.Cloud.Update(ctx, req) })
}

func (c *cloud) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return c.around(ctx, "delete", req, func() (provider.Progress, error) { return c.Cloud.Delete(ctx, req) })
}

func (c *cloud) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	if err := c.unread(ctx, req); err != nil {
		return provider.Snapshot{}, err
	}
	live, err := c.Cloud.Read(ctx, req)
	if err != nil {
		return live, err
	}
	maps.Copy(live.Attributes, c.reported)
	live.Unstable = c.unstable
	return live, nil
}

// steps lists the calls of a kind, in order: "create", or "create Queue".
func (c *cloud) steps(prefix string) []call {
	c.mu.Lock()
	defer c.mu.Unlock()
	var out []call
	for _, call := range c.calls {
		if call.step == prefix || strings.HasPrefix(call.step, prefix+" ") {
			out = append(out, call)
		}
	}
	return out
}

// effects counts the calls of every step by token: a repeated token has no effect of its own.
func (c *cloud) effects() map[string]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	tokens := map[string]map[string]bool{}
	for _, call := range c.calls {
		if strings.HasPrefix(call.step, "poll ") {
			continue
		}
		if tokens[call.step] == nil {
			tokens[call.step] = map[string]bool{}
		}
		tokens[call.step][call.token] = true
	}
	out := map[string]int{}
	for step, set := range tokens {
		out[step] = len(set)
	}
	return out
}

// exists lists the physical ids of what is live.
func (c *cloud) exists() []string { return c.IDs() }

func (c *cloud) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls = nil
}

var _ provider.Provider = (*cloud)(nil)
