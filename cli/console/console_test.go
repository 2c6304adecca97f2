package console

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const address = "127.0.0.1:7070"

// world is the test fixture: a console server whose backend has an unfinished run with the ID "r".
type world struct {
	plane.Plane
	t         *testing.T
	server    *Server
	log       memory.RunLog
	cancelled []string
}

func (w *world) Log() runlog.Store                { return &w.log }
func (w *world) Capabilities() plane.Capabilities { return plane.Capabilities{} }
func (w *world) Cancel(_ context.Context, id, by string) error {
	w.cancelled = append(w.cancelled, id+" by "+by)
	return nil
}

func newWorld(t *testing.T, actions bool) *world {
	w := &world{t: t}
	w.server = New(w, Options{Address: address, AllowActions: actions, Caller: "me"})
	if _, err := w.log.CreateRun(t.Context(), runlog.Header{RunID: "r", Root: "r", Status: runlog.StatusOpen}); err != nil {
		t.Fatal(err)
	}
	return w
}

// send sends an HTTP request as the web page would. The request argument has the form "METHOD path body", and the header argument overrides
// one header.
func (w *world) send(request, header string) *httptest.ResponseRecorder {
	words := append(strings.SplitN(request, " ", 3), "")
	r := httptest.NewRequest(words[0], "http://"+address+words[1], strings.NewReader(words[2]))
	r.Header.Set("Authorization", "Bearer "+w.server.keys.session)
	r.Header.Set("Origin", "http://"+address)
	if name, value, _ := strings.Cut(header, ": "); name == "Host" {
		r.Host = value
		r.Header.Del("Origin")
	} else {
		r.Header.Set(name, value)
	}
	response := httptest.NewRecorder()
	w.server.ServeHTTP(response, r)
	return response
}

func (w *world) expect(status int, request, header string) {
	w.t.Helper()
	if got := w.send(request, header); got.Code != status {
		w.t.Errorf("%.60s with %q: %d %.200s, want %d", request, header, got.Code, got.Body, status)
	}
}

var (
	reads = []string{
		"GET /api/stacks", "GET /api/stack", "GET /api/stack/terms", "GET /api/stack/template", "GET /api/stack/importers", "GET /api/runs/r/plan", "GET /api/runs/r/approval",
		"GET /api/about", "GET /api/runs", "GET /api/runs/r", "GET /api/runs/r/diff", "GET /api/runs/r/state", "GET /api/rollouts", "GET /api/rollouts/1", "GET /api/rollouts/1/plans", "GET /api/board",
		"GET /api/board/progress",
	}
	writes = []string{"POST /api/runs/r/cancel", "POST /api/rollouts/1/cancel", `POST /api/rollouts/1/decision {"reply":"a","result":"approve"}`, `POST /api/runs/r/decision {"verdict":"reject"}`}
)

func TestUnauthorizedRequestsAreRejected(t *testing.T) {
	w := newWorld(t, true)
	for _, request := range append(reads, writes...) {
		for _, key := range []string{"", "Bearer ", "Bearer wrong", "Bearer " + w.server.keys.token()} {
			w.expect(http.StatusUnauthorized, request, "Authorization: "+key)
		}
		for _, header := range []string{"Origin: https://other.example", "Origin: http://127.0.0.1:7071", "Origin: null", "Host: other.example:7070"} {
			w.expect(http.StatusForbidden, request, header)
		}
	}
	if len(w.cancelled) > 0 {
		t.Errorf("cancelled: %v", w.cancelled)
	}
	w.expect(http.StatusOK, "GET /api/runs", "Host: localhost:9000") // the port differs when the console is reached through a tunnel
}

func TestATokenWorksOnce(t *testing.T) {
	w := newWorld(t, false)
	entering := func(link string) string {
		_, token, _ := strings.Cut(link, "#token=")
		return `POST /api/session {"token":"` + token + `"}`
	}
	first, next := entering(w.server.Link("")), ""
	w.server.options.NextLink = func(link string) { next = entering(link) }
	w.expect(http.StatusUnauthorized, entering(""), "")
	w.expect(http.StatusForbidden, first, "Origin: https://other.example")
	w.expect(http.StatusOK, first, "")
	w.expect(http.StatusUnauthorized, first, "")
	w.expect(http.StatusOK, next, "")
}

func TestAWriteNeedsTheFlag(t *testing.T) {
	without, with := newWorld(t, false), newWorld(t, true)
	for _, request := range writes {
		without.expect(http.StatusForbidden, request, "")
	}
	with.expect(http.StatusNotFound, "GET /api/runs/r/cancel", "")
	with.expect(http.StatusOK, writes[0], "")
	if got := fmt.Sprint(without.cancelled, with.cancelled); got != "[] [r by me]" {
		t.Errorf("cancelled: %s", got)
	}
}

func TestBadRequestsGetAResponse(t *testing.T) {
	w := newWorld(t, true)
	for _, path := range []string{"/api/runs/none", "/api/runs/..%2Fr", "/api/rollouts/1", "/lib", "/..%2Fpackage.json"} {
		w.expect(http.StatusNotFound, "GET "+path, "")
	}
	long := `{"reply":"a","result":"approve","comment":"` + strings.Repeat("x", maxBodyBytes) + `"}`
	for _, body := range []string{"", "[", `{"result":"approve"}`, `{"reply":"a","result":"maybe"}`, long} {
		w.expect(http.StatusBadRequest, "POST /api/rollouts/1/decision "+body, "")
	}
	for _, events := range []string{"-1", "99", "x"} {
		w.expect(http.StatusOK, "GET /api/runs/r?reading="+w.nextUpdate(update{}, 0).Reading+"&events="+events, "")
	}
}

func (w *world) nextUpdate(last update, events int) (n update) {
	response := w.send(fmt.Sprintf("GET /api/runs/r?reading=%s&since=%d&events=%d", last.Reading, last.Revision, events), "")
	if err := json.Unmarshal(response.Body.Bytes(), &n); err != nil {
		w.t.Fatal(err)
	}
	return n
}

func TestOneSnapshotThenOnlyChanges(t *testing.T) {
	w := newWorld(t, false)
	tell := func(id string, what runlog.EventType) {
		if err := w.log.Append(t.Context(), runlog.Event{RunID: "r", ID: runlog.EventID(1, id, what, 1), Type: what, Wave: 1}); err != nil {
			t.Fatal(err)
		}
	}
	tell("A", runlog.OpStarted)
	tell("B", runlog.OpStarted)
	first := w.nextUpdate(update{}, 0)
	idle := w.nextUpdate(first, 2)
	tell("A", runlog.OpDone)
	changed := w.nextUpdate(idle, 2)
	for i := range w.server.runs.capacity {
		w.send(fmt.Sprint("GET /api/runs/other", i), "")
	}
	forgotten := w.nextUpdate(changed, 3)
	var sizes []string
	for _, n := range []update{first, idle, changed, forgotten} {
		sizes = append(sizes, fmt.Sprint(len(n.Ops), "+", len(n.Events)))
	}
	if got := strings.Join(sizes, " "); got != "2+2 0+0 1+1 2+3" {
		t.Errorf("operations and events that were sent: %s", got)
	}
}
