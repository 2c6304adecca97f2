// Package cloudcontrol provisions resources through the AWS Cloud Control API, one asynchronous protocol for every type that has handlers
// in the CloudFormation registry.
//
// Create, Update and Delete start a request with the caller's client token. They return a handle, which has the data needed to poll the
// request. A retry within 36 hours uses the same token, and so refers to the same request. Poll reads the request's status. When the
// request has finished, Poll reads the resource and returns its model (its properties, as Cloud Control reports them) as the attributes.
// The model has the values that Fn::GetAtt reads (attributes_test.go counts the exceptions). Package intrinsic computes the attributes that
// derive from the identifier alone.
//
// Cloud Control runs the same handlers as CloudFormation, but passes them less information. A failed create reports the requested name,
// even if that name belongs to somebody else's resource (create.go). An update is a patch of the live model (update.go, patch.go), and a
// delete receives only the identifier.
//
// The provider never calls CancelResourceRequest, because an aborted request leaves the resource in an unknown state. A canceled run, and
// the recovery of an interrupted run, both wait for the requests in flight. If someone else cancels a request, the step fails and its error
// names the resource that was left behind.
package cloudcontrol

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Provider implements provider.Provider over Cloud Control.
type Provider struct {
	// Client returns the client for one account and region.
	Client func(account, region string) API
	Clock  clock.Clock
}

// API is the subset of the Cloud Control client that this package uses.
type API interface {
	CreateResource(context.Context, *cloudcontrol.CreateResourceInput, ...func(*cloudcontrol.Options)) (*cloudcontrol.CreateResourceOutput, error)
	UpdateResource(context.Context, *cloudcontrol.UpdateResourceInput, ...func(*cloudcontrol.Options)) (*cloudcontrol.UpdateResourceOutput, error)
	DeleteResource(context.Context, *cloudcontrol.DeleteResourceInput, ...func(*cloudcontrol.Options)) (*cloudcontrol.DeleteResourceOutput, error)
	GetResource(context.Context, *cloudcontrol.GetResourceInput, ...func(*cloudcontrol.Options)) (*cloudcontrol.GetResourceOutput, error)
	GetResourceRequestStatus(context.Context, *cloudcontrol.GetResourceRequestStatusInput, ...func(*cloudcontrol.Options)) (*cloudcontrol.GetResourceRequestStatusOutput, error)
}

var _ API = (*cloudcontrol.Client)(nil)

var _ provider.Provider = (*Provider)(nil)

// Provisionable reports whether Cloud Control can provision a resource type. It is used by provider.Registry. It returns true for a
// resource type whose schema is not built into Slipway, because planning has already checked that the account's CloudFormation registry has
// the type and its handlers. It returns false for nested stacks, because Cloud Control would deploy them with CloudFormation.
func Provisionable(typeName string) bool {
	t, embedded := schema.Lookup(typeName)
	return !embedded || t.Provisionable && typeName != "AWS::CloudFormation::Stack"
}

// Cached caches one client for each account and region. See provider.Clients.
func Cached(build func(account, region string) API) func(account, region string) API {
	return provider.Clients(build)
}

const (
	handleVersion = provider.HandleVersion
	providerName  = provider.CloudControlHandle
)

// handle is the saved progress of an operation. It lets Poll continue the operation, even in another process.
type handle struct {
	// RequestToken identifies the Cloud Control request in progress. It is empty if Unsent is true.
	RequestToken string `json:"requestToken"`
	Operation    string `json:"operation"`
	// Unsent is true if the Cloud Control request has not been sent yet. The next Poll sends it.
	Unsent bool `json:"unsent,omitempty"`
	// Identifier is the resource's identifier. In a create, it is set only once this operation is known to have created the resource.
	Identifier string `json:"identifier,omitempty"`
	// Reads counts the failed reads of the resource. The count restarts when the request is sent.
	Reads int `json:"reads,omitempty"`
	// StaleReads counts the reads after an update that have returned a previous value.
	StaleReads int `json:"staleReads,omitempty"`
	// Name records whether the resource's name was available before the create.
	Name availability `json:"name,omitempty"`
	// Repeat is true if the request was sent as a retry, after an earlier call that may have taken effect.
	Repeat bool `json:"repeat,omitempty"`
	// Unclear has the lists in which the patch keeps items that may be old ones of the resource. See provider.UnclearItems.
	Unclear []string `json:"unclear,omitempty"`
}

