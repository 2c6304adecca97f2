package bridge

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	kmstypes "github.com/aws/aws-sdk-go-v2/service/kms/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	ststypes "github.com/aws/aws-sdk-go-v2/service/sts/types"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
)

const guarded = "111122223333"

// guardedRoles maps the name of each IAM role in this test to two strings: its permission statements and its trust policy statement.
var guardedRoles = map[string][2]string{
	"worker": {
		`{"Effect":"Allow","Action":["s3:GetObject"],"Resource":"arn:aws:s3:::state/own/*"},{"Effect":"Allow","Action":"sts:AssumeRole","Resource":"arn:aws:iam::` + guarded + `:role/stranger"},
		{"Effect":"Allow","NotAction":["iam:*","s3:*","sts:*","dynamodb:*","kms:*"],"Resource":"*"},
		{"Effect":"Deny","Action":"ssm:GetParameter","NotResource":"arn:aws:ssm:*:*:parameter/own/*"},
		{"Effect":"Allow","Action":"dynamodb:DescribeTable","Resource":"*","Condition":{"StringEquals":{"aws:RequestedRegion":"eu-west-1"}}},
		{"Effect":"Allow","Action":"kms:GenerateDataKey","Resource":"*","Condition":{"DateLessThan":{"aws:CurrentTime":"2020-01-01T00:00:00Z"}}}`,
		`{"Effect":"Allow","Principal":{"Service":"lambda.amazonaws.com"},"Action":"sts:AssumeRole"}`,
	},
	"responder": {
		`{"Effect":"Allow","Action":"s3:PutObject","Resource":"arn:aws:s3:::state/responses/*"}`,
		`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::` + guarded + `:role/worker"},"Action":"sts:AssumeRole"}`,
	},
	"chaining": {
		`{"Effect":"Allow","Action":"sts:*","Resource":"*"}`,
		`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::` + guarded + `:root"},"Action":["sts:AssumeRole","sts:SetSourceIdentity"]}`,
	},
	"plain": {
		`{"Effect":"Allow","Action":"s3:*","Resource":"*"}`,
		`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::` + guarded + `:root"},"Action":"sts:AssumeRole"}`,
	},
	"uploader": {
		`{"Effect":"Allow","Action":"s3:PutObject","Resource":"arn:aws:s3:::state/uploads/${aws:userid}/*"}`,
		`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::` + guarded + `:root"},"Action":"sts:AssumeRole"}`,
	},
	"reader": {
		`{"Effect":"Allow","Action":"ssm:DescribeParameters","Resource":"*"},{"Effect":"Allow","Action":"dynamodb:*","Resource":"arn:aws:dynamodb:*:*:table/own"}`,
		`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::` + guarded + `:root"},"Action":["sts:AssumeRole","sts:TagSession"]}`,
	},
	"parameters": {
		`{"Effect":"Allow","Action":"ssm:GetParameter","Resource":"*"},{"Effect":"Deny","Action":"kms:Decrypt","Resource":"*",
		"Condition":{"StringLike":{"kms:ViaService":"ssm.*","kms:EncryptionContext:PARAMETER_ARN":"*:parameter/denied/*"}}}`,
		`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::` + guarded + `:root"},"Action":"sts:AssumeRole"}`,
	},
	"unreadable": {
		`{"Effect":"Perhaps","Action":"*","Resource":"*"}`,
		`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::` + guarded + `:root"},"Action":"sts:AssumeRole"}`,
	},
	"stranger": {
		`{"Effect":"Allow","Action":"s3:*","Resource":"*"}`,
		`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::` + guarded + `:role/other"},"Action":"sts:AssumeRole"}`,
	},
}

