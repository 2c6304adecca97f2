package accounts

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	cc "github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// tokenService fakes STS, Cloud Control and S3. It can deny the first AssumeRole calls, as AWS does for a newly created role. It gives each
// role session a different access key.
type tokenService struct {
	clock    *clocktest.Fake
	denials  int
	requests []url.Values
	// signers lists the access keys that signed the requests to services other than STS.
	signers []string
	// owners records the ExpectedBucketOwner of each S3 request.
	owners []string
}

func (s *tokenService) RoundTrip(r *http.Request) (*http.Response, error) {
	var b []byte
	if r.Body != nil {
		var err error
		if b, err = io.ReadAll(r.Body); err != nil {
			return nil, err
		}
	}
	status, body := http.StatusOK, `{"ResourceDescription":{"Identifier":"q","Properties":"{}"}}`
	if strings.HasPrefix(r.URL.Host, "sts.") {
		form, err := url.ParseQuery(string(b))
		if err != nil {
			return nil, err
		}
		s.requests = append(s.requests, form)
		if len(s.requests) <= s.denials {
			status, body = http.StatusForbidden, `<ErrorResponse><Error><Code>AccessDenied</Code><Message>User: someone is not authorized</Message></Error></ErrorResponse>`
		} else {
			body = fmt.Sprintf(`<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>ASIA%d</AccessKeyId><SecretAccessKey>s</SecretAccessKey>`+
				`<SessionToken>t</SessionToken><Expiration>%s</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`, len(s.requests), time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
		}
	} else {
		_, signer, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
		signer, _, _ = strings.Cut(signer, "/")
		s.signers = append(s.signers, signer)
		if owner := r.Header.Get("X-Amz-Expected-Bucket-Owner"); owner != "" {
			s.owners = append(s.owners, owner)
		}
	}
	return &http.Response{StatusCode: status, Header: http.Header{"X-Amz-Bucket-Region": {"eu-west-1"}}, Body: io.NopCloser(strings.NewReader(body)), Request: r, ProtoMajor: 1, ProtoMinor: 1}, nil
}

// otherAccount is a second AWS account, in which the control plane under test assumes a role.
const otherAccount = "222222222222"

func rolesWorld(denials int) (*Accounts, *tokenService) {
	s := &tokenService{clock: clocktest.NewFake(time.Unix(1e9, 0)), denials: denials}
	s.clock.AutoAdvance = true
	return &Accounts{Own: "111111111111", Clock: s.clock, Base: aws.Config{
		Region: "eu-west-1", Credentials: credentials.NewStaticCredentialsProvider("AKID", "secret", ""),
		HTTPClient: &http.Client{Transport: s}, Retryer: func() aws.Retryer { return aws.NopRetryer{} },
	}}, s
}

func actingFor(ctx context.Context, runID, stack string) context.Context {
	return acting.With(ctx, acting.Acting{
		RunID: runID, Stack: addrs.StackRef{Account: otherAccount, Region: "eu-west-1", Name: stack},
		Role: acting.Role{ARN: "arn:aws:iam::" + otherAccount + ":role/deployers/slipway-execution-web", ExternalID: "acme-7"},
	})
}

func get(ctx context.Context, a *Accounts, account string) error {
	_, err := a.cloudControl(account, "eu-west-1").GetResource(ctx, &cc.GetResourceInput{TypeName: aws.String("AWS::SQS::Queue"), Identifier: aws.String("q")})
	return err
}

func TestRequestsForAStackUseItsRole(t *testing.T) {
	a, s := rolesWorld(0)
	web, api := actingFor(t.Context(), "run-1", "Web"), actingFor(t.Context(), "run-1", "Api")
	for _, ctx := range []context.Context{web, web, api, web} {
		if err := get(ctx, a, otherAccount); err != nil {
			t.Fatal(err)
		}
	}
	if err := get(t.Context(), a, a.Own); err != nil {
		t.Fatal(err)
	}
	// The two stacks share one client, but each has its own role session and assumes the role only once. The last call goes to the
	// process's own account, so it is signed without a role.
	if got := strings.Join(s.signers, " "); got != "ASIA1 ASIA1 ASIA2 ASIA1 AKID" {
		t.Errorf("the calls were signed by %s", got)
	}
	if len(s.requests) != 2 {
		t.Fatalf("STS was asked %d times", len(s.requests))
	}
	for name, want := range map[string]string{
		"Action": "AssumeRole", "RoleArn": "arn:aws:iam::222222222222:role/deployers/slipway-execution-web", "ExternalId": "acme-7", "RoleSessionName": "run-1",
		"DurationSeconds": "3600", "Tags.member.1.Key": "slipway:stack", "Tags.member.1.Value": "Web", "Tags.member.2.Key": "slipway:run", "Tags.member.2.Value": "run-1",
	} {
		if got := s.requests[0].Get(name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	if err := get(actingFor(t.Context(), "run-2", "Web"), a, otherAccount); err != nil || len(s.requests) != 3 {
		t.Errorf("another run has not its own session: %v", err)
	}
}

func TestANestedStackIsTaggedWithTheOutermostStack(t *testing.T) {
	a, s := rolesWorld(0)
	if err := get(actingFor(t.Context(), "run-1", "Web~Inner~Deep"), a, otherAccount); err != nil {
		t.Fatal(err)
	}
	if got := s.requests[0].Get("Tags.member.1.Value"); got != "Web" {
		t.Errorf("the session tag is %q, and STS does not allow ~", got)
	}
}

func TestASessionIsAssumedAgainBeforeItEnds(t *testing.T) {
	a, s := rolesWorld(0)
	ctx := actingFor(t.Context(), "run-1", "Web")
	if err := get(ctx, a, otherAccount); err != nil {
		t.Fatal(err)
	}
	a.roles.session(acting.Of(ctx)).cache.Invalidate()
	if err := get(ctx, a, otherAccount); err != nil || s.signers[1] != "ASIA2" {
		t.Errorf("%v: the second call was signed by %s", err, s.signers[1])
	}
	for i := range maxSessions + 5 {
		a.roles.session(acting.Of(actingFor(t.Context(), fmt.Sprint("run-", i+10), "Web")))
	}
	if len(a.roles.cached) != maxSessions || len(a.roles.order) != maxSessions {
		t.Errorf("%d sessions are kept", len(a.roles.cached))
	}
}

func TestARoleThatIsNewIsWaitedFor(t *testing.T) {
	a, s := rolesWorld(3)
	began := s.clock.Now()
	if err := get(actingFor(t.Context(), "run-1", "Web"), a, otherAccount); err != nil {
		t.Fatal(err)
	}
	if waited := s.clock.Now().Sub(began); waited != 7*time.Second || s.signers[0] != "ASIA4" {
		t.Errorf("it waited %s and signed with %v", waited, s.signers)
	}
}

func TestADeniedRoleIsAnErrorWithANextStep(t *testing.T) {
	a, s := rolesWorld(1000)
	ctx := actingFor(t.Context(), "run-1", "Web")
	p, _, err := a.Providers(s.clock, nil).For("AWS::Athena::WorkGroup", "", nil)
	if err != nil {
		t.Fatal(err)
	}
	_, err = p.Read(ctx, provider.Request{Type: "AWS::Athena::WorkGroup", LogicalID: "W", PhysicalID: "w", Account: otherAccount, Region: "eu-west-1"})
	var denied *RoleError
	if !provider.IsAccessDenied(err) || provider.IsUndecided(err) || !errors.As(err, &denied) {
		t.Fatalf("the error is %v", err)
	}
	for _, want := range []string{"slipway-execution-web", otherAccount, "sts:TagSession", "external ID", "ExecutionRoleNames"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("the error does not tell of %q: %v", want, err)
		}
	}
	if len(s.signers) != 0 {
		t.Error("Cloud Control was called")
	}
	asked := len(s.requests)
	if asked != denialRetries.Attempts {
		t.Errorf("STS was asked %d times", asked)
	}
	// After the first call has used up its retries, each later call sends only one request to STS, although that request is denied too.
	if err := get(ctx, a, otherAccount); err == nil || len(s.requests) != asked+1 {
		t.Errorf("STS was asked %d times more: %v", len(s.requests)-asked, err)
	}
	problem, err := a.Check(ctx, otherAccount)
	if err != nil || problem == nil || !strings.Contains(problem.Detail, "slipway-execution-web") || problem.Next == "" {
		t.Errorf("Check = %+v, %v; want a diagnostic that names the role and has a next step", problem, err)
	}
}

func TestAMissingOrForeignRoleIsReportedWithoutCallingSTS(t *testing.T) {
	a, s := rolesWorld(0)
	if problem, err := a.Check(t.Context(), a.Own); problem != nil || err != nil {
		t.Errorf("Check = %v, %v; want no problem in the process's own account", problem, err)
	}
	for name, ctx := range map[string]context.Context{"no role": t.Context(), "a role of another account": actingFor(t.Context(), "run-1", "Web")} {
		problem, err := a.Check(ctx, "333333333333")
		if err != nil || problem == nil || !strings.Contains(problem.Detail, "333333333333") || !strings.Contains(problem.Next, "333333333333") {
			t.Errorf("%s: Check = %+v, %v; want a diagnostic whose detail and next step name the account", name, problem, err)
		}
	}
	if len(s.requests) != 0 {
		t.Errorf("STS was asked: %v", s.requests)
	}
}

func TestRoleErrorsInDirectModeDoNotMentionAControlPlane(t *testing.T) {
	a, _ := rolesWorld(1000)
	a.Direct = true
	for name, c := range map[string]struct {
		ctx     context.Context
		account string
	}{
		"no role": {t.Context(), otherAccount}, "a role of another account": {actingFor(t.Context(), "run-1", "Web"), "333333333333"},
		"a role that is denied": {actingFor(t.Context(), "run-1", "Web"), otherAccount},
	} {
		problem, err := a.Check(c.ctx, c.account)
		if err != nil || problem == nil || strings.Contains(problem.Detail+problem.Next, "control plane") {
			t.Errorf("%s: Check = %+v, %v; want a diagnostic that does not mention a control plane", name, problem, err)
		}
	}
}

func TestAFailureOfSTSIsNotADenial(t *testing.T) {
	a, _ := rolesWorld(0)
	a.Base.HTTPClient = smithyhttp.ClientDoFunc(func(*http.Request) (*http.Response, error) {
		body := strings.NewReader(`<ErrorResponse><Error><Code>InternalFailure</Code></Error></ErrorResponse>`)
		return &http.Response{StatusCode: http.StatusInternalServerError, Body: io.NopCloser(body)}, nil
	})
	problem, err := a.Check(actingFor(t.Context(), "run-1", "Web"), otherAccount)
	var denied *RoleError
	if err == nil || problem != nil || errors.As(err, &denied) || !strings.Contains(err.Error(), "slipway-execution-web") {
		t.Errorf("Check = %+v, %v; want only an error that names the role and is not a RoleError", problem, err)
	}
}

func TestAssetsGoToTheStacksAccountUnderItsRole(t *testing.T) {
	a, s := rolesWorld(0)
	ctx := actingFor(t.Context(), "run-1", "Web")
	there, err := a.AssetBuckets().Exists(ctx, "cdk-hnb659fds-assets-"+otherAccount+"-eu-west-1", "key.zip")
	// There is one request for the bucket and one for the object.
	if err != nil || !there || len(s.requests) != 1 || strings.Join(s.signers, " ") != "ASIA1 ASIA1" || strings.Join(s.owners, " ") != otherAccount+" "+otherAccount {
		t.Errorf("%v: STS was asked %d times, S3's callers are %v, the owners %v", err, len(s.requests), s.signers, s.owners)
	}
}

func TestAnAssetGoesToAnotherAccountUnderTheRoleThatItNames(t *testing.T) {
	a := assembly.Asset{ID: "code", Kind: assembly.AssetFile, Packaging: "file", Path: "roles_test.go", Destinations: []assembly.Destination{
		{ID: "own", Bucket: "mine", Key: "code", AssumeRoleARN: "arn:${AWS::Partition}:iam::${AWS::AccountId}:role/publish"},
		{ID: "other", Bucket: "theirs", Key: "code", AssumeRoleARN: "arn:aws:iam::" + otherAccount + ":role/publish"},
	}}
	ctx := acting.With(t.Context(), acting.Acting{RunID: "run", Stack: addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: "web"}})
	publish := func(direct bool) (*tokenService, error) {
		accounts, s := rolesWorld(0)
		accounts.Direct = direct
		_, err := (&asset.Publisher{Bucket: accounts.AssetBuckets()}).Publish(ctx, a, asset.Env{Account: accounts.Own, Region: "eu-west-1"})
		return s, err
	}
	s, err := publish(true)
	if err != nil || len(s.requests) != 1 || s.requests[0].Get("RoleArn") != "arn:aws:iam::"+otherAccount+":role/publish" {
		t.Errorf("asked for %v: %v", s.requests, err)
	}
	if got := strings.Join(s.owners, " "); !strings.HasPrefix(got, "111111111111") || !strings.HasSuffix(got, otherAccount) {
		t.Errorf("the buckets of %s were meant", got)
	}
	// On a control plane, the role that the asset manifest names must not be assumed. Otherwise anyone who can upload an assembly could
	// pick any role that trusts the control plane.
	s, err = publish(false)
	var refused *RoleError
	if !errors.As(err, &refused) || len(s.requests) != 0 {
		t.Errorf("asked for %v: %v", s.requests, err)
	}
}
