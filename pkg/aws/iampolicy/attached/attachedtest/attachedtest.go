// Package attachedtest provides a fake IAM for tests. It serves read requests for roles and policies in IAM's wire format.
package attachedtest

import (
	"encoding/xml"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
)

// Role has the policies of a fake role.
type Role struct {
	Inline   map[string]string // the statements of each inline policy, by policy name
	Attached []string          // ARNs of managed policies
	Boundary string            // the ARN of the managed policy that is the permissions boundary
}

// IAM is a fake of the IAM service. Roles is keyed by role name. Policies maps the ARN of each managed policy to its statements. A request
// to read a policy that has no statements is denied.
type IAM struct {
	Roles    map[string]Role
	Policies map[string]string
}

// Config starts a server for the fake IAM, and returns a client configuration for it. The server runs until the test ends.
func (m IAM) Config(t testing.TB) aws.Config {
	server := httptest.NewServer(m)
	t.Cleanup(server.Close)
	return aws.Config{
		Region: "eu-west-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("AKIAEXAMPLE", "secret", ""),
		Retryer: func() aws.Retryer { return aws.NopRetryer{} },
	}
}

type list struct {
	XMLName xml.Name
	Member  []string `xml:"member"`
}

// ServeHTTP implements http.Handler.
func (m IAM) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if err := r.ParseForm(); err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	fail := func(status int, code string) {
		w.WriteHeader(status)
		_, _ = fmt.Fprintf(w, "<ErrorResponse><Error><Type>Sender</Type><Code>%s</Code><Message>refused</Message></Error></ErrorResponse>", code)
	}
	action := r.Form.Get("Action")
	respond := func(text string) {
		_, _ = fmt.Fprintf(w, "<%[1]sResponse><%[1]sResult>%[2]s</%[1]sResult></%[1]sResponse>", action, text)
	}
	role, isRole := m.Roles[r.Form.Get("RoleName")]
	policy, isPolicy := m.Policies[r.Form.Get("PolicyArn")]
	switch {
	case r.Form.Has("RoleName") && !isRole, r.Form.Has("PolicyArn") && !isPolicy:
		fail(http.StatusNotFound, "NoSuchEntity")
	case isPolicy && policy == "":
		fail(http.StatusForbidden, "AccessDenied")
	case action == "GetRole":
		boundary := ""
		if role.Boundary != "" {
			boundary = "<PermissionsBoundary><PermissionsBoundaryArn>" + role.Boundary + "</PermissionsBoundaryArn></PermissionsBoundary>"
		}
		respond("<Role><AssumeRolePolicyDocument>" + document(`{"Effect":"Allow","Principal":"*","Action":"sts:AssumeRole"}`) + "</AssumeRolePolicyDocument>" + boundary + "</Role>")
	case action == "ListRolePolicies":
		names, err := xml.Marshal(list{XMLName: xml.Name{Local: "PolicyNames"}, Member: slices.Sorted(maps.Keys(role.Inline))})
		if err != nil {
			panic(err) // encoding strings can't fail
		}
		respond(string(names) + "<IsTruncated>false</IsTruncated>")
	case action == "GetRolePolicy":
		respond("<PolicyDocument>" + document(role.Inline[r.Form.Get("PolicyName")]) + "</PolicyDocument>")
	case action == "ListAttachedRolePolicies":
		var b strings.Builder
		for _, arn := range role.Attached {
			b.WriteString("<member><PolicyArn>" + arn + "</PolicyArn></member>")
		}
		respond("<AttachedPolicies>" + b.String() + "</AttachedPolicies><IsTruncated>false</IsTruncated>")
	case action == "GetPolicy":
		respond("<Policy><DefaultVersionId>v2</DefaultVersionId></Policy>")
	case action == "GetPolicyVersion" && r.Form.Get("VersionId") == "v2":
		respond("<PolicyVersion><Document>" + document(policy) + "</Document></PolicyVersion>")
	default:
		fail(http.StatusBadRequest, "InvalidAction")
	}
}

func document(statements string) string {
	return url.PathEscape(`{"Version":"2012-10-17","Statement":[` + statements + `]}`)
}
