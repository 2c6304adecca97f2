package sim

import (
	"context"
	"encoding/json"
	"reflect"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// direct is a fake SDK provider. When a create is retried, it finds the resource that the first attempt created. It looks up a resource
// with a name by that name and by a tag that holds the request's token. It looks up any other resource by the client token, which never
// expires.
type direct struct {
	p *process
	c *cloud
}

var _ provider.Provider = (*direct)(nil)

var sdkFaults = faultResponses{
	unknownOutcome: &provider.Error{Kind: provider.KindUnavailable, Code: "InternalError", Message: "the service did not answer", Undecided: true},
	throttled:      &provider.Error{Kind: provider.KindThrottled, Code: "Throttling", Message: "Rate exceeded", Undecided: true},
	rejected:       errHandler,
}

// errFailed is the error with which a service reports that a request definitely failed.
var errFailed = &provider.Error{Kind: provider.KindUnavailable, Code: "InternalFailure", Message: "the service failed"}

func providerError(kind provider.Kind, message string) error {
	return &provider.Error{Kind: kind, Code: string(kind), Message: message}
}

// handleData is what the provider needs to poll a request in progress: the resource's ID, and the time at which the request completes. It
// is passed to Poll in a provider.Handle.
type handleData struct {
	ID    string    `json:"id"`
	Ready time.Time `json:"ready"`
}

func (d *direct) write(ctx context.Context, method string, req provider.Request, do func() error) error {
	return d.c.write(ctx, d.p, method, "direct "+req.Token, req.Type+" "+req.LogicalID+" "+req.PhysicalID, do)
}

// unlessCancelled wraps a call so that it is skipped once ctx is done. The simulated services have either no client tokens or short-lived
// tokens, so the engine must not rely on tokens.
func unlessCancelled(ctx context.Context, do func() error) func() error {
	return func() error {
		if err := ctx.Err(); err != nil {
			return err
		}
		return do()
	}
}

// write makes a mutating call. A retry with the same token has the same result as the first request, whether that succeeded or failed.
func (c *cloud) write(ctx context.Context, p *process, method, token, detail string, do func() error) error {
	err := c.call(p, provides|writes, method, detail, sdkFaults, unlessCancelled(ctx, func() error {
		if c.failed[token] && c.tokens[token] == nil {
			return errFailed
		}
		return do()
	}))
	switch {
	case err != errHandler: //nolint:errorlint // != is safe, because errHandler is never wrapped
		return err
	case c.tokens[token] != nil:
		return do()
	}
	c.failed[token] = true
	return errFailed
}

// Create implements provider.Provider.
func (d *direct) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	var created *liveResource
	err := d.write(ctx, "direct.Create", req, func() error {
		if known := d.c.tokens["direct "+req.Token]; known != nil && kindOf(req.Type).named == "" {
			if created = d.c.get(req.Type, known.id); created == nil {
				return providerError(provider.KindNotFound, "what the token has made is gone")
			}
			return nil
		}
		if isBad(req.Properties, req.Type) {
			return providerError(provider.KindInvalid, d.c.rejection(req.Type, req.Properties))
		}
		if e := d.c.consistencyError(req.Type, req.Properties); e != nil {
			return e
		}
		t, ok := d.c.create(ctx, req.Type, deepCopy(req.Properties), req.Token)
		if !ok {
			return providerError(provider.KindAlreadyExists, "the name is taken")
		}
		d.c.tokens["direct "+req.Token] = &cloudRequest{id: t.id}
		created = t
		return nil
	})
	if provider.IsAlreadyExists(err) {
		if created, err = d.findByToken(req, err); err != nil {
			return provider.Progress{}, err
		}
	}
	if err != nil {
		return provider.Progress{}, err
	}
	return d.started(req, created)
}

// findByToken finds the resource that an earlier attempt of the same request created.
func (d *direct) findByToken(req provider.Request, taken error) (created *liveResource, err error) {
	name, _ := req.Properties[kindOf(req.Type).named].(string)
	err = d.c.call(d.p, provides, "direct.Describe", req.Type+" "+name, sdkFaults, func() error {
		t := d.c.live[d.c.names[req.Type+" "+name]]
		if t == nil || t.token != req.Token {
			return taken
		}
		created = t
		return nil
	})
	return orZero(created, err)
}

