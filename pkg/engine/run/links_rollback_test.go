package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestALaterRollbackLeavesALinkThatCameFromAnotherStack(t *testing.T) {
	for _, name := range []string{"a membership", "an inline policy", "a subscription", "a rule"} {
		for _, hasPlan := range []bool{true, false} {
			k := linkKinds()[name]
			w := newWorld(t, name, ", with the plan: ", hasPlan)
			exists := w.watchLink(k)
			w.succeeded(w.deployAll(k.app(false, k.places()[3])...))
			h := w.failed(w.deployApp(request.Options{NoRollback: true}, k.app(true, k.places()[0])...))
			if !hasPlan {
				equal(t, nil, w.objects.Delete(t.Context(), runstore.PlanKey(w.runOfStack(h, "Base").RunID), objectstore.Condition{}), "%v")
			}

			w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandRollback, stacks: []appStack{{name: "Base"}}})))

			same(w, "the link exists", true, *exists)
		}
	}
}

func TestALaterRollbackRemovesALinkThatNoOtherStackHas(t *testing.T) {
	k := linkKinds()["an inline policy"]
	w := newWorld(t)
	exists := w.watchLink(k)
	w.succeeded(w.deployAll(k.app(false)...))
	w.failed(w.deployApp(request.Options{NoRollback: true}, k.app(true, k.places()[0])...))

	w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandRollback, stacks: []appStack{{name: "Base"}}})))

	same(w, "the link exists", false, *exists)
}

func namedRole(name string, policies ...string) object {
	properties := object{"RoleName": name, "AssumeRolePolicyDocument": anyPolicy}
	var inline []any
	for _, policy := range policies {
		inline = append(inline, object{"PolicyName": policy, "PolicyDocument": anyPolicy})
	}
	if inline != nil {
		properties["Policies"] = inline
	}
	return resourceOfType("AWS::IAM::Role", properties)
}

func policyOnRoles(roles ...any) object {
	return resourceOfType("AWS::IAM::Policy", object{"PolicyName": "p", "PolicyDocument": anyPolicy, "Roles": roles})
}

func TestTheRollbackOfANestedStackLeavesAPolicyThatCameFromItsParent(t *testing.T) {
	w := newWorld(t)
	exists := w.watchLink(linkKinds()["an inline policy"])
	parent := func(role, declared object) appStack {
		kid, templates := w.nesting(one("A", role), nil, nil)
		return appStack{name: "App", template: resources(with(declared, object{"Kid": kid})), nested: templates}
	}
	w.succeeded(w.deployAll(parent(namedRole("web"), object{})))
	policy := resourceOfType("AWS::IAM::RolePolicy", object{"PolicyName": "p", "PolicyDocument": anyPolicy, "RoleName": w.record("App~Kid").Resources["A"].PhysicalID})
	w.succeeded(w.deployAll(parent(namedRole("web"), object{"Policy": policy})))

	w.failed(w.deployAll(parent(namedRole("web", "p"), object{"Bad": failingAfter("Kid")})))

	same(w, "the updates of the role", 2, len(w.cloud.steps("update A")))
	same(w, "the policy exists", true, *exists)
}

func TestAPolicyCantMoveIntoOneOfItsRolesUnderItsName(t *testing.T) {
	for _, in := range []string{"Base", "Other"} {
		w := newWorld(t, "the policy is in ", in)
		at := func(a, policy object) []appStack {
			declared := map[string]object{"Base": {"A": a, "B": namedRole("b")}, "Other": {"Filler": showing("x")}}
			if policy != nil {
				declared[in]["Policy"] = policy
			}
			return []appStack{
				{name: "Base", template: resources(declared["Base"])},
				{name: "Other", template: resources(declared["Other"]), dependsOn: []string{"Base"}},
			}
		}
		w.succeeded(w.deployAll(at(namedRole("a"), nil)...))
		roles := w.record("Base").Resources
		w.succeeded(w.deployAll(at(namedRole("a"), policyOnRoles(roles["A"].PhysicalID, roles["B"].PhysicalID))...))
		w.cloud.forget()

		rest := policyOnRoles(roles["B"].PhysicalID)
		w.failed(w.deployAll(at(namedRole("a", "p"), rest)...), says("a policy of Policy can't move into A"), calls())

		w.succeeded(w.deployAll(at(namedRole("a", "own"), rest)...))
	}
}

func TestTheRollbackOfAStackAloneLeavesALinkThatAnotherStackHas(t *testing.T) {
	for _, name := range []string{"a membership", "an inline policy", "a subscription", "a rule"} {
		for _, shared := range []bool{true, false} {
			k := linkKinds()[name]
			w := newWorld(t, name, ", shared: ", shared)
			exists := w.watchLink(k)
			w.succeeded(w.deployAll(k.app(false)...))
			if shared {
				w.succeeded(w.deployAll(k.app(false, k.places()[3])...))
			}

			h := w.failed(w.deployAll(k.app(true, k.places()[0])[0]))

			same(w, "the rollback", runlog.RollbackComplete, w.runOfStack(h, "Base").Rollback)
			same(w, "the link exists", shared, *exists)
		}
	}
}

func TestARollbackIsIncompleteIfTheDeployHasOverwrittenAPolicyOfAnotherStack(t *testing.T) {
	k := linkKinds()["an inline policy"]
	other := object{"Version": "2012-10-17", "Statement": []any{object{"Effect": "Allow", "Action": "s3:PutObject", "Resource": "*"}}}
	changed := inlineOrSeparate(k.ends["A"].(object), "Policies", "AWS::IAM::RolePolicy", "RoleName", object{"PolicyName": "p", "PolicyDocument": other})
	for _, later := range []bool{false, true} {
		w := newWorld(t, "later: ", later)
		exists := w.watchLink(k)
		w.succeeded(w.deployAll(k.app(false, k.places()[3])...))

		h := w.runOfStack(w.failed(w.deployApp(request.Options{NoRollback: later}, changed.app(true, changed.places()[0])[0])), "Base")
		if later {
			h = w.runOfStack(w.finish(w.submitApp(app{command: runlog.CommandRollback, stacks: []appStack{{name: "Base"}}})), "Base")
		}

		same(w, "something is not restored", true, h.NotAllRestored())
		same(w, "the other policy is named", true, strings.Contains(string(encoded(h)), "Moved of stack Other"))
		same(w, "the policy exists", true, *exists)
	}
}
