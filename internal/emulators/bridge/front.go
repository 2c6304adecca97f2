package bridge

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Front serves a bridge over HTTP. It implements Lambda's Invoke API for the functions that are registered with it:
//
//	POST   /2015-03-31/functions/{name}/invocations   Invoke (RequestResponse, Event or DryRun); forwarded if no function is registered
//	PUT    /bridge/code                               adds an archive and returns {"code": digest}
//	PUT    /bridge/functions/{name}                   registers a Function
//	POST   /bridge/invoke                             {"function": …, "requestId": …, "payload": …}, for emulators that store functions
//	GET    /bridge/book, DELETE /bridge/book          invocations and calls
//	PUT    /bridge/kills?at=N&at=M                    Bridge.KillAt
//
// Everything else goes to the emulator.
type Front struct {
	bridge *Bridge
	rest   *Gateway
	logger *slog.Logger

	mu        sync.Mutex
	functions map[string]Function
	mux       *http.ServeMux
}

// NewFront returns an HTTP handler that serves the Lambda functions of b. It forwards all other AWS requests to the Gateway in rest, or
// responds with 404 if rest is nil.
func NewFront(b *Bridge, rest *Gateway, logger *slog.Logger) *Front {
	f := &Front{bridge: b, rest: rest, logger: logger, functions: map[string]Function{}, mux: http.NewServeMux()}
	if f.logger == nil {
		f.logger = slog.New(slog.DiscardHandler)
	}
	f.mux.HandleFunc("POST /2015-03-31/functions/{name}/invocations", f.invoke)
	f.mux.HandleFunc("PUT /bridge/code", f.addCode)
	f.mux.HandleFunc("PUT /bridge/functions/{name}", f.putFunction)
	f.mux.HandleFunc("POST /bridge/invoke", f.invokeAny)
	f.mux.HandleFunc("GET /bridge/book", func(w http.ResponseWriter, _ *http.Request) { reply(w, http.StatusOK, b.Book()) })
	f.mux.HandleFunc("DELETE /bridge/book", func(w http.ResponseWriter, _ *http.Request) { b.Forget(); w.WriteHeader(http.StatusNoContent) })
	f.mux.HandleFunc("PUT /bridge/kills", f.putKills)
	f.mux.HandleFunc("/", f.forwardToEmulator)
	return f
}

// ServeHTTP implements http.Handler.
func (f *Front) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// The path of an AWS request may have an empty segment, which ServeMux would remove with a redirect.
	if strings.HasPrefix(r.URL.Path, "/bridge/") || strings.HasPrefix(r.URL.Path, "/2015-03-31/") {
		f.mux.ServeHTTP(w, r)
		return
	}
	f.forwardToEmulator(w, r)
}

// Put registers a function under its name.
func (f *Front) Put(fn Function) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.functions[fn.Name] = fn
}

func (f *Front) forwardToEmulator(w http.ResponseWriter, r *http.Request) {
	if f.rest == nil {
		http.NotFound(w, r)
		return
	}
	f.rest.forward(w, r, "")
}

// function looks up a function by name, ARN or partial ARN, with or without a version.
func (f *Front) function(name string) (Function, bool) {
	if decoded, err := url.PathUnescape(name); err == nil {
		name = decoded
	}
	if _, after, ok := strings.Cut(name, "function:"); ok {
		name, _, _ = strings.Cut(after, ":")
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	fn, ok := f.functions[name]
	return fn, ok
}

// empty reports whether no function is registered.
func (f *Front) empty() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.functions) == 0
}

// maxEvent bounds the payload of an asynchronous invocation, in bytes.
const maxEvent = 1 << 20

// invoke implements Lambda's Invoke API (https://docs.aws.amazon.com/lambda/latest/api/API_Invoke.html).
func (f *Front) invoke(w http.ResponseWriter, r *http.Request) {
	fn, ok := f.function(r.PathValue("name"))
	if !ok && f.empty() {
		f.forwardToEmulator(w, r) // no function is registered here, so the emulator handles all invocations
		return
	}
	if !ok {
		writeAPIError(w, http.StatusNotFound, "ResourceNotFoundException", "Function not found: "+r.PathValue("name"))
		return
	}
	kind := r.Header.Get("X-Amz-Invocation-Type")
	limit := maxPayload
	if kind == "Event" {
		limit = maxEvent
	}
	payload, err := io.ReadAll(io.LimitReader(r.Body, int64(limit)+1))
	if err != nil {
		return // The client has disconnected.
	}
	if len(payload) == 0 {
		payload = []byte("{}")
	}
	switch {
	case len(payload) > limit:
		writeAPIError(w, http.StatusRequestEntityTooLarge, "RequestTooLargeException", fmt.Sprintf("Request must be smaller than %d bytes for the InvokeFunction operation", limit))
		return
	case !json.Valid(payload):
		writeAPIError(w, http.StatusBadRequest, "InvalidRequestContentException", "Could not parse request body into json")
		return
	}
	e := Event{RequestID: newID(), Payload: payload, TraceID: r.Header.Get("X-Amzn-Trace-Id")}
	h := w.Header()
	h.Set("X-Amzn-Requestid", e.RequestID)
	h.Set("X-Amz-Executed-Version", fn.version())
	switch kind {
	case "DryRun":
		w.WriteHeader(http.StatusNoContent)
	case "Event":
		f.invokeAsync(fn, e)
		w.WriteHeader(http.StatusAccepted)
	case "", "RequestResponse":
		f.invokeSync(w, r, fn, e)
	default:
		writeAPIError(w, http.StatusBadRequest, "InvalidParameterValueException", "the invocation type is none of RequestResponse, Event, DryRun")
	}
}

