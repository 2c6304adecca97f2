package provider

import (
	"context"
	"errors"
)

// cloudControlFallback updates or deletes a resource through Cloud Control, although an SDK provider created it. It is for types for which
// the two use different physical IDs. The state keeps the SDK provider's physical ID and attributes, so references to the resource and
// later drift checks still work.
type cloudControlFallback struct {
	// Provider is the SDK provider, which still handles Create and Read.
	Provider
	cloudControl Provider
	identifier   func(Request) string
}

// CloudControlHandle is the value of Handle.Provider for an operation in progress that Cloud Control is performing.
const CloudControlHandle = "cloudcontrol"

// translate returns a copy of the request with the identifier that Cloud Control uses for the resource. It verifies the identifier by
// reading the resource. Otherwise a delete with a wrong identifier would find nothing and count as a success.
func (h cloudControlFallback) translate(ctx context.Context, req Request) (Request, error) {
	if req.PhysicalID = h.identifier(req); req.PhysicalID == "" {
		return req, &Error{Kind: KindUnsupported, Code: "NoIdentifier", NoEffect: true, Message: "the state does not have the identifier that Cloud Control needs for " + req.Type}
	}
	found, err := h.cloudControl.Read(ctx, req)
	req.Attributes = found.Attributes
	return req, err
}

// Update implements Provider.
func (h cloudControlFallback) Update(ctx context.Context, req Request) (Progress, error) {
	theirs, err := h.translate(ctx, req)
	if err != nil {
		return Progress{}, beforeRequest(req, err)
	}
	progress, err := h.cloudControl.Update(ctx, theirs)
	return h.result(ctx, req, progress, err)
}

// Delete implements Provider. If Cloud Control does not find the resource, Delete falls back to the SDK provider.
func (h cloudControlFallback) Delete(ctx context.Context, req Request) (Progress, error) {
	theirs, err := h.translate(ctx, req)
	switch {
	case IsNotFound(err), IsUnsupported(err):
		return h.Provider.Delete(ctx, req)
	case err != nil:
		return Progress{}, beforeRequest(req, err)
	}
	progress, err := h.cloudControl.Delete(ctx, theirs)
	return h.result(ctx, req, progress, err)
}

// Poll implements Provider.
func (h cloudControlFallback) Poll(ctx context.Context, req Request, handle Handle) (Progress, error) {
	if handle.Provider != CloudControlHandle {
		return h.Provider.Poll(ctx, req, handle)
	}
	theirs := req
	theirs.PhysicalID = h.identifier(req)
	progress, err := h.cloudControl.Poll(ctx, theirs, handle)
	return h.result(ctx, req, progress, err)
}

// result adapts the progress of a Cloud Control operation, so that it has the physical ID that the SDK provider uses. When an update has
// finished, it reads the resource's attributes with the SDK provider.
func (h cloudControlFallback) result(ctx context.Context, req Request, progress Progress, err error) (Progress, error) {
	if err != nil {
		return Progress{}, err
	}
	progress.PhysicalID = req.PhysicalID
	if !progress.Done || req.Properties == nil {
		return progress, nil
	}
	found, err := h.Read(ctx, req)
	if Retryable(err) {
		return Progress{}, &Error{Kind: KindOf(err), Undecided: true, Err: err}
	}
	return Progress{
		Done: true, PhysicalID: req.PhysicalID, Attributes: found.Attributes, Observed: found.Properties, Unread: found.Unread,
		NotInForce: progress.NotInForce,
	}, nil
}

// beforeRequest annotates an error from the read that precedes a Cloud Control update or delete. On the first attempt nothing has been
// changed yet, so it sets NoEffect. On a retry it does not, because an earlier attempt's request may still be in progress.
func beforeRequest(req Request, err error) error {
	failure, ok := errors.AsType[*Error](err)
	if !ok {
		return err
	}
	marked := *failure
	marked.NoEffect = !req.Repeat
	marked.Undecided = Retryable(err)
	return &marked
}
