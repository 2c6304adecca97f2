package admission

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestOnDriftNeedsWhatTheSeparateCommandsNeed(t *testing.T) {
	stack := addrs.StackRef{Account: "111122223333", Region: "eu-west-1", Name: "App"}
	rule := func(command string, needed *Approval) Rule {
		return Rule{Principals: []string{"ann"}, Stacks: []string{"App"}, Commands: []string{command}, Approval: needed}
	}
	admit := func(onDrift string, rules ...Rule) (*uploadAdmission, request.Request, error) {
		a := &uploadAdmission{admitter: &Desk{Account: stack.Account}, policy: Policy{Rules: append(rules, rule("deploy", nil))}}
		a.uploadKey.who.Principal = "ann"
		req := request.Request{Command: runlog.CommandDeploy, Stacks: []request.Stack{{StackRef: stack}}, Options: request.Options{OnDrift: onDrift, SkipLiveReads: true}}
		err := a.admitDrift(&req)
		return a, req, err
	}
	if _, _, err := admit(request.WarnOfDrift); err == nil {
		t.Error("a caller without the command drift gets its report")
	}
	if _, req, err := admit(request.RevertDrift, rule("drift", nil)); err != nil || req.Stacks[0].RevertDenied == nil {
		t.Errorf("got the error %v, want a deploy that may check and must not revert", err)
	}
	ofRevert := &Approval{By: []string{"bob"}, When: []string{WhenDestructive}}
	a, req, err := admit(request.RevertDrift, rule("drift", nil), rule("drift-revert", ofRevert))
	if err != nil || req.Stacks[0].RevertDenied != nil || req.Options.SkipLiveReads {
		t.Fatalf("got %+v and the error %v, want a deploy that may revert and reads for itself", req, err)
	}
	reverting := []plan.StackView{{RevertsDrift: true}}
	if needed := *req.Stacks[0].Approval; !approval.IsDue(needed, reverting) || approval.IsDue(needed, []plan.StackView{{}}) {
		t.Errorf("the approval %+v is not due for exactly the plans that revert", needed)
	}
	ask := Ask{Who: a.uploadKey.who, Command: req.Command, Stack: stack, Own: stack.Account}
	if due := a.policy.approvalsWithRevert(req, ask, reverting); len(due) != 1 || due[0] != ofRevert {
		t.Errorf("the approvers are %+v, want those of drift-revert", due)
	}
}
