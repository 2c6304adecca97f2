// Package slow extends the fault proxy with AWS's asynchronous behaviour, which the emulators skip: pending states, deployments that take
// minutes or fail, cool-downs, and IAM's propagation delay and delete conflicts. It also pushes back as AWS does, with rate limits, quotas
// and one write at a time for each parent. Each rule names its source. The durations are within the ranges that the sources report, and are
// fixed so that tests are repeatable.
package slow

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// FailsLate is a marker text that makes a resource fail some time after its API call has succeeded. Tests put it into an ECS task
// definition, or into the configuration of a Lambda function that is attached to a VPC.
const FailsLate = "fails-late"

// Account is one account and region behind a fault proxy. It serves one request at a time.
type Account struct {
	next  http.Handler
	clock clock.Clock

	mu            sync.Mutex
	containers    containers
	distributions distributions
	functions     functions
	mappings      mappings
	identities    identities
	rates         rates
	usage         usage
	requests      requests
	rules         []rule
}

// rule simulates the delays and errors of one AWS service.
type rule interface {
	// refuse returns the error that AWS would return for the call at the given time, or nil.
	refuse(c Call, now time.Time) *apiError
	// follow is called after the emulator has responded to a call. It may modify the response.
	follow(c Call, r *response, now time.Time)
}

type apiError struct {
	status        int
	code, message string
}

// New makes the account behind a proxy slow and eventually consistent.
func New(proxy *faultproxy.Proxy, clk clock.Clock) *Account {
	proxy.Steadily(IAMDelay, clk)
	a := &Account{
		next: proxy, clock: clk,
		containers:    containers{definitions: map[string]string{}, services: map[string]*service{}},
		distributions: distributions{}, functions: functions{}, mappings: mappings{},
		identities: identities{attached: map[attachment]bool{}, granted: map[string]time.Time{}},
		requests:   requests{open: map[string]bool{}},
		rates:      newRates(), usage: usage{reserved: map[string]int{}},
	}
	a.rules = []rule{
		&a.rates, &a.usage, &a.containers, a.distributions, a.functions, a.mappings, &a.identities, &pending{}, &interfaces{users: map[string]user{}},
		&a.requests,
	}
	return a
}

// ServeHTTP implements http.Handler.
func (a *Account) ServeHTTP(w http.ResponseWriter, r *http.Request) { a.ServeFrom(a.next, w, r) }

// ServeFrom is like ServeHTTP, with a stand-in in place of the emulator.
func (a *Account) ServeFrom(next http.Handler, w http.ResponseWriter, r *http.Request) {
	c := Read(r)
	a.mu.Lock()
	defer a.mu.Unlock()
	now := a.clock.Now()
	for _, rule := range a.rules {
		if no := rule.refuse(c, now); no != nil {
			faultproxy.Refuse(w, r, c.Body, no.status, no.code, no.message)
			return
		}
	}
	recorded := httptest.NewRecorder()
	next.ServeHTTP(recorded, r)
	answer := response{status: recorded.Code, body: recorded.Body.Bytes()}
	for _, rule := range a.rules {
		rule.follow(c, &answer, now)
	}
	maps.Copy(w.Header(), recorded.Header())
	if r.Method != http.MethodHead {
		w.Header().Del("Content-Length")
	}
	if !bytes.Equal(answer.body, recorded.Body.Bytes()) {
		w.Header().Del("X-Amz-Crc32") // DynamoDB's checksum no longer matches the modified body
	}
	w.WriteHeader(answer.status)
	_, _ = w.Write(answer.body) // the client may have disconnected
}

// Revision is one version of the configuration of an ECS service or CloudFront distribution that is serving traffic.
type Revision struct {
	// Of identifies the ECS service or CloudFront distribution that the revision belongs to.
	Of string
	// Text contains the requests that configured the revision, so it mentions every resource that the revision uses.
	Text string
}

// Serving returns the configurations of ECS services and CloudFront distributions that serve traffic now, including those that are
// draining.
func (a *Account) Serving() []Revision {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := a.clock.Now()
	return append(a.containers.serving(now), a.distributions.serving(now)...)
}

// AwaitsPolicy reports whether a Lambda function's IAM role has a new policy that has not propagated yet.
func (a *Account) AwaitsPolicy(function string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.clock.Now().Before(a.identities.granted[a.functions[function].role].Add(IAMDelay))
}

// Call is a request to AWS.
type Call struct {
	// Service is the service's signing name, such as "ecs". Operation is the API operation's name. For a REST API, Operation is the HTTP
	// method and the path instead.
	Service, Operation string
	Body               []byte
}

// Read parses an HTTP request into a Call. The request's body can be read again afterwards.
func Read(r *http.Request) Call {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler) // the client has disconnected
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	service, operation := faultproxy.Name(r, body)
	return Call{Service: service, Operation: operation, Body: body}
}

// String returns the service and operation, such as "ecs UpdateService".
func (c Call) String() string { return c.Service + " " + c.Operation }

// Field returns a top-level string of a JSON or form-encoded request.
func (c Call) Field(name string) string {
	if bytes.HasPrefix(c.Body, []byte("{")) {
		return text(parse(c.Body), name)
	}
	form, _ := url.ParseQuery(string(c.Body)) // a body in any other format yields no fields
	return form.Get(name)
}

// Writes reports whether the call may change something.
func (c Call) Writes() bool {
	reads := []string{"GET ", "HEAD ", "Get", "List", "Describe", "BatchGet"}
	return !slices.ContainsFunc(reads, func(verb string) bool { return strings.HasPrefix(c.Operation, verb) })
}

type response struct {
	status int
	body   []byte
}

func (r *response) ok() bool { return r.status/100 == 2 }

func (r *response) set(document object) {
	r.body, _ = json.Marshal(document) // a document of JSON values can always be encoded
}

type object = map[string]any

// parse returns nil for anything but a JSON object.
func parse(body []byte) object {
	var o object
	_ = json.Unmarshal(body, &o)
	return o
}

func at(v any, path ...string) any {
	field, _ := jsonvalue.Field(v, path...)
	return field
}

func text(v any, path ...string) string {
	s, _ := at(v, path...).(string)
	return s
}

// element returns the text of the first XML element with the given name.
func element(body []byte, name string) string {
	_, rest, _ := strings.Cut(string(body), "<"+name+">")
	value, _, _ := strings.Cut(rest, "<")
	return value
}
