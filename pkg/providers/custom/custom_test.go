package custom

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http/httptrace"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

func TestEveryKindOfHandlerIsUnderstood(t *testing.T) {
	for _, c := range []struct {
		name   string
		token  string
		answer func(*handlers, event) (string, bool)
	}{
		{"a function that puts its response", function, inline},
		{"a function that returns it", function, returns},
		{"a function that returns it with a status", function, states},
		{"a function that puts it long after it has returned", function, func(h *handlers, e event) (string, bool) {
			h.later(20*time.Minute, func() { h.respond(e, object{"Data": object{"Arn": "arn:thing", "Size": 3}}) })
			return `{"executionArn":"arn:aws:states:eu-west-1:1:execution:waiter:x"}`, false
		}},
		{"a listener of a topic", topic, inline},
		{"a slow listener of a topic", topic, func(h *handlers, e event) (string, bool) {
			h.later(10*time.Minute, func() { h.respond(e, object{"Data": object{"Arn": "arn:thing", "Size": 3}}) })
			return "", false
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newHandlers(c.answer)
			req := request("create", object{"ServiceToken": c.token})
			done, err := runStep(t, h, req, create)
			if err != nil {
				t.Fatal(err)
			}
			if done.PhysicalID != "thing-1" || done.Attributes["Arn"] != "arn:thing" || fmt.Sprint(done.Attributes["Size"]) != "3" {
				t.Errorf("got %+v, want thing-1 with the Arn arn:thing and the Size 3", done)
			}
			if len(h.events) != 1 {
				t.Errorf("the handler got %d requests", len(h.events))
			}
		})
	}
}

// later schedules f to run when the provider first polls for the handler's response after the duration d has passed.
func (h *handlers) later(d time.Duration, f func()) {
	h.due = h.clk.Now().Add(d)
	h.then = f
}

func TestWhatAHandlerIsSent(t *testing.T) {
	h := newHandlers(inline)
	req := request("update", object{
		"Flag": true, "Count": json.Number("3"), "Nested": object{"On": false, "List": []any{json.Number("1.50"), true, object{"N": json.Number("7")}}}, "Gone": nil,
	})
	req.PhysicalID = "thing-0"
	req.Previous = object{"ServiceToken": function, "Count": json.Number("2")}
	if _, err := runStep(t, h, req, update); err != nil {
		t.Fatal(err)
	}
	got, err := json.Marshal(h.events[0])
	if err != nil {
		t.Fatal(err)
	}
	want := `{"RequestType":"Update","RequestId":"` + RequestID("update") + `","ResponseURL":"https://bucket/custom-resource-responses/` + RequestID("update") + `.json",` +
		`"ServiceToken":"` + function + `","StackId":"` + stackID(req) + `","ResourceType":"Custom::Thing","LogicalResourceId":"Thing","PhysicalResourceId":"thing-0",` +
		`"ResourceProperties":{"Count":"3","Flag":"true","Nested":{"List":["1.50","true",{"N":"7"}],"On":"false"},"ServiceToken":"` + function + `"},` +
		`"OldResourceProperties":{"Count":"2","ServiceToken":"` + function + `"}}`
	if string(got) != want {
		t.Errorf("sent\n%s\nwant\n%s", got, want)
	}
}

func TestARepeatedStepIsOneRequest(t *testing.T) {
	h := newHandlers(inline)
	for range 3 {
		if done, err := runStep(t, h, request("one", nil), create); err != nil || done.PhysicalID != "thing-1" {
			t.Fatalf("got %+v, %v; want thing-1", done, err)
		}
	}
	if len(h.events) != 1 {
		t.Errorf("the handler got %d requests", len(h.events))
	}
	if err := h.provider().Clean(t.Context(), request("one", nil)); err != nil || len(h.responses) != 0 {
		t.Errorf("%d responses are left, %v", len(h.responses), err)
	}
}

func TestALookupReturnsTheStoredResponseAndInvokesNoHandler(t *testing.T) {
	h := newHandlers(inline)
	req := request("one", nil)
	req.PhysicalID = "thing-0"
	lookup := provider.Handle{Provider: customresource.UpdateLookup}
	if got, err := h.provider().Poll(t.Context(), req, lookup); err != nil || got.Done || len(h.events) != 0 {
		t.Fatalf("without a response, got %+v, %v and %d requests", got, err, len(h.events))
	}
	want, err := runStep(t, h, req, update)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := h.provider().Poll(t.Context(), req, lookup); err != nil || !got.Done || got.PhysicalID != want.PhysicalID || len(h.events) != 1 {
		t.Errorf("got %+v, %v and %d requests; want %+v and one request", got, err, len(h.events), want)
	}
}

