package bridge

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/internal/testsupport/calls"
)

// Gateway forwards the AWS requests of functions to the emulator. Each function gets its own endpoint, so every recorded call can be
// attributed to its function.
type Gateway struct {
	target *url.URL
	next   *http.Transport
	// turn, if it is not nil, is a semaphore that admits one request at a time.
	turn chan struct{}
	// guard, if it is not nil, denies the requests that the caller's role does not allow.
	guard *guard

	mu      sync.Mutex
	callLog *callLog
	kills   *kills
	servers map[string]*http.Server
	urls    map[string]string
}

// NewGateway returns a gateway to the emulator at target. Set oneAtATime for an emulator that does not isolate concurrent requests.
func NewGateway(target string, oneAtATime bool) (*Gateway, error) {
	u, err := url.Parse(target)
	if err != nil || u.Host == "" {
		return nil, fmt.Errorf("the address of the emulator, %q, is none: %w", target, err)
	}
	g := &Gateway{
		target: u, next: &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 64},
		servers: map[string]*http.Server{}, urls: map[string]string{},
	}
	if oneAtATime {
		g.turn = make(chan struct{}, 1)
	}
	return g, nil
}

// Guard makes the gateway enforce the policies in the emulator's IAM: a call that the caller's policies don't allow is denied, as on AWS.
// The caller is a function's own role, a role that a function has assumed, or the signer of a presigned URL. Call Guard before the first
// request.
func (g *Gateway) Guard() { g.guard = newGuard(g.target.String(), g.next) }

// Through makes the gateway reach the emulator through an HTTP proxy. The requests still carry the emulator's host name. Call Through
// before the first request.
func (g *Gateway) Through(proxy *url.URL) { g.next.Proxy = http.ProxyURL(proxy) }

// Record makes the gateway record all further AWS calls of Lambda functions, so that b.Book returns them. The calls are also counted for
// b.KillAt.
func (g *Gateway) Record(b *Bridge) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.callLog = &b.callLog
	g.kills = &b.kills
}

// Endpoint returns the AWS endpoint for a function.
func (g *Gateway) Endpoint(function string) (string, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if address, ok := g.urls[function]; ok {
		return address, nil
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", fmt.Errorf("serving the calls of function %s: %w", function, err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { g.forward(w, r, function) })} //nolint:gosec // no timeouts are needed, because the only clients are local tests
	go func() { _ = server.Serve(l) }()
	g.servers[function], g.urls[function] = server, "http://"+l.Addr().String()
	return g.urls[function], nil
}

// Close shuts down all endpoints.
func (g *Gateway) Close() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range g.servers {
		_ = s.Close()
	}
	g.next.CloseIdleConnections()
	return nil
}

// forward sends an AWS request on to the emulator. The function argument names the Lambda function that sent the request, or is "" for any
// other sender. Only the requests of Lambda functions are recorded.
func (g *Gateway) forward(w http.ResponseWriter, r *http.Request, function string) {
	sent, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler) // the client has disconnected
	}
	if g.turn != nil && function != "" {
		select {
		case g.turn <- struct{}{}:
			defer func() { <-g.turn }()
		case <-r.Context().Done():
			panic(http.ErrAbortHandler)
		}
	}
	c := Call{Function: function, Sent: len(sent)}
	c.Service, c.Operation = faultproxy.Name(r, sent)
	// Keep a copy of the request for the call log, because the IAM check below may move its signature from the URL to a header.
	asked := r.Clone(r.Context())
	g.mu.Lock()
	book := g.callLog
	kills := g.kills
	g.mu.Unlock()
	denied := func(int) *denial { return nil }
	if g.guard != nil {
		denied = g.guard.authorize(r, sent, function, &c)
	}
	if no := denied(0); no != nil {
		c.Status = no.writeResponse(w, r, sent)
	} else if unheard, err := g.send(w, r, sent, denied, &c); err != nil {
		panic(http.ErrAbortHandler) // closes the connection without a response
	} else if unheard && book != nil {
		book.countConsistencyError()
	}
	r = asked
	if book == nil || function == "" {
		return
	}
	switch c.Service {
	case "s3":
		c.Operation, c.Resource = s3Operation(r), strings.TrimPrefix(r.URL.Path, "/")
	case "dynamodb":
		c.Resource = table(sent)
	}
	c.authorize(r, sent)
	book.recordCall(c)
	kills.called(function)
}

