//go:build emulators

package everyday

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// TestAFailureShowsTheLogOfItsHandler deploys a custom resource whose handler crashes. A proxy simulates Lambda and CloudWatch Logs.
func TestAFailureShowsTheLogOfItsHandler(t *testing.T) {
	a := newAccount(t, newEmulators(t).url(t, "ministack"))
	const logged = "the database refuses the password"
	var denied, stored atomic.Bool
	var invoked atomic.Int64 // in Unix milliseconds
	emulator := httputil.NewSingleHostReverseProxy(must(url.Parse(a.emulator)))
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch c := slow.Read(r); {
		case c.Service == "lambda":
			if r.Method == http.MethodPost {
				invoked.Store(time.Now().UnixMilli())
			}
			w.Header().Set("X-Amz-Function-Error", "Unhandled")
			fmt.Fprint(w, "{}")
		case c.Service == "logs" && denied.Load():
			faultproxy.Deny(w, r, c.Body, "no")
		case c.Service == "logs":
			fmt.Fprintf(w, `{"events": [{"eventId": "1", "timestamp": %[1]d, "message": %[2]q}, {"eventId": "2", "timestamp": %[1]d, "message": %[3]q}]}`,
				invoked.Load(), logged, "REPORT RequestId: 1")
		default:
			stored.CompareAndSwap(false, bytes.Contains(c.Body, []byte(logged)))
			emulator.ServeHTTP(w, r)
		}
	}))
	defer proxy.Close()
	app := t.TempDir()
	for name, text := range map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "Seed", Template: "seed.json"}),
		"seed.json":     `{"Resources": {"Rows": {"Type": "Custom::Rows", "Properties": {"ServiceToken": "arn:aws:lambda:` + region + ":" + a.id + `:function:seed"}}}}`,
	} {
		if err := os.WriteFile(filepath.Join(app, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	says := func(command, want string) {
		t.Helper()
		got := terminal{&account{id: a.id, dir: a.dir, emulator: proxy.URL}}.slipway(t, command+" --direct").summary()
		a.logf("%s", got)
		if !strings.Contains(got, want) {
			t.Errorf("%s: got this output, want %q:\n%s", command, want, got)
		}
	}
	says("deploy --yes --app "+app, logged)
	says("diagnose", logged)
	denied.Store(true)
	says("deploy --yes --app "+app, "aws logs tail /aws/lambda/seed")
	if stored.Load() {
		t.Error("a request has the handler's log, want it stored nowhere")
	}
}