func TestALostInvocationIsRetriedAsTheSameRequest(t *testing.T) {
	h := newHandlers(func(h *handlers, e event) (string, bool) {
		if len(h.events) > 1 {
			return inline(h, e)
		}
		return lost, false
	})
	_, err := h.provider().Create(t.Context(), request("one", nil))
	var perr *provider.Error
	if !errors.As(err, &perr) || !perr.Undecided || perr.RetryAfter < 10*time.Second {
		t.Fatalf("got %v, want an undecided error with a delay of at least 10s", err)
	}
	if done, err := runStep(t, h, request("one", nil), create); err != nil || done.PhysicalID != "thing-1" {
		t.Fatalf("got %+v, %v; want thing-1", done, err)
	}
	if len(h.events) != 2 || h.events[0].RequestID != h.events[1].RequestID {
		t.Errorf("the handler got %+v", h.events)
	}
}

func TestAFunctionThatIsBeingUpdatedIsWaitedFor(t *testing.T) {
	h := newHandlers(inline)
	h.busy = 5
	began := h.clk.Now()
	if _, err := runStep(t, h, request("one", nil), create); err != nil || h.clk.Now().Sub(began) < 10*time.Second {
		t.Errorf("%v after %s", err, h.clk.Now().Sub(began))
	}
	h.busy = 1000
	if _, err := runStep(t, h, request("two", nil), create); provider.KindOf(err) != provider.KindTimeout {
		t.Errorf("a function that never becomes ready: %v", err)
	}
}

func TestAHandlersFailureIsReported(t *testing.T) {
	for _, c := range []struct {
		name   string
		answer func(*handlers, event) (string, bool)
		code   string
		says   string
		left   string
	}{
		{"FAILED", func(h *handlers, e event) (string, bool) {
			h.respond(e, object{"Status": "FAILED", "Reason": "no such zone", "PhysicalResourceId": "half"})
			return "null", false
		}, "HandlerFailed", "no such zone", "half"},
		{"FAILED, returned", func(*handlers, event) (string, bool) { return `{"Status":"FAILED","Reason":"no such zone"}`, false }, "HandlerFailed", "no such zone", ""},
		{"a crash", func(*handlers, event) (string, bool) { return `{"errorType":"KeyError","errorMessage":"'zone'"}`, true }, "HandlerCrashed", "KeyError", ""},
		{"a crash after the response", func(h *handlers, e event) (string, bool) {
			h.respond(e, object{"Status": "FAILED", "Reason": "no such zone"})
			return `{"errorType":"KeyError","errorMessage":"'zone'"}`, true
		}, "HandlerFailed", "no such zone", "thing-1"},
		{"silence", func(*handlers, event) (string, bool) { return "null", false }, "NoResponse", "1h0m0s", ""},
		{"another request's id", func(h *handlers, e event) (string, bool) {
			h.respond(e, object{"RequestId": "other"})
			return "null", false
		}, "InvalidResponse", "RequestId", ""},
		{"another stack's id", func(h *handlers, e event) (string, bool) {
			h.respond(e, object{"StackId": "other"})
			return "null", false
		}, "InvalidResponse", "StackId", ""},
		{"another resource's id", func(h *handlers, e event) (string, bool) {
			h.respond(e, object{"LogicalResourceId": "other"})
			return "null", false
		}, "InvalidResponse", "LogicalResourceId", ""},
		{"no physical id", func(h *handlers, e event) (string, bool) {
			h.respond(e, object{"PhysicalResourceId": ""})
			return "null", false
		}, "InvalidResponse", "PhysicalResourceId", ""},
		{"a long physical id", func(h *handlers, e event) (string, bool) {
			h.respond(e, object{"PhysicalResourceId": strings.Repeat("x", 1025)})
			return "null", false
		}, "InvalidResponse", "1024", ""},
		{"another status", func(h *handlers, e event) (string, bool) {
			h.respond(e, object{"Status": "DONE"})
			return "null", false
		}, "InvalidResponse", "Status", ""},
		{"no JSON", func(h *handlers, e event) (string, bool) {
			h.putRaw(e, "<html>secret</html>")
			return "null", false
		}, "InvalidResponse", "JSON", ""},
		{"a list for Data", func(h *handlers, e event) (string, bool) {
			h.respond(e, object{"Data": []any{"secret"}})
			return "null", false
		}, "InvalidResponse", "JSON", ""},
		{"too much", func(h *handlers, e event) (string, bool) {
			h.respond(e, object{"Data": object{"Text": strings.Repeat("x", 5000)}})
			return "null", false
		}, "InvalidResponse", "4096", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newHandlers(c.answer)
			_, err := runStep(t, h, request("one", nil), create)
			var perr *provider.Error
			if !errors.As(err, &perr) {
				t.Fatalf("got %v, want a *provider.Error", err)
			}
			if perr.Code != c.code || !strings.Contains(perr.Message, c.says) || perr.PhysicalID != c.left || provider.Retryable(err) || perr.Undecided {
				t.Errorf("got %+v, want a permanent %s error with the text %q and the physical ID %q", perr, c.code, c.says, c.left)
			}
			if strings.Contains(err.Error(), "secret") {
				t.Errorf("an unusable response is repeated: %v", err)
			}
		})
	}
}

