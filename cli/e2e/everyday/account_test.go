//go:build emulators

package everyday

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
)

const region = "us-east-1"

// account is an emulator account that belongs to one test. It serves Slipway's AWS calls one at a time. Each call passes through three
// layers: the invariant checks (see the invariants type), fakes for the APIs that the emulator lacks, and the simulated delays of package slow.
type account struct {
	t            *testing.T
	id, dir, url string
	emulator     string
	clock        *clocktest.Fake
	slow         *slow.Account
	// parents is in front of the other layers, where calls still overlap.
	parents *slow.Parents
	// plain is a configuration whose clients call the emulator directly.
	plain aws.Config
	log   *os.File
	// callsFromAfar counts the requests of fromAfar.
	callsFromAfar atomic.Int32

	// mu is held during a call. The test reads the fields below only between commands.
	mu         sync.Mutex
	invariants invariants
	standIns   standIns
	census     initialInventory
	enforcer   enforcer
	// reader is set while a command runs as a role that may not write.
	reader *reader
	// writes are the calls that may have changed a resource.
	writes []string
}

func newAccount(t *testing.T, emulator string) *account {
	t.Helper()
	proxy := must(faultproxy.Start(emulator))
	t.Cleanup(func() { _ = proxy.Close() }) // no request is in flight by then, so the error can be ignored
	a := &account{
		t: t, id: fmt.Sprintf("10%010d", crc32.ChecksumIEEE([]byte(t.Name()))), dir: t.TempDir(), emulator: emulator,
		// This clock advances to the signing time of each request. Start it an hour ahead of real time, so that the test's own requests,
		// which are signed with the real time, don't advance it.
		clock: clocktest.NewFake(time.Now().UTC().Add(time.Hour).Truncate(time.Second)),
		log:   must(os.Create(filepath.Join(logs(t), filepath.Base(t.Name())+".log"))),
	}
	t.Cleanup(func() { a.log.Close() })
	a.slow = slow.New(proxy, a.clock)
	a.plain = aws.Config{
		Region: region, BaseEndpoint: &emulator, Credentials: credentials.NewStaticCredentialsProvider(a.id, "testing", ""),
		HTTPClient: a, Retryer: func() aws.Retryer { return aws.NopRetryer{} },
	}
	a.standIns, a.census = newStandIns(a), initialInventory{}
	a.enforcer.printed = map[string]*iampolicy.Document{}
	a.createForeign()
	a.invariants = newInvariants(a)

	// The program's virtual time stands still during a call, so a write takes real time. That is long enough for concurrent writes to meet.
	a.parents = &slow.Parents{WriteTime: 20 * time.Millisecond}
	server := httptest.NewUnstartedServer(a.parents.Before(a))
	// Disable keep-alives, because the program's virtual time can't advance while a goroutine is waiting on an open connection.
	server.Config.SetKeepAlivesEnabled(false)
	server.Config.ReadHeaderTimeout = 20 * time.Second
	server.Start()
	t.Cleanup(server.Close)
	a.url = server.URL

	must(a.s3().CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: new("cdkd-state-" + a.id)}))
	must(a.s3().CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: new("cdk-hnb659fds-assets-" + a.id + "-" + region)}))
	must(ssm.NewFromConfig(a.plain).PutParameter(t.Context(), &ssm.PutParameterInput{Name: new("/cdk-bootstrap/hnb659fds/version"), Value: new("30"), Type: "String"}))
	return a
}

// motoAccount is the HTTP header that selects the account in moto. MiniStack uses the access key as the account instead.
const motoAccount = "X-Moto-Account-Id"

// exactTime is the HTTP header with which a client gives its virtual time more exactly than its signature does.
const exactTime = "X-Test-Time"

// Do implements aws.HTTPClient.
func (a *account) Do(r *http.Request) (*http.Response, error) {
	r.Header.Set(motoAccount, a.id)
	r.Close = true
	return http.DefaultClient.Do(r)
}

func (a *account) s3() *s3.Client {
	return s3.NewFromConfig(a.plain, func(o *s3.Options) { o.UsePathStyle = true })
}

// client returns an AWS configuration for the test's own calls. They pass through the same invariant checks and simulated delays as
// Slipway's calls, but they don't advance the simulated account's clock.
func (a *account) client() aws.Config {
	cfg := a.plain.Copy()
	cfg.BaseEndpoint = &a.url
	return cfg
}

// ServeHTTP implements http.Handler.
func (a *account) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c := slow.Read(r)
	r.Header.Set(motoAccount, a.id)
	a.mu.Lock()
	defer a.mu.Unlock()
	for header, layout := range map[string]string{"X-Amz-Date": "20060102T150405Z", exactTime: time.RFC3339Nano} {
		if sent, err := time.Parse(layout, r.Header.Get(header)); err == nil {
			a.clock.Advance(max(sent.Sub(a.clock.Now()), 0))
		}
	}
	answer := httptest.NewRecorder()
	switch {
	case a.deniesToReader(answer, r, c), a.denies(answer, r, c):
	case strings.HasPrefix(r.URL.Path, "/cdkd-state-") || strings.HasPrefix(r.URL.Path, "/cdk-hnb659fds-"):
		a.slow.ServeHTTP(answer, r)
	default:
		a.serve(answer, r, c)
	}
	maps.Copy(w.Header(), answer.Header())
	// Omit the Date header. The SDK would treat its difference from the program's virtual time as clock skew, and correct for it.
	w.Header()["Date"] = nil
	w.WriteHeader(answer.Code)
	_, _ = answer.Body.WriteTo(w) // the client may have disconnected
}

// moreCertificates matches the extra certificates that moto lists after a listener's first certificate. According to the API reference for
// Listener, Certificates has only "the default certificate for the listener".
var moreCertificates = regexp.MustCompile(`(?s)(<Certificates>\s*<member>.*?</member>).*?(</Certificates>)`)

// serve handles Slipway's AWS calls, except those that access the stacks' state files or the CDK assets.
func (a *account) serve(answer *httptest.ResponseRecorder, r *http.Request, c slow.Call) {
	a.census.begin(a, c.Service)
	if !a.standIns.serve(answer, r, c) {
		a.slow.ServeHTTP(answer, r)
	}
	if c.String() == "elasticloadbalancing DescribeListeners" {
		answer.Body = bytes.NewBuffer(moreCertificates.ReplaceAll(answer.Body.Bytes(), []byte("$1$2")))
	}
	a.logf("%s %s?%s %d\n\t%.1500q\n\t%.1500q", a.clock.Now().Format("15:04:05.00"), c, r.URL.RawQuery, answer.Code, c.Body, answer.Body)
	if c.Writes() {
		a.writes = append(a.writes, c.String())
		a.invariants.check(c, r, answer.Code/100 == 2)
	}
}

func (a *account) logf(format string, values ...any) { fmt.Fprintf(a.log, format+"\n", values...) }
