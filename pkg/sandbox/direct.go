package sandbox

import (
	"context"
	"strings"
	"time"
)

// directInput has the fields of all requests of the direct API, which stands in for the services' own APIs. Unlike in Cloud Control,
// properties are JSON values, not JSON text.
type directInput struct {
	Type         string         `json:"type,omitempty"`
	Identifier   string         `json:"identifier,omitempty"`
	Properties   map[string]any `json:"properties,omitempty"`
	ClientToken  string         `json:"clientToken,omitempty"`
	RequestToken string         `json:"requestToken,omitempty"`
	// Known has properties that distinguish resources with the same ID under different parents. For example, a stage is identified by its
	// name and its API.
	Known map[string]any `json:"known,omitzero"`
	// Label becomes part of the physical ID, for types whose ID is chosen by the caller.
	Label string               `json:"label,omitempty"`
	Name  string               `json:"name,omitempty"` // the name of a snapshot
	Event *CustomResourceEvent `json:"event,omitempty"`
	// Settled is true if the caller waits for the resource to stabilize, as CloudFormation does.
	Settled bool `json:"settled,omitempty"`
	// NoWait is true if the caller waits only until the resource accepts calls.
	NoWait bool `json:"noWait,omitempty"`
	// Unattended is true if the request should return at once, without waiting for the custom resource's handler to respond.
	Unattended bool `json:"unattended,omitempty"`
	// DeleteContents is true if a delete empties the bucket or repository first.
	DeleteContents bool `json:"deleteContents,omitempty"`
}

// DirectResource is a resource as its service's own API returns it.
type DirectResource struct {
	Identifier string `json:"identifier"`
	// Properties has the readable properties that a template may set.
	Properties map[string]any `json:"properties"`
	// Attributes has the values that are available to Fn::GetAtt.
	Attributes map[string]any `json:"attributes"`
}

// direct serves the direct API, which simulates the services' own APIs and custom resource handlers. It behaves like Cloud Control, with
// two differences. An update sends all desired properties instead of a patch, and resources are identified by the IDs that their services
// use.
func (s *Sandbox) direct(ctx context.Context, caller Caller, operation string, body []byte) (any, error) {
	var in directInput
	if err := decodeBody(body, &in); err != nil {
		return nil, err
	}
	m := mutation{caller: caller, route: routeDirect, typeName: in.Type, identifier: in.Identifier, clientToken: in.ClientToken, desired: in.Properties,
		known: in.Known, label: in.Label, stabilize: in.Settled, noWait: in.NoWait}
	if m.desired == nil {
		m.desired = map[string]any{}
	}
	switch operation {
	case "Create":
		m.op = opCreate
		m.identifier = ""
		return s.submit(ctx, m)
	case "Update":
		m.op = opUpdate
		return s.submit(ctx, m)
	case "Delete":
		if s.shapes[in.Type].hidesParent(in.Known) { // A service reports that at once, and not to a later poll.
			return nil, apiError(codeNotFound, "The parent of the %s with identifier '%s' was not found.", in.Type, in.Identifier)
		}
		m.op = opDelete
		m.desired = nil
		m.label = ""
		m.deleteContents = in.DeleteContents
		return s.submit(ctx, m)
	case "Get":
		return s.get(ctx, caller, in)
	case "Running":
		return s.running(ctx, caller, in)
	case "Snapshot":
		return struct{}{}, s.snapshot(ctx, caller, in)
	case "Status":
		return s.status(caller, routeDirect, in.RequestToken)
	case "InvokeCustomResource":
		if in.Event == nil {
			return nil, apiError(codeValidation, "an event is required")
		}
		return s.invokeHandler(ctx, caller, *in.Event, in.Unattended)
	}
	return nil, apiError(codeUnknownOperation, "the direct API has no operation %s", operation)
}

// get returns a resource as its service's API would.
func (s *Sandbox) get(ctx context.Context, caller Caller, in directInput) (DirectResource, error) {
	t, err := s.lookup(routeDirect, in.Type)
	if err != nil {
		return DirectResource{}, err
	}
	if in.Type == secretType {
		arn, _, err := s.findSecret(ctx, caller, in.Identifier)
		if err != nil {
			return DirectResource{}, err
		}
		in.Identifier = arn
	}
	r, model, err := s.read(ctx, routeDirect, caller, in.Type, in.Identifier, in.Known)
	if err != nil {
		return DirectResource{}, err
	}
	return DirectResource{Identifier: r.direct, Properties: settableOf(t, public(t, model)), Attributes: attributesOf(t, model, r.attributes)}, nil
}

// invokeHandler invokes a custom resource's handler with simulated latency. The handler continues if the caller disconnects, and a repeated
// request gets the same response. If unattended is true, invokeHandler does not wait, and returns an empty status until the handler has
// finished.
func (s *Sandbox) invokeHandler(ctx context.Context, caller Caller, e CustomResourceEvent, unattended bool) (CustomResourceResponse, error) {
	response, began, err := s.invokeCustom(ctx, caller, e)
	if err != nil || s.speed <= 0 {
		return response, err
	}
	takes := s.latencies.sample(e.ResourceType, strings.ToUpper(e.RequestType), routeCustom, s.seed, e.RequestID)
	left := began.Add(time.Duration(float64(takes) / s.speed)).Sub(s.now())
	if left > 0 && unattended {
		return CustomResourceResponse{}, nil
	}
	return response, s.clock.Sleep(ctx, left)
}
