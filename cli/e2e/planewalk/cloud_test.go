//go:build !localonly

package planewalk

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// write is a value for a witness in one account.
type write struct{ account, logicalID, value string }

// trouble is what happens to a write.
type trouble string

const (
	failsOnce     trouble = "fails once"
	fails         trouble = "fails"
	failsRollback trouble = "fails, and so does the next write"
	// The resource has the value, and its operation goes on until the cloud recovers. A cancellation ends only the wait for stability.
	stalls      trouble = "stalls"
	isNotStable trouble = "does not stabilize"
)

// cloud is the provider of all resources. It also serves CloudWatch, with one alarm.
type cloud struct {
	mu sync.Mutex
	// resources has the live resources by physical ID.
	resources map[string]resource
	troubles  map[write]trouble
	// failsNext has the accounts whose next write fails.
	failsNext map[string]bool
	// alarming has the values that fire the alarm while a witness in production has them.
	alarming map[string]bool
}

type resource struct {
	write
	properties map[string]any
	written    time.Time
}

func newCloud() *cloud {
	return &cloud{resources: map[string]resource{}, troubles: map[write]trouble{}, failsNext: map[string]bool{}, alarming: map[string]bool{}}
}

func (c *cloud) trouble(at write, t trouble) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.troubles[at] = t
}

func (c *cloud) alarm(value string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.alarming[value] = true
}

// heal ends all troubles, and the alarm.
func (c *cloud) heal() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.troubles)
	clear(c.failsNext)
	clear(c.alarming)
}

// valuesIn returns the values of the witnesses that a stack has in an environment, by logical ID.
func (c *cloud) valuesIn(e environment, stack string) map[string]string {
	c.mu.Lock()
	defer c.mu.Unlock()

	values := map[string]string{}
	for _, w := range witnesses {
		if r, exists := c.resources[e.account+"-"+w.logicalID]; exists && w.stack == stack {
			values[w.logicalID] = r.value
		}
	}
	return values
}

func (c *cloud) Create(_ context.Context, req provider.Request) (provider.Progress, error) {
	if name, isTopic := req.Properties["TopicName"].(string); isTopic {
		return c.write("arn:aws:sns:"+req.Region+":"+req.Account+":"+name, req)
	}
	return c.write(req.Account+"-"+req.LogicalID, req)
}

func (c *cloud) Update(_ context.Context, req provider.Request) (provider.Progress, error) {
	return c.write(req.PhysicalID, req)
}

func (c *cloud) write(id string, req provider.Request) (provider.Progress, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	value, _ := req.Properties["Value"].(string)
	at := write{req.Account, req.LogicalID, value}
	refusal := &provider.Error{Kind: provider.KindInvalid, Message: "AWS refuses the value " + value}
	if c.failsNext[req.Account] {
		delete(c.failsNext, req.Account)
		return provider.Progress{}, refusal
	}

	switch c.troubles[at] {
	case failsOnce:
		delete(c.troubles, at)
		return provider.Progress{}, refusal
	case failsRollback:
		c.failsNext[req.Account] = true
		return provider.Progress{}, refusal
	case fails:
		return provider.Progress{}, refusal
	}

	c.resources[id] = resource{write: at, properties: maps.Clone(req.Properties), written: time.Now()}
	return c.progress(id)
}

func (c *cloud) Poll(_ context.Context, _ provider.Request, h provider.Handle) (provider.Progress, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	var id string
	if err := json.Unmarshal(h.Data, &id); err != nil {
		return provider.Progress{}, err
	}
	return c.progress(id)
}

func (c *cloud) progress(id string) (provider.Progress, error) {
	t := c.troubles[c.resources[id].write]
	if t != stalls && t != isNotStable {
		return provider.Progress{Done: true, PhysicalID: id}, nil
	}

	handle, err := json.Marshal(id)
	return provider.Progress{
		PhysicalID: id, Handle: &provider.Handle{Version: 1, Provider: "walk", Data: handle, Passive: true},
		OnlyReads: t == isNotStable, RetryAfter: 10 * time.Second,
	}, err
}

func (c *cloud) Delete(_ context.Context, req provider.Request) (provider.Progress, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.resources, req.PhysicalID)
	return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
}

func (c *cloud) Read(_ context.Context, req provider.Request) (provider.Snapshot, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	r, exists := c.resources[req.PhysicalID]
	if !exists {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindNotFound}
	}
	return provider.Snapshot{PhysicalID: req.PhysicalID, Properties: maps.Clone(r.properties)}, nil
}

// ServeHTTP responds to DescribeAlarms, and to DescribeAlarmHistory with an empty history.
func (c *cloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	fakeaws.ServeJSON(w, r, func(operation string, _ struct{}) (any, *fakeaws.Error) {
		if operation == "DescribeAlarmHistory" {
			return struct{}{}, nil
		}

		c.mu.Lock()
		defer c.mu.Unlock()
		alarm := map[string]any{"AlarmName": "errors", "StateValue": "OK"}
		for _, r := range c.resources {
			if r.account == production.account && c.alarming[r.value] {
				alarm["StateValue"] = "ALARM"
				alarm["StateTransitionedTimestamp"] = r.written.Unix() + 1
			}
		}
		return map[string]any{"MetricAlarms": []any{alarm}}, nil
	})
}
