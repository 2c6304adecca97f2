package sim

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
)

// These are the invariants that the simulation checks for custom resources. Each text names the invariant in failure reports.
const (
	handlersKeepResources = "no handler gets a Delete for a physical ID that stays in the state"
	oneStackID            = "all requests for a custom resource have one stack ID"
)

// The custom resource scenarios that a long test run must cover.
const (
	handlerTimeout  = "a handler times out"
	handlerReplaces = "a handler returns a new ID"
	handlerSecret   = "a handler returns a secret"
	handlerChange   = "a handler is changed"
)

// serviceTimeout is how long the simulation waits for a handler that does not respond.
const serviceTimeout = 2 * time.Minute

// custom is the handler of custom resources. It carries out each request once. It can fail, time out, return a new physical ID, and
// return a secret.
type custom struct {
	p *process
	c *cloud
}

var _ provider.Provider = (*custom)(nil)

func (d *custom) once(ctx context.Context, method string, req provider.Request, do func() (*liveResource, error)) (provider.Progress, error) {
	var out provider.Progress
	w := d.c.w
	token := "custom " + req.Token
	err := d.c.write(ctx, d.p, method, token, req.LogicalID+" "+req.PhysicalID, func() error {
		if known := d.c.tokens[token]; known != nil {
			out = d.response(req, known)
			return nil
		}
		if t := d.c.get(req.Type, req.PhysicalID); req.StackID == "" || t != nil && t.stackID != req.StackID {
			w.violate(oneStackID, "%s of %s has the stack ID %q", method, req.LogicalID, req.StackID)
		}
		if isBad(req.Properties, req.Type) {
			return providerError(provider.KindFailed, d.c.rejection(req.Type, req.Properties))
		}
		result := &cloudRequest{}
		if !w.s.faults.off && w.s.faults.rate[Refused] > 0 && hashed(w.seed, "times out", req.Token)%12 == 0 {
			w.recordSituation(handlerTimeout)
			result.ready = w.s.time().Add(serviceTimeout)
		} else {
			t, err := do()
			if err != nil {
				return err
			}
			result.id = t.id
		}
		d.c.tokens[token] = result
		out = d.response(req, result)
		return nil
	})
	return orZero(out, err)
}

// response returns the result of a request. If the custom resource's handler will never respond, response reports that the request is still
// in progress, so that the engine polls it.
func (d *custom) response(req provider.Request, r *cloudRequest) provider.Progress {
	if !r.ready.IsZero() {
		handle := &provider.Handle{Version: 1, Provider: "custom", Data: json.RawMessage(encodeJSON(handleData{Ready: r.ready}))}
		return provider.Progress{Handle: handle, RetryAfter: serviceTimeout / 2}
	}
	if req.Properties["NoEcho"] != nil {
		d.c.w.recordSituation(handlerSecret)
		return provider.Progress{Done: true, PhysicalID: r.id, NoEcho: true, Attributes: object{secretAttribute: secretMark + r.id}}
	}
	return provider.Progress{Done: true, PhysicalID: r.id, Attributes: object{"Out": r.id}}
}

// create creates a resource. In a third of the simulations, each resource has only two possible physical IDs, and a hash of its properties
// selects one. A later update can then return the ID of an old resource that is still waiting to be deleted.
func (d *custom) create(ctx context.Context, req provider.Request) *liveResource {
	t, _ := d.c.create(ctx, req.Type, deepCopy(req.Properties), req.Token)
	t.stackID = req.StackID
	if hashed(d.c.w.seed, "named things")%3 == 0 {
		d.c.removeLocked(t)
		t.id = fmt.Sprintf("thing-%x-%d", hashed(0, t.owner, req.StackID), hashed(0, textOf(t.typ, t.props))%2)
		d.c.live[t.typ+" "+t.id] = t
	}
	return t
}

// Create implements provider.Provider.
func (d *custom) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return d.once(ctx, "custom.Create", req, func() (*liveResource, error) { return d.create(ctx, req), nil })
}

// Update implements provider.Provider.
func (d *custom) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return d.once(ctx, "custom.Update", req, func() (*liveResource, error) {
		t := d.c.get(req.Type, req.PhysicalID)
		switch {
		case t == nil:
			return d.create(ctx, req), nil
		case req.Previous["ServiceToken"] != req.Properties["ServiceToken"]:
			d.c.w.recordSituation(handlerChange) // the ServiceToken has changed, and the new handler now manages the resource
		case hashed(d.c.w.seed, "another id", req.Token)%3 == 0:
			d.c.w.recordSituation(handlerReplaces)
			return d.create(ctx, req), nil
		}
		d.c.change(ctx, t, deepCopy(req.Properties))
		return t, nil
	})
}

// Delete implements provider.Provider.
func (d *custom) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	req.Properties = nil
	return d.once(ctx, "custom.Delete", req, func() (*liveResource, error) {
		t := d.c.get(req.Type, req.PhysicalID)
		if t == nil {
			return &liveResource{id: req.PhysicalID}, nil
		}
		d.c.checkDelete(ctx, t)
		if d.c.protected(t) {
			return nil, providerError(provider.KindFailed, "it is protected")
		}
		d.c.remove(ctx, t)
		return t, nil
	})
}

// Poll implements provider.Provider.
func (d *custom) Poll(_ context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	if h.Provider == customresource.UpdateLookup || h.Provider == customresource.DeleteLookup {
		return d.storedResponse(req)
	}
	var data handleData
	if err := json.Unmarshal(h.Data, &data); err != nil {
		return provider.Progress{}, err
	}
	err := d.c.call(d.p, provides, "custom.Poll", req.LogicalID+" "+req.Token, sdkFaults, func() error {
		if d.c.w.s.time().Before(data.Ready) {
			return nil
		}
		return &provider.Error{Kind: provider.KindTimeout, Code: "NoResponse", Message: "the handler has not responded"}
	})
	return orZero(d.response(req, &cloudRequest{ready: data.Ready}), err)
}

// storedResponse returns the response to a request if the handler has already sent it.
func (d *custom) storedResponse(req provider.Request) (provider.Progress, error) {
	var out provider.Progress
	err := d.c.call(d.p, provides, "custom.Poll", req.LogicalID+" "+req.Token, sdkFaults, func() error {
		if known := d.c.tokens["custom "+req.Token]; known != nil {
			out = d.response(req, known)
		}
		return nil
	})
	return orZero(out, err)
}

// Read implements provider.Provider.
func (d *custom) Read(context.Context, provider.Request) (provider.Snapshot, error) {
	return provider.Snapshot{}, providerError(provider.KindUnsupported, "a custom resource can't be read")
}
