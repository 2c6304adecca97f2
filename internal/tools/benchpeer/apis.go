package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// apiGoal is the target for the time of Slipway's deploy of an API, as a fraction of cdkd's.
const apiGoal = 0.5

// apiLatency is the network latency that the "apis" benchmark adds.
const apiLatency = 100 * time.Millisecond

// maxCommands is how often cdkd is started for one deploy.
const maxCommands = 4

// pushedBack is the cost of a deploy through the slow account.
type pushedBack struct {
	wallS, startS                         float64
	commands, calls, conflicts, throttled int
}

// compareAPIs runs the "apis" benchmark, in which the tools deploy a REST API and an HTTP API through the slow account.
func (b bench) compareAPIs(ctx context.Context, s site) error {
	tools := func(app string) []tool {
		if b.cdkd == "" {
			return b.slipways(app)
		}
		return append(b.slipways(app), cdkdAt(b.cdkd, app))
	}
	for _, t := range tools("") {
		if _, err := t.run(ctx, s.proxy, s.work, t.setUp); err != nil {
			return err
		}
	}
	s.proxy.setLatency(apiLatency)
	taken := map[[2]string][]pushedBack{}
	var apis []gen.Spec
	for round := range b.rounds {
		for i := range tools("") {
			suffix := fmt.Sprint("Tool", i, "Round", round)
			existing, err := createRestAPI(ctx, s)
			if err != nil {
				return err
			}
			if apis, err = gen.APIs(filepath.Join(s.work, suffix), suffix, existing); err != nil {
				return err
			}
			for _, api := range apis {
				t := tools(api.Dir)[i]
				fmt.Fprintf(os.Stderr, "%s, round %d: %s\n", api.Name, round+1, t.name)
				c, err := t.deploySlowly(ctx, s)
				if err != nil {
					return err
				}
				key := [2]string{api.Name, t.name}
				taken[key] = append(taken[key], c)
			}
		}
	}

	w := benchrun.Table(os.Stdout)
	fmt.Fprintln(w, "deploy\ttool\twall time\tof that, start\tcommands\tconflicts\tthrottled\tcalls\t")
	var results []figures.Figure
	for _, api := range apis {
		medians := map[string]pushedBack{}
		for _, t := range tools("") {
			m := benchrun.MedianBy(taken[[2]string{api.Name, t.name}], func(c pushedBack) float64 { return c.wallS })
			medians[t.name] = m
			fmt.Fprintf(w, "%s\t%s\t%.1f s\t%.1f s\t%d\t%d\t%d\t%d\t\n", api.Name, t.name, m.wallS, m.startS, m.commands, m.conflicts, m.throttled, m.calls)
		}
		ours := medians["slipway"]
		results = append(results, figures.Figure{Name: api.Name + ": conflicts", Value: float64(ours.conflicts)})
		if before, measured := medians["before"]; measured {
			results = append(results, secondsBesideBefore(api.Name, ours.wallS, before.wallS))
		}
		if theirs, measured := medians["cdkd"]; measured {
			ratio := (ours.wallS - ours.startS) / (theirs.wallS - theirs.startS)
			results = append(results, ratioToPeer(api.Name+": times cdkd, both without their start", ratio, apiGoal, apiLatency))
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}
	return figures.Check("bench-peer", results)
}

// createRestAPI creates an empty REST API in the emulator. cdkd would create one through Cloud Control, which the emulator only pretends
// to do. So each tool adds its methods to an API that exists.
func createRestAPI(ctx context.Context, s site) (*gen.RestAPI, error) {
	request := httptest.NewRequestWithContext(ctx, http.MethodPost, "/restapis", strings.NewReader(`{"name":"existing"}`))
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential="+accessKey+"/20260101/us-east-1/apigateway/aws4_request")
	response := httptest.NewRecorder()
	s.proxy.next.ServeHTTP(response, request)
	var api gen.RestAPI
	if json.Unmarshal(response.Body.Bytes(), &api) != nil || api.RootResourceID == "" {
		return nil, fmt.Errorf("creating a REST API: status %d: %s", response.Code, response.Body)
	}
	return &api, nil
}

// deploySlowly deploys the tool's assembly through a new slow account, so that no earlier deploy has used its rate limits. cdkd may run
// out of retries. It then keeps what it has created and is started again, and the costs add up.
func (t tool) deploySlowly(ctx context.Context, s site) (pushedBack, error) {
	var total pushedBack
	account := slow.New(s.proxy.next, clock.Real{})
	parents := &slow.Parents{WriteTime: slow.WriteTime}
	s.proxy.setAccount(parents.Before(account))
	for {
		c, err := t.run(ctx, s.proxy, s.work, append(slices.Clone(t.deploy), "--no-rollback"))
		total.commands++
		total.wallS += c.WallS
		total.startS += c.StartS
		total.calls += len(c.calls)
		total.conflicts += len(parents.Conflicts())
		total.throttled = account.Throttled()
		if err == nil || t.name != "cdkd" || total.commands == maxCommands || ctx.Err() != nil {
			return total, err
		}
	}
}