// Delete implements provider.Provider.
func (p *Provider) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.FinalSnapshot != "" {
		// Cloud Control can't take a final snapshot, because DeleteResource has no service-specific parameters.
		return provider.Progress{}, provider.NoFinalSnapshot(req, "Cloud Control")
	}
	out, err := p.Client(req.Account, req.Region).DeleteResource(ctx, &cloudcontrol.DeleteResourceInput{
		TypeName:    aws.String(req.Type),
		Identifier:  aws.String(req.PhysicalID),
		ClientToken: aws.String(req.Token),
	})
	if err != nil {
		if err = wrap(err); provider.IsNotFound(err) {
			return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
		}
		if blockedByEarlier(req, err) {
			return awaitEarlier(req, types.OperationDelete)
		}
		return provider.Progress{}, err
	}
	return p.progress(ctx, req, out.ProgressEvent, handle{})
}

// Poll implements provider.Provider.
func (p *Provider) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	data, err := open(req, h)
	switch {
	case err != nil:
		return provider.Progress{}, err
	case data.Unsent && data.Operation == string(types.OperationCreate):
		return p.create(ctx, req, data)
	case data.Unsent && data.Operation == string(types.OperationDelete):
		return p.Delete(ctx, req)
	case data.Unsent:
		return p.Update(ctx, req)
	}
	out, err := p.Client(req.Account, req.Region).GetResourceRequestStatus(ctx, &cloudcontrol.GetResourceRequestStatusInput{
		RequestToken: aws.String(data.RequestToken),
	})
	if err != nil {
		return provider.Progress{}, failedPoll(data, err)
	}
	return p.progress(ctx, req, out.ProgressEvent, data)
}

// open decodes the saved progress of an operation. Another process may have saved it, so open checks its provider and version.
func open(req provider.Request, h provider.Handle) (handle, error) {
	var data handle
	if h.Provider != providerName || h.Version != handleVersion {
		return data, &provider.Error{
			Kind: provider.KindFailed, Code: "UnknownHandle",
			Message: fmt.Sprintf("the operation on %s was begun by %s, version %d; this is %s, version %d", req.LogicalID, h.Provider, h.Version, providerName, handleVersion),
		}
	}
	if err := json.Unmarshal(h.Data, &data); err != nil || data.RequestToken == "" && !data.Unsent {
		return data, &provider.Error{
			Kind: provider.KindFailed, Code: "UnknownHandle", Err: err,
			Message: fmt.Sprintf("the handle of the operation on %s can't be read", req.LogicalID),
		}
	}
	return data, nil
}

func invalid(format, logicalID string, err error) error {
	return &provider.Error{Kind: provider.KindInvalid, Code: "InvalidProperties", Message: fmt.Sprintf(format, logicalID), Err: err}
}

// Read implements provider.Provider.
func (p *Provider) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	out, err := p.Client(req.Account, req.Region).GetResource(ctx, &cloudcontrol.GetResourceInput{
		TypeName:   aws.String(req.Type),
		Identifier: aws.String(req.PhysicalID),
	})
	if err != nil {
		return provider.Snapshot{}, wrap(err)
	}
	if out.ResourceDescription == nil {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindUnavailable, Message: "GetResource returned no resource description"}
	}
	model, err := decode(aws.ToString(out.ResourceDescription.Properties))
	if err != nil {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindFailed, Code: "UnreadableModel", Message: "GetResource returned no JSON object", Err: err}
	}
	return provider.Snapshot{
		PhysicalID: aws.ToString(out.ResourceDescription.Identifier),
		Properties: model,
		Attributes: model,
	}, nil
}

