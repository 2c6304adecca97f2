package remote_test

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/losslaw"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The engine's test of this law gives each edit and each policy a stack of its own. A control plane costs more, so here a type has one
// stack, and submissions and rollouts take turns on it. The type's index and the seed choose the policy, the nesting and the turns.
func TestEachEditOfAStatefulTypeKeepsItsDataOrIsRefusedThroughAControlPlane(t *testing.T) {
	sample.Slow(t)
	for i, typ := range losslaw.Types(t) {
		n := i + int(sample.Seed(t)%1000)
		c := losslaw.Cases(n, typ)[n/2%2]
		t.Run(fmt.Sprintf("%s with %s, nested %t", typ.Name, c.Policy, c.Nested), func(t *testing.T) {
			t.Parallel()
			checkLossLaw(t, c, n/4)
		})
	}
}

// checkLossLaw requires the refusal of each edit that loses data. It then deploys one edit with the consent that was advised for it.
func checkLossLaw(t *testing.T, c losslaw.Case, turn int) {
	last := c.Edits()[turn%len(c.Edits())]
	deploy := func(s *staging, files map[string]string, o request.Options) (succeeded bool, report string) {
		turn++
		if turn%2 == 0 {
			return deployBySubmission(s, files, o)
		}
		return deployByRollout(s, files, o)
	}

	cloud := &lenientCloud{}
	s := stagingIn(worldWith(t, local.Options{Dir: t.TempDir(), WrapProvider: cloud.inPlaceOf}))
	s.policy(policyOf(annDeploys + `, "options": ["forceStatefulRecreation"]}`))
	options := request.Options{DisableValidation: true}
	if succeeded, report := deploy(s, appOfCase(s, c, ""), options); !succeeded {
		t.Fatalf("the first deploy has failed: %s", report)
	}
	states := s.states()
	writes := cloud.writes.Load()

	consent := options
	for _, e := range c.Edits() {
		if c.MayPass(e) {
			continue
		}

		succeeded, report := deploy(s, appOfCase(s, c, e), options)
		if succeeded || !strings.Contains(report, codes.DataLoss) {
			t.Fatalf("the %s was not refused for its loss: %s", e, report)
		}
		if cloud.writes.Load() != writes {
			t.Fatalf("the refused %s has changed a resource", e)
		}
		if after := s.states(); after != states {
			t.Fatalf("the refused %s has changed the state to %s", e, after)
		}

		values := collections.SortUnique(advisedValue.FindAllString(report, -1))
		if (len(values) == 0) != c.NeedsForce(e) {
			t.Fatalf("the values advised for the %s are %q, and only a replacement that deletes data should have none", e, values)
		}
		if e == last {
			consent.AllowChange = values
			consent.ForceStatefulRecreation = c.NeedsForce(e)
		}
	}

	if succeeded, report := deploy(s, appOfCase(s, c, last), consent); !succeeded {
		t.Fatalf("the %s has failed although it has consent, or needs none: %s", last, report)
	}
	if cloud.writes.Load() == writes {
		t.Errorf("the %s has succeeded without changing a resource", last)
	}
}

var advisedValue = regexp.MustCompile(`stateful=[\w~/]+`)

// appOfCase returns the app of a case after an edit.
func appOfCase(s *staging, c losslaw.Case, e losslaw.Edit) map[string]string {
	var resources []string
	for id, r := range c.Resources(e) {
		resources = append(resources, fmt.Sprintf("%q: %s", id, toJSON(s, r)))
	}

	files := appWith(resources...)
	if c.Nested {
		files = nestedAppWith(resources...)
	}

	// A submission has to reach the stack of the rollout's environment.
	files["manifest.json"] = testfiles.Manifest(testfiles.Stack{ID: "web", Account: "111111111111", Region: sandbox.DefaultRegion})
	return files
}

// deployBySubmission returns whether the deploy has succeeded, and a report with its errors and their advice.
func deployBySubmission(s *staging, files map[string]string, o request.Options) (bool, string) {
	h := s.submit(files, run.Submission{Command: runlog.CommandDeploy, Options: o})
	return h.Result == runlog.ResultSucceeded, string(toJSON(s, h.Diagnostics))
}

// deployByRollout is deployBySubmission for a rollout with one step. No rule lets anybody approve it, so a loss fails it.
func deployByRollout(s *staging, files map[string]string, o request.Options) (bool, string) {
	options := map[string]any{"disableValidation": o.DisableValidation, "forceStatefulRecreation": o.ForceStatefulRecreation}
	if len(o.AllowChange) > 0 {
		options["allowChange"] = o.AllowChange
	}
	step := map[string]any{"type": "com.slipway.steps.deploy", "environment": "staging", "options": options}
	s.must(s.beginApp(files, string(toJSON(s, step))))

	events := s.advanceTo("", len(files)-1)
	var summary eventlog.Summary
	summary.Add(events...)

	// A step leaves the refusal of a replacement that deletes data to its run.
	report := string(toJSON(s, events))
	for _, e := range events {
		if e.Type == eventlog.RunStarted {
			report += string(toJSON(s, s.header(e.Run).Diagnostics))
		}
	}
	return summary.Status == string(runlog.ResultSucceeded), report
}

// lenientCloud accepts any properties, and counts the writes. The sandbox would reject those that the law makes up.
type lenientCloud struct {
	writes atomic.Int64
	// properties has those of each resource, by physical ID.
	properties sync.Map
}

func (c *lenientCloud) inPlaceOf(p provider.Provider) provider.Provider { return lenientProvider{p, c} }

// lenientProvider finishes each operation at once, so the provider that it embeds is never polled.
type lenientProvider struct {
	provider.Provider
	cloud *lenientCloud
}

func (p lenientProvider) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	req.PhysicalID = req.LogicalID + "-" + req.Token
	return p.Update(ctx, req)
}

func (p lenientProvider) Update(_ context.Context, req provider.Request) (provider.Progress, error) {
	p.cloud.writes.Add(1)
	p.cloud.properties.Store(req.PhysicalID, req.Properties)
	return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
}

func (p lenientProvider) Delete(_ context.Context, req provider.Request) (provider.Progress, error) {
	p.cloud.writes.Add(1)
	p.cloud.properties.Delete(req.PhysicalID)
	return provider.Progress{Done: true}, nil
}

func (p lenientProvider) Read(_ context.Context, req provider.Request) (provider.Snapshot, error) {
	properties, exists := p.cloud.properties.Load(req.PhysicalID)
	if !exists {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindNotFound, Message: req.PhysicalID + " does not exist"}
	}
	return provider.Snapshot{PhysicalID: req.PhysicalID, Properties: properties.(map[string]any)}, nil
}
