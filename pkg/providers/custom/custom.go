// Package custom provisions custom resources (Custom::* and AWS::CloudFormation::CustomResource), whose handler is a Lambda function or a
// subscriber of an SNS topic (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/template-custom-resources.html).
//
// A create, update or delete sends the handler one request and waits for the response, which the handler uploads to a presigned URL. The
// request ID derives from the caller's idempotency token, so the handler sees a retry as the same request. If the response already exists,
// the handler is not invoked again. The provider never blocks for long. Instead, it returns a handle with which the caller polls for the
// response.
package custom

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/google/uuid"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// Provider implements provider.Provider for custom resources. All fields except Attend must be set.
type Provider struct {
	Functions func(account, region string) Functions
	Topics    func(account, region string) Topics
	Responses Responses
	Clock     clock.Clock
	// Attend is how long the provider waits for a Lambda invocation to return. The caller can end the wait early by closing Request.Release.
	// If the function returns or fails within this time, the result is known immediately. Otherwise the function keeps running and the
	// provider polls for its response. 0 means five seconds.
	Attend time.Duration
}

// Functions is the part of the Lambda client that the provider uses. The client must not retry Invoke. If the result of an invocation
// is lost, the provider waits for the handler's response instead of invoking it again.
type Functions interface {
	GetFunctionConfiguration(context.Context, *lambda.GetFunctionConfigurationInput, ...func(*lambda.Options)) (*lambda.GetFunctionConfigurationOutput, error)
	Invoke(context.Context, *lambda.InvokeInput, ...func(*lambda.Options)) (*lambda.InvokeOutput, error)
}

// Topics is the subset of the SNS client that the provider uses.
type Topics interface {
	Publish(context.Context, *sns.PublishInput, ...func(*sns.Options)) (*sns.PublishOutput, error)
}

// Responses is the store to which handlers upload their responses.
type Responses interface {
	// URL returns a presigned URL to which a handler can upload its response. It requires no payload checksum, because handlers don't
	// compute one. S3 rejects the upload after until, which is zero if that time is not known.
	URL(ctx context.Context, key string) (url string, until time.Time, err error)
	// Get returns a response, or false while there is none.
	Get(ctx context.Context, key string) (body []byte, there bool, err error)
	// Delete removes a response. It succeeds if there is none.
	Delete(ctx context.Context, key string) error
}

var (
	_ provider.Provider = (*Provider)(nil)
	_ provider.Cleaner  = (*Provider)(nil)
)

const (
	providerName  = "custom"
	handleVersion = provider.HandleVersion
	// defaultTimeout is the default and the maximum of ServiceTimeout, the time that a handler has to respond.
	// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-cloudformation-customresource.html
	defaultTimeout = time.Hour
	// slowStart is how long a function may take to become ready before the user is told.
	slowStart = 15 * time.Second
	// slowResponse is how long a handler may take before the user is told that the deploy waits for it.
	slowResponse = time.Minute
	// defaultInvokeWait is how long the provider waits for a handler's Lambda invocation to return, unless Provider.Attend is set. Most
	// handlers finish within this time. The wait does not slow the deploy down, because the deploy engine always allows at least this long
	// for a batch of operations that start together.
	defaultInvokeWait = 5 * time.Second
)

// phase says what an operation on a custom resource is waiting for: the handler's Lambda function to become ready, or the handler's
// response.
type phase string

const (
	// phaseReady means that the handler's Lambda function can't be invoked yet, because it is being created, updated or restored.
	phaseReady phase = "ready"
	// phaseResponse means that the request was delivered to the handler, which has not responded yet.
	phaseResponse phase = "response"
)

// handle is the saved progress of an operation, from which Poll continues. It does not store the request for the handler, because Poll can
// rebuild that request.
type handle struct {
	// Request is the RequestType that is sent to the handler: Create, Update or Delete.
	Request string `json:"request"`
	Phase   phase  `json:"phase"`
	// Since is when the current phase began.
	Since time.Time `json:"since"`
	Polls int       `json:"polls,omitempty"`
	// Until is when the response URL expires, or zero if that is unknown.
	Until time.Time `json:"until,omitzero"`
	// Crashes counts the invocations that have failed without a response. First is when the first of them began.
	Crashes int       `json:"crashes,omitempty"`
	First   time.Time `json:"first,omitzero"`
	// Distant is the region of the response URL, if the function may be unable to reach it.
	Distant string `json:"distant,omitempty"`
	// Unattended is set if the function was still running when the provider stopped waiting for its result.
	Unattended unattended `json:"unattended,omitzero"`
}

// endsEarly reports whether the response URL expires before the handler's timeout. It ignores differences of under a minute. The URL
// expires with the credentials that signed it, and their expiry time is rounded to whole seconds and comes from AWS's clock.
func (h handle) endsEarly(limit time.Duration) bool {
	return !h.Until.IsZero() && h.Until.Before(h.Since.Add(limit-time.Minute))
}

// Create implements provider.Provider.
func (p *Provider) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.begin(ctx, req, requestCreate)
}

