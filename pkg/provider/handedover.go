package provider

import (
	"context"
	"errors"
)

// handedOver changes a resource through Cloud Control although an SDK provider created it and knows it by another ID. The state keeps
// the physical ID, the route and the attributes of the SDK provider, so references to the resource and its drift baseline stay valid.
type handedOver struct {
	// Provider is the SDK provider. It creates and reads.
	Provider
	cloudControl Provider
	identifier   func(Request) string
}

// CloudControlHandle is the Handle.Provider of Cloud Control's requests.
const CloudControlHandle = "cloudcontrol"

// translate converts the request for Cloud Control. It reads the resource first, because a Cloud Control delete of an unknown
// identifier would count as a success.
func (h handedOver) translate(ctx context.Context, req Request) (Request, error) {
	if req.PhysicalID = h.identifier(req); req.PhysicalID == "" {
		return req, &Error{Kind: KindUnsupported, Code: "NoIdentifier", NoEffect: true, Message: "the state does not have the identifier that Cloud Control needs for " + req.Type}
	}
	found, err := h.cloudControl.Read(ctx, req)
	req.Attributes = found.Attributes
	return req, err
}

// Update implements Provider.
func (h handedOver) Update(ctx context.Context, req Request) (Progress, error) {
	theirs, err := h.translate(ctx, req)
	if err != nil {
		return Progress{}, beforeRequest(req, err)
	}
	progress, err := h.cloudControl.Update(ctx, theirs)
	return h.result(ctx, req, progress, err)
}

// Delete implements Provider. The SDK provider deletes a resource that Cloud Control does not find.
func (h handedOver) Delete(ctx context.Context, req Request) (Progress, error) {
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
func (h handedOver) Poll(ctx context.Context, req Request, handle Handle) (Progress, error) {
	if handle.Provider != CloudControlHandle {
		return h.Provider.Poll(ctx, req, handle)
	}
	theirs := req
	theirs.PhysicalID = h.identifier(req)
	progress, err := h.cloudControl.Poll(ctx, theirs, handle)
	return h.result(ctx, req, progress, err)
}

// result translates Cloud Control's progress back, and reads an updated resource with the SDK provider.
func (h handedOver) result(ctx context.Context, req Request, progress Progress, err error) (Progress, error) {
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
	return Progress{Done: true, PhysicalID: req.PhysicalID, Attributes: found.Attributes, Observed: found.Properties, Unread: found.Unread}, nil
}

// beforeRequest classifies a failure of the read that precedes a request. If the step is a retry, the request may already be in progress.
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
