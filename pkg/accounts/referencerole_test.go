package accounts

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

const producerAccount = "111111111111"

// referenceRoles returns facts for the producer's account in a fake AWS. There, the role "open" allows everything, "plain" allows only
// sts:AssumeRole, and "notann" denies one source identity. "cdk" trusts the CDK's execution role of otherAccount in eu-west-1. The access
// key of a session is "ROLE+SOURCE_IDENTITY", and every stack has the key of its reader as an output.
func referenceRoles(t *testing.T, direct bool) facts {
	const trust = `{"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole",
		"Principal": {"AWS": "arn:aws:iam::222222222222:role/cdk-hnb659fds-cfn-exec-role-222222222222-eu-west-1"}}]}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, key, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
		key, _, _ = strings.Cut(key, "/")
		_, inherited, _ := strings.Cut(key, "+")
		_, role, _ := strings.Cut(r.FormValue("RoleArn"), "role/")
		respond := func(body string) { fmt.Fprintf(w, "<R><%sResult>%s</%[1]sResult></R>", r.FormValue("Action"), body) }
		deny := func(action string) {
			http.Error(w, "<R><Error><Code>AccessDenied</Code><Message>not authorized to perform: "+action+"</Message></Error></R>", http.StatusForbidden)
		}
		switch {
		case r.FormValue("Action") == "DescribeStacks":
			respond("<Stacks><member><Outputs><member><OutputKey>By</OutputKey><OutputValue>" + key + "</OutputValue></member></Outputs></member></Stacks>")
		case r.FormValue("RoleName") == "cdk":
			respond("<Role><AssumeRolePolicyDocument>" + url.PathEscape(trust) + "</AssumeRolePolicyDocument></Role>")
		case role == "", role == "cdk", role == "notann" && inherited == "ann":
			deny("sts:AssumeRole")
		case role == "plain" && inherited != "":
			deny("sts:SetSourceIdentity")
		default:
			respond("<Credentials><AccessKeyId>" + role + "+" + inherited + r.FormValue("SourceIdentity") +
				"</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials>")
		}
	}))
	t.Cleanup(server.Close)
	base := aws.Config{Region: "eu-west-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("own", "secret", "")}
	return facts{&Accounts{Own: producerAccount, Direct: direct, Base: base}}
}

func TestTheCredentialsThatReadAnOutputOfAnotherAccount(t *testing.T) {
	for name, c := range map[string]struct {
		direct                bool
		account, region, role string
		want                  string // the access key, or "" if the role is denied
	}{
		"a role that allows a source identity gets it": {false, otherAccount, "eu-west-1", "open", "open+ann"},
		"a role that allows none is still assumed":     {false, otherAccount, "eu-west-1", "plain", "plain+"},
		"a role that denies the caller is not":         {false, otherAccount, "eu-west-1", "notann", ""},
		"a control plane never uses its own role":      {false, otherAccount, "eu-west-1", "cdk", ""},
		"a user stands in for the CDK's role":          {true, otherAccount, "eu-west-1", "cdk", "own"},
		"but not in another region":                    {true, otherAccount, "us-east-1", "cdk", ""},
		"nor in a third account":                       {true, "333333333333", "eu-west-1", "cdk", ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := referenceRoles(t, c.direct)
			ctx := acting.With(t.Context(), acting.Acting{
				RunID: "run", Stack: addrs.StackRef{Account: c.account, Region: c.region, Name: "Web"},
				Role: acting.Role{ARN: "arn:aws:iam::" + c.account + ":role/execution", SourceIdentity: "ann"},
			})
			role := "arn:aws:iam::" + producerAccount + ":role/" + c.role
			if denied, err := f.AssumeRole(ctx, c.account, role, "eu-west-1"); err != nil || (denied == "") != (c.want != "") {
				t.Errorf("the denial is %q, %v", denied, err)
			}
			outputs, err := f.CloudFormationOutputs(ctx, c.account, role, "eu-west-1", "Data")
			if got, _ := outputs["By"].(string); got != c.want {
				t.Errorf("the output is read by %q, %v; want %q", got, err, c.want)
			}
		})
	}
}