// invokeSync invokes a function and writes its response.
func (f *Front) invokeSync(w http.ResponseWriter, r *http.Request, fn Function, e Event) {
	result, err := f.bridge.Invoke(r.Context(), fn, e)
	switch {
	case errors.Is(err, ErrThrottled):
		writeAPIError(w, http.StatusTooManyRequests, "TooManyRequestsException", "Rate Exceeded.")
		return
	case err != nil:
		writeAPIError(w, http.StatusInternalServerError, "ServiceException", err.Error())
		return
	}
	h := w.Header()
	h.Set("Content-Type", "application/json")
	if result.FunctionError != "" {
		h.Set("X-Amz-Function-Error", result.FunctionError)
	}
	if r.Header.Get("X-Amz-Log-Type") == "Tail" {
		h.Set("X-Amz-Log-Result", base64.StdEncoding.EncodeToString(result.Log))
	}
	_, _ = w.Write(result.Payload)
}

// retries returns the delays before each retry of a failed asynchronous invocation
// (https://docs.aws.amazon.com/lambda/latest/dg/invocation-async-error-handling.html).
func retries() []time.Duration { return []time.Duration{time.Minute, 2 * time.Minute} }

// invokeAsync invokes a function in the background until it succeeds, at most three times.
func (f *Front) invokeAsync(fn Function, e Event) {
	go func() {
		ctx := context.WithoutCancel(f.bridge.base)
		for i := 0; ; i++ {
			result, err := f.bridge.Invoke(ctx, fn, e)
			if err == nil && result.FunctionError == "" {
				return
			}
			if i == len(retries()) || errors.Is(err, ErrClosed) {
				f.logger.Error("an event is given up", "function", fn.Name, "requestId", e.RequestID, "errorType", result.ErrorType, "error", err)
				return
			}
			if f.bridge.clock.Sleep(f.bridge.base, retries()[i]) != nil {
				return
			}
		}
	}()
}

func (f *Front) addCode(w http.ResponseWriter, r *http.Request) {
	archive, err := io.ReadAll(io.LimitReader(r.Body, maxUnpacked))
	if err != nil {
		return
	}
	digest, err := f.bridge.AddCode(archive)
	if err != nil {
		writeAPIError(w, http.StatusBadRequest, "InvalidParameterValueException", err.Error())
		return
	}
	reply(w, http.StatusOK, map[string]string{"code": digest})
}

func (f *Front) putFunction(w http.ResponseWriter, r *http.Request) {
	var fn Function
	if err := json.NewDecoder(r.Body).Decode(&fn); err != nil || fn.Name != r.PathValue("name") {
		writeAPIError(w, http.StatusBadRequest, "InvalidParameterValueException", "this is no function of that name")
		return
	}
	f.Put(fn)
	w.WriteHeader(http.StatusNoContent)
}

func (f *Front) putKills(w http.ResponseWriter, r *http.Request) {
	var calls []int
	for _, text := range r.URL.Query()["at"] {
		n, err := strconv.Atoi(text)
		if err != nil {
			writeAPIError(w, http.StatusBadRequest, "InvalidParameterValueException", err.Error())
			return
		}
		calls = append(calls, n)
	}
	f.bridge.KillAt(calls...)
	w.WriteHeader(http.StatusNoContent)
}

// Order is the body of POST /bridge/invoke.
type Order struct {
	Function  Function        `json:"function"`
	RequestID string          `json:"requestId"`
	Payload   json.RawMessage `json:"payload"`
	TraceID   string          `json:"traceId,omitempty"`
}

// Outcome is the response to POST /bridge/invoke. Payload is a string because a function may return invalid JSON.
type Outcome struct {
	Payload       string `json:"payload"`
	FunctionError string `json:"functionError,omitempty"`
	Log           string `json:"log,omitempty"`
}

// invokeAny serves POST /bridge/invoke. The request contains the function's whole configuration, so the function need not be registered.
// The response has status 428 if the function's code archive must be uploaded first.
func (f *Front) invokeAny(w http.ResponseWriter, r *http.Request) {
	var order Order
	if err := json.NewDecoder(r.Body).Decode(&order); err != nil {
		writeAPIError(w, http.StatusBadRequest, "InvalidRequestContentException", err.Error())
		return
	}
	result, err := f.bridge.Invoke(r.Context(), order.Function, Event{RequestID: order.RequestID, Payload: order.Payload, TraceID: order.TraceID})
	switch {
	case errors.Is(err, ErrNoCode):
		writeAPIError(w, http.StatusPreconditionRequired, "CodeUnknown", err.Error())
	case errors.Is(err, ErrThrottled):
		writeAPIError(w, http.StatusTooManyRequests, "TooManyRequestsException", err.Error())
	case err != nil:
		writeAPIError(w, http.StatusInternalServerError, "ServiceException", err.Error())
	default:
		reply(w, http.StatusOK, Outcome{Payload: string(result.Payload), FunctionError: result.FunctionError, Log: string(result.Log)})
	}
}

func reply(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v)
}

// writeAPIError writes an error of Lambda's API, as opposed to a function error.
func writeAPIError(w http.ResponseWriter, status int, kind, message string) {
	w.Header().Set("X-Amzn-Errortype", kind)
	reply(w, status, map[string]string{"Type": "User", "Message": message})
}
