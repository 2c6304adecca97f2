package faultproxy_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
)

func TestEveryServiceDeniesWithItsOwnCodeAndStatus(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		faultproxy.Deny(w, r, body, "not authorized to perform it")
	}))
	defer server.Close()
	cfg := aws.Config{
		Region: "us-east-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("testing", "testing", ""),
		Retryer: func() aws.Retryer { return aws.NopRetryer{} },
	}
	ctx := t.Context()
	failure := func(_ any, err error) error { return err }
	for service, c := range map[string]struct {
		err    error
		code   string
		status int
	}{
		"s3":       {failure(s3.NewFromConfig(cfg).ListBuckets(ctx, nil)), "AccessDenied", 403},
		"iam":      {failure(iam.NewFromConfig(cfg).ListRoles(ctx, nil)), "AccessDenied", 403},
		"ec2":      {failure(ec2.NewFromConfig(cfg).DescribeVpcs(ctx, nil)), "UnauthorizedOperation", 403},
		"lambda":   {failure(lambda.NewFromConfig(cfg).ListFunctions(ctx, nil)), "AccessDeniedException", 403},
		"dynamodb": {failure(dynamodb.NewFromConfig(cfg).ListTables(ctx, nil)), "AccessDeniedException", 400},
		"states":   {failure(sfn.NewFromConfig(cfg).ListStateMachines(ctx, nil)), "AccessDeniedException", 400},
		"sns":      {failure(sns.NewFromConfig(cfg).ListTopics(ctx, nil)), "AuthorizationError", 403},
		"sqs":      {failure(sqs.NewFromConfig(cfg).ListQueues(ctx, nil)), "AccessDenied", 403},
		"metrics":  {failure(cloudwatch.NewFromConfig(cfg).ListDashboards(ctx, nil)), "AccessDenied", 403},
	} {
		var api smithy.APIError
		var answer *smithyhttp.ResponseError
		if !errors.As(c.err, &api) || !errors.As(c.err, &answer) || api.ErrorCode() != c.code || answer.HTTPStatusCode() != c.status {
			t.Errorf("%s: %v, want %d %s", service, c.err, c.status, c.code)
		}
	}
}
