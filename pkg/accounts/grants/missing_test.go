package grants_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/accounts/grants"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

func TestAPlanIsCheckedAgainstTheBoundaryToo(t *testing.T) {
	const queue = "arn:aws:sqs:eu-west-1:1:web-Jobs*"
	g := iampolicy.Grants{
		Policies: []iampolicy.Document{iampolicy.New(iampolicy.Allow("", []string{"sqs:*"}, "arn:aws:sqs:*:*:web-*"))},
		Boundary: new(iampolicy.New(iampolicy.Allow("", []string{"sqs:CreateQueue"}, "*"))),
	}
	got, err := grants.Missing(g, grants.Session{}, "deployer", "web", []plan.Need{{Actions: []string{"sqs:CreateQueue", "sqs:DeleteQueue"}, Resources: []string{queue}}})
	if want := "the role deployer lacks sqs:DeleteQueue on " + queue; err != nil || len(got) != 1 || got.HasErrors() || got[0].Summary != want {
		t.Errorf("got %+v and %v, want the warning %q", []diag.Diagnostic(got), err, want)
	}
}
