package durable

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/callbacktest"
)

// wire connects the sender to a fake receiver. It can corrupt a request by replacing a string in it.
type wire struct {
	*callbacktest.Receiver
	t        *testing.T
	old, new string
}

func newWire(t *testing.T) *wire {
	return &wire{Receiver: callbacktest.New("7", "secret", "eu", "eu-2", "eu/web", "eu/api"), t: t}
}

func (w *wire) RoundTrip(req *http.Request) (*http.Response, error) {
	spoil := strings.NewReplacer(w.old, w.new).Replace
	body, _ := io.ReadAll(req.Body)
	spoilt := httptest.NewRequest(req.Method, spoil(req.URL.String()), strings.NewReader(spoil(string(body))))
	for name := range req.Header {
		spoilt.Header.Set(spoil(name), spoil(req.Header.Get(name)))
	}
	return w.Receiver.RoundTrip(spoilt)
}

func (w *wire) send(key string, e rollout.Event) error {
	return receiver{Client: WebClient{Transport: w}, URL: "https://receiver.test/", Rollout: "7", Token: "secret"}.Send(w.t.Context(), key, e)
}

func (w *wire) wantAccepted(events ...rollout.Event) *wire {
	w.t.Helper()
	for _, e := range events {
		if err := w.send(fmt.Sprint("key-", len(w.Events)), e); err != nil {
			w.t.Fatalf("%s: got %v, want no error", e.Type, err)
		}
	}
	return w
}

