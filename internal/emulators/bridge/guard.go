package bridge

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/internal/testsupport/calls"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// guard allows or denies AWS calls as IAM does. It reads the policies of the caller's role from the emulator. It can't evaluate every
// request (see calls.Of) or every policy (see iampolicy.Parse). If it can't, it records the reason in Call.Unread. It then allows the call of
// a function or an execution role, because those create resources of any type. It denies the call of any other session, such as that of a
// control plane's caller, unless the role may perform the operation on all resources.
type guard struct {
	roles roles
	clock clock.Clock

	mu       sync.Mutex
	sessions map[string]session // keyed by access key ID
}

// session describes the temporary credentials of a role that was assumed through the gateway.
type session struct {
	role string
	// userID is the session's aws:userid, which STS returns as AssumedRoleId: the role's ID, a colon and the session's name.
	userID string
	ends   time.Time
	tags   map[string]string
	// sourceIdentity is that of the request for the session, or that of the session which has sent the request.
	sourceIdentity string
}

// denial is the error response to an AWS call that IAM does not allow. If the code field is empty, the service's usual access denied error
// is sent.
type denial struct {
	status        int
	code, message string
}

func (d *denial) writeResponse(w http.ResponseWriter, r *http.Request, body []byte) int {
	if d.code == "" {
		captured := &status{ResponseWriter: w}
		faultproxy.Deny(captured, r, body, d.message)
		return captured.code
	}
	faultproxy.Refuse(w, r, body, d.status, d.code, d.message)
	return d.status
}

// status captures the status code of a response.
type status struct {
	http.ResponseWriter
	code int
}

func (s *status) WriteHeader(code int) {
	s.code = code
	s.ResponseWriter.WriteHeader(code)
}

// caller identifies the role that signed a request, and the account that the request goes to.
type caller struct {
	role, account  string
	userID         string    // the session's aws:userid; empty for a function's own credentials
	ends           time.Time // when the credentials expire; zero for a function's own credentials
	tags           map[string]string
	sourceIdentity string
}

// signer identifies the IAM role that signed a request. The "function" argument is the Lambda function that sent the request, or "" for any
// other sender. ok is false if the request is not signed, or if its access key belongs to no known role.
func (g *guard) signer(ctx context.Context, r *http.Request, function string) (c caller, ok bool, err error) {
	s, signed := calls.SignatureOf(r)
	if !signed {
		return c, false, nil
	}
	g.mu.Lock()
	assumed, known := g.sessions[s.AccessKey]
	g.mu.Unlock()
	switch {
	case known:
		role, err := arn.Parse(assumed.role)
		return caller{
			role: assumed.role, account: role.AccountID, userID: assumed.userID,
			ends: assumed.ends, tags: assumed.tags, sourceIdentity: assumed.sourceIdentity,
		}, err == nil, err
	case function == "" || !accountID.MatchString(s.AccessKey):
		return c, false, nil
	}
	// A function's own access key is its account ID (see Bridge.environment).
	role, err := g.roles.of(ctx, s.AccessKey, g.roles.base.Region, function)
	// The Lambda function was not found in the default region, so try the request's region. The functions of a standby control plane (a
	// second installation in another region) are found that way.
	if err != nil {
		role, err = g.roles.of(ctx, s.AccessKey, s.Region, function)
	}
	return caller{role: role, account: s.AccessKey}, err == nil, err
}

// authorize returns a callback that checks a request against IAM policies. The callback returns an error response if the request is not
// allowed, and nil otherwise. The Gateway calls it twice: with status 0 before it forwards the request, and then with the HTTP status of
// the emulator's response. The second check is needed because a 404 response can require additional permissions.
//
// If the check is inconclusive, the reason is recorded in c.Unread. If the request is presigned, authorize also moves its signature into a
// header.
func (g *guard) authorize(r *http.Request, body []byte, function string, c *Call) func(status int) *denial {
	if no := g.organization(r, body); no != nil {
		return func(int) *denial { return no }
	}
	pass := func(int) *denial { return nil }
	ctx := r.Context()
	by, signed, err := g.signer(ctx, r, function)
	if err != nil {
		c.Unread = err.Error()
	}
	if err == nil {
		no, err := g.checkTrust(r, body, by, signed)
		if err != nil {
			c.Unread = err.Error()
		}
		if no != nil {
			return func(int) *denial { return no }
		}
	}
	if s, _ := calls.SignatureOf(r); err == nil && !signed && presigned(r) && accountID.MatchString(s.AccessKey) {
		// An account's administrator has the account ID as access key. No policy limits its URLs, but they expire.
		by = caller{account: s.AccessKey}
		late := g.checkExpiry(r, by)
		moveSignatureToHeader(r, by)
		return func(int) *denial { return late }
	}
	if !signed {
		return pass
	}
	in := calls.Place{Account: by.account}
	_, deploys := by.tags[runTag]
	strict := function == "" && !deploys
	needs, err := calls.Of(r, body, in)
	if err != nil {
		c.Unread = err.Error()
		if !strict {
			return pass
		}
		service, operation := faultproxy.Name(r, body)
		needs = []iampolicy.Call{{Action: service + ":" + operation, Resource: "*"}}
	}
	needs = by.chained(needs)
	absent := versioned(calls.Absent(r, in))
	known := by.context(r, g.clock.Now())
	var late *denial
	if presigned(r) {
		late = g.checkExpiry(r, by)
		moveSignatureToHeader(r, by)
	}
	return func(status int) *denial {
		needs := versioned(needs)
		switch {
		case status == 0 && late != nil:
			return late
		case status == http.StatusNotFound:
			needs = absent
		case status != 0:
			return nil
		}
		no, err := g.allows(ctx, by, needs, known, body)
		if err != nil {
			c.Unread = err.Error()
			if strict {
				return &denial{message: fmt.Sprintf("User: %s is not authorized, because the bridge can't evaluate its policies: %v", by.role, err)}
			}
		}
		return no
	}
}

