//go:build emulators

package realaccount

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
)

// Emulated runs a suite's TestOnAnAccount against a MiniStack account, in a child process that can be killed. It is used to test `make
// test-aws` itself. The child's environment contains only the emulator's address and dummy credentials.
type Emulated struct {
	// Account is the AWS account ID that the credentials belong to. Dir is the directory for the test report and the list of resources to
	// clean up.
	Account, Dir string

	t     *testing.T
	proxy *httputil.ReverseProxy
	url   string

	mu        sync.Mutex
	process   *os.Process
	killAfter string
	calls     []string
}

// Emulate prepares to run the suite against the given account in the emulator. It returns nil unless the emulator is MiniStack, because
// only MiniStack derives the account ID from the access key.
func Emulate(t *testing.T, account string) *Emulated {
	t.Helper()
	if emulated.Name() != emulated.MiniStack {
		t.Log("this is tested on MiniStack")
		return nil
	}
	target, err := url.Parse(*emulators.Config(t).BaseEndpoint)
	if err != nil {
		t.Fatal(err)
	}
	e := &Emulated{Account: account, Dir: t.TempDir(), t: t, proxy: httputil.NewSingleHostReverseProxy(target)}
	server := httptest.NewServer(e)
	t.Cleanup(server.Close)
	e.url = server.URL
	return e
}

// ServeHTTP implements http.Handler.
func (e *Emulated) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	_, operation := faultproxy.Name(r, body)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.calls = append(e.calls, operation)
	if operation != e.killAfter {
		e.proxy.ServeHTTP(w, r)
		return
	}
	e.proxy.ServeHTTP(httptest.NewRecorder(), r)
	if err := e.process.Kill(); err != nil {
		e.t.Error(err)
	}
}

// Run runs the suite with the given flags. killAfter is the name of an API operation. Run kills the process after that operation has taken
// effect, but before the process receives the response.
func (e *Emulated) Run(killAfter string, flags ...string) (succeeded bool, output string, calls []string) {
	e.t.Helper()
	cmd := exec.CommandContext(e.t.Context(), os.Args[0], append([]string{"-test.run=^TestOnAnAccount$", "-aws.dir=" + e.Dir}, flags...)...)
	cmd.Env = emulated.Environment(e.Dir, e.url, e.Account)
	var printed bytes.Buffer
	cmd.Stdout = &printed
	cmd.Stderr = &printed
	e.mu.Lock()
	err := cmd.Start()
	e.process = cmd.Process
	e.killAfter = killAfter
	e.calls = nil
	e.mu.Unlock()
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil && !errors.As(err, new(*exec.ExitError)) {
		e.t.Fatal(err)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return err == nil, printed.String(), e.calls
}
