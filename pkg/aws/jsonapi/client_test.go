package jsonapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

// wire is an HTTP client that returns its response bodies in order, and records the requests.
type wire struct {
	status    int
	header    http.Header
	responses []string
	last      *http.Request
	sent      []string
}

func (w *wire) Do(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		body, _ = io.ReadAll(r.Body)
	}
	w.last, w.sent = r, append(w.sent, strings.TrimSpace(r.Method+" "+r.URL.RequestURI()+" "+string(body)))
	answer := ""
	if len(w.responses) > 0 {
		answer, w.responses = w.responses[0], w.responses[1:]
	}
	return &http.Response{StatusCode: cmp.Or(w.status, 200), Header: w.header, Body: io.NopCloser(strings.NewReader(answer))}, nil
}

func (w *wire) client(service, region string, sources ...any) *Client {
	return New(aws.Config{Region: region, HTTPClient: w, ConfigSources: sources, Credentials: credentials.NewStaticCredentialsProvider("a", "b", "")}, service)
}

func TestWhatIsSent(t *testing.T) {
	for _, c := range []struct {
		name, service, operation string
		in                       Doc
		want                     string
	}{
		{"names and scalars are the model's", "kinesis", "CreateStream", Doc{"streamname": json.Number("7"), "ShardCount": "2", "Tags": Tags{"a": "b"}, "StreamModeDetails": nil},
			`POST / {"ShardCount":2,"StreamName":"7","Tags":{"a":"b"}}`},
		{"tags as a list", "codebuild", "UpdateProject", Doc{"Name": "p", "Tags": Tags{"a": "b"}, "BadgeEnabled": "true"},
			`POST / {"badgeEnabled":true,"name":"p","tags":[{"key":"a","value":"b"}]}`},
		{"text stays text in paths and queries", "apigateway", "UntagResource", Doc{"resourceArn": "a/../b?c", "tagKeys": []string{"x&y", "z z"}},
			`DELETE /tags/a%2F..%2Fb%3Fc?tagKeys=x%26y&tagKeys=z%20z`},
		{"a payload", "apigateway", "PutRestApi", Doc{"restApiId": "a", "Body": Doc{"openapi": "3"}, "Parameters": Doc{"basepath": "split"}},
			`PUT /restapis/a?basepath=split {"openapi":"3"}`},
		{"a member with another name on the wire", "apigateway", "PutIntegration",
			Doc{"restApiId": "a", "resourceId": "r", "httpMethod": "GET", "Type": "AWS", "IntegrationHttpMethod": "POST"},
			`PUT /restapis/a/resources/r/methods/GET/integration {"httpMethod":"POST","type":"AWS"}`},
		{"bytes", "appsync", "StartSchemaCreation", Doc{"ApiId": "a", "Definition": "abc"}, `POST /v1/apis/a/schemacreation {"definition":"YWJj"}`},
	} {
		w := new(wire)
		if _, err := w.client(c.service, "eu-west-1").Call(t.Context(), c.operation, c.in); err != nil || w.sent[0] != c.want {
			t.Errorf("%s: sent %v with error %v, want %v", c.name, w.sent, err, c.want)
		}
	}
}

func TestAnInvalidFieldIsReportedWithoutItsValueAndNotSent(t *testing.T) {
	for want, in := range map[string]Doc{
		"patchOperations.0.colour is nothing": {"restApiId": "a", "stageName": "s", "patchOperations": []any{Doc{"colour": "hunter2"}}},
		"patchOperations is not a valid list": {"restApiId": "a", "stageName": "s", "patchOperations": "hunter2"},
		"stageName is missing":                {"restApiId": "a", "stageName": ""},
		"restApiId is missing":                {"stageName": "hunter2"},
	} {
		w := new(wire)
		_, err := w.client("apigateway", "eu-west-1").Call(t.Context(), "UpdateStage", in)
		if _, ok := errors.AsType[*smithy.SerializationError](err); !ok || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") || w.sent != nil {
			t.Errorf("%s: %v, sent %v", want, err, w.sent)
		}
	}
}

func TestEndpointsAndSignaturesFollowTheConfiguration(t *testing.T) {
	t.Setenv("AWS_ENDPOINT_URL_COGNITO_IDENTITY_PROVIDER", "https://pools.example/base")
	for _, c := range []struct {
		service, operation, region string
		source                     config.EnvConfig
		want                       string
	}{
		{"ecr", "DescribeRepositories", "eu-west-1", config.EnvConfig{}, "https://api.ecr.eu-west-1.amazonaws.com/"},
		{"glue", "GetDatabases", "cn-north-1", config.EnvConfig{}, "https://glue.cn-north-1.amazonaws.com.cn/"},
		{"glue", "GetDatabases", "us-east-1", config.EnvConfig{UseFIPSEndpoint: aws.FIPSEndpointStateEnabled}, "https://glue-fips.us-east-1.amazonaws.com/"},
		{"glue", "GetDatabases", "us-east-1", config.EnvConfig{UseDualStackEndpoint: aws.DualStackEndpointStateEnabled}, "https://glue.us-east-1.api.aws/"},
		{"cognito-idp", "ListUserPools", "us-east-1", config.EnvConfig{}, "https://pools.example/base"},
		{"cognito-idp", "ListUserPools", "us-east-1", config.EnvConfig{IgnoreConfiguredEndpoints: new(true)}, "https://cognito-idp.us-east-1.amazonaws.com/"},
	} {
		w := new(wire)
		if _, err := w.client(c.service, c.region, c.source).Call(t.Context(), c.operation, Doc{"MaxResults": 1}); err != nil {
			t.Fatal(err)
		}
		if signed := w.last.Header.Get("Authorization"); w.last.URL.String() != c.want || !strings.Contains(signed, c.region+"/"+c.service+"/aws4_request") {
			t.Errorf("%s, want %s; %s", w.last.URL, c.want, signed)
		}
	}
	if _, err := new(wire).client("glue", "eu west").Call(t.Context(), "GetDatabases", nil); err == nil {
		t.Error("a region that is none is called")
	}
}

func TestErrorResponsesBecomeSDKErrors(t *testing.T) {
	for _, w := range []*wire{
		{status: 400, responses: []string{`{"__type":"com.amazon#Nope","Message":"no"}`}},
		{status: 409, header: http.Header{"X-Amzn-Errortype": {"Nope:more"}}, responses: []string{`{"message":"no"}`}},
	} {
		_, err := w.client("glue", "eu-west-1").Call(t.Context(), "GetDatabases", nil)
		if response, ok := errors.AsType[*awshttp.ResponseError](err); !ok || response.HTTPStatusCode() != w.status || awscall.Code(err) != "Nope" || !strings.HasSuffix(err.Error(), ": no") {
			t.Error(err)
		}
	}
}

func TestAllPagesAreRead(t *testing.T) {
	w := &wire{responses: []string{`{"item":[1],"position":"p"}`, `{"position":"q"}`, `{"item":[2]}`}}
	all, err := w.client("apigateway", "eu-west-1").All(t.Context(), "GetRestApis", nil, "item")
	if err != nil || len(all) != 2 || w.sent[2] != "GET /restapis?position=q" {
		t.Errorf("%v, %v after %v", all, err, w.sent)
	}
}