// progress converts the status of a Cloud Control request to a provider.Progress.
func (p *Provider) progress(ctx context.Context, req provider.Request, ev *types.ProgressEvent, h handle) (provider.Progress, error) {
	if ev == nil {
		return provider.Progress{}, errNoProgressEvent()
	}
	h.RequestToken = aws.ToString(ev.RequestToken)
	h.Operation = string(ev.Operation)
	h.Identifier = cmp.Or(aws.ToString(ev.Identifier), req.PhysicalID)
	if req.Peek && ev.OperationStatus != types.OperationStatusInProgress && ev.OperationStatus != types.OperationStatusPending {
		return provider.Progress{}, nil
	}
	switch ev.OperationStatus {
	case types.OperationStatusSuccess:
		if ev.Operation == types.OperationDelete {
			return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
		}
		result, err := p.finish(ctx, req, ev, h)
		if result.Done {
			result.NotInForce = result.NotInForce.And(provider.UnclearItems(h.Unclear))
		}
		return result, err
	case types.OperationStatusFailed, types.OperationStatusCancelComplete:
		return p.failed(ctx, req, ev, h)
	}
	if ev.Operation == types.OperationCreate && !created(req, h, aws.ToString(ev.Identifier)) {
		// Don't report the ID, because the resource may be somebody else's. If the deploy knew the ID and then gave up on the create, it
		// would delete that resource.
		h.Identifier = ""
	}
	retry := time.Second
	if ev.RetryAfter != nil {
		retry = max(ev.RetryAfter.Sub(p.Clock.Now()), 0)
	}
	return unfinished(req, h, retry)
}

func errNoProgressEvent() error {
	return &provider.Error{Kind: provider.KindUnavailable, Message: "Cloud Control returned no progress event"}
}

// failed returns the step's result for a Cloud Control request that has failed or was canceled.
func (p *Provider) failed(ctx context.Context, req provider.Request, ev *types.ProgressEvent, h handle) (provider.Progress, error) {
	failure := &provider.Error{
		Kind:      HandlerKind(string(ev.Operation), string(ev.ErrorCode)),
		Code:      string(ev.ErrorCode),
		Message:   aws.ToString(ev.StatusMessage),
		Call:      calls[ev.Operation],
		RequestID: aws.ToString(ev.RequestToken),
	}
	if ev.OperationStatus == types.OperationStatusCancelComplete {
		failure.Kind = provider.KindFailed
		failure.Code = "Cancelled"
		failure.Message = "the Cloud Control request was cancelled"
	}
	switch {
	case ev.Operation == types.OperationCreate:
		return provider.Progress{}, failedCreate(req, h, aws.ToString(ev.Identifier), provider.Refined(failure))
	case ev.Operation == types.OperationUpdate:
		// A validation error means that this request changed nothing, because a handler validates its model before it calls the service.
		failure.NoEffect = !h.Repeat && strings.HasPrefix(failure.Message, "Model validation failed")
		return p.failedUpdate(ctx, req, provider.Refined(failure))
	case failure.Kind == provider.KindNotFound:
		return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
	}
	return provider.Progress{}, provider.Refined(failure)
}

// blockedByEarlier reports whether Cloud Control has rejected a request because the one that a forced unlock has given up is still running.
func blockedByEarlier(req provider.Request, err error) bool {
	return req.Unfinished != nil && awscall.Code(err) == "ConcurrentOperationException"
}

// awaitEarlier returns the progress of an operation that sends its request again until the earlier one has ended.
func awaitEarlier(req provider.Request, operation types.Operation) (provider.Progress, error) {
	if req.Stop {
		return provider.Progress{}, provider.StoppedBeforeWrite(req.Attempt <= 1) // Cloud Control would have recognized the token of an accepted request.
	}
	progress, err := unfinished(req, handle{Operation: string(operation), Unsent: true, Identifier: req.PhysicalID}, busyDelay)
	if err != nil {
		return progress, err
	}

	progress.Waiting = provider.BusyReason
	progress.Handle.Request = req.Unfinished.Request // This run may be cut off too.
	return progress, nil
}

// unfinished returns the progress of an operation that must be polled again.
func unfinished(req provider.Request, h handle, retry time.Duration) (provider.Progress, error) {
	data, err := json.Marshal(h)
	if err != nil {
		return provider.Progress{}, fmt.Errorf("encoding the Cloud Control handle of %s: %w", req.LogicalID, err)
	}
	return provider.Progress{
		PhysicalID: h.Identifier,
		Handle:     &provider.Handle{Version: handleVersion, Provider: providerName, Data: data, Passive: !h.Unsent, Request: h.RequestToken},
		RetryAfter: retry,
	}, nil
}
