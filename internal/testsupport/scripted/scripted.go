// Package scripted has a fake provider that handles every resource type. A test scripts the provider's behavior step by step. A step is a
// verb and a logical ID, such as "create Queue". The verbs are create, update, delete and poll.
//
// Unlike the sandbox, this provider has no schemas and needs no database or HTTP server.
package scripted

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
)

// Script defines how the fake provider handles one step, such as "create Queue". With the zero value, the step succeeds immediately.
type Script struct {
	// Takes is how long the fake operation stays in progress.
	Takes time.Duration
	// Fails, if set, returns the error with which the given attempt at the operation fails. It returns nil if that attempt should succeed.
	Fails func(attempt int) *provider.Error
	// Remnant is true if the resource should exist even after its create has failed.
	Remnant bool
	// Leaves holds the properties that the resource has after a failed update. If the map is nil, the properties don't change.
	Leaves map[string]any
	// ID, if set, is the physical ID that the operation returns, instead of a generated ID or the resource's current one.
	ID string
	// Silent reports whether the provider's nth response for this operation is lost. n counts the responses to both calls and polls. The
	// operation takes effect even if its response is lost.
	Silent func(n int) bool
	// Skip, if set, makes the provider skip a delete and report this text as the reason.
	Skip string
	// Before, if set, runs at the start of each provider call that this Script applies to.
	Before func()
}

func (s Script) failure(attempt int) *provider.Error {
	if s.Fails == nil {
		return nil
	}
	return s.Fails(attempt)
}

// Resource is a fake resource that the scripted provider holds in memory.
type Resource struct {
	Type, LogicalID string
	Properties      map[string]any
}

// Cloud is a provider.Provider that keeps its resources in memory. Like Cloud Control, it returns the first result again if a request
// repeats an idempotency token.
type Cloud struct {
	// ScriptOf returns how the fake provider should behave for a step. A step is a verb and a logical ID, such as "create Queue".
	ScriptOf func(step string) Script
	// OnCall is a hook that runs for every provider call except reads.
	OnCall func(step string, req provider.Request)
	// Live holds the existing resources, keyed by physical ID. A test may access the map only while no call is in progress.
	Live map[string]Resource

	now       func() time.Time
	mu        sync.Mutex
	outcomes  map[string]outcome // outcomes is keyed by verb (such as "create") and idempotency token.
	responses map[string]int     // responses counts how many times the provider has responded for each step, such as "create Queue".
	serial    int
}

// outcome is the saved result of a request. A later request with the same idempotency token gets the same result.
type outcome struct {
	physicalID string
	err        *provider.Error
	readyAt    time.Time
}

// New returns a fake provider that has no resources, and in which every create, update and delete succeeds at once.
func New(now func() time.Time) *Cloud {
	return &Cloud{
		ScriptOf:  func(string) Script { return Script{} },
		OnCall:    func(string, provider.Request) {},
		Live:      map[string]Resource{},
		now:       now,
		outcomes:  map[string]outcome{},
		responses: map[string]int{},
	}
}

// IDs returns the sorted physical IDs of all resources.
func (c *Cloud) IDs() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Keys(c.Live))
}

// Create implements provider.Provider.
func (c *Cloud) Create(_ context.Context, req provider.Request) (provider.Progress, error) {
	return c.once("create", req, func(s Script) outcome {
		id := s.ID
		if id == "" {
			c.serial++
			id = fmt.Sprintf("%s-%d", req.LogicalID, c.serial)
		}
		if err := s.failure(req.Attempt); err != nil {
			if s.Remnant {
				err.PhysicalID = id
				c.Live[id] = Resource{req.Type, req.LogicalID, req.Properties}
			}
			return outcome{err: err}
		}
		c.Live[id] = Resource{req.Type, req.LogicalID, req.Properties}
		return outcome{physicalID: id}
	})
}

// Update implements provider.Provider.
func (c *Cloud) Update(_ context.Context, req provider.Request) (provider.Progress, error) {
	return c.once("update", req, func(s Script) outcome {
		if err := s.failure(req.Attempt); err != nil {
			if r, ok := c.Live[req.PhysicalID]; ok && s.Leaves != nil {
				r.Properties = s.Leaves
				c.Live[req.PhysicalID] = r
			}
			return outcome{err: err}
		}
		old, ok := c.Live[req.PhysicalID]
		if !ok {
			return outcome{err: &provider.Error{Kind: provider.KindNotFound, Message: "there is no " + req.PhysicalID}}
		}
		id := cmp.Or(s.ID, req.PhysicalID)
		c.Live[id] = Resource{old.Type, req.LogicalID, req.Properties}
		return outcome{physicalID: id}
	})
}