func same(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// wantRejected checks that the receiver accepts the unmodified event, and permanently rejects it when the string old is replaced with new in
// the request.
func wantRejected(t *testing.T, status int, e rollout.Event, old, new string) {
	t.Helper()
	w := newWire(t).wantAccepted(e)
	w.old, w.new = old, new
	if err := w.send("again", e); !errors.Is(err, errEventRefused) || !strings.Contains(err.Error(), fmt.Sprint(status)) {
		t.Errorf("with %s for %s it ends with %v", new, old, err)
	}
}

func in(environment, event string) rollout.Event {
	environment, service, _ := strings.Cut(environment, "/")
	return rollout.Event{Type: event, Data: rollout.Data{Position: []int{0, 1}, Environment: environment, Service: service, Error: "why"}}
}

var (
	startedEvent    = in("eu", rollout.StepStarted)
	succeeded       = rollout.Event{Type: rollout.RolloutSucceeded}
	gate            = rollout.Event{Type: rollout.StepStarted, Data: rollout.Data{Position: []int{1}, StepType: "com.gitlab.cd.steps.approval"}}
	approvalRequest = rollout.Event{Type: rollout.ApprovalRequested, Data: rollout.Data{Position: []int{1}, Reason: `<"Go?">`, Reply: "c-1"}}
)

func TestReceiverNeedsAToken(t *testing.T) {
	wantRejected(t, 401, startedEvent, "Authorization", "Other")
}
func TestReceiverNeedsTheRolloutsToken(t *testing.T) {
	wantRejected(t, 401, startedEvent, "secret", "other")
}
func TestReceiverNeedsABearer(t *testing.T)          { wantRejected(t, 401, startedEvent, "Bearer ", "") }
func TestReceiverNeedsAKnownRollout(t *testing.T)    { wantRejected(t, 401, startedEvent, "/7", "/8") }
func TestReceiverNeedsTheTopic(t *testing.T)         { wantRejected(t, 400, startedEvent, ".deployment", ".x") }
func TestReceiverNeedsAPosition(t *testing.T)        { wantRejected(t, 400, startedEvent, "position", "x") }
func TestReceiverNeedsAnIdempotencyKey(t *testing.T) { wantRejected(t, 400, startedEvent, "again", "") }
func TestReceiverNeedsAReasonToApprove(t *testing.T) {
	wantRejected(t, 400, approvalRequest, "reason", "x")
}
func TestReceiverNeedsAReply(t *testing.T) { wantRejected(t, 400, approvalRequest, "reply", "x") }
func TestReceiverNeedsChannelTokens(t *testing.T) {
	wantRejected(t, 400, approvalRequest, "_tokens", "")
}
func TestReceiverNeedsTheRepliesToken(t *testing.T) {
	wantRejected(t, 400, approvalRequest, `name":"c`, `name":"d`)
}
func TestReceiverRefusesAMalformedValue(t *testing.T) {
	wantRejected(t, 400, approvalRequest, "integer_", "list_")
}
func TestReceiverRefusesAValueThatIsNotAnObject(t *testing.T) {
	wantRejected(t, 400, approvalRequest, "dict_", "list_")
}

func TestReceiverRefusesDataBesideAValue(t *testing.T) {
	wantRejected(t, 400, approvalRequest, `"value":`, `"data":{},"value":`)
}

func TestReceiverRefusesAnExpiredToken(t *testing.T) {
	w := newWire(t)
	w.Expired = true
	if err := w.send("k", startedEvent); !errors.Is(err, errEventRefused) {
		t.Errorf("it ends with %v", err)
	}
}

func TestReceiverAcceptsAnUnknownType(t *testing.T) {
	same(t, newWire(t).wantAccepted(in("eu", "com.example.news")).Changes)
}

func TestReceiverAppliesARedeliveryOnce(t *testing.T) {
	w := newWire(t).wantAccepted(startedEvent)
	if err := w.send("key-0", startedEvent); err != nil || len(w.Events) != 1 {
		t.Errorf("got %v, %v; want 1 event and no error", w.Events, err)
	}
}

func TestReceiverCompletesARollout(t *testing.T) {
	w := newWire(t).wantAccepted(succeeded)
	same(t, append(w.Changes, fmt.Sprint(w.Data)), "rollout completed", "[map[]]")
}

func TestReceiverFollowsAnEnvironment(t *testing.T) {
	same(t, newWire(t).wantAccepted(startedEvent, in("eu", rollout.StepSucceeded)).Changes, "eu in_progress", "eu completed")
}

func TestReceiverFailsEnvironmentAndRollout(t *testing.T) {
	same(t, newWire(t).wantAccepted(in("eu", rollout.StepFailed)).Changes, "eu failed", "rollout failed")
}

func TestReceiverFailsNoEnvironmentOutsideOfStages(t *testing.T) {
	same(t, newWire(t).wantAccepted(rollout.Event{Type: rollout.StepFailed, Data: rollout.Data{Position: []int{}}}).Changes, "rollout failed")
}

func TestReceiverFailsARolloutWithItsStage(t *testing.T) {
	same(t, newWire(t).wantAccepted(in("", rollout.StageFailed)).Changes, "rollout failed")
}

func TestReceiverChangesNothingAfterTheEnd(t *testing.T) {
	same(t, newWire(t).wantAccepted(succeeded, in("eu", rollout.StepFailed)).Changes, "rollout completed")
}

func TestReceiverIdentifiesEnvironmentsByName(t *testing.T) {
	same(t, newWire(t).wantAccepted(in("eu-2", rollout.StepStarted), startedEvent).Changes, "eu-2 in_progress", "eu in_progress")
}

func TestReceiverFollowsServices(t *testing.T) {
	w := newWire(t).wantAccepted(in("eu/web", rollout.ServiceStarted), in("eu/web", rollout.ServiceSucceeded), in("eu/api", rollout.ServiceFailed))
	same(t, w.Changes, "eu/web deploying", "eu/web healthy", "eu/api failed: why")
}

func TestReceiverIgnoresUnknownNames(t *testing.T) {
	same(t, newWire(t).wantAccepted(in("us", rollout.StepStarted), in("eu/db", rollout.ServiceStarted)).Changes)
}

func TestReceiverMakesATransitionOnce(t *testing.T) {
	same(t, newWire(t).wantAccepted(startedEvent, startedEvent).Changes, "eu in_progress")
}

func TestReceiverOpensAGateOnce(t *testing.T) {
	same(t, newWire(t).wantAccepted(gate, approvalRequest).Gates, "[1]")
}

func TestReceiverOpensNoGateAfterTheEnd(t *testing.T) {
	same(t, newWire(t).wantAccepted(succeeded, gate).Gates)
}

func TestReceiverReadsAValueAsTheFlatForm(t *testing.T) {
	w := newWire(t).wantAccepted(approvalRequest, rollout.Event{Type: "flat", Data: approvalRequest.Data})
	if d := cmp.Diff(w.Data[1], w.Data[0]); d != "" || w.Data[0]["reason"] != approvalRequest.Data.Reason {
		t.Errorf("%v (-flat +value):\n%s", w.Data, d)
	}
}

func TestReceiverKeepsTheLastTokenOfAChannel(t *testing.T) {
	w := newWire(t).wantAccepted(approvalRequest)
	first := w.Channels["c-1"]
	w.old, w.new = `token":"c`, `token":"d`
	same(t, []string{first, w.wantAccepted(approvalRequest).Channels["c-1"]}, "c-1", "d-1")
}

func TestAnIDIsEscapedAndRedirectsAreNotFollowed(t *testing.T) {
	var requested []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requested = append(requested, r.RequestURI)
		http.Redirect(w, r, "/elsewhere?"+r.Header.Get("Authorization"), http.StatusTemporaryRedirect)
	}))
	err := receiver{URL: server.URL, Rollout: "../7?x", Token: "secret"}.Send(t.Context(), "k", startedEvent)
	server.Close()
	if !errors.Is(err, errEventRefused) || strings.Contains(err.Error(), "secret") {
		t.Errorf("it ends with %v", err)
	}
	same(t, requested, "/api/v4/rollouts/%2E%2E%2F7%3Fx")
}