// started returns the progress of a request that the service has accepted.
func (d *direct) started(req provider.Request, t *liveResource) (provider.Progress, error) {
	takes := d.c.durationOf(req.Token)
	if takes == 0 {
		return d.done(t), nil
	}
	data, err := json.Marshal(handleData{ID: t.id, Ready: d.c.w.s.time().Add(takes)})
	if err != nil {
		return provider.Progress{}, err
	}
	return provider.Progress{
		PhysicalID: t.id, Handle: &provider.Handle{Version: 1, Provider: "direct", Data: data, Passive: true}, RetryAfter: min(takes, 30*time.Second),
		OnlyReads: d.onlyReads(req),
	}, nil
}

// onlyReads reports whether a slow operation waits for stability, so that a stopping run leaves it unfinished. The others stand for the gap
// between two writes.
func (d *direct) onlyReads(req provider.Request) bool {
	return d.c.w.incident != nil || hashed(d.c.w.seed, "only reads", req.Token)%3 > 0
}

func (d *direct) done(t *liveResource) provider.Progress {
	m := t.model()
	return provider.Progress{Done: true, PhysicalID: t.id, Attributes: m, Observed: m}
}

// Update implements provider.Provider.
func (d *direct) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	var t *liveResource
	err := d.write(ctx, "direct.Update", req, func() error {
		if t = d.c.get(req.Type, req.PhysicalID); t == nil {
			return providerError(provider.KindNotFound, "there is no "+req.PhysicalID)
		}
		if known := d.c.tokens["direct "+req.Token]; known != nil {
			return nil
		}
		if req.Unfinished != nil && reflect.DeepEqual(req.Previous, req.Properties) {
			return nil // The update only takes over a wait.
		}
		if isBad(req.Properties, req.Type) {
			return providerError(provider.KindInvalid, d.c.rejection(req.Type, req.Properties))
		}
		if e := d.c.propagationError(req.Type, req.Properties, t.props); e != nil {
			return e
		}
		props := deepCopy(req.Properties)
		if n := kindOf(req.Type).named; n != "" {
			props[n] = t.name
		}
		d.c.change(ctx, t, props)
		d.c.tokens["direct "+req.Token] = &cloudRequest{id: t.id}
		return nil
	})
	if err != nil {
		return provider.Progress{}, err
	}
	return d.started(req, t)
}

// Delete implements provider.Provider.
func (d *direct) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	err := d.write(ctx, "direct.Delete", req, func() error {
		t := d.c.get(req.Type, req.PhysicalID)
		if t == nil || d.c.tokens["direct "+req.Token] != nil {
			return nil
		}
		d.c.checkDelete(ctx, t)
		switch {
		case d.c.protected(t):
			return providerError(provider.KindInvalid, "it is protected")
		case d.c.inUse(t):
			return providerError(provider.KindDependencyViolation, "something uses it")
		default:
			d.c.remove(ctx, t)
			d.c.tokens["direct "+req.Token] = &cloudRequest{id: t.id}
			return nil
		}
	})
	return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, err
}

// Poll implements provider.Provider.
func (d *direct) Poll(_ context.Context, req provider.Request, h provider.Handle) (out provider.Progress, err error) {
	var data handleData
	if err := json.Unmarshal(h.Data, &data); err != nil {
		return provider.Progress{}, err
	}
	err = d.c.call(d.p, provides, "direct.Poll", req.Type+" "+data.ID, sdkFaults, func() error {
		t := d.c.get(req.Type, data.ID)
		if t == nil {
			return providerError(provider.KindNotFound, "there is no "+data.ID)
		}
		if left := data.Ready.Sub(d.c.w.s.time()); left > 0 {
			out = provider.Progress{PhysicalID: data.ID, Handle: &h, RetryAfter: min(left, 30*time.Second), OnlyReads: d.onlyReads(req)}
		} else {
			out = d.done(t)
		}
		return nil
	})
	return orZero(out, err)
}

// Read implements provider.Provider.
func (d *direct) Read(_ context.Context, req provider.Request) (out provider.Snapshot, err error) {
	err = d.c.call(d.p, provides, "direct.Read", req.Type+" "+req.PhysicalID, sdkFaults, func() error {
		t := d.c.get(req.Type, req.PhysicalID)
		if t == nil {
			return providerError(provider.KindNotFound, "there is no "+req.PhysicalID)
		}
		out = provider.Snapshot{PhysicalID: t.id, Properties: t.props, Attributes: t.model()}
		return nil
	})
	return orZero(out, err)
}

// deepCopy deep-copies properties through JSON, so that the cloud shares no values with the engine.
func deepCopy(props map[string]any) map[string]any {
	out := map[string]any{}
	if err := json.Unmarshal([]byte(encodeJSON(props)), &out); err != nil {
		panic(err) // can't happen: the JSON was encoded just above
	}
	return out
}