func TestASlowFunctionContinuesInTheBackground(t *testing.T) {
	h := newHandlers(func(h *handlers, e event) (string, bool) {
		h.respond(e, object{"Data": object{"Arn": "arn:thing"}})
		return "null", false
	})
	slow := &slowFunctions{handlers: h}
	p := h.provider()
	p.Functions = func(string, string) Functions { return slow }
	p.Attend = time.Millisecond
	progress, err := p.Create(t.Context(), request("one", nil))
	if err != nil || progress.Done || progress.Handle == nil {
		t.Fatalf("got %+v, %v; want an unfinished operation with a handle", progress, err)
	}
	slow.end()
	if done, err := p.Poll(t.Context(), request("one", nil), *progress.Handle); err != nil || !done.Done || done.PhysicalID != "thing-1" {
		t.Errorf("got %+v, %v; want the finished resource thing-1", done, err)
	}
}

// slowFunctions fakes Lambda functions that keep running after the caller stops waiting. Calling end() finishes them.
type slowFunctions struct {
	*handlers
	payload []byte
}

func (s *slowFunctions) Invoke(ctx context.Context, in *lambda.InvokeInput, _ ...func(*lambda.Options)) (*lambda.InvokeOutput, error) {
	s.payload = in.Payload
	<-ctx.Done()
	return nil, ctx.Err()
}

func (s *slowFunctions) end() { s.receive(s.payload) }

func TestServiceTimeoutBoundsTheWait(t *testing.T) {
	h := newHandlers(func(*handlers, event) (string, bool) { return "null", false })
	began := h.clk.Now()
	_, err := runStep(t, h, request("one", object{"ServiceTimeout": "90"}), create)
	if took := h.clk.Now().Sub(began); provider.KindOf(err) != provider.KindTimeout || took < 90*time.Second || took > 2*time.Minute {
		t.Errorf("%v after %s", err, took)
	}
	for _, bad := range []any{"0", json.Number("3601"), "soon", json.Number("1.5")} {
		if _, err := runStep(t, h, request("bad", object{"ServiceTimeout": bad}), create); provider.KindOf(err) != provider.KindInvalid {
			t.Errorf("ServiceTimeout %v: %v", bad, err)
		}
	}
}

// expiring is a Responses whose URLs expire, like URLs signed with temporary credentials.
type expiring struct {
	*handlers
	after time.Duration
}

func (e expiring) URL(ctx context.Context, key string) (string, time.Time, error) {
	url, _, err := e.handlers.URL(ctx, key)
	return url, e.clk.Now().Add(e.after), err
}

