package direct

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A new connection costs two round trips. This file opens each connection during an earlier request, as soon as its need is known.

// writesPerOperation is how many requests an operation sends to the state bucket at once: its entry in the run log, and its event.
const writesPerOperation = 2

// bucketFinder is the HTTP client that looks for the state bucket. With each request, it opens the connections for the reads that follow.
type bucketFinder struct {
	aws.HTTPClient
	spares *connections.Spares
	// unlikely is the name of a bucket that few accounts have.
	unlikely string
}

// Do implements aws.HTTPClient.
func (f bucketFinder) Do(r *http.Request) (*http.Response, error) {
	if !strings.Contains(r.URL.Host+r.URL.Path, f.unlikely) {
		f.spares.Open(r.URL, warmConnections)
	}
	return f.HTTPClient.Do(r)
}

// openConnections opens the connections that a submitted run will need, other than those for its first reads.
func (p *Plane) openConnections(ctx context.Context, stacks []*assembly.Stack, sub run.Submission) {
	switch {
	case p.spares == nil:
	case sub.Command == runlog.CommandPlan && sub.Of == runlog.CommandDeploy:
		// The planner looks up each stack without state in CloudFormation.
		regions := map[string]bool{}
		for _, s := range stacks {
			regions[cmp.Or(s.Region, p.Region)] = true
		}
		for region := range regions {
			p.spares.Open(p.accounts.CloudFormationEndpoint(ctx, region), 1)
		}
	case sub.PlanRun != "" && p.transient.Load() == sub.PlanRun && !sub.Detach:
		// The run's first operations follow its lock and a second read of the state, which take as long as the handshakes.
		if views, err := p.PlanViews(ctx, sub.PlanRun); err == nil {
			p.openForChanges(ctx, views)
		}
	}
}

// openForChanges opens a connection to its service for each change of some plans, and those that record the changes in the state bucket.
func (p *Plane) openForChanges(ctx context.Context, views []plan.StackView) {
	total := 0
	byRegion := map[string]map[string]int{}
	for _, v := range views {
		for _, c := range v.Changes {
			if byRegion[v.Region] == nil {
				byRegion[v.Region] = map[string]int{}
			}
			byRegion[v.Region][c.Type]++
			total++
		}
	}
	if total == 0 {
		return
	}
	p.spares.Open(p.heartbeat.network.endpoint.Load(), warmConnections+writesPerOperation*total)

	wanted := map[url.URL]int{}
	for region, counts := range byRegion {
		for typeName, endpoint := range p.accounts.Endpoints(ctx, region, slices.Collect(maps.Keys(counts))) {
			wanted[*endpoint] += counts[typeName]
		}
	}
	for endpoint, n := range wanted {
		p.spares.Open(&endpoint, min(n, plan.MapWidth))
	}
}
