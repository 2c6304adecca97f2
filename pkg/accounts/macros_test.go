package accounts

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/macro"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// fakeCloudFormation extends the tokenService fake with CloudFormation. It finds a change set only after the change set has been created. If the
// denies field is set, every request is denied.
type fakeCloudFormation struct {
	*tokenService
	denies bool
	// calls holds the form parameters of each request, with the host and the caller's access key added.
	calls []url.Values
}

func (f *fakeCloudFormation) RoundTrip(r *http.Request) (*http.Response, error) {
	if !strings.HasPrefix(r.URL.Host, "cloudformation.") {
		return f.tokenService.RoundTrip(r)
	}
	b, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	form, err := url.ParseQuery(string(b))
	if err != nil {
		return nil, err
	}
	_, signer, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	signer, _, _ = strings.Cut(signer, "/")
	form.Set("signer", signer)
	form.Set("host", r.URL.Host)
	f.calls = append(f.calls, form)
	status, body := http.StatusOK, "<R></R>"
	switch {
	case f.denies:
		status, body = http.StatusForbidden, `<ErrorResponse><Error><Type>Sender</Type><Code>AccessDenied</Code><Message>not authorized</Message></Error></ErrorResponse>`
	case form.Get("Action") == "DescribeChangeSet":
		status, body = http.StatusNotFound, `<ErrorResponse><Error><Type>Sender</Type><Code>ChangeSetNotFound</Code><Message>ChangeSet [expand] does not exist</Message></Error></ErrorResponse>`
	}
	return &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body)), Request: r, ProtoMajor: 1, ProtoMinor: 1}, nil
}

// ownRoleMacros is the advice shown when a stack without an execution role is denied access while expanding macros.
const ownRoleMacros = "Name an execution role for the stack."

func macrosWorld() (run.Macros, *fakeCloudFormation) {
	a, s := rolesWorld(0)
	f := &fakeCloudFormation{tokenService: s}
	a.Base.HTTPClient = &http.Client{Transport: f}
	bucket := macro.Bucket{Client: s3store.NewClient(a.Base, "us-west-2"), Name: "state-bucket"}
	var e run.Engine
	a.Connect(&e, bucket, s.clock, ownRoleMacros)
	return e.Macros, f
}

func TestMacrosRunUnderTheStacksRoleAndTheTemplateIsReadUnderNone(t *testing.T) {
	m, f := macrosWorld()
	ctx := acting.With(t.Context(), acting.Acting{
		RunID: "run-1", Stack: addrs.StackRef{Account: otherAccount, Region: "eu-central-1", Name: "Web"}, Role: acting.Of(actingFor(t.Context(), "run-1", "Web")).Role,
	})
	h := macro.NewHandle("id", 1, time.Unix(1e9, 0))
	req := macro.Request{Stack: "Web", Key: "slipway/templates/x.json", Body: []byte(`{"Transform": "M", "Description": "` + strings.Repeat("x", macro.MaxInline) + `"}`)}
	if p, err := m.Poll(ctx, req, h); err != nil || p.Status != macro.Absent {
		t.Fatalf("Poll = %+v, %v; want the status Absent", p, err)
	}
	if p, err := m.Start(ctx, req, h); err != nil || p.Status != macro.Running {
		t.Fatalf("Start = %+v, %v; want the status Running", p, err)
	}
	if err := m.Discard(ctx, h); err != nil {
		t.Fatal(err)
	}
	for i, action := range []string{"DescribeChangeSet", "CreateChangeSet", "DeleteStack"} {
		c := f.calls[i]
		if c.Get("Action") != action || c.Get("signer") != "ASIA1" || c.Get("host") != "cloudformation.eu-central-1.amazonaws.com" || c.Get("StackName") != h.StackName {
			t.Errorf("%s was sent as %v", action, c)
		}
	}
	// The URL is in the bucket's region, and is signed by the control plane, which owns the bucket.
	u, err := url.Parse(f.calls[1].Get("TemplateURL"))
	if err != nil {
		t.Fatal(err)
	}
	if u.Host != "state-bucket.s3.us-west-2.amazonaws.com" || u.Path != "/slipway/templates/x.json" || !strings.HasPrefix(u.Query().Get("X-Amz-Credential"), "AKID/") {
		t.Errorf("the template is read from %s", u.Redacted())
	}
}

func TestADeniedMacroSuggestsARoleIfTheStackHasNone(t *testing.T) {
	m, f := macrosWorld()
	f.denies = true
	req := macro.Request{Stack: "Web", Body: []byte(`{"Transform": "M"}`)}
	h := macro.NewHandle("id", 1, time.Unix(1e9, 0))
	own := acting.With(t.Context(), acting.Acting{RunID: "run-1", Stack: addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: "Web"}})
	_, err := m.Poll(own, req, h)
	if ds := diag.From(err); len(ds) != 1 || ds[0].Next != ownRoleMacros || f.calls[0].Get("signer") != "AKID" {
		t.Errorf("got error %v, want the advice %q after a request signed by AKID", err, ownRoleMacros)
	}
	_, err = m.Start(actingFor(t.Context(), "run-1", "Web"), req, h)
	if ds := diag.From(err); len(ds) != 1 || ds[0].Next == ownRoleMacros || !strings.Contains(ds[0].Next, "cloudformation:CreateChangeSet") {
		t.Errorf("got error %v, want advice that names cloudformation:CreateChangeSet", err)
	}
}