// runTag is the session tag with which Slipway assumes a role to deploy a stack.
const runTag = "slipway:run"

// allows returns a denial if the caller's role lacks a permission that a request needs. The map "known" contains the condition keys that
// are the same for all of the request's actions.
func (g *guard) allows(ctx context.Context, by caller, needs []iampolicy.Call, known map[string][]string, body []byte) (*denial, error) {
	role, err := g.roles.read(ctx, by.role)
	if err = errors.Join(err, role.Unread); err != nil {
		return nil, err
	}
	for _, need := range needs {
		context := maps.Clone(known)
		maps.Copy(context, need.Context)
		need.Context = context
		d, err := role.Evaluate(need)
		if err != nil {
			return nil, fmt.Errorf("the policies of %s: %w", by.role, err)
		}
		allowed := d.Allowed
		if strings.HasPrefix(need.Action, "sts:") {
			if allowed, err = g.trusted(ctx, by, need, d, body); err != nil {
				return nil, err
			}
		}
		if !allowed {
			return by.denied(need), nil
		}
		if need.Action == "ssm:GetParameter" {
			if no, err := g.checkDecryption(ctx, by, role, need, body); no != nil || err != nil {
				return no, err
			}
		}
	}
	return nil, nil
}

// rememberSession stores the temporary credentials in an AssumeRole response, so that later requests with that access key can be attributed
// to the role. It ignores all other responses. signer is the access key of the request.
func (g *guard) rememberSession(signer string, sent, received []byte) {
	form, err := url.ParseQuery(string(sent))
	var out struct {
		Credentials struct {
			AccessKeyID string `xml:"AccessKeyId"`
			Expiration  time.Time
		} `xml:"AssumeRoleResult>Credentials"`
		UserID string `xml:"AssumeRoleResult>AssumedRoleUser>AssumedRoleId"`
	}
	if err != nil || form.Get("Action") != "AssumeRole" || xml.Unmarshal(received, &out) != nil || out.Credentials.AccessKeyID == "" {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sessions[out.Credentials.AccessKeyID] = session{
		role: form.Get("RoleArn"), userID: out.UserID, ends: out.Credentials.Expiration, tags: sessionTags(form),
		sourceIdentity: cmp.Or(g.sessions[signer].sourceIdentity, form.Get("SourceIdentity")),
	}
}

// presigned reports whether a request is signed in its URL.
func presigned(r *http.Request) bool { return r.URL.Query().Has("X-Amz-Signature") }

// checkExpiry denies a presigned request if the URL or the signer's credentials have expired.
func (g *guard) checkExpiry(r *http.Request, by caller) *denial {
	q := r.URL.Query()
	now := g.clock.Now()
	signed, err := time.Parse("20060102T150405Z", q.Get("X-Amz-Date"))
	valid, err2 := time.ParseDuration(q.Get("X-Amz-Expires") + "s")
	switch {
	case errors.Join(err, err2) != nil || now.After(signed.Add(valid)):
		return &denial{http.StatusForbidden, "AccessDenied", "Request has expired"}
	case !by.ends.IsZero() && now.After(by.ends):
		return &denial{http.StatusBadRequest, "ExpiredToken", "The provided token has expired."}
	}
	return nil
}

// moveSignatureToHeader moves the signature of a presigned request from the URL into the header. The emulator verifies signatures in URLs,
// and would reject this signature because it was computed for the gateway's host name. If the signature is in the header, the emulator
// only reads the account from it.
func moveSignatureToHeader(r *http.Request, by caller) {
	q := r.URL.Query()
	_, scope, _ := strings.Cut(q.Get("X-Amz-Credential"), "/")
	r.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential="+by.account+"/"+scope+", SignedHeaders=host, Signature="+q.Get("X-Amz-Signature"))
	for name := range q {
		if strings.HasPrefix(name, "X-Amz-") {
			q.Del(name)
		}
	}
	r.URL.RawQuery = q.Encode()
}

// versioned replaces s3:GetObject with s3:GetObjectVersion for objects under "inbox/", the prefix where an upload starts a deploy. On AWS,
// the S3 event for such an upload has a version ID, because the bucket is versioned. Reading that version needs s3:GetObjectVersion. The
// emulators' events have no version ID, so their reads would otherwise be checked against the wrong action.
func versioned(needs []iampolicy.Call) []iampolicy.Call {
	for i, c := range needs {
		if _, key, _ := strings.Cut(c.Resource, "/"); c.Action == "s3:GetObject" && strings.HasPrefix(key, "inbox/") {
			needs[i].Action = "s3:GetObjectVersion"
		}
	}
	return needs
}

func newGuard(target string, next http.RoundTripper) *guard {
	return &guard{
		clock: clock.Real{}, sessions: map[string]session{},
		roles: roles{clock: clock.Real{}, base: aws.Config{
			Region: "us-east-1", BaseEndpoint: &target, HTTPClient: &http.Client{Transport: next},
		}},
	}
}
