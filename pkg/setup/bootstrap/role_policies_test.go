package bootstrap

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

func TestTheRoleCanPublishImagesIfItsInlinePoliciesFitTheQuota(t *testing.T) {
	for _, c := range []struct {
		plane, standby string
		publishes      bool
	}{
		{"slipway", "", true},
		{"slipway", "standby", true},
		{strings.Repeat("p", 31), "", true},
		{strings.Repeat("p", 31), strings.Repeat("s", 31), false},
	} {
		role := ExecutionRole{Installation: Installation{Plane: c.plane, Account: "111122223333", Region: "ap-southeast-1", StateBucket: "cdkd-state-111122223333"}}
		if c.standby != "" {
			role.Standby = &descriptor.Standby{Plane: c.standby, Region: "ap-southeast-2", StateBucket: "cdkd-state-111122223333-standby"}
		}
		stack, err := role.Stack(StackName(c.plane))
		if err != nil {
			t.Fatal(err)
		}
		var template struct {
			Resources map[string]struct {
				Properties struct{ Policies []executionrole.InlinePolicy }
			}
		}
		if err := json.Unmarshal(stack.Template, &template); err != nil {
			t.Fatal(err)
		}
		size := 0
		var documents []iampolicy.Document
		for _, p := range template.Resources["Role"].Properties.Policies {
			text, _ := json.Marshal(p.PolicyDocument)
			size += len(text)
			documents = append(documents, p.PolicyDocument)
		}
		push := iampolicy.Call{Action: "ecr:PutImage", Resource: "arn:aws:ecr:eu-west-1:111122223333:repository/cdkd-container-assets-111122223333-eu-west-1"}
		d, err := iampolicy.Evaluate(push, documents...)
		t.Log(size)
		if err != nil || d.Allowed != c.publishes || size > 10240 {
			t.Errorf("%+v: the policies have %d characters, and allow images: %t, %v", c, size, d.Allowed, err)
		}
	}
}
