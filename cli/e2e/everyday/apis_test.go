//go:build emulators

package everyday

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

const (
	roundTrip = 100 * time.Millisecond
	// apiGoal is the longest time of a deploy or destroy, relative to its minimum.
	apiGoal = 1.3
)

// TestLargeAPIs deploys and destroys the two APIs of examples/gen in virtual time, one round trip away from the account.
func TestLargeAPIs(t *testing.T) {
	own := time.Duration(recordedFigure(t, "first deploy: round trips")) * roundTrip
	// The longest chains of writes to parents. A deploy also waits for IAM. No rate limit is lower than the rate of such a chain.
	writes := map[string][2]int{
		// A method has two writes. The deployment, the stage and the stage's permissions follow. A destroy also deletes the paths.
		"rest-api": {2*gen.APIMethods + 2 + gen.APIMethods, gen.APIMethods + 2 + 2*gen.APIMethods + 1},
		// The integrations and the routes. A destroy also deletes the stage and the API.
		"http-api": {2 * gen.APIRoutes, 2*gen.APIRoutes + 2},
	}
	emulator := newEmulators(t).url(t, "ministack")
	for _, api := range must(gen.APIs(t.TempDir(), "", nil)) {
		t.Run(api.Name, func(t *testing.T) {
			a := newAccount(t, emulator)
			for i, verb := range []string{"deploy", "destroy"} {
				least := own + time.Duration(writes[api.Name][i])*(roundTrip+slow.WriteTime)
				if verb == "deploy" {
					least += slow.IAMDelay
				}
				throttled := a.slow.Throttled()
				took, conflicts := a.fromAfar(verb, "--all", "--yes", "--direct", "--app", api.Dir)
				t.Logf("%s: %.1f s, %.2f times the minimum of %.1f s; %d conflicts, %d throttled requests",
					verb, took.Seconds(), float64(took)/float64(least), least.Seconds(), len(conflicts), a.slow.Throttled()-throttled)
				if len(conflicts) > 0 || float64(took) > apiGoal*float64(least) {
					t.Errorf("the %s misses its goal; the conflicts are %v, and the calls are in %s", verb, conflicts, a.log.Name())
				}
			}
		})
	}
}

// recordedFigure returns a figure of `make bench-peer`.
func recordedFigure(t *testing.T, name string) float64 {
	var recorded map[string]float64
	if err := json.Unmarshal(must(os.ReadFile("../../../internal/tools/figures/recorded/bench-peer.json")), &recorded); err != nil {
		t.Fatal(err)
	}
	return recorded[name]
}

// fromAfar runs a command in this process and in virtual time, in which each request takes a round trip.
func (a *account) fromAfar(arguments ...string) (took time.Duration, conflicts []string) {
	output := must(os.Create(filepath.Join(a.dir, "output")))
	defer output.Close()
	start := a.clock.Now().Add(time.Minute)
	synctest.Test(a.t, func(t *testing.T) {
		time.Sleep(time.Until(start))
		parents := &slow.Parents{WriteTime: slow.WriteTime}
		cfg := a.client()
		cfg.Retryer = nil
		cfg.HTTPClient = distant{parents.Before(&httputil.ReverseProxy{
			Rewrite: func(r *httputil.ProxyRequest) {
				a.callsFromAfar.Add(1)
				r.Out.Header.Set(exactTime, time.Now().Format(time.RFC3339Nano))
			},
			Transport: &http.Transport{DisableKeepAlives: true},
		})}
		getenv := func(string) string { return "" }
		open := func(ctx context.Context, _ command.GlobalFlags) (plane.Plane, error) {
			return direct.Open(ctx, direct.Options{Config: cfg, Dir: a.dir})
		}
		env := &command.Environment{Streams: views.NewStreams(output, output, output, getenv), Getenv: getenv, Clock: clock.Real{}, Open: open}
		code := command.Run(context.Background(), env, arguments)
		took = time.Since(start)
		conflicts = parents.Conflicts()
		time.Sleep(time.Minute) // let the requests in the background end
		if code != 0 {
			t.Errorf("%s ends with exit code %d:\n%s", arguments[0], code, must(os.ReadFile(output.Name())))
		}
	})
	return took, conflicts
}

// distant is an HTTP client whose requests take a round trip.
type distant struct{ account http.Handler }

// Do implements aws.HTTPClient.
func (d distant) Do(r *http.Request) (*http.Response, error) {
	half := roundTrip / 2
	if r.Method == http.MethodPut && strings.Contains(r.URL.Path, objects.Prefix+"processes/") {
		half = 0 // the writer of a heartbeat holds a mutex, and virtual time can't advance while another goroutine waits for that
	}
	r = r.Clone(context.WithoutCancel(r.Context()))
	if r.Body == nil {
		r.Body = io.NopCloser(strings.NewReader(""))
	}
	time.Sleep(half)
	response := httptest.NewRecorder()
	d.account.ServeHTTP(response, r)
	time.Sleep(half)
	return response.Result(), nil
}
