package custom

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptrace"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// publish delivers a request to the subscribers of a topic.
func (p *Provider) publish(ctx context.Context, req provider.Request, at handle, to arn.ARN) (provider.Progress, error) {
	since := p.Clock.Now()
	message, _, until, err := p.request(ctx, req, at.Request)
	if err != nil {
		return provider.Progress{}, err
	}
	_, err = p.Topics(req.Account, req.Region).Publish(ctx, &sns.PublishInput{
		TopicArn: aws.String(to.String()), Message: aws.String(string(message)),
		Subject: aws.String("AWS CloudFormation custom resource request"),
	})
	if err != nil {
		return provider.Progress{}, wrap(err)
	}
	return p.wait(req, handle{Request: at.Request, Phase: phaseResponse, Since: since, Until: until})
}

// invoke delivers a request once the function is ready, and waits up to Provider.Attend for the invocation to return. A quick failure is
// therefore reported immediately. A slower function keeps running in the background.
func (p *Provider) invoke(ctx context.Context, req provider.Request, at handle, to arn.ARN) (provider.Progress, error) {
	functions := p.Functions(req.Account, req.Region)
	function, err := functions.GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: aws.String(to.String())})
	if err != nil {
		return provider.Progress{}, wrap(err)
	}
	ready, logType, err := functionReady(function)
	if err != nil {
		return provider.Progress{}, err
	}
	if !ready {
		return p.awaitFunction(at)
	}
	since := p.Clock.Now()
	message, url, until, err := p.request(ctx, req, at.Request)
	if err != nil {
		return provider.Progress{}, err
	}
	attend := p.Attend
	if attend <= 0 {
		attend = defaultInvokeWait
	}
	attended, cancel := context.WithTimeout(ctx, attend)
	defer cancel()
	out, err := functions.Invoke(cancelOnRelease(attended, cancel, req.Release), &lambda.InvokeInput{
		FunctionName: aws.String(to.String()), InvocationType: types.InvocationTypeRequestResponse, Payload: message, LogType: logType,
	}, func(o *lambda.Options) { o.Retryer = aws.NopRetryer{} })
	delivered := handle{Request: at.Request, Phase: phaseResponse, Since: cmp.Or(at.First, since), Until: until, Distant: distantRegion(function, req.Region, url)}
	switch {
	case awscall.NotReady(err):
		return p.awaitFunction(at)
	case err != nil && ctx.Err() == nil && attended.Err() != nil:
		delivered.Crashes = at.Crashes
		delivered.Unattended = unattendedRun(function, to, p.Clock.Now())
		return p.wait(req, delivered)
	case err != nil:
		return provider.Progress{}, p.undelivered(err)
	}
	if done, found, err := p.fetchResponse(ctx, req, at.Request); found || err != nil {
		return done, withLog(err, out.LogResult)
	}
	if out.FunctionError != nil {
		at.First = delivered.Since
		crash := functionFailed(out.Payload)
		crash.DeniedInLog = deniedIn(out.LogResult)
		return p.afterCrash(req, at, crash)
	}
	if r, ok := returnedResponse(out.Payload, req, at.Request); ok {
		if err := r.complete(at.Request); err != nil {
			return provider.Progress{}, err
		}
		done, err := r.progress(req, at.Request)
		return done, withLog(err, out.LogResult)
	}
	return p.wait(req, delivered)
}

// awaitFunction returns the progress that tries again to invoke a function which is not ready.
func (p *Provider) awaitFunction(at handle) (provider.Progress, error) {
	if p.Clock.Now().Sub(at.Since) >= awscall.ReadyTimeout {
		return provider.Progress{}, &provider.Error{
			Kind: provider.KindTimeout, Code: "HandlerNotReady", Message: fmt.Sprintf("the handler's function has not become active in %s", awscall.ReadyTimeout),
		}
	}
	at.Polls++
	progress, err := unfinished(at, 2*time.Second)
	if p.Clock.Now().Sub(at.Since) >= slowStart {
		progress.Waiting = "Lambda is preparing the handler's function"
	}
	return progress, err
}

// cancelOnRelease cancels the HTTP request that invokes a handler when the engine asks the provider to return early (Request.Release). The
// handler keeps running if Lambda has received the invocation. If Lambda had not, no response would ever come, so the HTTP request gets at
// least one second after it was sent.
func cancelOnRelease(ctx context.Context, cancel func(), release <-chan struct{}) context.Context {
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteRequest: func(wrote httptrace.WroteRequestInfo) {
		if wrote.Err != nil || release == nil {
			return
		}
		time.AfterFunc(time.Second, func() {
			select {
			case <-release:
				cancel()
			case <-ctx.Done():
			}
		})
	}})
}