// Update implements provider.Provider. If the handler responds with a different physical ID, it has replaced the resource.
func (p *Provider) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.begin(ctx, req, requestUpdate)
}

// Delete implements provider.Provider. If the handler no longer exists, the resource counts as deleted. If the handler is unreachable or
// fails, the resource stays in the state, and Progress.Skipped says why.
func (p *Provider) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.FinalSnapshot != "" {
		return provider.Progress{}, provider.NoFinalSnapshot(req, "The handler of a custom resource")
	}
	if _, ok := req.Previous[serviceToken].(string); !ok {
		return provider.Progress{Skipped: "its state names no handler that could delete it", Done: true}, nil
	}
	progress, err := p.begin(ctx, req, requestDelete)
	return unlessDeleted(req, progress, err)
}

// Poll implements provider.Provider.
func (p *Provider) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	switch h.Provider {
	case customresource.UpdateLookup:
		progress, _, err := p.fetchResponse(ctx, req, requestUpdate)
		return progress, err
	case customresource.DeleteLookup:
		progress, _, err := p.fetchResponse(ctx, req, requestDelete)
		return progress, err
	}
	var at handle
	if h.Provider != providerName || h.Version != handleVersion || json.Unmarshal(h.Data, &at) != nil || at.Request == "" {
		return provider.Progress{}, &provider.Error{
			Kind: provider.KindFailed, Code: "UnknownHandle",
			Message: "the request to the handler of " + req.LogicalID + " was begun by another release, or by another provider",
		}
	}
	progress, err := p.advance(ctx, req, at)
	if at.Request == requestDelete {
		return unlessDeleted(req, progress, err)
	}
	return progress, err
}

// Read implements provider.Provider. It always fails, because custom resources have no read request.
func (p *Provider) Read(context.Context, provider.Request) (provider.Snapshot, error) {
	return provider.Snapshot{}, &provider.Error{Kind: provider.KindUnsupported, Message: "a custom resource can't be read"}
}

// Clean implements provider.Cleaner. Once the step's result is recorded, it deletes the response, which may contain secrets. It needs only
// p.Responses to be set.
func (p *Provider) Clean(ctx context.Context, req provider.Request) error {
	if err := p.Responses.Delete(ctx, responseKey(req)); err != nil {
		return fmt.Errorf("removing the response of the handler of %s: %w", req.LogicalID, err)
	}
	return nil
}

// unlessDeleted adjusts the result of a delete. If the delete has failed permanently, it is reported as skipped, so that the resource stays
// in the state. NotFound counts as a success, and temporary errors are returned unchanged. A role that Lambda can't assume is not
// temporary here, because the handler has run under it before.
func unlessDeleted(req provider.Request, progress provider.Progress, err error) (provider.Progress, error) {
	switch kind := provider.KindOf(err); {
	case err == nil, provider.IsUndecided(err), provider.RetryableKind(kind) && kind != provider.KindPropagation:
		return progress, err
	case kind == provider.KindNotFound:
		return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
	}

	cause, _ := errors.AsType[*provider.Error](err)
	reason := fmt.Sprintf("its handler has not deleted it: %v (handler: %v)", err, req.Previous[serviceToken])
	return provider.Progress{Done: true, Skipped: reason, SkippedFor: cause}, nil
}

// RequestID returns the RequestId to send to a custom resource's handler. It is derived from the operation's idempotency token, and is a
// UUID, as in CloudFormation.
func RequestID(token string) string {
	return uuid.NewSHA1(uuid.NameSpaceURL, []byte("slipway:custom-resource:"+token)).String()
}

// responseKey returns the key of the object that holds the response.
func responseKey(req provider.Request) string {
	return layout.Response.Key(RequestID(req.Token))
}

// begin starts a Create, Update or Delete of a custom resource. It first checks whether the handler has already responded, because a
// process that crashed may have sent the request before.
func (p *Provider) begin(ctx context.Context, req provider.Request, requestType string) (provider.Progress, error) {
	if !provider.IsCustom(req.Type) {
		return provider.Progress{}, &provider.Error{Kind: provider.KindUnsupported, Code: "NotCustom", Message: req.Type + " is not a custom resource"}
	}
	if done, found, err := p.fetchResponse(ctx, req, requestType); found || err != nil {
		return done, err
	}
	return p.advance(ctx, req, handle{Request: requestType, Phase: phaseReady, Since: p.Clock.Now()})
}

// advance continues an operation from its saved progress. It delivers the request to the handler if that has not happened yet, and
// otherwise checks for the handler's response.
func (p *Provider) advance(ctx context.Context, req provider.Request, at handle) (provider.Progress, error) {
	to, err := serviceOf(req, at.Request)
	if err != nil {
		return provider.Progress{}, err
	}
	// A function may have started a job before it crashed, and the job may have responded.
	if at.Phase != phaseReady || at.Crashes > 0 {
		if done, found, err := p.fetchResponse(ctx, req, at.Request); found || err != nil {
			return done, err
		}
	}
	switch {
	case at.Unattended.over(p.Clock.Now()) && runsTwice(req.Type):
		return p.afterSilence(req, at)
	case at.Phase != phaseReady:
		return p.wait(req, at)
	case to.Service == "sns":
		return p.publish(ctx, req, at, to)
	}
	return p.invoke(ctx, req, at, to)
}

