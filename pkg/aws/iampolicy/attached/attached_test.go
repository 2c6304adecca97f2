package attached_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy/attached"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy/attached/attachedtest"
)

const managed, bounding, hidden = "arn:aws:iam::111122223333:policy/managed", "arn:aws:iam::111122223333:policy/bounding", "arn:aws:iam::111122223333:policy/hidden"

func TestARolesPoliciesAndBoundaryDecideTogether(t *testing.T) {
	client := iam.NewFromConfig(attachedtest.IAM{
		Roles: map[string]attachedtest.Role{
			"web":    {Inline: map[string]string{"own": `{"Effect":"Allow","Action":"sqs:*","Resource":"*"}`}, Attached: []string{managed}, Boundary: bounding},
			"hidden": {Attached: []string{managed, hidden}},
			"bound":  {Attached: []string{managed}, Boundary: hidden},
		},
		Policies: map[string]string{
			managed:  `{"Effect":"Allow","Action":["sns:*","iam:*"],"Resource":"*"}`,
			bounding: `{"Effect":"Allow","NotAction":"iam:*","Resource":"*"}`,
			hidden:   "",
		},
	}.Config(t))
	role, err := attached.ReadRole(t.Context(), client, "web")
	if err != nil || role.Unread != nil {
		t.Fatalf("got %v, %v; want all policies to be read", err, role.Unread)
	}
	for action, allowed := range map[string]bool{"sqs:CreateQueue": true, "sns:CreateTopic": true, "iam:CreateRole": false, "s3:GetObject": false} {
		if d, err := role.Evaluate(iampolicy.Call{Action: action, Resource: "*"}); err != nil || d.Allowed != allowed {
			t.Errorf("%s: allowed %t, %v", action, d.Allowed, err)
		}
	}
	for _, name := range []string{"hidden", "bound"} {
		if role, err := attached.ReadRole(t.Context(), client, name); err != nil || role.Unread == nil || !strings.Contains(role.Unread.Error(), hidden) {
			t.Errorf("role %s: %v, unread is %v", name, err, role.Unread)
		}
	}
	if _, err := attached.ReadRole(t.Context(), client, "gone"); !errors.Is(err, attached.ErrNoRole) {
		t.Errorf("a role that is not there: %v", err)
	}
}
