package custom

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

const (
	denied  = `{"errorType":"ClientError","errorMessage":"An error occurred (AccessDenied) when calling the PutObject operation"}`
	keyless = `{"errorType":"KeyError","errorMessage":"'zone'"}`
)

func TestAHandlerThatCrashesRunsAtMostTwiceMoreWithTheSameRequest(t *testing.T) {
	for _, c := range []struct {
		name, crash string
		props       object
		crashes     int
		runs        int
		took        time.Duration
		fails       string
	}{
		{"a new policy", denied, nil, 1, 2, 15 * time.Second, ""},
		{"a policy that takes long", denied, nil, 2, 3, 2 * time.Minute, ""},
		{"a missing permission", denied, nil, 9, 3, 2 * time.Minute, "invoked 3 times"},
		{"a bug", keyless, nil, 9, 3, 10 * time.Second, "KeyError"},
		{"a short ServiceTimeout", denied, object{"ServiceTimeout": 60}, 9, 2, 15 * time.Second, "AccessDenied"},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newHandlers(func(h *handlers, e event) (string, bool) {
				if len(h.events) <= c.crashes {
					return c.crash, true
				}
				return inline(h, e)
			})
			began := h.clk.Now()
			_, err := runStep(t, h, request("one", c.props), create)
			if (err == nil) != (c.fails == "") || (err != nil && !strings.Contains(err.Error(), c.fails)) {
				t.Errorf("got %v, want the error %q", err, c.fails)
			}
			if perr, failed := errors.AsType[*provider.Error](err); failed && provider.MayPass(perr) {
				t.Errorf("the engine would retry %v with another RequestId", err)
			}
			another := slices.ContainsFunc(h.events, func(e event) bool { return e.RequestID != RequestID("one") })
			if took := h.clk.Now().Sub(began); len(h.events) != c.runs || another || took != c.took {
				t.Errorf("the handler got %+v in %s, want %d equal requests in %s", h.events, took, c.runs, c.took)
			}
		})
	}
}

func TestACrashIsReportedAndNotStored(t *testing.T) {
	h := newHandlers(func(*handlers, event) (string, bool) { return keyless, true })
	progress, err := h.provider().Create(t.Context(), request("one", nil))
	if err != nil || progress.Retrying == nil || !strings.Contains(progress.Retrying.Message, "KeyError") || strings.Contains(string(progress.Handle.Data), "zone") {
		t.Errorf("got %+v, %v; want the crash as the error of a repeated request", progress, err)
	}
}

func TestAHandlerIsNotRunAgainIfItsJobHasResponded(t *testing.T) {
	h := newHandlers(func(h *handlers, e event) (string, bool) {
		h.later(time.Second, func() { h.respond(e, nil) })
		return keyless, true
	})
	if done, err := runStep(t, h, request("one", nil), create); err != nil || done.PhysicalID != "thing-1" || len(h.events) != 1 {
		t.Errorf("got %+v, %v after %d requests; want thing-1 after one", done, err, len(h.events))
	}
}

func TestAReturnedEventIsAResponseOnlyWithAStatus(t *testing.T) {
	for name, c := range map[string]struct {
		amend func(returned object)
		waits bool
	}{
		"the event":                {func(object) {}, true},
		"the event with data":      {func(r object) { r["Data"] = object{"Job": "1"} }, true},
		"the event without a URL":  {func(r object) { delete(r, "ResponseURL") }, true},
		"the event with a status":  {func(r object) { r["Status"] = "SUCCESS" }, false},
		"the fields of a response": {func(r object) { delete(r, "ResponseURL"); delete(r, "RequestType") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHandlers(func(h *handlers, e event) (string, bool) {
				h.later(time.Minute, func() { h.respond(e, object{"Status": "FAILED", "Reason": "the job has failed"}) })
				var returned object
				text, err := json.Marshal(e)
				if err = cmp.Or(err, json.Unmarshal(text, &returned)); err != nil {
					t.Error(err)
				}
				c.amend(returned)
				if text, err = json.Marshal(returned); err != nil {
					t.Error(err)
				}
				return string(text), false
			})
			req := request("one", nil)
			req.PhysicalID = "thing-1"
			if _, err := runStep(t, h, req, update); (err != nil) != c.waits || (c.waits && !strings.Contains(err.Error(), "the job has failed")) {
				t.Errorf("got %v; the job's response should count: %t", err, c.waits)
			}
		})
	}
}