func TestTheWaitEndsWhenTheResponseURLExpires(t *testing.T) {
	for _, c := range []struct {
		after time.Duration
		props object
		code  string
		took  time.Duration
	}{
		{20 * time.Minute, nil, "ResponseURLEnded", 20 * time.Minute},
		{20 * time.Minute, object{"ServiceTimeout": 600}, "NoResponse", 10 * time.Minute},
		// The URL is signed with one-hour credentials. Their expiry time is rounded to a whole second, so it falls just short of an hour.
		{time.Hour - time.Second, nil, "NoResponse", time.Hour},
	} {
		for _, to := range []string{function, topic} {
			h := newHandlers(func(*handlers, event) (string, bool) { return "null", false })
			p := h.provider()
			p.Responses = expiring{h, c.after}
			props := object{"ServiceToken": to}
			maps.Copy(props, c.props)
			req := request("one", props)
			began := h.clk.Now()
			progress, err := p.Create(t.Context(), req)
			for err == nil && !progress.Done {
				h.clk.Advance(progress.RetryAfter)
				progress, err = p.Poll(t.Context(), req, *progress.Handle)
			}
			var failure *provider.Error
			if !errors.As(err, &failure) || failure.Code != c.code || failure.Kind != provider.KindTimeout {
				t.Errorf("%s, a URL for %s: %v, want %s", to, c.after, err, c.code)
			}
			if took := h.clk.Now().Sub(began); took < c.took || took > c.took+time.Minute {
				t.Errorf("%s, a URL for %s: it was waited for %s, want %s", to, c.after, took, c.took)
			}
		}
	}
}

func TestAURLExpiresWithTheCredentialsThatSignIt(t *testing.T) {
	now := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	own := aws.Credentials{AccessKeyID: "AKIDOWN", SecretAccessKey: "secret"}
	b := &Bucket{Name: "state", Clock: clocktest.NewFake(now), Client: s3.New(s3.Options{
		Region: region, Credentials: credentials.StaticCredentialsProvider{Value: own},
	})}
	sessions := 0
	session := aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
		sessions++
		return aws.Credentials{
			AccessKeyID: fmt.Sprintf("ASIASESSION%d", sessions), SecretAccessKey: "secret", SessionToken: "token", CanExpire: true, Expires: now.Add(time.Hour),
		}, nil
	})
	for _, c := range []struct {
		signer aws.CredentialsProvider
		key    string
		until  time.Time
	}{
		{nil, "AKIDOWN", now.Add(urlValidity)},
		{session, "ASIASESSION1", now.Add(time.Hour)},
		{session, "ASIASESSION2", now.Add(time.Hour)},
	} {
		b.Signer = c.signer
		url, until, err := b.URL(t.Context(), layout.ResponsesPrefix+"one.json")
		if err != nil || !until.Equal(c.until) || !strings.Contains(url, "X-Amz-Credential="+c.key+"%2F") {
			t.Errorf("signed by %s: %s until %s, %v", c.key, url, until, err)
		}
	}
	b.Signer = aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return aws.Credentials{}, errors.New("denied") })
	if url, _, err := b.URL(t.Context(), "one"); err == nil {
		t.Errorf("without credentials there is a URL: %s", url)
	}
}

func TestAHandlerMustBeInTheStacksRegion(t *testing.T) {
	h := newHandlers(inline)
	for _, token := range []any{
		"handler", "arn:aws:s3:::bucket", "arn:aws:lambda:us-east-1:111111111111:function:handler", json.Number("7"), object{"Ref": "X"},
	} {
		if _, err := runStep(t, h, request("one", object{"ServiceToken": token}), create); provider.KindOf(err) != provider.KindInvalid {
			t.Errorf("ServiceToken %v: %v", token, err)
		}
	}
	if len(h.events) != 0 {
		t.Error("a handler was asked")
	}
}

