package accounts

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// vendorBucket extends the fake STS (tokenService) with an S3 bucket. The bucket is in us-east-2 and has the object t.json.
type vendorBucket struct {
	*tokenService
	signers []string
}

func (b *vendorBucket) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasPrefix(r.URL.Host, "sts.") {
		return b.tokenService.RoundTrip(r)
	}
	_, signer, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	signer, _, _ = strings.Cut(signer, "/")
	b.signers = append(b.signers, signer)
	response := &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Request: r, ProtoMajor: 1, ProtoMinor: 1}
	body := "{}"
	switch {
	case r.URL.Host != "vendor.s3.us-east-2.amazonaws.com":
		response.StatusCode, body = http.StatusMovedPermanently, "<Error><Code>PermanentRedirect</Code></Error>"
		response.Header.Set("X-Amz-Bucket-Region", "us-east-2")
	case r.URL.Path != "/t.json":
		response.StatusCode, body = http.StatusForbidden, "<Error><Code>AccessDenied</Code></Error>"
	}
	response.Body = io.NopCloser(strings.NewReader(body))
	return response, nil
}

func TestATemplateIsReadFromS3UnderTheStacksRole(t *testing.T) {
	for _, c := range []struct {
		url, signer, refusal string
		withoutRole          bool
	}{
		{url: "https://vendor.s3.us-east-2.amazonaws.com/t.json", signer: "ASIA1"},
		{url: "https://vendor.s3.amazonaws.com/t.json", signer: "ASIA1"},
		{url: "https://s3-us-east-2.amazonaws.com/vendor/t.json", signer: "ASIA1"},
		{url: "https://vendor.s3.us-east-2.amazonaws.com/t.json?X-Amz-Signature=private", withoutRole: true},
		{url: "https://vendor.s3.us-east-2.amazonaws.com/other?X-Amz-Signature=private", refusal: "Forbidden for s3://vendor/other"},
		{url: "https://vendor.s3.us-east-2.amazonaws.com/other", signer: "ASIA1", refusal: "AccessDenied for s3://vendor/other"},
		{url: "https://vendor.s3.amazonaws.com/t.json", withoutRole: true, refusal: "no execution role"},
		{url: "https://vendor.s3.amazonaws.com.example.com/t.json?X-Amz-Signature=private", refusal: "not the https URL"},
		{url: "http://vendor.s3.amazonaws.com/t.json", refusal: "not the https URL"},
	} {
		a, s := rolesWorld(0)
		bucket := &vendorBucket{tokenService: s}
		a.Base.HTTPClient = &http.Client{Transport: bucket}
		who := acting.Acting{RunID: "run-1", Stack: addrs.StackRef{Account: otherAccount, Region: "eu-central-1", Name: "Web"}}
		if !c.withoutRole {
			who.Role = acting.Of(actingFor(t.Context(), "run-1", "Web")).Role
		}
		body, err := a.Templates().Template(acting.With(t.Context(), who), c.url)
		refusal, _ := errors.AsType[diag.Diagnostics](err)
		switch {
		case c.refusal == "" && (err != nil || string(body) != "{}"):
			t.Errorf("%s: got %q, %v; want the template {}", c.url, body, err)
		case c.refusal != "" && (refusal == nil || !strings.Contains(refusal.Error(), c.refusal) || strings.Contains(refusal.Error(), "private")):
			t.Errorf("%s: got %v, want a refusal with %q", c.url, err, c.refusal)
		}
		for _, signer := range bucket.signers {
			if signer != c.signer {
				t.Errorf("%s was read as %q, want %q", c.url, signer, c.signer)
			}
		}
	}
}
