package rehearsal

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

func TestARoleThatPushesImagesToSlipwaysStorageMayRegisterItsStateBucket(t *testing.T) {
	call := iampolicy.Call{Action: "s3:PutObject", Resource: "arn:aws:s3:::cdkd-assets-111122223333-eu-west-1/_slipway/state-buckets/111122223333/state"}
	for prefix, want := range map[string]bool{"cdkd": true, "cdk-hnb659fds": false} {
		repository := "arn:aws:ecr:eu-west-1:111122223333:repository/" + prefix + "-container-assets-111122223333-eu-west-1"
		v := plan.StackView{Account: "111122223333", Region: "eu-west-1"}
		v.Outline = &plan.Outline{Needs: []plan.Need{{Actions: []string{"ecr:PutImage"}, Resources: []string{repository}}}}
		policy := merge([]plan.StackView{v}, nil, func(_, resource string) string { return resource })
		if decision, err := iampolicy.Evaluate(call, policy); err != nil || decision.Allowed != want {
			t.Errorf("the policy for %s allows the registration: %t, want %t: %v", repository, decision.Allowed, want, err)
		}
	}
}
