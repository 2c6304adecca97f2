package custom

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

const (
	account  = "111111111111"
	region   = "eu-west-1"
	function = "arn:aws:lambda:eu-west-1:111111111111:function:handler"
	topic    = "arn:aws:sns:eu-west-1:111111111111:handlers"
)

// object is a JSON object.
type object = map[string]any

// handlers fakes everything that the provider calls: one handler, reachable as a function and through a topic, and the bucket for its
// responses. Each test defines how the handler responds.
type handlers struct {
	clk *clocktest.Fake

	mu        sync.Mutex
	responses map[string][]byte
	events    []event
	busy      int   // the number of polls until the function is ready
	callErr   error // the error that calls to the service return
	due       time.Time
	then      func()
	log       string // what each invocation logs

	// result returns the function's result. It can call h.respond to upload a response.
	result func(h *handlers, e event) (payload string, functionError bool)
}

func newHandlers(answer func(h *handlers, e event) (string, bool)) *handlers {
	return &handlers{clk: clocktest.NewFake(time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)), responses: map[string][]byte{}, result: answer}
}

func (h *handlers) provider() *Provider {
	return &Provider{
		Functions: func(string, string) Functions { return h }, Topics: func(string, string) Topics { return h },
		Responses: h, Clock: h.clk,
	}
}

func (h *handlers) GetFunctionConfiguration(context.Context, *lambda.GetFunctionConfigurationInput, ...func(*lambda.Options)) (*lambda.GetFunctionConfigurationOutput, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.callErr != nil {
		return nil, h.callErr
	}
	out := &lambda.GetFunctionConfigurationOutput{State: lambdatypes.StateActive, LastUpdateStatus: lambdatypes.LastUpdateStatusSuccessful}
	if h.busy > 0 {
		h.busy--
		out.LastUpdateStatus = lambdatypes.LastUpdateStatusInProgress
	}
	return out, nil
}

func (h *handlers) Invoke(_ context.Context, in *lambda.InvokeInput, _ ...func(*lambda.Options)) (*lambda.InvokeOutput, error) {
	payload, failed := h.receive(in.Payload)
	out := &lambda.InvokeOutput{StatusCode: 200, Payload: []byte(payload)}
	if in.LogType == lambdatypes.LogTypeTail {
		out.LogResult = aws.String(base64.StdEncoding.EncodeToString([]byte(h.log)))
	}
	if failed {
		out.FunctionError = aws.String("Unhandled")
	}
	if payload == lost {
		return nil, errors.New("connection reset by peer")
	}
	return out, nil
}

// lost is a sentinel payload. A fake handler returns it to simulate an invocation whose result is lost.
const lost = "lost"

func (h *handlers) Publish(_ context.Context, in *sns.PublishInput, _ ...func(*sns.Options)) (*sns.PublishOutput, error) {
	h.receive([]byte(*in.Message))
	return &sns.PublishOutput{}, nil
}

func (h *handlers) receive(payload []byte) (string, bool) {
	var e event
	if err := json.Unmarshal(payload, &e); err != nil {
		panic(err)
	}
	h.mu.Lock()
	h.events = append(h.events, e)
	h.mu.Unlock()
	return h.result(h, e)
}

func (h *handlers) URL(_ context.Context, key string) (string, time.Time, error) {
	return "https://bucket/" + key, time.Time{}, nil
}

func (h *handlers) Get(_ context.Context, key string) ([]byte, bool, error) {
	if h.then != nil && !h.clk.Now().Before(h.due) {
		h.then()
		h.then = nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	body, there := h.responses[key]
	return body, there, nil
}

func (h *handlers) Delete(_ context.Context, key string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.responses, key)
	return nil
}

// respond uploads the same response as cfn-response, with the given fields overridden.
func (h *handlers) respond(e event, with object) {
	r := object{
		"Status": "SUCCESS", "RequestId": e.RequestID, "StackId": e.StackID, "LogicalResourceId": e.LogicalResourceID,
		"PhysicalResourceId": "thing-1",
	}
	maps.Copy(r, with)
	body, err := json.Marshal(r)
	if err != nil {
		panic(err)
	}
	h.putRaw(e, string(body))
}

func (h *handlers) putRaw(e event, body string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.responses[strings.TrimPrefix(e.ResponseURL, "https://bucket/")] = []byte(body)
}

func request(token string, props object) provider.Request {
	if props == nil {
		props = object{}
	}
	if _, ok := props["ServiceToken"]; !ok {
		props["ServiceToken"] = function
	}
	return provider.Request{
		Account: account, Region: region, Stack: "App", LogicalID: "Thing", Type: "Custom::Thing", Properties: props, Token: token, Attempt: 1,
	}
}

// runStep calls a step and polls until it finishes. Each poll uses a new provider, as a new process would.
func runStep(t *testing.T, h *handlers, req provider.Request, do func(*Provider) func(context.Context, provider.Request) (provider.Progress, error)) (provider.Progress, error) {
	t.Helper()
	progress, err := do(h.provider())(t.Context(), req)
	for range 1000 {
		if err != nil || progress.Done {
			return progress, err
		}
		h.clk.Advance(progress.RetryAfter)
		stored, jsonErr := json.Marshal(progress.Handle)
		if jsonErr != nil {
			t.Fatal(jsonErr)
		}
		var handle provider.Handle
		if err := json.Unmarshal(stored, &handle); err != nil {
			t.Fatal(err)
		}
		progress, err = h.provider().Poll(t.Context(), req, handle)
	}
	t.Fatal("the step does not end")
	return progress, err
}

func create(p *Provider) func(context.Context, provider.Request) (provider.Progress, error) {
	return p.Create
}
func update(p *Provider) func(context.Context, provider.Request) (provider.Progress, error) {
	return p.Update
}
func remove(p *Provider) func(context.Context, provider.Request) (provider.Progress, error) {
	return p.Delete
}

// The kinds of handler that the tests use.
var (
	inline = func(h *handlers, e event) (string, bool) {
		h.respond(e, object{"Data": object{"Arn": "arn:thing", "Size": 3}})
		return "null", false
	}
	returns = func(_ *handlers, e event) (string, bool) {
		return `{"PhysicalResourceId":"thing-1","Data":{"Arn":"arn:thing","Size":3}}`, false
	}
	states = func(_ *handlers, e event) (string, bool) {
		return `{"Status":"SUCCESS","PhysicalResourceId":"thing-1","Data":{"Arn":"arn:thing","Size":3}}`, false
	}
)
