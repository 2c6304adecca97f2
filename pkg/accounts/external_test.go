package accounts

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
)

func TestStacksWithoutStateAreReadFromCloudFormation(t *testing.T) {
	const own, role = "111122223333", "arn:aws:iam::444455556666:role/reader"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, key, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
		key, _, _ = strings.Cut(key, "/")
		respond := func(body string) { fmt.Fprintf(w, "<R><%sResult>%s</%[1]sResult></R>", r.FormValue("Action"), body) }
		switch {
		case r.FormValue("RoleArn") == role:
			respond("<Credentials><AccessKeyId>assumed</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials>")
		case r.FormValue("NextToken") != "":
			respond("<Exports><member><Name>late</Name><Value>2</Value></member></Exports>")
		case r.FormValue("Action") == "ListExports":
			respond("<NextToken>more</NextToken>")
		case r.FormValue("StackName") == "Old":
			respond("<Stacks><member><Outputs><member><OutputKey>By</OutputKey><OutputValue>" + key + "</OutputValue></member></Outputs></member></Stacks>")
		default:
			http.Error(w, "<ErrorResponse><Error><Code>ValidationError</Code><Message>Stack with id X does not exist</Message></Error></ErrorResponse>", http.StatusBadRequest)
		}
	}))
	defer server.Close()
	f := facts{&Accounts{Own: own, Direct: true, Base: aws.Config{BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("own", "secret", "")}}}
	if got, err := f.CloudFormationExports(t.Context(), own, "eu-west-1"); got["late"] != "2" {
		t.Errorf("exports: %v, %v", got, err)
	}
	for role, want := range map[string]string{"": "own", role: "assumed"} {
		if got, err := f.CloudFormationOutputs(t.Context(), own, role, "eu-west-1", "Old"); got["By"] != want {
			t.Errorf("as %q: %v, %v", role, got, err)
		}
	}
	if got, err := f.CloudFormationOutputs(t.Context(), own, "", "eu-west-1", "X"); got != nil || err != nil {
		t.Errorf("no stack: %v, %v", got, err)
	}
	f.aws.Direct = false
	if got, err := f.CloudFormationOutputs(t.Context(), own, role, "eu-west-1", "Old"); err == nil {
		t.Errorf("a function has assumed the role that a template names: %v", got)
	}
}
