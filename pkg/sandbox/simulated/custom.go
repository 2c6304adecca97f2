package simulated

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
)

// Custom sends the requests of custom resources to a simulated handler in the sandbox, Slipway's simulated AWS. The client token is the
// request ID, so the handler sees a retry as the same request. Like the provider for real AWS, Custom waits for the handler until the
// Request.Release channel is closed. It then returns early, and the caller polls for the response.
type Custom struct{ Client Client }

var _ provider.Provider = (*Custom)(nil)

// Create implements provider.Provider.
func (c *Custom) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return c.invoke(ctx, req, requestCreate)
}

// Update implements provider.Provider.
func (c *Custom) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return c.invoke(ctx, req, requestUpdate)
}

// Delete implements provider.Provider.
func (c *Custom) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return c.invoke(ctx, req, requestDelete)
}

// customHandle is the data that is saved between polls while a custom resource's handler is still running.
type customHandle struct {
	Request string `json:"request"`
	Polls   int    `json:"polls"`
}

const customProvider = "simulated-custom"

// Poll implements provider.Provider.
func (c *Custom) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	var at customHandle
	if h.Provider != customProvider || h.Version != handleVersion || json.Unmarshal(h.Data, &at) != nil || at.Request == "" {
		return provider.Progress{}, &provider.Error{
			Kind: provider.KindFailed, Code: "UnknownHandle", Message: "the request to the handler of " + req.LogicalID + " was begun by another release",
		}
	}
	event, err := eventOf(req, at.Request)
	if err != nil {
		return provider.Progress{}, err
	}
	response, err := c.Client(req.Account, req.Region).HandlerResponse(ctx, event)
	return progressOf(req, at, response, err)
}

// Read implements provider.Provider. It always fails, because custom resources have no read request.
func (c *Custom) Read(context.Context, provider.Request) (provider.Snapshot, error) {
	return provider.Snapshot{}, &provider.Error{Kind: provider.KindUnsupported, Message: "a custom resource can't be read"}
}

func (c *Custom) invoke(ctx context.Context, req provider.Request, requestType string) (provider.Progress, error) {
	event, err := eventOf(req, requestType)
	if err != nil {
		return provider.Progress{}, err
	}
	attended, cancel := context.WithCancel(ctx)
	defer cancel()
	if req.Release != nil {
		go func() {
			select {
			case <-req.Release:
				cancel()
			case <-attended.Done():
			}
		}()
	}
	response, err := c.Client(req.Account, req.Region).InvokeCustomResource(attended, event)
	if err != nil && ctx.Err() == nil && attended.Err() != nil {
		// The caller closed Request.Release to make this call return early. The handler keeps running, and a later poll gets its response.
		response = sandbox.CustomResourceResponse{}
		err = nil
	}
	return progressOf(req, customHandle{Request: requestType}, response, err)
}

// These are the values of RequestType in a custom resource request.
const (
	requestCreate = "Create"
	requestUpdate = "Update"
	requestDelete = "Delete"
)

// eventOf builds the event that the handler is invoked with.
func eventOf(req provider.Request, requestType string) (sandbox.CustomResourceEvent, error) {
	if !provider.IsCustom(req.Type) {
		return sandbox.CustomResourceEvent{}, &provider.Error{Kind: provider.KindUnsupported, Code: "NotCustom", Message: req.Type + " is not a custom resource"}
	}
	props := req.Properties
	if requestType == requestDelete {
		props = req.Previous
	}
	serviceToken, ok := props["ServiceToken"].(string)
	if !ok {
		return sandbox.CustomResourceEvent{}, &provider.Error{Kind: provider.KindInvalid, Code: "ValidationError", Message: "ServiceToken is not a string"}
	}
	event := sandbox.CustomResourceEvent{
		RequestType: requestType, RequestID: req.Token, ServiceToken: serviceToken,
		StackID:           cmp.Or(req.StackID, customresource.DerivedStackID(req.Account, req.Region, req.Stack)),
		LogicalResourceID: req.LogicalID, PhysicalResourceID: req.PhysicalID, ResourceType: req.Type,
		ResourceProperties: props, WantAttributes: req.WantAttributes,
	}
	if requestType == requestUpdate {
		event.OldResourceProperties = req.Previous
	}
	return event, nil
}

// progressOf converts the sandbox's response to the step's result.
func progressOf(req provider.Request, at customHandle, response sandbox.CustomResourceResponse, err error) (provider.Progress, error) {
	if err != nil {
		if err = wrap(err); at.Request == requestDelete && provider.IsNotFound(err) {
			return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
		}
		return provider.Progress{}, err
	}
	switch response.Status {
	case "":
		pause := provider.AskAgain(at.Polls)
		at.Polls++
		data, err := json.Marshal(at)
		if err != nil {
			return provider.Progress{}, fmt.Errorf("encoding the handle of %s: %w", req.LogicalID, err)
		}
		return provider.Progress{Handle: &provider.Handle{Version: handleVersion, Provider: customProvider, Data: data}, RetryAfter: pause}, nil
	case "SUCCESS":
		data := response.Data
		if data == nil {
			data = map[string]any{}
		}
		return provider.Progress{Done: true, PhysicalID: response.PhysicalResourceID, Attributes: data}, nil
	}
	return provider.Progress{}, &provider.Error{Kind: provider.KindFailed, Code: provider.CodeHandlerFailed, Message: response.Reason}
}
