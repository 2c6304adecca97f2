package services

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// This file has the helpers for scripted provider tests, which are called dialogues. A script lists the requests that the provider must
// send during one operation, in order, each with its response. These tests cover AWS behavior that no emulator reproduces.

// exchange is one expected request and its response.
type exchange struct {
	// call is the name of the API operation, an HTTP method, or a method and a path. A trailing "*" matches any operation with that prefix.
	call string
	// sends is a space-separated list of conditions on the request. "a" means that the body contains a, "!a" means that it does not, and
	// "url:a" means that the URL contains a.
	sends string
	// response is the response body, in the form that the reply function accepts. Use xmlError or jsonError for an error.
	response string
}

func (e exchange) matches(operation string, r *http.Request) bool {
	if prefix, ok := strings.CutSuffix(e.call, "*"); ok {
		return strings.HasPrefix(operation, prefix)
	}
	return e.call == operation || e.call == r.Method || e.call == r.Method+" "+r.URL.Path
}

func (e exchange) checkSent(t *testing.T, url, body string) {
	t.Helper()
	for _, word := range strings.Fields(e.sends) {
		text, absent := strings.CutPrefix(word, "!")
		where := body
		if rest, ok := strings.CutPrefix(text, "url:"); ok {
			text = rest
			where = url
		}
		if strings.Contains(where, text) == absent {
			t.Errorf("%s sends %s, want %s", e.call, where, word)
		}
	}
}

// failure is the expected outcome of a scripted operation: an error kind, or a substring of the error message. The empty string means
// success.
type failure interface{ string | provider.Kind }

// runScript runs an operation to its end, and checks that it sends exactly the requests of the script. The operation is a create if
// the request has no physical ID, a delete if it has no properties, and otherwise an update. Each wait takes as long as the
// provider asks for, on a fake clock.
func runScript[F failure](t *testing.T, req provider.Request, want F, script ...exchange) {
	t.Helper()
	runScriptEvery(t, 0, req, want, script...)
}

// runScriptEvery is like runScript, but every wait has the same length. A script can then check a timeout by counting polls.
func runScriptEvery[F failure](t *testing.T, interval time.Duration, req provider.Request, want F, script ...exchange) {
	t.Helper()
	if _, err := (dialogue{interval: interval}).play(t, req, script...); !matchesFailure(err, want) {
		t.Errorf("it ends with %v, want %q", err, want)
	}
}

// dialogue has the options of a scripted operation.
type dialogue struct {
	interval time.Duration
	// open is true if the script may end while the operation waits.
	open bool
	// stopping is true if every Poll has Request.Stop, and Request.Repeat as in a later slice.
	stopping bool
}

// play checks that an operation sends exactly the requests of the script, and returns its last result.
func (d dialogue) play(t *testing.T, req provider.Request, script ...exchange) (provider.Progress, error) {
	t.Helper()
	req.Account = "123456789012"
	req.Region = "eu-west-1"
	req.LogicalID = "Resource"
	req.Token = "token"
	req.Attempt = 1
	clk := clocktest.NewFake(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC))
	p := sdktest.Provider(t, setOf(req.Type), req.Type, clk, func(r *http.Request, sent string) (int, string) {
		operation := awsmiddleware.GetOperationName(r.Context())
		if len(script) == 0 || !script[0].matches(operation, r) {
			t.Fatalf("%s is called: %s %s %s\nthe rest of the script is %v", operation, r.Method, r.URL, sent, script)
		}
		next := script[0]
		script = script[1:]
		next.checkSent(t, r.URL.String(), sent)
		if strings.Contains(next.response, "<Error>") || strings.Contains(next.response, `"__type"`) {
			return http.StatusBadRequest, next.response
		}
		return reply(operation, next.response)
	})

	begin := p.Update
	if req.PhysicalID == "" {
		begin = p.Create
	} else if req.Properties == nil {
		begin = p.Delete
	}
	progress, err := begin(t.Context(), req)
	req.Stop = req.Stop || d.stopping
	req.Repeat = req.Repeat || d.stopping
	for err == nil && !progress.Done && (!d.open || len(script) > 0) {
		clk.Advance(cmp.Or(d.interval, progress.RetryAfter))
		progress, err = p.Poll(t.Context(), req, *progress.Handle)
	}

	if len(script) > 0 {
		t.Errorf("it ends with %v; the rest of the script is %v", err, script)
	}
	return progress, err
}

func matchesFailure[F failure](err error, want F) bool {
	if err == nil || want == "" {
		return err == nil && want == ""
	}
	if kind, ok := any(want).(provider.Kind); ok {
		return sdk.Errors{}.IsKind(err, kind)
	}
	return strings.Contains(err.Error(), string(want))
}

func creating(typeName, properties string) provider.Request {
	return provider.Request{Type: typeName, Properties: sdktest.Object(properties)}
}

func updating(typeName, id, from, to string) provider.Request {
	return provider.Request{Type: typeName, PhysicalID: id, Previous: sdktest.Object(from), Properties: sdktest.Object(to)}
}

func rollingBack(typeName, id, from, to string) provider.Request {
	req := updating(typeName, id, from, to)
	req.Undoing = true
	return req
}

// deleting builds a delete request. The `previous` argument has the resource's last properties, and may be empty.
func deleting(typeName, id, previous string) provider.Request {
	req := provider.Request{Type: typeName, PhysicalID: id}
	req.Previous, _ = sdk.Parsed(previous).(map[string]any)
	return req
}

func times(n int, exchanges ...exchange) []exchange { return slices.Repeat(exchanges, n) }

// xmlError turns "Code message" into an error response that both EC2 and the other XML services understand.
func xmlError(text string) string {
	code, message, _ := strings.Cut(text, " ")
	return fmt.Sprintf("<R><Errors>%s</Errors>%[1]s</R>", "<Error><Code>"+code+"</Code><Message>"+message+"</Message></Error>")
}

// jsonError turns "Code message" into an error response of a JSON service.
func jsonError(text string) string {
	code, message, _ := strings.Cut(text, " ")
	return sdk.Text(map[string]any{"__type": code, "message": message})
}
