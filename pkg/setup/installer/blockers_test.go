package installer

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestOnlyForeignAttachmentsBlockTheRemovalOfAControlPlane(t *testing.T) {
	results := map[string]string{
		"ListEntitiesForPolicy": `<PolicyRoles><member><RoleName>planner</RoleName></member><member><RoleName>web</RoleName></member></PolicyRoles>
			<PolicyGroups><member><GroupName>developers</GroupName></member></PolicyGroups>`,
		"ListAttachedRolePolicies": `<AttachedPolicies><member><PolicyArn>arn:own</PolicyArn></member><member><PolicyArn>arn:added</PolicyArn></member></AttachedPolicies>`,
		"ListRolePolicies":         `<PolicyNames><member>own</member></PolicyNames>`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		action := r.FormValue("Action")
		if results[action] == "" {
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprint(w, `<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>`)
			return
		}
		fmt.Fprintf(w, "<%[1]sResponse><%[1]sResult>%s</%[1]sResult></%[1]sResponse>", action, results[action])
	}))
	defer server.Close()
	client := iam.NewFromConfig(aws.Config{Region: "us-east-1", BaseEndpoint: &server.URL, Credentials: aws.AnonymousCredentials{}})
	blockers, err := removalBlockers(t.Context(), client, []*state.Record{{StackName: "plane", Resources: map[string]*state.Resource{
		"CallerPolicy": {ResourceType: "AWS::IAM::ManagedPolicy", PhysicalID: "arn:aws:iam::111122223333:policy/callers"},
		"Role": {ResourceType: "AWS::IAM::Role", PhysicalID: "planner", Properties: map[string]any{
			"ManagedPolicyArns": []any{"arn:own"}, "Policies": []any{map[string]any{"PolicyName": "own"}},
		}},
	}}})
	got := collections.Map(blockers, func(d diag.Diagnostic) string { return d.LogicalID + ": " + d.Detail })
	if want := []string{"CallerPolicy: role web, group developers", "Role: policy arn:added"}; !slices.Equal(got, want) || awscall.Code(err) != "AccessDenied" {
		t.Errorf("got %q and %v, want %q and the denied request", got, err, want)
	}
}
