package observer

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// maxAttempts limits the attempts of a read that may succeed later.
const maxAttempts = 5

// Call returns a provider that can send the given properties of a resource, and a request for that resource. The provider's responses are
// not redacted.
func (s Stack) Call(id string, r *state.Resource, given []string) (provider.Provider, provider.Request, error) {
	t := s.Schemas[r.ResourceType]
	reader := workingstate.LiveReader{Providers: s.Providers}
	p, route, req, err := reader.Call(s.StackRef, r, given, provider.Request{LogicalID: id, Registered: t})
	return workingstate.ReadingAdditions(s.Providers, t, p, route), req, err
}

// Read reads a live resource, and redacts the values that are secret in its state. also names properties to read although the template does
// not set them.
func (s Stack) Read(ctx context.Context, id string, r *state.Resource, also ...string) (provider.Snapshot, error) {
	p, req, err := s.Call(id, r, nil)
	if err != nil {
		return provider.Snapshot{}, err
	}
	req.AlsoRead = also
	if len(r.Properties) == 0 {
		// Without any properties, a provider would read the whole resource. The deploy's read had the generated name, so pass that.
		req.Previous = maps.Clone(r.ObservedProperties)
		maps.DeleteFunc(req.Previous, func(name string, _ any) bool { return !slices.Contains(req.Schema().CreateOnly, name) })
	}
	found, err := p.Read(ctx, req)
	if errors.Is(err, workingstate.ErrPlaceholder) { // That error quotes nothing, and its redaction would drop the cause.
		return found, err
	}

	redactor := s.Redactor(ctx, r)
	found.Properties = redactor.Properties(found.Properties)
	found.Attributes = redactor.Attributes(found.Attributes)
	return found, redactor.Failure(err)
}

// read returns the live model of a resource, and the properties that it lacks with the reason for each.
//
// Drift detection reads more than a deploy does, and the stack's role may not allow that. A property whose extra call fails is then not
// compared, and the rest of the resource still is.
func (s Stack) read(ctx context.Context, id string, r *state.Resource, also []string) (provider.Snapshot, map[string]string, error) {
	read := func(also ...string) (provider.Snapshot, error) {
		again := provider.Retryable
		if len(also) > 0 {
			again = provider.IsThrottled // After any other error the properties are read one by one, which is a second attempt.
		}
		retries := backoff.Policy{First: time.Second, Step: time.Second, Attempts: maxAttempts, Interrupted: backoff.LastError}
		var found provider.Snapshot
		attempt := func() (err error) {
			found, err = s.Read(ctx, id, r, also...)
			return err
		}
		err := retries.Retry(ctx, s.Clock, again, func() error {
			if s.Gate == nil {
				return attempt()
			}
			return s.Gate(attempt)
		})
		return found, err
	}
	found, err := read(also...)
	oneByOne := err != nil && len(also) > 0 && !provider.IsNotFound(err) && !provider.IsThrottled(err)
	if oneByOne {
		found, err = read()
	}
	if err != nil {
		return provider.Snapshot{}, nil, err
	}
	unread := map[string]string{}
	for _, name := range found.Unread {
		unread[name] = drift.NotRead
		if r.Properties[name] != nil || slices.Contains(resourcetype.Of(r.ResourceType).InitiallySet, name) {
			unread[name] = drift.Withheld
		}
	}
	if !oneByOne {
		return found, unread, nil
	}
	for _, name := range also {
		more, err := read(name)
		if provider.IsThrottled(err) {
			return provider.Snapshot{}, nil, err
		}
		if err != nil {
			unread[name] = "could not be read: " + err.Error()
			continue
		}
		delete(unread, name)
		if value, ok := more.Properties[name]; ok {
			found.Properties[name] = value
		}
	}
	return found, unread, nil
}
