// Package fakeaws is an in-memory AWS whose contents can be saved to a file and loaded again. To generate test data, a released version of
// Slipway runs against the fake. The tests then run the current code against the saved contents.
//
// It implements only the requests that Slipway sends in those tests, and rejects all others. It checks no signatures and no
// permissions. The access key ID of a request is the caller's account ID, as in the sandbox.
package fakeaws

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync"
)

// These constants identify the default caller of the fake AWS: its account, its region, and the ID and ARN of its IAM user.
const (
	Account = "123456789012"
	Region  = "us-east-1"
	UserID  = "AIDAEXAMPLEDEVELOPER"
	UserARN = "arn:aws:iam::" + Account + ":user/developer"
)

// Contents is everything that a Cloud stores.
type Contents struct {
	// Buckets holds the S3 objects by bucket and key. A bucket exists if it has an entry.
	Buckets map[string]map[string]Object `json:"buckets"`
	// Parameters holds the SSM parameters by name.
	Parameters map[string]Parameter `json:"parameters"`
	// Items holds the items of the only DynamoDB table by partition key and sort key, joined with a space.
	Items map[string]Item `json:"items"`
	// Stacks holds the CloudFormation stacks by name.
	Stacks map[string]Stack `json:"stacks"`
	// Executions holds the running Step Functions executions by name.
	Executions map[string]Execution `json:"executions"`
	// Streams holds the Kinesis streams by name.
	Streams map[string]Stream `json:"streams"`
	// Secrets holds the secrets of Secrets Manager by name.
	Secrets map[string]*Secret `json:"secrets"`
	// Notifications lists the messages that NotificationTopic has received.
	Notifications []string `json:"notifications"`
	// CustomRequests lists all requests that handlers of custom resources have received.
	CustomRequests []CustomRequest `json:"customRequests"`

	// Stalled simulates operations that never finish. While it is true, Kinesis streams don't become active, custom resource handlers
	// don't respond, and NotificationTopic rejects messages. The field is not saved.
	Stalled bool `json:"-"`
	// ThirdZone is true if AWS has added a zone to the region. The field is not saved.
	ThirdZone bool `json:"-"`
}

// Execution is a Step Functions execution that has not ended.
type Execution struct {
	Machine string `json:"machine"`
	// Input is the input that a new execution needs in order to resume where this execution stopped.
	Input json.RawMessage `json:"input"`
}

// Cloud serves AWS requests, as an HTTP server or directly as the transport of a client. It is safe for concurrent use.
type Cloud struct {
	mu       sync.Mutex
	services map[string]http.Handler
	contents Contents
}

// Handle registers a handler for an additional service, identified by its signing name.
func (c *Cloud) Handle(service string, handler http.Handler) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.services[service] = handler
}

// New returns a cloud that has only the given empty buckets.
func New(buckets ...string) *Cloud {
	c := &Cloud{services: map[string]http.Handler{}, contents: Contents{
		Buckets: map[string]map[string]Object{}, Parameters: map[string]Parameter{}, Items: map[string]Item{},
		Stacks: map[string]Stack{}, Executions: map[string]Execution{}, Streams: map[string]Stream{}, Secrets: map[string]*Secret{},
	}}
	for _, name := range buckets {
		c.contents.Buckets[name] = map[string]Object{}
	}
	return c
}

// Load creates a Cloud from a file that contains the output of Snapshot.
func Load(path string) (*Cloud, error) {
	body, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	c := New()
	if err := json.Unmarshal(body, &c.contents); err != nil {
		return nil, fmt.Errorf("reading %s: %w", path, err)
	}
	return c, nil
}

// Snapshot returns the contents as JSON.
func (c *Cloud) Snapshot() ([]byte, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return json.MarshalIndent(c.contents, "", " ")
}

// With calls f, which may read and change the contents. No request is served in the meantime.
func (c *Cloud) With(f func(*Contents)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f(&c.contents)
}

// RoundTrip implements http.RoundTripper without a network connection.
func (c *Cloud) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	if r.Body == nil {
		r = r.Clone(r.Context())
		r.Body = http.NoBody
	}
	defer r.Body.Close()
	w := httptest.NewRecorder()
	c.ServeHTTP(w, r)
	return w.Result(), nil
}

var credentialScope = regexp.MustCompile(`Credential=([^/]+)/[0-9]{8}/[^/]+/([^/]+)/`)

// ServeHTTP implements http.Handler.
func (c *Cloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	scope := credentialScope.FindStringSubmatch(r.Header.Get("Authorization"))
	if scope == nil {
		http.Error(w, "the request is not signed", http.StatusForbidden)
		return
	}
	account := scope[1]
	service := scope[2]
	c.mu.Lock()
	handler := c.services[service]
	c.mu.Unlock()
	if handler != nil {
		handler.ServeHTTP(w, r)
		return
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	r = r.Clone(r.Context())
	r.Body = io.NopCloser(bytes.NewReader(body))

	c.mu.Lock()
	defer c.mu.Unlock()
	switch service {
	case "s3":
		c.contents.s3(w, r, body)
	case "dynamodb":
		ServeJSON(w, r, c.contents.dynamoDB)
	case "ssm":
		ServeJSON(w, r, c.contents.ssm)
	case "kinesis":
		ServeJSON(w, r, c.contents.kinesis)
	case "secretsmanager":
		ServeJSON(w, r, c.contents.secretsManager)
	case "sns":
		c.contents.sns(w, r)
	case "kms":
		ServeJSON(w, r, kms)
	case "ec2":
		c.contents.ec2(w, r)
	case "sts":
		sts(w, r, account)
	case "cloudformation":
		c.contents.cloudFormation(w, r)
	default:
		http.Error(w, "the service "+service+" is not implemented", http.StatusBadRequest)
	}
}

// Error is an error response of a service that uses the AWS JSON protocol.
type Error struct {
	Code    string `json:"__type"`
	Message string `json:"message,omitempty"`
	// Item and CancellationReasons describe failed conditions in DynamoDB.
	Item                Item                 `json:",omitempty"`
	CancellationReasons []cancellationReason `json:",omitempty"`
}

// NotImplemented is the response to an operation that the fake service does not have.
func NotImplemented(operation string) *Error {
	return &Error{Code: "UnknownOperationException", Message: operation + " is not implemented"}
}

// ServeJSON serves one request of the AWS JSON protocol. The type parameter In must have the request fields of all of the service's
// operations.
func ServeJSON[In any](w http.ResponseWriter, r *http.Request, serve func(operation string, in In) (any, *Error)) {
	var in In
	if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	_, operation, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	out, failure := serve(operation, in)
	status := http.StatusOK
	if failure != nil {
		out = failure
		status = http.StatusBadRequest
	}
	body, err := json.Marshal(out)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("X-Amz-Crc32", fmt.Sprint(crc32.ChecksumIEEE(body))) // The DynamoDB client verifies this checksum.
	w.WriteHeader(status)
	_, _ = w.Write(body) // The write fails only if the client has disconnected.
}