func TestASkippedDeleteKeepsTheResourceInTheState(t *testing.T) {
	removal := func(props object) provider.Request {
		req := request("delete", nil)
		req.Properties = nil
		req.Previous = props
		req.PhysicalID = "thing-1"
		return req
	}
	known := object{"ServiceToken": function}
	h := newHandlers(inline)
	if done, err := runStep(t, h, removal(known), remove); err != nil || done.Skipped != "" || done.PhysicalID != "thing-1" {
		t.Errorf("a handler that deletes: %+v, %v", done, err)
	}
	if e := h.events[0]; e.RequestType != "Delete" || e.PhysicalResourceID != "thing-1" || e.OldResourceProperties != nil {
		t.Errorf("got %+v, want a Delete of thing-1 without old properties", e)
	}
	h = newHandlers(func(h *handlers, e event) (string, bool) {
		h.respond(e, object{"Status": "FAILED", "Reason": "not empty"})
		return "null", false
	})
	if done, err := runStep(t, h, removal(known), remove); err != nil || !strings.Contains(done.Skipped, "not empty") {
		t.Errorf("a handler that refuses: %+v, %v", done, err)
	}
	if done, err := runStep(t, h, removal(object{}), remove); err != nil || done.Skipped == "" {
		t.Errorf("no handler in the record: %+v, %v", done, err)
	}
	h = newHandlers(inline)
	h.callErr = &smithy.GenericAPIError{Code: "ResourceNotFoundException", Message: "Function not found"}
	if done, err := runStep(t, h, removal(known), remove); err != nil || done.Skipped != "" || !done.Done {
		t.Errorf("a handler that is gone: %+v, %v", done, err)
	}
	h.callErr = &smithy.GenericAPIError{Code: "AccessDeniedException", Message: "no"}
	if done, err := runStep(t, h, removal(known), remove); err != nil || done.Skipped == "" {
		t.Errorf("a handler that may not be asked: %+v, %v", done, err)
	}
	h.callErr = &smithy.GenericAPIError{Code: "TooManyRequestsException", Message: "slow down"}
	if _, err := runStep(t, h, removal(known), remove); !provider.IsUndecided(err) {
		t.Errorf("a busy service: %v", err)
	}
}

func TestAnUpdateMayReplace(t *testing.T) {
	h := newHandlers(func(h *handlers, e event) (string, bool) {
		h.respond(e, object{"PhysicalResourceId": "thing-2", "NoEcho": true, "Data": object{"Password": "p"}})
		return "null", false
	})
	req := request("update", nil)
	req.PhysicalID = "thing-1"
	req.Previous = object{"ServiceToken": function}
	done, err := runStep(t, h, req, update)
	if err != nil || done.PhysicalID != "thing-2" || !done.NoEcho {
		t.Errorf("got %+v, %v; want thing-2 with NoEcho", done, err)
	}
}

func TestAHandleOfAnotherReleaseIsRefused(t *testing.T) {
	h := newHandlers(inline)
	for _, handle := range []provider.Handle{{}, {Version: 99, Provider: "custom", Data: json.RawMessage(`{}`)}, {Version: 1, Provider: "custom", Data: json.RawMessage(`[`)}} {
		if _, err := h.provider().Poll(t.Context(), request("one", nil), handle); err == nil || provider.Retryable(err) {
			t.Errorf("%+v: got %v, want a permanent error", handle, err)
		}
	}
}

// sent fakes a Lambda function that receives its request and then runs for four seconds.
type sent struct{ *handlers }

func (s sent) Invoke(ctx context.Context, _ *lambda.InvokeInput, _ ...func(*lambda.Options)) (*lambda.InvokeOutput, error) {
	httptrace.ContextClientTrace(ctx).WroteRequest(httptrace.WroteRequestInfo{})
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(4 * time.Second):
		return &lambda.InvokeOutput{Payload: []byte(`{"PhysicalResourceId":"thing-1"}`)}, nil
	}
}

func TestAReleasedStepStopsWaitingForTheInvocation(t *testing.T) {
	for name, test := range map[string]struct {
		// released is how long after the start the provider is asked to stop waiting (Request.Release). 0 means never.
		released time.Duration
		want     time.Duration
	}{
		"nobody waits":  {0, 4 * time.Second},
		"somebody does": {3 * time.Second, 3 * time.Second},
		// Even after an immediate release, the provider waits for a second, so that the request can reach the function.
		"somebody did at the start":  {time.Nanosecond, time.Second},
		"somebody does when it ends": {4*time.Second + 1, 4 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newHandlers(nil)
				p := h.provider()
				p.Functions = func(string, string) Functions { return sent{h} }
				req := request("one", nil)
				if test.released > 0 {
					released := make(chan struct{})
					req.Release = released
					time.AfterFunc(test.released, func() { close(released) })
				}
				began := time.Now()
				progress, err := p.Create(t.Context(), req)
				if took := time.Since(began); err != nil || took != test.want || progress.Done != (test.want == 4*time.Second) {
					t.Errorf("after %s: %+v, %v", took, progress, err)
				}
			})
		})
	}
}
