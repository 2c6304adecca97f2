package directtest

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

// Operation is one operation on a resource, in time that passes only when it waits.
type Operation struct {
	Types   direct.Set
	Request provider.Request
	// Answer returns the fake service's response. call is the request's Action or X-Amz-Target, or else its method and path.
	Answer func(call, sent string) (status int, answer string)
	// Crashing: every poll is made twice, as by a process that dies before it has stored its handle, and the next one.
	Crashing bool
}

// Follow carries it out to its end: a create where the request has no physical id, a deletion where it has no properties, else an update.
func (o Operation) Follow(t *testing.T) (provider.Progress, error) {
	t.Helper()
	clk, req := clock.NewFake(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)), o.Request
	req.Token, req.LogicalID, req.Attempt = "token", "Resource", 1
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
		if clk.Advance(progress.RetryAfter); o.Crashing {
			_, _ = p.Poll(t.Context(), req, *progress.Handle) // nobody learns of it
		}
		progress, err = p.Poll(t.Context(), req, *progress.Handle)
	}
	return progress, err
}

// Field is a value in the body of a call of the query protocol.
func Field(sent, name string) string {
	form, _ := url.ParseQuery(sent) // another body has none
	return form.Get(name)
}

// Result is the answer to such a call.
func Result(call, content string) (int, string) {
	return http.StatusOK, fmt.Sprintf("<%[1]sResponse><%[1]sResult>%s</%[1]sResult></%[1]sResponse>", call, content)
}

// Object is a JSON object from its text.
func Object(text string) map[string]any { return direct.Parsed(text).(map[string]any) }
