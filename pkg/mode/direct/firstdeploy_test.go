package direct

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// createTrips is how many round trips a create of crowded takes.
const createTrips = 8

// crowded is a slow provider. It notes how many creates have run at once.
type crowded struct {
	instant
	mu        sync.Mutex
	now, most int
}

func (c *crowded) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	c.enter(1)
	defer c.enter(-1)
	time.Sleep(createTrips * trip)
	return c.instant.Create(ctx, req)
}

func (c *crowded) enter(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now += n
	c.most = max(c.most, c.now)
}

// deployFirst plans and deploys a new stack, and returns the round trips in a row.
func deployFirst(t *testing.T, p *Plane, template string, options request.Options) int {
	t.Helper()
	stacks := []*assembly.Stack{{ID: "App", Name: "App", Template: []byte(template)}}
	began := time.Now()
	planRun := ""
	for _, sub := range []run.Submission{{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Transient: true}, {Command: runlog.CommandDeploy}} {
		sub.Caller = "me"
		sub.PlanRun = planRun
		sub.Options = options
		id, err := p.Submit(t.Context(), &assembly.Assembly{}, stacks, sub)
		if err != nil {
			t.Fatal(err)
		}
		h, err := p.Wait(t.Context(), id)
		if err != nil {
			t.Fatal(err)
		}
		if err := failureOf(h); err != nil {
			t.Fatal(err)
		}
		planRun = id
	}

	trips := int(time.Since(began) / trip)
	if err := p.Close(); err != nil {
		t.Error(err)
	}
	return trips
}

func TestAWaveIsWiderOnlyIfNoServiceGetsMoreAtOnce(t *testing.T) {
	const queue, topic = "AWS::SQS::Queue", "AWS::SNS::Topic"
	for name, c := range map[string]struct {
		types        []string
		cloudControl bool
		concurrency  int
		want         int
	}{
		"two services":            {types: []string{queue, topic}, want: 64},
		"one service":             {types: []string{queue}, want: 40},
		"Cloud Control":           {types: []string{queue, topic}, cloudControl: true, want: 20},
		"a concurrency of 40":     {types: []string{queue, topic}, concurrency: 40, want: 40},
		"a concurrency of 50":     {types: []string{queue, topic}, concurrency: 50, want: 50},
		"a concurrency beyond 64": {types: []string{queue, topic}, concurrency: 100, want: 64},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := planeWithLatency(t)
				service := &crowded{}
				p.Engine.Providers = &provider.Registry{Direct: map[string]provider.Provider{queue: service, topic: service}}
				if c.cloudControl {
					p.Engine.Providers = &provider.Registry{CloudControl: service, Provisionable: func(string) bool { return true }}
				}
				var resources []string
				for i := range 70 {
					resources = append(resources, fmt.Sprintf(`"R%d": {"Type": %q}`, i, c.types[i%len(c.types)]))
				}

				deployFirst(t, p, `{"Resources": {`+strings.Join(resources, ",")+`}}`, request.Options{Concurrency: c.concurrency})
				if service.most != c.want {
					t.Errorf("%d operations ran at once, want %d", service.most, c.want)
				}
			})
		})
	}
}

// Neither the history of moves, nor a check for a cancellation, nor a save between the three waves, nor the output adds a round trip.
func TestTheRoundTripsOfAFirstDeploy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := planeWithLatency(t)
		p.Engine.Providers = &provider.Registry{Direct: map[string]provider.Provider{"AWS::SQS::Queue": &crowded{}}}

		trips := deployFirst(t, p, `{"Resources": {
			"A1": {"Type": "AWS::SQS::Queue"}, "A2": {"Type": "AWS::SQS::Queue"},
			"B1": {"Type": "AWS::SQS::Queue", "DependsOn": ["A1", "A2"]}, "B2": {"Type": "AWS::SQS::Queue", "DependsOn": ["A1", "A2"]},
			"C": {"Type": "AWS::SQS::Queue", "DependsOn": ["B1", "B2"]}},
			"Outputs": {"Queue": {"Value": {"Ref": "C"}}}}`, request.Options{})

		if got, most := trips-3*createTrips, 17; got > most {
			t.Errorf("the deploy has made %d round trips in a row, want at most %d", got, most)
		}
	})
}

// timed is a provider whose creates take the given times. It notes when each has begun.
type timed struct {
	instant
	takes map[string]time.Duration
	began sync.Map
}

func (p *timed) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	p.began.Store(req.LogicalID, time.Now())
	time.Sleep(p.takes[req.LogicalID])
	return p.instant.Create(ctx, req)
}

func (p *timed) start(logicalID string) time.Time {
	at, _ := p.began.Load(logicalID)
	return at.(time.Time)
}

func TestAChainEndsIfOthersBecomeReadyDuringItsCheckForACancellation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slow = 25 * trip
		p := planeWithLatency(t)
		queues := &timed{takes: map[string]time.Duration{"Head": slow, "A1": slow + trip/2, "A2": slow + trip/2, "Link": slow}}
		p.Engine.Providers = &provider.Registry{Direct: map[string]provider.Provider{"AWS::SQS::Queue": queues}}

		deployFirst(t, p, `{"Resources": {
			"Head": {"Type": "AWS::SQS::Queue"}, "Link": {"Type": "AWS::SQS::Queue", "DependsOn": "Head"},
			"A1": {"Type": "AWS::SQS::Queue"}, "A2": {"Type": "AWS::SQS::Queue"},
			"B": {"Type": "AWS::SQS::Queue", "DependsOn": ["A1", "A2"]}}}`, request.Options{})

		if delay := queues.start("B").Sub(queues.start("Link")); delay >= slow {
			t.Errorf("B began %s after the link, want both in one wave", delay)
		}
	})
}