// redeliveryDelay is how long the handler gets to respond before an invocation with an unknown outcome is retried.
const redeliveryDelay = 15 * time.Second

// undelivered converts the error of a failed Lambda invocation to a *provider.Error. If the request may have reached the handler anyway,
// the retry is delayed, so that the handler has time to respond.
func (p *Provider) undelivered(cause error) error {
	err := wrap(cause)
	var api smithy.APIError
	if err.Undecided && !errors.As(cause, &api) {
		err.RetryAfter = redeliveryDelay
	}
	return err
}

// request builds the message for the handler. It also returns the response URL and its expiry time, which is zero if it is unknown.
func (p *Provider) request(ctx context.Context, req provider.Request, requestType string) (message []byte, url string, until time.Time, err error) {
	if _, err := timeoutOf(properties(req, requestType)); err != nil {
		return nil, "", until, err
	}
	url, until, err = p.Responses.URL(ctx, responseKey(req))
	if err != nil {
		return nil, "", until, &provider.Error{Kind: provider.KindUnavailable, Undecided: true, Code: "NoResponseURL", Message: "the URL for the handler's response could not be created", Err: err}
	}
	message, err = payload(req, requestType, url)
	return message, url, until, err
}

// functionReady reports whether a function can be invoked: it is active and no update of it is under way. It also returns how much of the
// log an invocation may ask for.
func functionReady(out *lambda.GetFunctionConfigurationOutput) (bool, types.LogType, error) {
	switch {
	case out.State == types.StateFailed:
		return false, "", &provider.Error{Kind: provider.KindFailed, Code: "HandlerNotReady", Message: "the handler's function could not be created: " + string(out.StateReasonCode)}
	case out.State == types.StatePending || out.LastUpdateStatus == types.LastUpdateStatusInProgress:
		return false, "", nil
	case out.CapacityProviderConfig != nil || out.DurableConfig != nil:
		return true, "", nil // These functions run in another way, and a request for the log must not fail the invocation.
	}
	return true, types.LogTypeTail, nil
}

// functionFailed returns the error for a function that failed without uploading a response.
func functionFailed(payload []byte) *provider.Error {
	var reported struct {
		ErrorType    string `json:"errorType"`
		ErrorMessage string `json:"errorMessage"`
	}
	failure := &provider.Error{Kind: provider.KindFailed, Code: provider.CodeHandlerCrashed, Message: "the handler's function failed without a response; see its log"}
	if json.Unmarshal(payload, &reported) == nil && reported.ErrorMessage != "" {
		failure.Message = "the handler's function failed: " + reported.ErrorMessage
		if reported.ErrorType != "" {
			failure.Message = "the handler's function failed: " + reported.ErrorType + ": " + reported.ErrorMessage
		}
	}
	return failure
}

// returnedResponse parses a response from the function's return value. Many small handlers return their response instead of uploading it.
// The payload must have a Status, a PhysicalResourceId or Data, and a missing Status means success. If the payload has no physical ID, an
// existing resource keeps its ID, and a new resource uses its logical ID.
//
// A handler that starts a job often returns its event, which CloudFormation ignores. The event of an Update or a Delete has a
// PhysicalResourceId, but without a Status it is not a response.
func returnedResponse(payload []byte, req provider.Request, requestType string) (response, bool) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(payload, &fields) != nil {
		return response{}, false
	}
	_, hasStatus := fields["Status"]
	_, hasID := fields["PhysicalResourceId"]
	_, hasData := fields["Data"]
	var r response
	if format.Unmarshal(payload, &r) != nil || !hasStatus && !hasID && !hasData {
		return response{}, false
	}
	if !hasStatus {
		echoes := fields["ResponseURL"] != nil || (fields["RequestType"] != nil && fields["RequestId"] != nil)
		if echoes {
			return response{}, false
		}
		r.Status = statusSuccess
	}
	if r.Status != statusSuccess && r.Status != statusFailed {
		return response{}, false // The Status is neither SUCCESS nor FAILED, so the payload is not a custom resource response.
	}
	if r.PhysicalResourceID == "" && r.Status == statusSuccess {
		r.PhysicalResourceID = req.PhysicalID
		if requestType == requestCreate {
			r.PhysicalResourceID = req.LogicalID
		}
	}
	return r, true
}
