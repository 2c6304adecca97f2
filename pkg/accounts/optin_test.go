package accounts

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func TestARoleThatAnOptInRegionDeniesIsAssumedInTheStacksRegion(t *testing.T) {
	for _, c := range []struct {
		own, stack, trusting string
		assumed              bool
	}{
		{"eu-central-2", "eu-west-1", "eu-west-1", true},
		{"eu-central-2", "eu-west-1", "eu-central-2", true},
		{"eu-central-2", "il-central-1", "il-central-1", false},
		{"us-east-1", "eu-west-1", "eu-west-1", false},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.Contains(r.Header.Get("Authorization"), "/"+c.trusting+"/") {
				http.Error(w, "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>", http.StatusForbidden)
				return
			}
			fmt.Fprint(w, "<AssumeRoleResponse><AssumeRoleResult/></AssumeRoleResponse>")
		}))
		client := sts.NewFromConfig(aws.Config{Region: c.own, BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("a", "b", "")})
		ctx := acting.With(t.Context(), acting.Acting{Stack: addrs.StackRef{Region: c.stack}})
		_, err := roleAssumer{client}.AssumeRole(ctx, &sts.AssumeRoleInput{RoleArn: new("arn:aws:iam::444455556666:role/deploy"), RoleSessionName: new("run")})
		server.Close()
		if (err == nil) != c.assumed {
			t.Errorf("%+v: the error is %v", c, err)
		}
	}
}
