package slow

import (
	"net/http"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
)

// WriteTime is how long a write keeps its parent busy in the benchmarks. It is an assumption.
const WriteTime = 100 * time.Millisecond

// parent describes a kind of resource that accepts one write at a time.
type parent struct {
	service string
	// writes matches the operations that change the parent. The parent's ID is the request's field, or else the first submatch.
	writes *regexp.Regexp
	field  string
	busy   apiError
}

var concurrentModification = apiError{409, "ConflictException", "Unable to complete operation due to concurrent modification. Please try again later."}

// Numbers are issues of github.com/hashicorp/terraform-provider-aws.
var parents = []parent{
	// A REST API: #776, #16439 and #27027.
	{service: "apigateway", writes: regexp.MustCompile(`^\w+ /restapis/(\w+)`), busy: concurrentModification},
	// An HTTP or WebSocket API: #18018, and go-to-k/cdkd#1607.
	{service: "apigateway", writes: regexp.MustCompile(`^\w+ /v2/apis/(\w+)`), busy: concurrentModification},
	// A function's policy: #5154, and go-to-k/cdkd#711.
	{
		service: "lambda", writes: regexp.MustCompile(`^\w+ /2015-03-31/functions/([^/]+)/policy`),
		busy: apiError{409, "ResourceConflictException", "The function could not be updated due to a concurrent update operation."},
	},
	// A GraphQL API: the mutex "appsync-schema-" of that provider.
	{
		service: "appsync", writes: regexp.MustCompile(`^\w+ /v1/apis/(\w+)/`),
		busy: apiError{409, "ConcurrentModificationException", "Schema is currently being altered, please wait until that is complete."},
	},
	// A hosted zone: https://docs.aws.amazon.com/Route53/latest/APIReference/API_ChangeResourceRecordSets.html
	{
		service: "route53", writes: regexp.MustCompile(`^POST /2013-04-01/hostedzone/(\w+)/rrset`),
		busy: apiError{400, "PriorRequestNotComplete", "The request was rejected because Route 53 was still processing a prior request."},
	},
	// The clients of a user pool: #19794.
	{
		service: "cognito-idp", writes: regexp.MustCompile(`UserPoolClient$`), field: "UserPoolId",
		busy: apiError{400, "ConcurrentModificationException", "Only one request to update user pool client can be processed at a time."},
	},
	// The metric filters of a log group: the mutex "log-group-" of that provider.
	{
		service: "logs", writes: regexp.MustCompile(`MetricFilter$`), field: "logGroupName",
		busy: apiError{400, "OperationAbortedException", "A conflicting operation is currently in progress against this resource. Please try again."},
	},
	// The configurations of a bucket: #7628 and #33478.
	{
		service: "s3", writes: regexp.MustCompile(`^(?:PUT|DELETE) /([^/]+)/?$`),
		busy: apiError{409, "OperationAborted", "A conflicting conditional operation is currently in progress against this resource. Please try again."},
	},
}

// Parents rejects a write that arrives while another write of the same parent is in progress. It belongs in front of an Account, which
// serves one request at a time and so sees no overlap. It is safe for concurrent use.
type Parents struct {
	// WriteTime is added to each write of a parent. It is virtual in a bubble of testing/synctest.
	WriteTime time.Duration

	mu       sync.Mutex
	busy     map[string]bool
	rejected []string
}

// Before returns a handler that passes on every request that does not conflict.
func (p *Parents) Before(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := Read(r)
		name, busy := parentOf(c)
		if !p.Write(name, func() { next.ServeHTTP(w, r) }) {
			faultproxy.Refuse(w, r, c.Body, busy.status, busy.code, busy.message)
		}
	})
}

// parentOf returns the parent that a call changes, or "", and the error for a conflict.
func parentOf(c Call) (name string, busy apiError) {
	for _, kind := range parents {
		if c.Service != kind.service || !c.Writes() {
			continue
		}
		switch match := kind.writes.FindStringSubmatch(c.Operation); {
		case match == nil:
		case kind.field != "":
			return c.Service + " " + c.Field(kind.field), kind.busy
		case c.Service == "lambda":
			_, function, _ := c.Function()
			return c.Service + " " + function, kind.busy
		default:
			return c.Service + " " + match[1], kind.busy
		}
	}
	return "", apiError{}
}

// Write calls write unless the parent is busy, and reports whether it did. An empty name is never busy.
func (p *Parents) Write(name string, write func()) bool {
	if name == "" {
		write()
		return true
	}
	if !p.take(name) {
		return false
	}
	// The parent is free before the response is written, so the client's next write can't find it busy.
	time.Sleep(p.WriteTime)
	p.mu.Lock()
	delete(p.busy, name)
	p.mu.Unlock()
	write()
	return true
}

func (p *Parents) take(name string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.busy[name] {
		p.rejected = append(p.rejected, name)
		return false
	}
	if p.busy == nil {
		p.busy = map[string]bool{}
	}
	p.busy[name] = true
	return true
}

// Conflicts returns the parent of each write that was rejected since the last call.
func (p *Parents) Conflicts() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	rejected := slices.Clone(p.rejected)
	p.rejected = nil
	return rejected
}