// Delete implements provider.Provider.
func (c *Cloud) Delete(_ context.Context, req provider.Request) (provider.Progress, error) {
	return c.once("delete", req, func(s Script) outcome {
		if err := s.failure(req.Attempt); err != nil {
			return outcome{err: err}
		}
		if s.Skip == "" {
			delete(c.Live, req.PhysicalID)
		}
		return outcome{physicalID: req.PhysicalID}
	})
}

// Poll implements provider.Provider.
func (c *Cloud) Poll(_ context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	s := c.begin("poll", req)
	c.mu.Lock()
	defer c.mu.Unlock()
	var key string
	switch h.Provider {
	case customresource.UpdateLookup:
		key = "update " + req.Token
	case customresource.DeleteLookup:
		key = "delete " + req.Token
	default:
		if err := json.Unmarshal(h.Data, &key); err != nil {
			return provider.Progress{}, err
		}
	}
	o, ok := c.outcomes[key]
	if !ok {
		return provider.Progress{}, &provider.Error{Kind: provider.KindNotFound, Message: "there is no such request"}
	}
	verb, _, _ := strings.Cut(key, " ")
	return c.respond(verb, req, o, s)
}

// Read implements provider.Provider. As on AWS, a custom resource can't be read.
func (c *Cloud) Read(_ context.Context, req provider.Request) (provider.Snapshot, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if strings.HasPrefix(req.Type, "Custom::") {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindUnsupported}
	}
	r, ok := c.Live[req.PhysicalID]
	if !ok {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindNotFound}
	}
	return provider.Snapshot{PhysicalID: req.PhysicalID, Properties: r.Properties, Attributes: attributes(req.PhysicalID)}, nil
}

// begin runs the test's OnCall and Before hooks for a provider call. It returns the Script that says how the call should behave.
func (c *Cloud) begin(verb string, req provider.Request) Script {
	step := verb + " " + req.LogicalID
	c.OnCall(step, req)
	s := c.ScriptOf(step)
	if s.Before != nil {
		s.Before()
	}
	return s
}

// once applies a change, unless an earlier request with the same idempotency token has already applied it.
func (c *Cloud) once(verb string, req provider.Request, change func(Script) outcome) (provider.Progress, error) {
	s := c.begin(verb, req)
	c.mu.Lock()
	defer c.mu.Unlock()
	key := verb + " " + req.Token
	o, known := c.outcomes[key]
	if !known {
		o = change(s)
		o.readyAt = c.now().Add(s.Takes)
		// Save the outcome, unless the request was not accepted. In that case, a retry with the same token is processed as a new request.
		if o.err == nil || !o.err.Undecided {
			c.outcomes[key] = o
		}
	}
	return c.respond(verb, req, o, s)
}

func (c *Cloud) respond(verb string, req provider.Request, o outcome, s Script) (provider.Progress, error) {
	step := verb + " " + req.LogicalID
	if silent := c.ScriptOf(step).Silent; silent != nil {
		c.responses[step]++
		if silent(c.responses[step]) {
			return provider.Progress{}, &provider.Error{Kind: provider.KindUnavailable, Undecided: true, Message: "no answer"}
		}
	}
	if left := o.readyAt.Sub(c.now()); left > 0 {
		data, err := json.Marshal(verb + " " + req.Token)
		if err != nil {
			return provider.Progress{}, err
		}
		return provider.Progress{
			PhysicalID: o.physicalID, Handle: &provider.Handle{Version: 1, Provider: "test", Data: data, Passive: true},
			RetryAfter: min(left, 10*time.Second),
		}, nil
	}
	if o.err != nil {
		failure := *o.err
		return provider.Progress{}, &failure
	}
	return provider.Progress{Done: true, PhysicalID: o.physicalID, Attributes: attributes(o.physicalID), Skipped: s.Skip}, nil
}

func attributes(id string) map[string]any {
	return map[string]any{"Arn": "arn:" + id, "TopicArn": "arn:" + id, "TopicName": id}
}