// authorize sets c.Needs to the IAM permissions that the call requires. For a call made under an assumed role, it only sets c.Assumed. The
// access key ID distinguishes the two: a Lambda function's own access key ID is its 12-digit account ID (see Bridge.environment).
func (c *Call) authorize(r *http.Request, body []byte) {
	s, ok := calls.SignatureOf(r)
	if !ok {
		c.Unread = "it is not signed"
		return
	}
	if c.Assumed = !accountID.MatchString(s.AccessKey); c.Assumed {
		return
	}
	in := calls.Place{Account: s.AccessKey}
	needs, err := calls.Of(r, body, in)
	if err != nil {
		c.Unread = err.Error()
		return
	}
	if c.Status == http.StatusNotFound {
		needs = append(needs, calls.Absent(r, in)...)
	}
	c.Needs = versioned(needs)
}

var accountID = regexp.MustCompile(`^[0-9]{12}$`)

// send forwards a request to the emulator, relays the response, and records the outcome in c. It passes the response's status to the
// callback "denied". If the callback returns an error response, send relays that instead. The result "unheard" is true if the call failed
// because of simulated eventual consistency.
func (g *Gateway) send(w http.ResponseWriter, r *http.Request, sent []byte, denied func(status int) *denial, c *Call) (unheard bool, err error) {
	out, err := http.NewRequestWithContext(r.Context(), r.Method, strings.TrimSuffix(g.target.String(), "/")+r.URL.RequestURI(), bytes.NewReader(sent))
	if err != nil {
		return false, err
	}
	// Copy the headers, but keep the emulator's host name from the URL above. The emulator puts that name into SQS queue URLs, which must
	// be the same for all callers.
	out.Header = r.Header.Clone()
	for _, name := range []string{"Connection", "Expect", "Transfer-Encoding"} {
		out.Header.Del(name)
	}
	answer, err := g.next.RoundTrip(out)
	if err != nil {
		return false, err
	}
	defer answer.Body.Close()
	if no := denied(answer.StatusCode); no != nil {
		c.Status = no.writeResponse(w, r, sent)
		return false, nil
	}
	var body io.Reader = answer.Body
	if s, _ := calls.SignatureOf(r); g.guard != nil && s.Service == "sts" {
		credentials, err := io.ReadAll(answer.Body)
		if err != nil {
			return false, err
		}
		g.guard.rememberSession(s.AccessKey, sent, credentials)
		body = bytes.NewReader(credentials)
	}
	for name, values := range answer.Header {
		if name != "Connection" && name != "Transfer-Encoding" {
			w.Header()[name] = values
		}
	}
	w.WriteHeader(answer.StatusCode)
	n, err := io.Copy(w, body)
	c.Status, c.Received = answer.StatusCode, int(n)
	return answer.Header.Get(faultproxy.FaultHeader) == string(faultproxy.Unheard), err
}

// s3Operation returns the operation name of an S3 request, for the operations that the control plane uses. For other requests it returns
// the method and the names of the query parameters. https://docs.aws.amazon.com/AmazonS3/latest/API/API_Operations.html
func s3Operation(r *http.Request) string {
	bucket, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	q := r.URL.Query()
	switch {
	case bucket == "":
		return r.Method
	case key == "" && q.Get("list-type") == "2":
		return "ListObjectsV2"
	case key == "" && r.Method == http.MethodPost && q.Has("delete"):
		return "DeleteObjects"
	case key == "" && r.Method == http.MethodHead:
		return "HeadBucket"
	case key == "":
		return r.Method + " bucket " + names(q)
	case r.Method == http.MethodPut && r.Header.Get("X-Amz-Copy-Source") != "":
		return "CopyObject"
	case r.Method == http.MethodPost && q.Has("uploads"):
		return "CreateMultipartUpload"
	case r.Method == http.MethodPut && q.Has("uploadId"):
		return "UploadPart"
	case r.Method == http.MethodPost && q.Has("uploadId"):
		return "CompleteMultipartUpload"
	}
	operation := map[string]string{
		http.MethodGet: "GetObject", http.MethodHead: "HeadObject", http.MethodPut: "PutObject", http.MethodDelete: "DeleteObject",
	}[r.Method]
	if operation == "" {
		return r.Method + " object " + names(q)
	}
	return operation
}

func names(q url.Values) string {
	return strings.Join(slices.Collect(maps.Keys(q)), ",")
}

// table returns the table of a DynamoDB request, or the first table of a transaction.
func table(body []byte) string {
	type named struct{ TableName string }
	var call struct {
		TableName     string
		TransactItems []map[string]named
		RequestItems  map[string]json.RawMessage
	}
	if json.Unmarshal(body, &call) != nil {
		return ""
	}
	if call.TableName != "" {
		return call.TableName
	}
	for _, item := range call.TransactItems {
		for _, n := range item {
			return n.TableName
		}
	}
	for name := range call.RequestItems {
		return name
	}
	return ""
}
