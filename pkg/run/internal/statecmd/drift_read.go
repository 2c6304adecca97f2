package statecmd

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/internal/core/drift"
	"github.com/slipway-cdk/slipway/internal/util/backoff"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// read returns the live model of a resource, and the properties that it lacks with the reason for each.
//
// Drift detection reads more than a deploy does, and the stack's role may not allow that. A property whose extra call fails is then not
// compared, and the rest of the resource still is.
func (c *driftCheck) read(ctx context.Context, st *Stack, id string, subject drift.Subject) (map[string]any, map[string]string, error) {
	read := func(also ...string) (provider.Snapshot, error) {
		again := provider.Retryable
		if len(also) > 0 {
			again = provider.IsThrottled // After any other error the properties are read one by one, which is a second attempt.
		}
		retries := backoff.Policy{First: time.Second, Step: time.Second, Attempts: maxAttempts, Interrupted: backoff.LastError}
		var found provider.Snapshot
		err := retries.Retry(ctx, c.Clock, again, func() (err error) {
			found, err = st.Read(ctx, id, subject.Resource, also...)
			return err
		})
		return found, err
	}
	also := subject.AlsoRead()
	found, err := read(also...)
	oneByOne := err != nil && len(also) > 0 && !provider.IsNotFound(err) && !provider.IsThrottled(err)
	if oneByOne {
		found, err = read()
	}
	if err != nil {
		return nil, nil, err
	}
	unread := map[string]string{}
	for _, name := range found.Unread {
		unread[name] = drift.NotRead
	}
	if !oneByOne {
		return found.Properties, unread, nil
	}
	for _, name := range also {
		more, err := read(name)
		if provider.IsThrottled(err) {
			return nil, nil, err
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
	return found.Properties, unread, nil
}
