package bridge

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// administrator returns the configuration of an account's administrator, whose requests pass through a gateway with a guard.
func administrator(t *testing.T, account string) aws.Config {
	t.Helper()
	emulator := httptest.NewServer(http.HandlerFunc(permissive))
	t.Cleanup(emulator.Close)
	gateway, err := NewGateway(emulator.URL, false)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = gateway.Close() })
	gateway.Guard()
	front := httptest.NewServer(NewFront(new(Bridge), gateway, nil))
	t.Cleanup(front.Close)
	return aws.Config{Region: "eu-west-1", BaseEndpoint: &front.URL, Credentials: credentials.NewStaticCredentialsProvider(account, "test", "")}
}

func TestEveryRoleOfAChainMustTrustItsCaller(t *testing.T) {
	for name, c := range map[string]struct{ account, sourceIdentity, roles, denied string }{
		"a role that trusts the account":        {guarded, "", "plain", ""},
		"another account":                       {"444455556666", "", "plain", "sts:AssumeRole"},
		"a role that trusts only a role":        {guarded, "", "responder", "sts:AssumeRole"},
		"a role that does not exist":            {guarded, "", "absent", "sts:AssumeRole"},
		"a chain":                               {guarded, "", "chaining plain", ""},
		"a source identity that is allowed":     {guarded, "ann", "chaining chaining", ""},
		"a source identity that is not allowed": {guarded, "ann", "plain", "sts:SetSourceIdentity"},
		"an inherited source identity":          {guarded, "ann", "chaining chaining plain", "sts:SetSourceIdentity"},
	} {
		cfg := administrator(t, c.account)
		for i, role := range strings.Fields(c.roles) {
			cfg.Credentials = stscreds.NewAssumeRoleProvider(sts.NewFromConfig(cfg), "arn:aws:iam::"+guarded+":role/"+role, func(o *stscreds.AssumeRoleOptions) {
				if i == 0 && c.sourceIdentity != "" {
					o.SourceIdentity = &c.sourceIdentity
				}
			})
		}
		if _, err := cfg.Credentials.Retrieve(t.Context()); (err == nil) != (c.denied == "") || !strings.Contains(fmt.Sprint(err), c.denied) {
			t.Errorf("%s: got %v, want the denied action %q", name, err, c.denied)
		}
	}
}

func TestATrustPolicyNamesOnlyRolesThatExist(t *testing.T) {
	client := iam.NewFromConfig(administrator(t, guarded))
	for principal, valid := range map[string]bool{"root": true, "role/worker": true, "role/absent": false} {
		policy := `{"Statement": {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": ["arn:aws:iam::` + guarded + `:` + principal + `"]}}}`
		_, created := client.CreateRole(t.Context(), &iam.CreateRoleInput{RoleName: new("r"), AssumeRolePolicyDocument: &policy})
		_, updated := client.UpdateAssumeRolePolicy(t.Context(), &iam.UpdateAssumeRolePolicyInput{RoleName: new("r"), PolicyDocument: &policy})
		for _, err := range []error{created, updated} {
			if (err == nil) != valid || err != nil && !strings.Contains(err.Error(), "Invalid principal in policy") {
				t.Errorf("%s: got %v, want valid to be %t", principal, err, valid)
			}
		}
	}
}
