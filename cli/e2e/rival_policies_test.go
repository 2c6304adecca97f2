package e2e

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const mightStayInForce = "the policy of Policy might stay in force"

func rolePolicy(role, action string) string {
	return `"Policy": {"Type": "AWS::IAM::RolePolicy", "Properties": {"RoleName": "` + role + `", "PolicyName": "grants",
		"PolicyDocument": {"Statement": [{"Effect": "Allow", "Action": "` + action + `", "Resource": "*"}]}}}`
}

func roleNamed(id, name string) string {
	return `"` + id + `": {"Type": "AWS::IAM::Role", "Properties": {"RoleName": "` + name + `", "AssumeRolePolicyDocument": {"Statement": [
		{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}}`
}

// synthRivals writes the stack Base with a policy of the role "worker", and the stack User with the given template.
func (w groupWorld) synthRivals(user ...string) {
	stacks := []string{"Roles", templateWith(roleNamed("Worker", "worker"), roleNamed("Spare", "spare")),
		"Base<Roles", templateWith(rolePolicy("worker", "sqs:SendMessage"))}
	if len(user) > 0 {
		stacks = append(stacks, "User<Roles", user[0])
	}
	w.synth(stacks...)
}

// makeRival moves the policy of a stack to the role "worker" in its state, as an earlier release would have deployed it.
func (w groupWorld) makeRival(stack string) {
	w.Helper()
	rec, etag, err := w.plane.States().Load(w.Context(), stack, "us-east-1")
	if err != nil {
		w.Fatal(err)
	}

	rec.Resources["Policy"].Properties["RoleName"] = "worker"
	rec.Resources["Policy"].PhysicalID = "grants|worker"
	if _, err := w.plane.States().Save(w.Context(), rec, etag); err != nil {
		w.Fatal(err)
	}
}

func newRivalWorld(t *testing.T) groupWorld {
	w := newGroupWorld(t)
	w.synthRivals(templateWith(rolePolicy("spare", "sqs:*")))
	w.expect(0, deployAll+" --group shop")
	w.makeRival("User")
	return w
}

func TestARivalPolicyStopsADestroyUntilBothAreTheSame(t *testing.T) {
	w := newRivalWorld(t)
	w.expect(1, "destroy User --yes --app "+w.app, mightStayInForce, "same policy document as Policy of stack Base")
	w.wantStacks("Base", "Roles", "User")

	w.synthRivals(templateWith(rolePolicy("worker", "sqs:SendMessage")))
	w.expect(0, "deploy User --yes")

	w.expect(0, "destroy User --yes --app "+w.app, "!stay in force")
}

func TestARivalPolicyStopsAPruneUntilItIsReleased(t *testing.T) {
	w := newRivalWorld(t)
	w.synthRivals()
	const prune = deployAll + " --group shop --prune"
	w.expect(1, prune, mightStayInForce, "/Base --revert", "/User Policy")
	w.wantStacks("Base", "Roles", "User")

	w.expect(0, "drift Base --revert --yes")
	w.expect(0, "state rm User Policy --yes")

	w.expect(0, prune)
	w.wantStacks("Base", "Roles")
}

func TestRivalPoliciesCanBeDestroyedTogether(t *testing.T) {
	w := newRivalWorld(t)

	w.expect(0, "destroy Base User --yes --app "+w.app, "!stay in force")

	w.wantStacks("Roles")
}

func TestARivalPolicyStopsTheRemovalOfItsNestedStack(t *testing.T) {
	const inner = `"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json", "aws:asset:property": "TemplateURL"},
		"Properties": {"TemplateURL": "https://example.com/inner.json"}}`
	w := newGroupWorld(t)
	w.synthRivals(templateWith(inner))
	testfiles.Write(t, w.app, "inner.json", templateWith(rolePolicy("spare", "sqs:*")))
	w.expect(0, deployAll)
	w.makeRival(state.NestedStackName("User", "Inner"))
	w.synthRivals(oneTopic)

	w.expect(1, deployAll, mightStayInForce)
	w.expect(1, "destroy User --yes --app "+w.app, mightStayInForce)
	w.wantStacks("Base", "Roles", "User", "User~Inner")

	w.expect(0, "destroy Base User --yes --app "+w.app)
}