// permissive is a fake AWS that allows every request. It treats an S3 object as existing only if its key contains the word "there". An SSM
// parameter is a SecureString if its name contains "secure".
func permissive(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	form, _ := url.ParseQuery(string(body))
	result := func(text string) {
		_, _ = fmt.Fprintf(w, "<%[1]sResponse><%[1]sResult>%[2]s</%[1]sResult></%[1]sResponse>", form.Get("Action"), text)
	}
	policy := func(i int) string {
		return url.PathEscape(`{"Version":"2012-10-17","Statement":[` + guardedRoles[form.Get("RoleName")][i] + `]}`)
	}
	switch form.Get("Action") {
	case "CreateRole", "UpdateAssumeRolePolicy":
		result("")
	case "GetRole":
		if _, exists := guardedRoles[form.Get("RoleName")]; !exists {
			http.Error(w, "<R><Error><Code>NoSuchEntity</Code></Error></R>", http.StatusNotFound)
			return
		}
		result("<Role><AssumeRolePolicyDocument>" + policy(1) + "</AssumeRolePolicyDocument></Role>")
	case "ListRolePolicies":
		result("<PolicyNames><member>own</member></PolicyNames><IsTruncated>false</IsTruncated>")
	case "GetRolePolicy":
		result("<PolicyDocument>" + policy(0) + "</PolicyDocument>")
	case "ListAttachedRolePolicies":
		result("<IsTruncated>false</IsTruncated>")
	case "AssumeRole":
		result("<Credentials><AccessKeyId>ASIA" + rand.Text() + "</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>" +
			time.Now().Add(time.Hour).UTC().Format(time.RFC3339) + "</Expiration></Credentials>" +
			"<AssumedRoleUser><AssumedRoleId>AROAEXAMPLE:" + form.Get("RoleSessionName") + "</AssumedRoleId></AssumedRoleUser>")
	default:
		switch {
		case strings.HasSuffix(r.URL.Path, "/configuration"):
			_ = json.NewEncoder(w).Encode(map[string]string{"Role": "arn:aws:iam::" + guarded + ":role/worker"})
		case r.Method == http.MethodGet && !strings.Contains(r.URL.Path, "there"):
			w.WriteHeader(http.StatusNotFound)
			_, _ = io.WriteString(w, "<Error><Code>NoSuchKey</Code></Error>")
		case r.Header.Get("X-Amz-Target") == "AmazonSSM.GetParameter":
			kind := "String"
			if strings.Contains(string(body), "secure") {
				kind = "SecureString"
			}
			_, _ = fmt.Fprintf(w, `{"Parameter": {"Type": %q}}`, kind)
		case r.Header.Get("X-Amz-Target") != "":
			_, _ = io.WriteString(w, "{}")
		}
	}
}

func TestASessionHasTheUserIDThatSTSHasReturned(t *testing.T) {
	cfg := administrator(t, guarded)
	cfg.Credentials = stscreds.NewAssumeRoleProvider(sts.NewFromConfig(cfg), "arn:aws:iam::"+guarded+":role/uploader", func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = "ann"
	})
	objects := s3.NewFromConfig(cfg, func(o *s3.Options) { o.UsePathStyle = true })
	for userID, want := range map[string]string{"AROAEXAMPLE:ann": "", "AROAEXAMPLE:bob": "AccessDenied", "AROAOTHER:ann": "AccessDenied"} {
		_, err := objects.PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("state"), Key: new("uploads/" + userID + "/app.zip")})
		if (err == nil) != (want == "") || awscall.Code(err) != want {
			t.Errorf("an upload to the prefix of %s: got %v, want the error code %q", userID, err, want)
		}
	}
}

