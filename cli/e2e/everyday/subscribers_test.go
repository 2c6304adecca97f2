//go:build emulators

package everyday

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
)

// TestStacksKeepEachOthersNotifications adds, changes and removes the notifications of three stacks on one bucket, ten times each.
func TestStacksKeepEachOthersNotifications(t *testing.T) {
	if sample.Partial(t) {
		t.Skip("it takes as long as several apps, so it runs only with SAMPLE=1")
	}
	bucket := new("shared-uploads")
	dir := t.TempDir()
	everydayapps.RunScript(t, "everyday/subscribers.ts", dir, *bucket)
	a := newAccount(t, newEmulators(t).url(t, "ministack"))
	must(a.s3().CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: bucket}))
	handler := a.withNotificationsHandler()
	commands := 0
	run := func(command, version string, folders ...string) {
		commands++
		if o := a.slipway(command + " --all --yes --direct --app " + filepath.Join(dir, version)); o.code != 0 {
			t.Fatalf("command %d, the %s of %s: exit code %d\n%s", commands, command, version, o.code, o.summary())
		}
		var got, want []string
		live := must(a.s3().GetBucketNotificationConfiguration(t.Context(), &s3.GetBucketNotificationConfigurationInput{Bucket: bucket}))
		for _, q := range live.QueueConfigurations {
			got = append(got, *q.Filter.Key.FilterRules[0].Value)
		}
		for _, folder := range folders {
			want = append(want, "Images/"+folder, "Sounds/"+folder, "Videos/"+folder)
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Fatalf("command %d, the %s of %s: the bucket notifies for %q, want %q", commands, command, version, got, want)
		}
	}
	// The Deletes come first. The handler's Update erases the IDs of the other stacks' notifications, by which their Delete would find them.
	for _, command := range []string{"deploy", "destroy"} {
		run("deploy", "first", "first")
		run(command, "none")
	}
	run("deploy", "first", "first")
	for range 10 {
		run("deploy", "added", "first", "added")
		run("deploy", "changed", "first", "changed")
		run("deploy", "first", "first")
	}
	if got, want := int(handler.invoked.Load()), 3*commands; got != want {
		t.Errorf("the handler has got %d requests, want %d", got, want)
	}
}

// notificationsHandler stands in front of an account, and runs the CDK's own code for each invocation of a function. Unlike the account's
// other requests, invocations may overlap.
type notificationsHandler struct {
	*account
	invoked atomic.Int32
}

func (a *account) withNotificationsHandler() *notificationsHandler {
	h := &notificationsHandler{account: a}
	server := httptest.NewUnstartedServer(h)
	server.Config.SetKeepAlivesEnabled(false)
	server.Config.ReadHeaderTimeout = 20 * time.Second
	server.Start()
	a.t.Cleanup(server.Close)
	a.url = server.URL
	return h
}

// invokeHandler passes the event on standard input to the handler, and prints the response in place of its upload. Each request to S3 takes
// a round trip.
const invokeHandler = `import index, json, sys, time, types
index.s3.meta.events.register("before-send", lambda **_: time.sleep(0.1))
def upload(request):
    sys.stdout.buffer.write(request.data)
    sys.exit()
index.urllib.request.urlopen = upload
index.handler(json.load(sys.stdin), types.SimpleNamespace(log_stream_name="test"))`

// ServeHTTP implements http.Handler.
func (h *notificationsHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c := slow.Read(r)
	if _, _, part := c.Function(); part != "invocations" {
		h.account.ServeHTTP(w, r)
		return
	}
	h.invoked.Add(1)
	python := exec.CommandContext(h.t.Context(), must(filepath.Abs("../../../internal/emulators/.venv/bin/python")), "-B", "-c", invokeHandler)
	python.Dir = filepath.Join(everydayapps.Project(h.t), "node_modules/aws-cdk-lib/custom-resource-handlers/dist/aws-s3/notifications-resource-handler")
	python.Env = append(emulated.Environment(h.dir, h.emulator, h.id), "AWS_DEFAULT_REGION="+region)
	python.Stdin = bytes.NewReader(c.Body)
	python.Stderr = h.log
	response, err := python.Output()
	if err != nil {
		h.t.Errorf("the handler has crashed, see %s: %v", h.log.Name(), err)
	}
	// The URL was signed in virtual time, so the emulator would reject it.
	bucket, key, _ := strings.Cut(must(url.Parse(c.Field("ResponseURL"))).Path[1:], "/")
	must(h.s3().PutObject(h.t.Context(), &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: bytes.NewReader(response)}))
	w.Header()["Date"] = nil         // The SDK would correct its virtual time by it.
	_, _ = io.WriteString(w, "null") // the client may have disconnected
}