// threeWaves are the streams of a deploy that needs a turn before each of its three levels.
func threeWaves() []*assembly.Stack {
	var resources []string
	dependencies := "[]"
	for _, level := range []string{"a", "b", "c"} {
		for _, name := range []string{level + "1", level + "2"} {
			resources = append(resources, fmt.Sprintf(
				`%q: {"Type": "AWS::Kinesis::Stream", "Properties": {"Name": %q, "Tags": [{"Key": "v", "Value": "1"}]}, "DependsOn": %s}`,
				name, name, dependencies))
		}
		dependencies = fmt.Sprintf(`["%s1", "%[1]s2"]`, level)
	}
	return []*assembly.Stack{{ID: "New", Name: "New", Template: []byte(`{"Resources": {` + strings.Join(resources, ",") + `}, "Outputs": {"Last": {"Value": {"Ref": "c2"}}}}`)}}
}

// Each request of a first deploy's saves is the last one that reaches AWS, and its response is lost.
func TestAFirstDeploySurvivesAnInterruptionOfAnySave(t *testing.T) {
	sample.Slow(t)
	const writesOfThreeSaves = 6
	for last := 1; last <= writesOfThreeSaves; last++ {
		onLaptop(t, []string{"Z z 1"}, func(l *laptop) {
			writes := 0
			l.fault = func(_ int, r *http.Request) answer {
				saves := strings.HasSuffix(r.URL.Path, "/state.json") || strings.HasSuffix(r.URL.Path, "/sidecar.json")
				if r.Method != http.MethodPut || !saves {
					return nil
				}
				if writes++; writes != last {
					return nil
				}
				return outage(l, time.Hour)
			}
			l.wantError(l.deployStacks(threeWaves()), "the run was interrupted")
			time.Sleep(time.Hour)

			l.must(l.deployStacks(threeWaves()))
			l.want(0, "a1 1", "a2 1", "b1 1", "b2 1", "c1 1", "c2 1", "z 1")
		})
	}
}

func TestARunWhoseStateCannotBeSavedStopsAfterOneMoreWave(t *testing.T) {
	onLaptop(t, []string{"Z z 1"}, func(l *laptop) {
		l.fault = func(_ int, r *http.Request) answer {
			if r.Method != http.MethodPut || !strings.HasSuffix(r.URL.Path, "/state.json") {
				return nil
			}
			return func(r *http.Request) (*http.Response, error) {
				return &http.Response{StatusCode: http.StatusForbidden, Header: http.Header{}, Body: http.NoBody, Request: r}, nil
			}
		}
		if err := l.deployStacks(threeWaves()); err == nil {
			l.Fatal("the deploy has succeeded without a state")
		}
		l.want(1, "a1 1", "a2 1", "b1 1", "b2 1", "z 1")

		time.Sleep(time.Hour)
		l.mu.Lock()
		l.fault = nil
		l.mu.Unlock()
		l.must(l.deployStacks(threeWaves()))
		l.want(0, "a1 1", "a2 1", "b1 1", "b2 1", "c1 1", "c2 1", "z 1")
	})
}

// pipes is a listener for connections in memory.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	if c, ok := <-p; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) Close() error { close(p); return nil }
func (pipes) Addr() net.Addr { return &net.TCPAddr{} }

func TestOnlyTheFirstRequestsOfADeployWaitForAConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &laptop{T: t, cloud: fakeaws.New(stateBucket), dir: t.TempDir()}
		network := make(pipes)
		server := &http.Server{ReadHeaderTimeout: time.Hour, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			time.Sleep(trip)
			if signedFor(r, "sts") { // On AWS, the bucket has another host.
				w.Header().Set("Connection", "close")
			}
			l.cloud.ServeHTTP(w, r)
		})}
		go func() { _ = server.Serve(network) }()
		defer func() { _ = server.Close() }()
		defer time.Sleep(time.Hour)

		var waited atomic.Int32
		l.client = awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) {
			t.Proxy = nil
			t.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
				if forRequest := httptrace.ContextClientTrace(ctx) != nil; forRequest {
					waited.Add(1)
				}
				time.Sleep(2 * trip)
				near, far := net.Pipe()
				network <- far
				return near, nil
			}
		})
		var streams []string
		for i := range 30 {
			streams = append(streams, fmt.Sprintf(`"S%d": {"Type": "AWS::Kinesis::Stream"}`, i))
		}

		l.must(l.deployStacks([]*assembly.Stack{{ID: "App", Name: "App", Template: []byte(`{"Resources": {` + strings.Join(streams, ",") + `}}`)}}))
		if n := waited.Load(); n != 2 {
			t.Errorf("%d requests have opened a connection, want one to STS and one to S3", n)
		}
	})
}
