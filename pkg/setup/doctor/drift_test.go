package doctor

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// distantQueues takes a second for each read. It throttles the first read of the queue "throttled", and lacks the queue "gone".
type distantQueues struct {
	provider.Provider
	throttle sync.Once
}

func (q *distantQueues) Read(_ context.Context, req provider.Request) (_ provider.Snapshot, err error) {
	time.Sleep(time.Second)
	switch req.PhysicalID {
	case "throttled":
		q.throttle.Do(func() { err = &provider.Error{Kind: provider.KindThrottled} })
	case "gone":
		err = &provider.Error{Kind: provider.KindNotFound}
	}
	return provider.Snapshot{Properties: req.Previous}, err
}

// compareQueues returns the details of the checks of queues with the given names, and the time that they took.
func compareQueues(t *testing.T, names ...string) (details []string, took time.Duration) {
	resources := map[string]*state.Resource{}
	for _, name := range names {
		resources[name] = &state.Resource{ResourceType: "AWS::SQS::Queue", PhysicalID: name}
	}
	x := &checkRun{Patient: Patient{Providers: func(string) *provider.Registry { return &provider.Registry{Fallback: &distantQueues{}} }}}

	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		x.compareResources(t.Context(), addrs.StackRef{Name: "plane"}, resources)
		took = time.Since(began)
	})
	return collections.Map(x.checks, func(c finding.Check) string { return c.Detail }), took
}

func TestTheResourcesOfAControlPlaneAreReadConcurrently(t *testing.T) {
	names := []string{"gone"}
	for i := range 50 {
		names = append(names, fmt.Sprint("queue", i))
	}

	details, took := compareQueues(t, names...)

	if want := []string{"gone (AWS::SQS::Queue) is gone"}; !slices.Equal(details, want) {
		t.Errorf("the checks are %q, want %q", details, want)
	}
	if took != time.Second {
		t.Errorf("the reads took %s, want the time of one", took)
	}
}

func TestAThrottledReadIsRepeated(t *testing.T) {
	details, _ := compareQueues(t, "throttled", "other")

	if want := []string{"all 2 are as they were deployed"}; !slices.Equal(details, want) {
		t.Errorf("the checks are %q, want %q", details, want)
	}
}

func TestConcurrentChecksKeepTheirOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := &checkRun{}
		x.addCheck("before", finding.OK, "", "")
		checkEach(x, []time.Duration{2 * time.Second, time.Second}, func(x *checkRun, d time.Duration) {
			time.Sleep(d)
			x.addCheck(d.String(), finding.OK, "", "")
		})

		names := collections.Map(x.checks, func(c finding.Check) string { return c.Name })
		if want := []string{"before", "2s", "1s"}; !slices.Equal(names, want) {
			t.Errorf("the checks are %q, want %q", names, want)
		}
	})
}
