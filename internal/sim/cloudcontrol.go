package sim

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"
	"github.com/aws/smithy-go"
	jsonpatch "github.com/evanphx/json-patch/v5"

	cc "github.com/slipway-cdk/slipway/pkg/providers/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// ccAPI is one process's client for the fake Cloud Control. A client token makes a request idempotent for 36 hours
// (https://docs.aws.amazon.com/cloudcontrolapi/latest/userguide/resource-operations.html).
type ccAPI struct {
	p *process
	c *cloud
}

var _ cc.API = ccAPI{}

// tokenTTL is how long a Cloud Control client token remains valid.
const tokenTTL = 36 * time.Hour

func exception(code, message string) error {
	return &smithy.GenericAPIError{Code: code, Message: message}
}

var ccFaults = faultResponses{
	unknownOutcome: exception("ServiceInternalErrorException", "the service did not answer"),
	throttled:      exception("ThrottlingException", "Rate exceeded"),
}

// CreateResource implements cloudcontrol.API.
func (a ccAPI) CreateResource(ctx context.Context, in *cloudcontrol.CreateResourceInput, _ ...func(*cloudcontrol.Options)) (out *cloudcontrol.CreateResourceOutput, err error) {
	ev, err := a.start("CREATE", *in.TypeName, "", *in.DesiredState, *in.ClientToken, func(r *cloudRequest) error {
		props := map[string]any{}
		if err := json.Unmarshal([]byte(*in.DesiredState), &props); err != nil {
			return exception("InvalidRequestException", err.Error())
		}
		// If another resource already has the requested name, the failed create still reports that name as its identifier.
		name, _ := props[kindOf(r.typ).named].(string)
		if other := a.c.get(r.typ, name); other != nil && !a.c.notYetVisible(other) {
			r.id = name
		}
		bad := isBad(props, *in.TypeName)
		if (bad || r.code != "") && hashed(a.c.w.seed, "remnant", r.token)%2 == 0 {
			if bad && r.code == "" {
				r.code = "GeneralServiceException"
				r.message = a.c.rejection(r.typ, props)
			}
			return nil
		}
		if r.failWith(a.c.consistencyError(*in.TypeName, props)) {
			return nil
		}
		t, ok := a.c.create(ctx, *in.TypeName, props, r.token)
		if !ok {
			r.code = "AlreadyExists"
			r.message = "the name is taken"
			return nil
		}
		r.id = t.id
		if bad && r.code == "" {
			r.code = "GeneralServiceException"
			r.message = a.c.rejection(r.typ, props)
		}
		t.remnant = r.code != ""

		// After any other error, Slipway leaves a resource with a custom name to the user, because it may be somebody else's.
		_, logicalID, _ := strings.Cut(t.owner, "/")
		isCustomName := name != "" && (strings.Contains(name, "-fixed") || !strings.Contains(name, "-"+logicalID))
		if t.remnant && isCustomName {
			r.code = "NotStabilized"
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &cloudcontrol.CreateResourceOutput{ProgressEvent: ev}, nil
}

// UpdateResource implements cloudcontrol.API.
func (a ccAPI) UpdateResource(ctx context.Context, in *cloudcontrol.UpdateResourceInput, _ ...func(*cloudcontrol.Options)) (*cloudcontrol.UpdateResourceOutput, error) {
	ev, err := a.start("UPDATE", *in.TypeName, *in.Identifier, *in.PatchDocument, *in.ClientToken, func(r *cloudRequest) error {
		t := a.c.get(r.typ, r.id)
		if t == nil {
			return exception("ResourceNotFoundException", "there is no "+r.id)
		}
		if r.code != "" {
			return nil
		}
		if a.c.deadEnd && !a.c.w.s.faults.off && a.c.w.s.faults.take(Refused) {
			r.code = "InvalidRequest"
			r.message = "the patched model is not valid"
			return nil
		}
		props, err := patched(t.props, *in.PatchDocument)
		if err != nil {
			return exception("InvalidRequestException", err.Error())
		}
		if isBad(props, r.typ) {
			r.code = "GeneralServiceException"
			r.message = a.c.rejection(r.typ, props)
			if hashed(a.c.w.seed, "half", r.token)%2 == 0 {
				return nil
			}
		}
		if r.code == "" && r.failWith(a.c.propagationError(r.typ, props, t.props)) {
			return nil
		}
		a.c.change(ctx, t, props)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &cloudcontrol.UpdateResourceOutput{ProgressEvent: ev}, nil
}

// DeleteResource implements cloudcontrol.API.
func (a ccAPI) DeleteResource(ctx context.Context, in *cloudcontrol.DeleteResourceInput, _ ...func(*cloudcontrol.Options)) (*cloudcontrol.DeleteResourceOutput, error) {
	ev, err := a.start("DELETE", *in.TypeName, *in.Identifier, "", *in.ClientToken, func(r *cloudRequest) error {
		t := a.c.get(r.typ, r.id)
		if t == nil {
			return exception("ResourceNotFoundException", "there is no "+r.id)
		}
		a.c.checkDelete(ctx, t)
		switch {
		case r.code != "":
		case a.c.protected(t):
			r.code = "InvalidRequest"
			r.message = "it is protected"
		case a.c.inUse(t):
			r.code = "ResourceConflict"
			r.message = "something uses it"
		default:
			a.c.remove(ctx, t)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &cloudcontrol.DeleteResourceOutput{ProgressEvent: ev}, nil
}

// start begins an asynchronous Cloud Control operation, and returns its progress event. If an earlier request had the same client token,
// start returns that request's event instead.
func (a ccAPI) start(operation, typ, id, body, token string, effect func(*cloudRequest) error) (ev *types.ProgressEvent, err error) {
	method := "cloudcontrol." + operation[:1] + strings.ToLower(operation[1:]) + "Resource"
	ans := ccFaults
	// A failure of the resource handler is not an API error. The call succeeds, and the request's progress event reports the failure.
	ans.rejected = errHandler
	once := func(code string) error {
		now := a.c.w.s.time()
		known := a.c.tokens["cc "+token]
		if known != nil && now.Sub(known.at) < tokenTTL {
			if known.operation != operation || known.typ != typ || known.body != body || operation != "CREATE" && known.id != id {
				return exception("ClientTokenConflictException", "the token was used for another request")
			}
			ev = a.c.event(known)
			return nil
		}
		for _, r := range a.c.requests {
			if operation != "CREATE" && r.typ == typ && r.id == id && r.ready.After(now) {
				return exception("ConcurrentOperationException", "another operation runs on "+id)
			}
		}
		r := &cloudRequest{token: token, operation: operation, typ: typ, id: id, body: body, at: now, ready: now.Add(a.c.durationOf(token)), code: code}
		if code != "" {
			r.message = "the handler failed"
		}
		if err := effect(r); err != nil {
			return err
		}
		a.c.tokens["cc "+token] = r
		a.c.requests[requestToken(token)] = r
		ev = a.c.event(r)
		return nil
	}
	detail := typ + " " + id + " " + token[len("slipway-"):len("slipway-")+6] + token[min(len(token), len("slipway-")+48):]
	err = a.c.call(a.p, provides|writes, method, detail, ans, func() error { return once("") })
	if err == errHandler { //nolint:errorlint // == is safe, because errHandler is never wrapped
		codes := []string{"InternalFailure", "ServiceInternalError", "Throttling", "GeneralServiceException", "NotStabilized"}
		err = once(codes[hashed(a.c.w.seed, "code", token)%uint64(len(codes))])
	}
	if err != nil {
		return nil, err
	}
	return ev, nil
}

// errHandler signals an injected failure of a resource handler.
var errHandler = fmt.Errorf("the handler of the resource fails")

func requestToken(token string) string { return "request-of-" + token }

// event returns the current progress event of a request.
func (c *cloud) event(r *cloudRequest) *types.ProgressEvent {
	ev := &types.ProgressEvent{
		Operation: types.Operation(r.operation), TypeName: aws.String(r.typ), RequestToken: aws.String(requestToken(r.token)),
		OperationStatus: types.OperationStatusInProgress, EventTime: aws.Time(r.at),
	}
	now := c.w.s.time()
	if r.id != "" && (r.operation != "CREATE" || !r.ready.After(now) || hashed(c.w.seed, "early", r.token)%2 == 0) {
		ev.Identifier = aws.String(r.id)
	}
	switch {
	case r.ready.After(now):
		ev.RetryAfter = aws.Time(now.Add(min(r.ready.Sub(now), 30*time.Second)))
	case r.code != "":
		ev.OperationStatus = types.OperationStatusFailed
		ev.ErrorCode = types.HandlerErrorCode(r.code)
		ev.StatusMessage = aws.String(r.message)
	default:
		ev.OperationStatus = types.OperationStatusSuccess
	}
	return ev
}

// GetResource implements cloudcontrol.API.
func (a ccAPI) GetResource(_ context.Context, in *cloudcontrol.GetResourceInput, _ ...func(*cloudcontrol.Options)) (out *cloudcontrol.GetResourceOutput, err error) {
	err = a.c.call(a.p, provides, "cloudcontrol.GetResource", *in.TypeName+" "+*in.Identifier, ccFaults, func() error {
		t := a.c.get(*in.TypeName, *in.Identifier)
		if t == nil || a.c.notYetVisible(t) {
			return exception("ResourceNotFoundException", "there is no "+*in.Identifier)
		}
		out = &cloudcontrol.GetResourceOutput{TypeName: in.TypeName, ResourceDescription: &types.ResourceDescription{
			Identifier: in.Identifier, Properties: aws.String(encodeJSON(t.model())),
		}}
		return nil
	})
	return orZero(out, err)
}

// GetResourceRequestStatus implements cloudcontrol.API.
func (a ccAPI) GetResourceRequestStatus(_ context.Context, in *cloudcontrol.GetResourceRequestStatusInput, _ ...func(*cloudcontrol.Options)) (out *cloudcontrol.GetResourceRequestStatusOutput, err error) {
	err = a.c.call(a.p, provides, "cloudcontrol.GetResourceRequestStatus", *in.RequestToken, ccFaults, func() error {
		r := a.c.requests[*in.RequestToken]
		if r == nil {
			return exception("RequestTokenNotFoundException", "there is no such request")
		}
		out = &cloudcontrol.GetResourceRequestStatusOutput{ProgressEvent: a.c.event(r)}
		return nil
	})
	return orZero(out, err)
}

// patched applies a JSON patch.
func patched(props map[string]any, document string) (map[string]any, error) {
	patch, err := jsonpatch.DecodePatch([]byte(document))
	if err != nil {
		return nil, err
	}
	text, err := patch.Apply([]byte(encodeJSON(props)))
	if err != nil {
		return nil, err
	}
	var out map[string]any
	err = json.Unmarshal(text, &out)
	return out, err
}

// identifiedByName wraps a resource provider. In each request, it changes the resource type's schema so that the resource's name is its
// primary identifier. In the real schema, the identifier may be an ARN or a URL instead.
type identifiedByName struct{ provider.Provider }

// Create implements provider.Provider.
func (p identifiedByName) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.Provider.Create(ctx, withNameAsIdentifier(req))
}

// Poll implements provider.Provider.
func (p identifiedByName) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	return p.Provider.Poll(ctx, withNameAsIdentifier(req), h)
}

func withNameAsIdentifier(req provider.Request) provider.Request {
	if name := kindOf(req.Type).named; name != "" {
		simulated := *req.Schema()
		simulated.PrimaryIdentifier = []string{name}
		req.Registered = &simulated
	}
	return req
}
