package direct

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/inprocess"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// chain is a flag that prints each request with the number of the round trip in which it began. The output shows which requests are
// sequential.
var chain = flag.Bool("chain", false, "print the calls of TestSequentialRoundTrips")

// trip is the simulated latency of one request to the state bucket. The tests use it to count sequential requests: a command that takes 300
// ms has made three round trips, one after another.
const trip = 100 * time.Millisecond

// instant is a provider without latency.
type instant struct{ provider.Provider }

func (instant) Create(_ context.Context, req provider.Request) (provider.Progress, error) {
	return provider.Progress{Done: true, PhysicalID: req.LogicalID}, nil
}

func (instant) Delete(_ context.Context, req provider.Request) (provider.Progress, error) {
	return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
}

// noFacts is a fake for the lookups that a template can need, such as a region's Availability Zones. Every lookup fails.
type noFacts struct{}

func (noFacts) Zones(context.Context, string, string) ([]string, error) {
	return nil, errors.New("nobody should ask for zones")
}

func (noFacts) SSMParameter(context.Context, string, string, string) (string, error) {
	return "", errors.New("nobody should ask for parameters")
}

// planeWithLatency returns a Plane whose state bucket has a simulated latency for each request.
func planeWithLatency(t *testing.T) *Plane {
	t.Helper()
	return countingPlaneWithLatency(t, new(atomic.Int32), shortKeysFirst)
}

// responseOrder ranks the responses to concurrent requests by their keys.
type responseOrder func(key string) int

func shortKeysFirst(key string) int { return len(key) }

// countingPlaneWithLatency is like planeWithLatency, but also counts the requests to the state bucket.
func countingPlaneWithLatency(t *testing.T, requests *atomic.Int32, rank responseOrder, deniedWrites ...string) *Plane {
	t.Helper()
	process, err := inprocess.OpenProcess(t.TempDir(), "@here")
	if err != nil {
		t.Fatal(err)
	}
	stands := &memory.Objects{Now: time.Now}
	opened := time.Now()
	far := intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		began := time.Since(opened)
		requests.Add(1)
		// Concurrent requests would end at the same instant, and the Go scheduler would choose their order. That order decides whether an
		// unused prefetch is cached or cancelled and repeated. A few nanoseconds that depend on the key make it the same in every run.
		time.Sleep(trip + time.Duration(rank(c.Of)))
		if *chain {
			fmt.Printf("%6.2f %-6s %s\n", float64(began)/float64(trip), c.Name, c.Of)
		}
		if c.Writes && slices.ContainsFunc(deniedWrites, func(prefix string) bool { return strings.HasPrefix(c.Of, prefix) }) {
			return errors.New("access denied")
		}
		return do(stands)
	})
	logger, clk := slog.New(slog.DiscardHandler), clock.Real{}
	p := &Plane{bucket: statebucket.NewStore(t.Context(), func(context.Context) (objectstore.Store, statebucket.Found, error) {
		return far, statebucket.Found{Name: "far"}, nil
	})}
	p.heartbeat = &heartbeater{process: process, objects: p.bucket, network: newNetwork(nil, clk), clock: clk, logger: logger}
	engine := p.engine("", "", clk, logger)
	engine.Providers = &provider.Registry{Direct: map[string]provider.Provider{"AWS::SQS::Queue": instant{}}}
	engine.Facts = noFacts{}
	p.Plane = p.inProcess(engine)
	p.Account, p.Region = "111111111111", "eu-west-1"
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	return p
}

// TestSequentialRoundTrips checks an upper limit on the number of sequential requests for each command and its plan. Any additional sequential
// request would slow down every deploy.
func TestSequentialRoundTrips(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := planeWithLatency(t)
		stacks := []*assembly.Stack{{ID: "App", Name: "App", Template: []byte(`{"Resources":{
			"Dead":{"Type":"AWS::SQS::Queue"},
			"Queue":{"Type":"AWS::SQS::Queue","DependsOn":"Dead"}}}`)}}
		count := func(name string, most int, sub run.Submission) string {
			began := time.Now()
			sub.Caller = "me"
			id, err := p.Submit(t.Context(), &assembly.Assembly{}, stacks, sub)
			if err != nil {
				t.Fatal(err)
			}
			h, err := p.Wait(t.Context(), id)
			if err != nil || h.Result != runlog.ResultSucceeded {
				t.Fatalf("%s: got result %s with %+v, %+v and error %v, want success", name, h.Result, h.Failure, h.Diagnostics, err)
			}
			trips := int(time.Since(began) / trip)
			if trips > most {
				t.Errorf("%s makes %d round trips in a row, %d at most", name, trips, most)
			}
			if *chain {
				fmt.Printf("=== %s: %d round trips in a row\n", name, trips)
			}
			return id
		}
		for _, c := range []struct {
			name       string
			command    runlog.Command
			plan, most int
		}{
			{"a deploy in two waves", runlog.CommandDeploy, 1, 19},
			{"a deploy without changes", runlog.CommandDeploy, 1, 4},
			{"a destroy in two waves", runlog.CommandDestroy, 2, 21},
		} {
			plan := count("the plan of "+c.name, c.plan, run.Submission{Command: runlog.CommandPlan, Of: c.command})
			count(c.name, c.most, run.Submission{Command: c.command, PlanRun: plan})
			time.Sleep(time.Minute) // let the caches expire
		}
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
}
