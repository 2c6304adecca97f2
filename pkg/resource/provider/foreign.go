package provider

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// foreignIDs lets Cloud Control manage a resource that an SDK provider of cdkd has created, and for which Slipway has none. The physical
// ID of that provider may not be Cloud Control's identifier. The state keeps it, so references and cdkd go on working.
type foreignIDs struct {
	// Provider is Cloud Control.
	Provider
	identifier func(Request) (id string, certain bool)
}

// translate returns the request with Cloud Control's identifier. It verifies an uncertain one by a read. Otherwise an update with a wrong
// identifier would report the resource as deleted, and a delete would count as a success.
func (f foreignIDs) translate(ctx context.Context, req Request) (Request, error) {
	id, certain := f.identifier(req)
	theirs := req
	theirs.PhysicalID = id
	if certain {
		return theirs, nil
	}

	if id != "" {
		// An earlier attempt may have deleted the resource. It has got that far only after a successful read.
		if _, err := f.Provider.Read(ctx, theirs); !IsNotFound(err) || (req.Repeat && req.Properties == nil) {
			return theirs, err
		}
	}
	return theirs, &Error{
		Kind: KindUnsupported, Code: "NoIdentifier", NoEffect: true,
		Message: "cdkd has created this " + req.Type + ", and the state lacks the identifier that Cloud Control needs: change it with cdkd, " +
			"or remove it from the state with `state rm` and import it if it still exists",
	}
}

// Read implements Provider.
func (f foreignIDs) Read(ctx context.Context, req Request) (Snapshot, error) {
	theirs, err := f.translate(ctx, req)
	if err != nil {
		return Snapshot{}, err
	}

	found, err := f.Provider.Read(ctx, theirs)
	if err == nil && theirs.PhysicalID != req.PhysicalID {
		found.PhysicalID = req.PhysicalID
	}
	return found, err
}

// Update implements Provider.
func (f foreignIDs) Update(ctx context.Context, req Request) (Progress, error) {
	return f.write(ctx, req, f.Provider.Update)
}

// Delete implements Provider.
func (f foreignIDs) Delete(ctx context.Context, req Request) (Progress, error) {
	return f.write(ctx, req, f.Provider.Delete)
}

func (f foreignIDs) write(ctx context.Context, req Request, call func(context.Context, Request) (Progress, error)) (Progress, error) {
	theirs, err := f.translate(ctx, req)
	if err != nil {
		return Progress{}, beforeRequest(req, err)
	}

	progress, err := call(ctx, theirs)
	return withOwnID(progress, req, theirs), err
}

// Poll implements Provider.
func (f foreignIDs) Poll(ctx context.Context, req Request, handle Handle) (Progress, error) {
	theirs := req
	theirs.PhysicalID, _ = f.identifier(req)
	progress, err := f.Provider.Poll(ctx, theirs, handle)
	return withOwnID(progress, req, theirs), err
}

// withOwnID returns the progress of a translated request with the physical ID and the attributes that the state has.
func withOwnID(progress Progress, req, theirs Request) Progress {
	if theirs.PhysicalID == req.PhysicalID {
		return progress
	}

	progress.PhysicalID = req.PhysicalID
	progress.KeepsRoute = true
	if progress.Attributes != nil {
		progress.Attributes = collections.Merge(req.Attributes, progress.Attributes)
	}
	return progress
}
