// Package emulators connects tests to the AWS emulator that run.sh has started, and tracks what that emulator does not support. The
// tests that use it have the build tag "emulators".
package emulators

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
)

// The variables that run.sh sets.
const (
	endpointVariable = "SLIPWAY_TEST_ENDPOINT"
	reportVariable   = "SLIPWAY_TEST_REPORT"
	// serialVariable makes clients send only one request at a time.
	serialVariable = "SLIPWAY_TEST_SERIAL"
)

// Config returns the configuration of clients for the emulator.
func Config(t *testing.T) aws.Config {
	t.Helper()
	endpoint := os.Getenv(endpointVariable)
	if endpoint == "" {
		t.Fatalf("%s is not set: run internal/emulators/run.sh", endpointVariable)
	}
	// Tests of concurrent writers open many connections at once. Keep idle connections for reuse, so that the tests don't run out of ports.
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = 64
	t.Cleanup(transport.CloseIdleConnections)
	client := &http.Client{Transport: plainBodies{transport}}
	if os.Getenv(serialVariable) != "" {
		client.Transport = oneAtATime{next: client.Transport, turn: make(chan struct{}, 1)}
	}
	return aws.Config{
		Region:       "us-east-1",
		BaseEndpoint: &endpoint,
		Credentials:  credentials.NewStaticCredentialsProvider("testing", "testing", ""),
		HTTPClient:   client,
	}
}

// plainBodies hides the WriteTo method of request bodies. The SDK closes a request body when the response starts, and WriteTo fails from
// then on. An emulator may respond before the transport has read the whole body. The error from WriteTo would then make the transport drop
// the connection and lose the response.
type plainBodies struct{ next http.RoundTripper }

func (p plainBodies) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body != nil && r.Body != http.NoBody {
		r = r.Clone(r.Context())
		r.Body = struct{ io.ReadCloser }{r.Body}
	}
	return p.next.RoundTrip(r)
}

// oneAtATime serializes requests. Some emulators hold no lock between checking a condition and writing, so their conditional writes are
// atomic only if requests are serialized. Concurrent writers still race to go first.
type oneAtATime struct {
	next http.RoundTripper
	turn chan struct{} // a semaphore, held while a request is in flight
}

func (o oneAtATime) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case o.turn <- struct{}{}:
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
	defer func() { <-o.turn }()
	return o.next.RoundTrip(r)
}

// Capability is an AWS behavior that an emulator may lack.
type Capability struct {
	Name string
	// Cases are the test cases that require the capability. If the list is empty, the code that relies on the capability is tested elsewhere.
	Cases []string
	// Probe tests the capability with plain API calls. It returns "" if the emulator has it, and otherwise describes what happened.
	Probe func(ctx context.Context) (lacks string, err error)
}

// LeaveOut probes the emulator and reports each result. Every test case should first call the returned function, which skips the case if it
// requires a capability that the emulator lacks.
func LeaveOut(t *testing.T, capabilities []Capability) func(t *testing.T) {
	t.Helper()
	without := map[string]string{}
	for _, c := range capabilities {
		lacks, err := c.Probe(t.Context())
		if err != nil {
			t.Fatalf("probing %q: %v", c.Name, err)
		}
		report(t, c, lacks)
		if lacks == "" {
			continue
		}
		for _, name := range c.Cases {
			without[strings.ReplaceAll(name, " ", "_")] = c.Name + ": " + lacks
		}
	}
	return func(t *testing.T) {
		t.Helper()
		name := t.Name()[strings.LastIndex(t.Name(), "/")+1:]
		if reason, ok := without[name]; ok {
			t.Skipf("the emulator cannot do this: %s", reason)
		}
	}
}

// Unless builds the return value of a Capability.Probe function. It returns "" if "has" is true, meaning that the emulator has the
// capability. Otherwise it returns "saw", a description of what the emulator did instead.
func Unless(has bool, saw string) string {
	if has {
		return ""
	}
	return saw
}

// report adds a line to the table that run.sh prints. The columns are the emulator, the capability, the emulator's actual behavior, and
// the skipped test cases.
func report(t *testing.T, c Capability, lacks string) {
	t.Helper()
	cases := "-"
	switch {
	case lacks == "":
		lacks = "yes"
	case len(c.Cases) > 0:
		cases = strings.Join(c.Cases, "; ")
	}
	line := strings.Join([]string{emulated.Name(), c.Name, lacks, cases}, "\t")
	path := os.Getenv(reportVariable)
	if path == "" {
		t.Log(line)
		return
	}
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err == nil {
		_, err = fmt.Fprintln(f, line)
	}
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		t.Fatalf("reporting what the emulator can do: %v", err)
	}
}
