package durable

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestT69ALongErrorIsCutToWhatTheReceiverTakes(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.driver("return report(['ü' * 300], lambda _: failure('com.x.reason.long', 'é' * 3000))")
		w.begin(stage(strings.Repeat("ß", 300), own))
		w.ends("long", "é…")
		w.reported("stage_started step_started service_started service_failed step_failed stage_failed")
		if got := w.receiver.Data[4]["error"]; got != strings.Repeat("é", 1999)+"…" {
			t.Errorf("the error is %q", got)
		}
	})
}

func TestNoStepWaitsOrFailsForTheReceiver(t *testing.T) {
	const all = "step_started step_succeeded rollout_succeeded"
	for name, test := range map[string]struct {
		status           int
		during           time.Duration
		result, reported string
	}{
		"away for an hour":   {503, time.Hour, "SUCCEEDED", all},
		"throttling":         {429, time.Minute, "SUCCEEDED", all},
		"away for days":      {502, 48 * time.Hour, "PARTIAL", ""},
		"refusing the first": {401, time.Second, "PARTIAL", "step_succeeded rollout_succeeded"},
	} {
		t.Run(name, func(t *testing.T) {
			runInVirtualTime(t, func(w *world) {
				w.status = func(*http.Request) int {
					if time.Since(w.order.CreatedAt) < test.during {
						return test.status
					}
					return 0
				}
				w.begin(wait("30"))
				time.Sleep(31 * time.Second)
				if s, _ := w.timeline(); !s.Complete {
					t.Errorf("it is at %+v", s.Step)
				}
				w.ends(test.result, "")
				w.reported(test.reported)
			})
		})
	}
}

func TestTheTokenIsNeverStoredInPlainText(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		ctx := w.t.Context()
		w.status = func(*http.Request) int { return 400 } // the receiver's error response echoes the bearer token
		w.begin(approval)
		synctest.Wait()
		_, events := w.timeline()
		history, err := w.executor.Store.History(ctx, w.executions("")[0].ARN, 0)
		w.must(err)
		all, err := format.Marshal([]any{events, history})
		w.must(err)
		infos, err := w.engine.Runs.Objects.List(ctx, "", objectstore.Bounds{})
		w.must(err)
		for _, info := range infos {
			obj, _ := w.engine.Runs.Objects.Get(ctx, info.Key)
			all = append(all, obj.Body...)
		}
		if text := string(all); strings.Contains(text, token) || !strings.Contains(text, `"sealed"`) || !strings.Contains(text, "status 400") {
			t.Errorf("got %v, want sealed secrets, status 400 and no token", text)
		}
	})
}

func TestAProbeRetriesUntilItSucceeds(t *testing.T) {
	for members, want := range map[string][2]string{
		`"contains":"well"`: {"SUCCEEDED"},
		`"attempts":2`:      {"probe_failed", "https://app.test responds with status 503, and 200"},
		`"contains":"ill"`:  {"probe_failed", `does not contain "ill"`},
		`"attempts":"2"`:    {"step_invalid", "has a string as attempts"},
	} {
		runInVirtualTime(t, func(w *world) {
			tries := 0
			w.order.Callback = ""
			w.status = func(req *http.Request) int {
				if tries++; tries < 3 || req.URL.Path != "/v1/health" {
					return 503
				}
				return 200
			}
			w.begin(fmt.Sprintf(`{"type":"com.slipway.steps.probe","url":"https://app.test/v1/","path":"/health",%s}`, members))
			w.ends(want[0], want[1])
		})
	}
}
