// Package simulated has providers for the sandbox, Slipway's simulated AWS. Direct stands in for the SDK providers, and calls the sandbox's
// simulation of the services' own APIs. Custom provisions custom resources through a simulated handler. Both are recorded in the state as
// provisionedBy "sdk", and return the same physical IDs and attributes as the real providers. The sandbox's Cloud Control provider is not
// in this package.
package simulated

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/providers/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/providers/parentlock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

// Client returns the sandbox's client for one account and region.
type Client func(account, region string) *sandbox.Client

// Direct provisions resources in the sandbox through its simulation of the services' own APIs. It serves the types that have an SDK
// provider, and the types that Cloud Control does not support.
type Direct struct {
	Client Client
	Clock  clock.Clock
	// RealPolls makes the provider poll on the schedule of the SDK providers. Otherwise it polls when the sandbox says that the operation
	// ends.
	RealPolls bool
}

var _ provider.Provider = (*Direct)(nil)

const (
	handleVersion = provider.HandleVersion
	providerName  = "simulated"
)

type handle struct {
	RequestToken string `json:"requestToken"`
	// Unsent is "UPDATE" or "DELETE" if that operation still waits for the earlier request RequestToken. Due is true once that has ended.
	Unsent string `json:"unsent,omitempty"`
	Due    bool   `json:"due,omitempty"`
	// Repeat is that of the request with which that wait began.
	Repeat bool `json:"repeat,omitempty"`
	// Reads counts the reads that did not find the new resource.
	Reads int `json:"reads,omitempty"`
	// Accepted is when the provider began to wait for an operation that it polls on the schedule of the SDK providers.
	Accepted time.Time `json:"accepted,omitzero"`
}

// maxReads limits how often a new resource is read while it is not visible yet. These reads take about two minutes in all.
const maxReads = 12

// Create implements provider.Provider.
func (d *Direct) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	ev, err := inTurn(ctx, func() (sandbox.ProgressEvent, error) {
		return d.clientFor(req).Create(ctx, req.Type, req.Stack+"-"+req.LogicalID, cloudcontrol.Coerce(req.Type, req.Properties), req.Token)
	})
	return d.progress(ctx, req, ev, handle{}, err)
}

// inTurn sends a write while it holds the lock of the resource's parent, as an SDK provider does.
func inTurn(ctx context.Context, write func() (sandbox.ProgressEvent, error)) (sandbox.ProgressEvent, error) {
	defer parentlock.Take(ctx)()
	return write()
}

// clientFor returns a copy of the sandbox's client, with the options of the request.
func (d *Direct) clientFor(req provider.Request) *sandbox.Client {
	c := *d.Client(req.Account, req.Region)
	c.FullWait = req.Wait == provider.WaitFull
	c.NoWait = req.Wait == provider.WaitNone
	c.DeleteContents = req.DeleteContents
	return &c
}

// Update implements provider.Provider.
func (d *Direct) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.OwnStack != nil && req.OwnStack.Release { // The sandbox has no CloudFormation stacks.
		return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
	}
	return d.begin(ctx, req, handle{Unsent: "UPDATE", Repeat: req.Repeat})
}

func (d *Direct) update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if err := checkInPlace(req); err != nil {
		return provider.Progress{}, err
	}

	ev, err := inTurn(ctx, func() (sandbox.ProgressEvent, error) {
		return d.clientFor(req).Update(ctx, req.Type, req.PhysicalID, cloudcontrol.Coerce(req.Type, req.Previous), cloudcontrol.Coerce(req.Type, req.Properties), req.Token)
	})
	return d.progress(ctx, req, ev, handle{}, err)
}

// Delete implements provider.Provider.
func (d *Direct) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.FinalSnapshot != "" {
		// This provider can't take a final snapshot. Wrap it in Snapshots for that.
		return provider.Progress{}, provider.NoFinalSnapshot(req, "the direct API")
	}
	return d.begin(ctx, req, handle{Unsent: "DELETE", Repeat: req.Repeat})
}

func (d *Direct) delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	ev, err := inTurn(ctx, func() (sandbox.ProgressEvent, error) {
		return d.clientFor(req).Delete(ctx, req.Type, req.PhysicalID, cloudcontrol.Coerce(req.Type, req.Previous), req.Token)
	})
	if provider.IsNotFound(wrap(err)) {
		return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
	}
	return d.progress(ctx, req, ev, handle{}, err)
}

// Poll implements provider.Provider.
func (d *Direct) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	var data handle
	if err := json.Unmarshal(h.Data, &data); err != nil || h.Provider != providerName || h.Version != handleVersion || data.RequestToken == "" {
		return provider.Progress{}, &provider.Error{
			Kind: provider.KindFailed, Code: "UnknownHandle", Err: err,
			Message: fmt.Sprintf("the handle of the operation on %s (%s, version %d) can't be read", req.LogicalID, h.Provider, h.Version),
		}
	}
	if data.Unsent != "" {
		return d.begin(ctx, req, data)
	}
	ev, err := d.Client(req.Account, req.Region).Status(ctx, data.RequestToken)
	return d.progress(ctx, req, ev, data, err)
}