// wait returns the progress that tells the caller to poll again for the handler's response. It returns an error if the time for a response
// has run out.
func (p *Provider) wait(req provider.Request, at handle) (provider.Progress, error) {
	limit, err := timeoutOf(properties(req, at.Request))
	if err != nil {
		return provider.Progress{}, err
	}
	limit = min(limit, req.Limit(limit)) // The URL for the response lasts no longer than the ServiceTimeout.

	now := p.Clock.Now()
	if at.endsEarly(limit) && !now.Before(at.Until) {
		return provider.Progress{}, &provider.Error{
			Kind: provider.KindTimeout, Code: "ResponseURLEnded",
			Message: fmt.Sprintf("the handler had not responded to the %s request when the URL for its response ended, after %s, with the credentials that had signed it. "+
				"A later response is lost; its log shows what it has done. Deploy with credentials that last longer", at.Request, at.Until.Sub(at.Since).Round(time.Second)),
		}
	}
	if now.Sub(at.Since) >= limit {
		return provider.Progress{}, &provider.Error{
			Kind: provider.KindTimeout, Code: "NoResponse",
			Message: fmt.Sprintf("the handler has not responded to the %s request in %s; see its log", at.Request, limit) + at.likelyCause(req.Region),
		}
	}
	if !req.Peek {
		at.Polls++
	}
	progress, err := unfinished(at, provider.AskAgain(at.Polls-1))
	progress.Outstanding.Deadline = at.Since.Add(limit)
	if at.endsEarly(limit) {
		progress.Outstanding.Deadline = at.Until
	}
	if now.Sub(at.Since) >= slowResponse {
		progress.Waiting = fmt.Sprintf("the handler has not responded to the %s request, which times out after %s", at.Request, limit) + at.likelyCause(req.Region)
	}
	return progress, err
}

func unfinished(at handle, retry time.Duration) (provider.Progress, error) {
	data, err := json.Marshal(at)
	if err != nil {
		return provider.Progress{}, fmt.Errorf("encoding the handle of a custom resource: %w", err)
	}
	return provider.Progress{
		Handle:     &provider.Handle{Version: handleVersion, Provider: providerName, Data: data, Passive: at.Phase != phaseReady},
		RetryAfter: retry,
	}, nil
}

// fetchResponse reads the handler's response, and reports whether there is one.
func (p *Provider) fetchResponse(ctx context.Context, req provider.Request, requestType string) (provider.Progress, bool, error) {
	body, there, err := p.Responses.Get(ctx, responseKey(req))
	if err != nil {
		return provider.Progress{}, false, &provider.Error{Kind: provider.KindUnavailable, Undecided: true, Code: "NoResponseStore", Message: "the response of the handler could not be looked for", Err: err}
	}
	if !there {
		return provider.Progress{}, false, nil
	}
	r, err := parseResponse(body)
	if err == nil {
		err = r.belongsTo(req, requestType)
	}
	if err != nil {
		return provider.Progress{}, true, err
	}
	done, err := r.progress(req, requestType)
	return done, true, err
}

// These properties tell Slipway where to send a custom resource's request and how long to wait. They do not describe the resource that the
// handler manages.
const (
	serviceToken   = "ServiceToken"
	serviceTimeout = "ServiceTimeout"
)

// properties returns the resource properties for a request, including ServiceToken and ServiceTimeout. A delete uses the properties from
// the state.
func properties(req provider.Request, requestType string) map[string]any {
	if requestType == requestDelete {
		return req.Previous
	}
	return req.Properties
}

// serviceOf returns the validated ARN of the resource's handler.
func serviceOf(req provider.Request, requestType string) (arn.ARN, error) {
	text, _ := properties(req, requestType)[serviceToken].(string)
	to, err := arn.Parse(text)
	switch {
	case err != nil || to.Service != "lambda" && to.Service != "sns":
		return to, &provider.Error{
			Kind: provider.KindInvalid, Code: "InvalidServiceToken",
			Message: "ServiceToken must be the ARN of a Lambda function or of an SNS topic",
		}
	case to.Region != req.Region:
		return to, &provider.Error{
			Kind: provider.KindInvalid, Code: "InvalidServiceToken",
			Message: "ServiceToken names a handler in another region than the stack's",
		}
	}
	return to, nil
}

// timeoutOf parses ServiceTimeout, which is whole seconds from 1 to 3600, as a number or a string.
func timeoutOf(props map[string]any) (time.Duration, error) {
	v, given := props[serviceTimeout]
	if !given || v == nil {
		return defaultTimeout, nil
	}
	n, err := strconv.Atoi(strings.TrimSpace(fmt.Sprint(v)))
	if err != nil || n < 1 || n > int(defaultTimeout/time.Second) {
		return 0, &provider.Error{
			Kind: provider.KindInvalid, Code: "InvalidServiceTimeout", Message: "ServiceTimeout must be a whole number of seconds from 1 to 3600",
		}
	}
	return time.Duration(n) * time.Second, nil
}