func TestASecureStringIsNotDecryptedForARoleThatIsDeniedItsKey(t *testing.T) {
	cfg := administrator(t, guarded)
	cfg.Credentials = stscreds.NewAssumeRoleProvider(sts.NewFromConfig(cfg), "arn:aws:iam::"+guarded+":role/parameters")
	for _, c := range []struct {
		name            string
		decrypt, denied bool
	}{
		{name: "/denied/secure", decrypt: true, denied: true},
		{name: "/denied/secure"},
		{name: "/denied/plain", decrypt: true},
		{name: "/other/secure", decrypt: true},
	} {
		_, err := ssm.NewFromConfig(cfg).GetParameter(t.Context(), &ssm.GetParameterInput{Name: &c.name, WithDecryption: &c.decrypt})
		denied := awscall.Denied(err) && strings.Contains(err.Error(), "kms:Decrypt")
		if denied != c.denied || (err != nil) != c.denied {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestACallerIsDeniedWhatTheBridgeDoesNotKnow(t *testing.T) {
	session := func(role string, tags ...ststypes.Tag) aws.Config {
		cfg := administrator(t, guarded)
		cfg.Credentials = stscreds.NewAssumeRoleProvider(sts.NewFromConfig(cfg), "arn:aws:iam::"+guarded+":role/"+role, func(o *stscreds.AssumeRoleOptions) {
			o.Tags = tags
		})
		return cfg
	}
	parameters := func(cfg aws.Config) error {
		_, err := ssm.NewFromConfig(cfg).DescribeParameters(t.Context(), nil)
		return err
	}
	scan := func(cfg aws.Config) error {
		_, err := dynamodb.NewFromConfig(cfg).Scan(t.Context(), &dynamodb.ScanInput{TableName: new("other")})
		return err
	}
	for name, c := range map[string]struct {
		err    error
		denied bool
	}{
		"an operation that its role lacks":               {parameters(session("uploader")), true},
		"an operation that it may perform on one table":  {scan(session("reader")), true},
		"an operation that it may perform on everything": {parameters(session("reader")), false},
		"a policy that can't be evaluated":               {parameters(session("unreadable")), true},
		"an operation of a session that deploys a stack": {scan(session("reader", ststypes.Tag{Key: new(runTag), Value: new("run")})), false},
	} {
		if awscall.Denied(c.err) != c.denied || (c.err != nil) != c.denied {
			t.Errorf("%s: got %v, want denied to be %t", name, c.err, c.denied)
		}
	}
}

func TestAFunctionIsLimitedToItsRolesPermissions(t *testing.T) {
	emulator := httptest.NewServer(http.HandlerFunc(permissive))
	defer emulator.Close()
	gateway, err := NewGateway(emulator.URL, false)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = gateway.Close() }()
	gateway.Guard()
	b := new(Bridge)
	gateway.Record(b)
	now := clocktest.NewFake(time.Now())
	gateway.guard.clock = now
	endpoint, err := gateway.Endpoint("worker")
	if err != nil {
		t.Fatal(err)
	}
	cfg := aws.Config{
		Region: "eu-west-1", BaseEndpoint: &endpoint, Credentials: credentials.NewStaticCredentialsProvider(guarded, "bridge", "bridge"),
		Retryer: func() aws.Retryer { return aws.NopRetryer{} },
	}
	objects := s3.NewFromConfig(cfg, func(o *s3.Options) { o.UsePathStyle = true })
	get := func(key string) error {
		_, err := objects.GetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String("state"), Key: &key})
		return err
	}
	assume := func(role string) (aws.Credentials, error) {
		return stscreds.NewAssumeRoleProvider(sts.NewFromConfig(cfg), "arn:aws:iam::"+guarded+":role/"+role).Retrieve(t.Context())
	}
	_, tables := dynamodb.NewFromConfig(cfg).GetItem(t.Context(), &dynamodb.GetItemInput{
		TableName: aws.String("runs"), Key: map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: "run"}},
	})
	_, description := dynamodb.NewFromConfig(cfg).DescribeTable(t.Context(), &dynamodb.DescribeTableInput{TableName: aws.String("runs")})
	parameter := func(name string) error {
		_, err := ssm.NewFromConfig(cfg).GetParameter(t.Context(), &ssm.GetParameterInput{Name: &name})
		return err
	}
	_, key := kms.NewFromConfig(cfg).GenerateDataKey(t.Context(), &kms.GenerateDataKeyInput{KeyId: aws.String("k"), KeySpec: kmstypes.DataKeySpecAes256})
	session, assumed := assume("responder")
	_, stranger := assume("stranger")
	for _, c := range []struct {
		name   string
		err    error
		code   string
		status int
	}{
		{"its own object", get("own/there"), "", 0},
		{"another object", get("others/there"), "AccessDenied", http.StatusForbidden},
		{"an absent object, without the right to list", get("own/gone"), "AccessDenied", http.StatusForbidden},
		{"a role that trusts it by name", assumed, "", 0},
		{"a role that trusts another one", stranger, "AccessDenied", http.StatusForbidden},
		{"an item", tables, "AccessDeniedException", http.StatusBadRequest},
		{"a table of the region that the policy names", description, "", 0},
		{"what no statement excludes", parameter("/own/one"), "", 0},
		{"what a denial does not except", parameter("/others/one"), "AccessDeniedException", http.StatusBadRequest},
		{"what was allowed until some day", key, "AccessDeniedException", http.StatusBadRequest},
	} {
		var api smithy.APIError
		var answer *smithyhttp.ResponseError
		switch {
		case c.code == "" && c.err == nil:
		case !errors.As(c.err, &api) || !errors.As(c.err, &answer) || api.ErrorCode() != c.code || answer.HTTPStatusCode() != c.status:
			t.Errorf("%s: %v, want %d %q", c.name, c.err, c.status, c.code)
		}
	}
	var denied []int
	for _, c := range b.Book().Calls {
		if c.Service == "dynamodb" || c.Service == "ssm" {
			denied = append(denied, c.Status)
		}
		if c.Unread != "" {
			t.Errorf("%s of %s is not held against policies: %s", c.Operation, c.Service, c.Unread)
		}
	}
	if !slices.Equal(denied, []int{400, 200, 200, 400}) {
		t.Errorf("the book has the statuses %v", denied)
	}

	// A presigned URL has its signer's permissions, and expires with the signer's credentials.
	put := func(key string) int {
		signed, err := s3.NewPresignClient(objects, s3.WithPresignExpires(2*time.Hour), s3.WithPresignClientFromClientOptions(func(o *s3.Options) {
			o.Credentials = aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return session, nil })
		})).PresignPutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String("state"), Key: &key})
		if err != nil {
			t.Fatal(err)
		}
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, signed.URL, strings.NewReader("{}"))
		if err != nil {
			t.Fatal(err)
		}
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		return answer.StatusCode
	}
	if status := put("responses/one"); status != http.StatusOK {
		t.Errorf("the response is answered with %d", status)
	}
	if status := put("own/one"); status != http.StatusForbidden {
		t.Errorf("what the signer may not put is answered with %d", status)
	}
	now.Advance(61 * time.Minute)
	if status := put("responses/one"); status != http.StatusBadRequest {
		t.Errorf("after the end of the signer's credentials the answer is %d", status)
	}
}
