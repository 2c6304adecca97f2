package bridge

import (
	"bytes"
	"net/http"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/internal/testsupport/calls"
)

// lockedDown is an account ID prefix. In accounts whose ID starts with it, the gateway simulates an organization's service control policies
// (guardrails), which apply to every caller.
const lockedDown = "7777"

// organization simulates the service control policies of an AWS organization. It returns the error response for a request that they deny,
// or nil.
func (g *guard) organization(r *http.Request, body []byte) *denial {
	s, _ := calls.SignatureOf(r)
	g.mu.Lock()
	role := g.sessions[s.AccessKey].role
	g.mu.Unlock()
	if !strings.HasPrefix(s.AccessKey, lockedDown) && !strings.Contains(role, ":iam::"+lockedDown) {
		return nil
	}
	broken := brokenGuardrail(r, body, s.Region)
	if broken == "" {
		return nil
	}
	return &denial{message: "User is not authorized to perform " + broken + " with an explicit deny in a service control policy"}
}

func brokenGuardrail(r *http.Request, body []byte, region string) string {
	service, operation := faultproxy.Name(r, body)
	if service == "s3" {
		operation = strings.TrimSpace(s3Operation(r))
	}
	creates := []string{"PUT bucket", "CreateRole", "CreateRepository", "CreateQueue", "CreateTable", "CreateKey", "CreateStateMachine", "CreateLogGroup"}
	has := func(text string) bool { return bytes.Contains(body, []byte(text)) }
	switch {
	case region != "us-east-1" && region != "eu-west-1" && service != "sts":
		return "a call in " + region
	case r.URL.Query().Has("publicAccessBlock") && r.Method != http.MethodGet:
		return "s3:PutBucketPublicAccessBlock"
	case (operation == "PutObject" || operation == "CreateMultipartUpload") && r.Header.Get("X-Amz-Server-Side-Encryption") == "":
		return "s3:PutObject without the encryption header"
	case (slices.Contains(creates, operation) || r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/functions")) && !has("CostCenter"):
		return operation + " without the tag CostCenter"
	case operation == "CreateRole" && !(has("PermissionsBoundary=arn") && has("Path=%2Fcompany%2F")):
		return "iam:CreateRole without a boundary or outside /company/"
	}
	return ""
}
