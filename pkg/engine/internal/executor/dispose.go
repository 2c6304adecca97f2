package executor

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// disposer turns a resource's deletion protection off with an ordinary update, and then deletes the resource.
type disposer struct {
	provider.Provider
	// keepsContents is false for a resource that a preview has created, which is deleted with its contents and without its backups.
	keepsContents bool
}

// unprotecting precedes the provider's name in the handle of that update, and ends its idempotency token.
const unprotecting = "-unprotect-"

// Delete implements provider.Provider.
func (d disposer) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	update, protected := d.unprotect(ctx, req)
	if !protected {
		return d.Provider.Delete(ctx, d.deletion(req))
	}
	progress, err := d.Update(ctx, update)
	return d.afterUpdate(ctx, req, progress, err)
}

// Poll implements provider.Provider.
func (d disposer) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	name, updating := strings.CutPrefix(h.Provider, unprotecting)
	if !updating {
		return d.Provider.Poll(ctx, d.deletion(req), h)
	}
	update, _ := d.unprotect(ctx, req)
	h.Provider = name
	progress, err := d.Provider.Poll(ctx, update, h)
	return d.afterUpdate(ctx, req, progress, err)
}

func (d disposer) afterUpdate(ctx context.Context, req provider.Request, progress provider.Progress, err error) (provider.Progress, error) {
	if err == nil && progress.Done || provider.IsNotFound(err) {
		return d.Provider.Delete(ctx, d.deletion(req))
	}
	if progress.Handle != nil {
		h := *progress.Handle
		h.Provider = unprotecting + h.Provider
		progress.Handle = &h
	}
	return progress, err
}

// unprotect returns the update that turns deletion protection off, and reports whether it is on. It reads the resource, because the
// protection may have been changed by hand, or by an earlier attempt. If that read fails, it goes by the state.
func (d disposer) unprotect(ctx context.Context, req provider.Request) (update provider.Request, protected bool) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(req.Schema().Properties)), func(name string) bool {
		return !resourcetype.MayProtect(req.Type, name)
	})
	if len(names) == 0 {
		return req, false
	}
	read := req
	read.AlsoRead = names
	live, err := d.Read(ctx, read)
	gone := provider.IsNotFound(err)
	update = req
	update.FinalSnapshot = ""
	update.Token += unprotecting
	update.Operation += unprotecting
	update.Previous = collections.Merge(req.Previous)
	update.Properties = collections.Merge(req.Previous)
	for _, name := range names {
		now, reported := live.Properties[name]
		liveOff, liveOn := resourcetype.Unprotected(now)
		off, on := resourcetype.Unprotected(req.Previous[name])
		switch {
		case on:
			update.Properties[name] = off
		case liveOn:
			update.Previous[name] = now
			update.Properties[name] = liveOff
		}
		protected = protected || liveOn || on && !reported && !gone
	}
	return update, protected
}

// deletion returns the request for the delete.
func (d disposer) deletion(req provider.Request) provider.Request {
	if d.keepsContents {
		return req
	}

	req.DeleteContents = true
	for _, option := range resourcetype.DeleteOptions(req.Type, req.Previous) {
		if option.Snapshot || option.Backups {
			req.Previous = collections.Omit(req.Previous, option.Property)
		}
	}
	return req
}
