package sdktest

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Operation is one operation on a resource, with a fake clock that advances only during waits.
type Operation struct {
	Types   sdk.Set
	Request provider.Request
	// Answer returns the fake service's response. call is the request's Action or X-Amz-Target, or else its method and path.
	Answer func(call, sent string) (status int, answer string)
	// Crashing makes every poll run twice, as if a process had crashed before saving its progress and another had taken over.
	Crashing bool
}

// Follow runs the operation to completion. It is a create if the request has no physical ID, a delete if it has no properties,
// and an update otherwise.
func (o Operation) Follow(t *testing.T) (provider.Progress, error) {
	t.Helper()
	clk := clocktest.NewFake(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC))
	req := o.Request
	req.Token = "token"
	req.LogicalID = "Resource"
	req.Attempt = 1
	p := Provider(t, o.Types, req.Type, clk, func(r *http.Request, sent string) (int, string) {
		_, target, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
		return o.Answer(cmp.Or(target, Field(sent, "Action"), r.Method+" "+r.URL.Path), sent)
	})
	step := p.Update
	if req.PhysicalID == "" {
		step = p.Create
	} else if req.Properties == nil {
		step = p.Delete
	}
	progress, err := step(t.Context(), req)
	for err == nil && !progress.Done {
		clk.Advance(progress.RetryAfter)
		if o.Crashing {
			_, _ = p.Poll(t.Context(), req, *progress.Handle) // Discard the result, as if the process had crashed.
		}
		progress, err = p.Poll(t.Context(), req, *progress.Handle)
	}
	return progress, err
}

// Field returns a parameter from the body of a query protocol request.
func Field(sent, name string) string {
	form, _ := url.ParseQuery(sent) // Ignore the error. A body in another protocol simply has no parameters.
	return form.Get(name)
}

// Result builds a successful query protocol response.
func Result(call, content string) (int, string) {
	return http.StatusOK, fmt.Sprintf("<%[1]sResponse><%[1]sResult>%s</%[1]sResult></%[1]sResponse>", call, content)
}

// Object parses a JSON object.
func Object(text string) map[string]any { return sdk.Parsed(text).(map[string]any) }