// Read implements provider.Provider.
func (d *Direct) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	known := req.Properties
	if known == nil {
		known = req.Previous
	}
	r, err := d.Client(req.Account, req.Region).Get(ctx, req.Type, req.PhysicalID, cloudcontrol.Coerce(req.Type, known))
	if err != nil {
		return provider.Snapshot{}, wrap(err)
	}
	return provider.Snapshot{PhysicalID: r.Identifier, Properties: r.Properties, Attributes: r.Attributes}, nil
}

func (d *Direct) progress(ctx context.Context, req provider.Request, ev sandbox.ProgressEvent, at handle, err error) (provider.Progress, error) {
	if err != nil {
		return provider.Progress{}, wrap(err)
	}
	at.RequestToken = ev.RequestToken
	switch ev.OperationStatus {
	case "SUCCESS":
		if ev.Operation == "DELETE" {
			return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
		}
		read := req
		read.PhysicalID = ev.Identifier
		snap, err := d.Read(ctx, read)
		if provider.IsNotFound(err) && ev.Operation == "CREATE" && at.Reads < maxReads {
			// A new resource may not be visible yet, because of eventual consistency.
			at.Reads++
			return unfinished(req, ev, at, time.Second<<min(at.Reads-1, 4))
		}
		if err != nil {
			var failure *provider.Error
			if errors.As(err, &failure) && ev.Operation == "CREATE" {
				failure.PhysicalID = ev.Identifier
			}
			return provider.Progress{}, fmt.Errorf("reading %s back: %w", req.LogicalID, err)
		}
		return provider.Progress{
			Done: true, PhysicalID: ev.Identifier, Attributes: snap.Attributes, Observed: snap.Properties, Unstable: returnsEarly(req),
			NotInForce: unrestoredVersion(req),
		}, nil
	case "FAILED", "CANCEL_COMPLETE":
		failure := &provider.Error{
			Kind: cloudcontrol.HandlerKind(ev.Operation, ev.ErrorCode), Code: ev.ErrorCode,
			Message: ev.StatusMessage, RequestID: ev.RequestToken,
		}
		if ev.Operation == "DELETE" && failure.Kind == provider.KindNotFound {
			return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
		}
		if ev.Operation == "CREATE" && failure.Kind != provider.KindAlreadyExists && failure.Kind != provider.KindConflict {
			failure.PhysicalID = ev.Identifier
		}
		return provider.Progress{}, provider.Refined(failure)
	}
	retry := time.Second
	if ev.RetryAfter > 0 {
		retry = max(time.Unix(0, int64(ev.RetryAfter*1e9)).Sub(d.Clock.Now()), 0)
	}
	if d.RealPolls && at.Accepted.IsZero() && retry > resourcetype.LongestRequest {
		at.Accepted = d.Clock.Now()
	}
	if !at.Accepted.IsZero() {
		retry = resourcetype.PollPause(req.Type, d.Clock.Now().Sub(at.Accepted))
	}
	return unfinished(req, ev, at, retry)
}

// returnsEarly reports whether the SDK provider would end a create or update before the resource is stable.
func returnsEarly(req provider.Request) bool {
	if req.Wait == provider.WaitNone && resourcetype.UsualDuration(req.Type, "USABLE") > 0 {
		return true
	}
	return req.Wait != provider.WaitFull && resourcetype.UsualDuration(req.Type, "SETTLE") > 0
}

// unfinished returns the progress of an operation that must be polled again.
func unfinished(req provider.Request, ev sandbox.ProgressEvent, at handle, retry time.Duration) (provider.Progress, error) {
	data, err := json.Marshal(at)
	if err != nil {
		return provider.Progress{}, fmt.Errorf("encoding the handle of %s: %w", req.LogicalID, err)
	}
	return provider.Progress{
		PhysicalID: ev.Identifier,
		Handle:     &provider.Handle{Version: handleVersion, Provider: providerName, Data: data, Passive: !at.Due},
		RetryAfter: retry,
		OnlyReads:  at.Unsent == "",
	}, nil
}

// wrap converts an error from a sandbox call to a provider.Error. An error response from the sandbox is classified by its code. Any other
// error means that the sandbox did not respond, so the call may be retried.
func wrap(err error) error {
	if err == nil {
		return nil
	}
	if refusal, ok := errors.AsType[*sandbox.Refusal](err); ok {
		return provider.Refined(&provider.Error{Kind: cloudcontrol.APIKind(refusal.Code), Code: refusal.Code, Message: refusal.Message, Err: err})
	}
	return &provider.Error{Kind: provider.KindUnavailable, Undecided: true, Err: err}
}

// unrestoredVersion returns the finding for a rollback that the SDK provider would make by restoring an earlier version of a secret, or nil.
func unrestoredVersion(req provider.Request) *provider.NotInForce {
	generator := resourcetype.Of(req.Type).GeneratedBy
	hasValue := req.Properties[resourcetype.LiteralSecret] != nil || req.Properties[generator] != nil
	if !req.Undoing || generator == "" || hasValue || req.Previous[resourcetype.LiteralSecret] == nil {
		return nil
	}
	return &provider.NotInForce{Reason: "the secret keeps its current value, because the sandbox does not restore an earlier version"}
}
