package local

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// slotAccount is a simulated account that records the write requests it receives. Creating a resource named "Fails" returns an error.
type slotAccount struct {
	*Plane
	t      *testing.T
	mu     sync.Mutex
	writes []string
}

func newSlotAccount(t *testing.T) *slotAccount {
	a := &slotAccount{t: t}
	a.Plane = openPlane(t, Options{Dir: t.TempDir(), WrapProvider: through(func(step string, req provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
		if req.LogicalID == "Fails" {
			return provider.Progress{}, &provider.Error{Kind: provider.KindUnsupported, Message: "refused by the test"}
		}
		if step != "poll" && step != "read" {
			a.mu.Lock()
			a.writes = append(a.writes, step+" "+req.LogicalID)
			a.mu.Unlock()
		}
		return call()
	})})
	return a
}

// app returns an app with the given resources, keyed by stack. The stack "Base" exports its resource "Target", and all other stacks depend
// on Base.
func (a *slotAccount) app(stacks map[string]object) *assembly.Assembly {
	templates := map[string]object{}
	dependsOn := map[string][]string{}
	for name, resources := range stacks {
		resources["Filler"] = topicNamed(name)
		templates[name] = object{"Resources": resources}
		if name == "Base" {
			templates[name]["Outputs"] = object{"Target": object{"Value": ref("Target"), "Export": object{"Name": "Target"}}}
		} else if stacks["Base"] != nil {
			dependsOn[name] = []string{"Base"}
		}
	}
	return writeApp(a.t, templates, dependsOn)
}

var importedTarget = object{"Fn::ImportValue": "Target"}

// deploy plans and then deploys. It fails the test unless the deploy has the expected result.
func (a *slotAccount) deploy(app *assembly.Assembly, want runlog.Result) (views map[string]plan.StackView, reported string) {
	a.t.Helper()
	a.writes = nil
	views, h := planThenDeploy(a.t, a.Plane, app)
	reported = describeRun(a.t, a.Plane, h)
	if h.Result != want {
		a.t.Fatalf("want %s, got %s", want, reported)
	}
	return views, reported
}

func (a *slotAccount) destroy(stacks ...string) {
	a.t.Helper()
	resources := map[string]object{}
	for _, name := range stacks {
		resources[name] = object{}
	}
	if h := submit(a.t, a.Plane, a.app(resources), run.Submission{Command: runlog.CommandDestroy}); h.Result != runlog.ResultSucceeded {
		a.t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(a.t, a.Plane, h))
	}
}

func (a *slotAccount) wrote(want ...string) {
	a.t.Helper()
	if got := slices.DeleteFunc(slices.Sorted(slices.Values(a.writes)), func(w string) bool { return w == "create Filler" }); !slices.Equal(got, want) {
		a.t.Errorf("the writes are %q, want %q", got, want)
	}
}

// has checks that the account has exactly len(texts) resources of the given type, and that each text appears in the properties of one of
// them.
func (a *slotAccount) has(typeName string, texts ...string) {
	a.t.Helper()
	found := must(a.Sandbox().List(context.Background(), sandbox.Filter{Type: typeName}))(a.t)
	all := ""
	for _, r := range found {
		all += fmt.Sprint(r.Properties)
	}
	if len(found) != len(texts) || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(all, text) }) {
		a.t.Errorf("want a %s for each of %q, got %d: %s", typeName, texts, len(found), all)
	}
}

func (a *slotAccount) checkNoChanges(app *assembly.Assembly) {
	a.t.Helper()
	views, reported := a.deploy(app, runlog.ResultSucceeded)
	for name, v := range views {
		if len(v.Changes) > 0 || reported != string(runlog.ResultSucceeded) {
			a.t.Errorf("the next deploy of %s has the changes %+v: %s", name, v.Changes, reported)
		}
	}
}

func changeOf(v plan.StackView, id string) diff.Change {
	if i := slices.IndexFunc(v.Changes, func(c diff.Change) bool { return c.LogicalID == id }); i >= 0 {
		return v.Changes[i]
	}
	return diff.Change{}
}

func allowing(action string) object {
	return object{"Version": "2012-10-17", "Statement": []any{object{"Effect": "Allow", "Action": action, "Resource": "*"}}}
}

// slotKind describes a resource type that sets the single policy of another resource, such as AWS::SQS::QueuePolicy. It includes the
// definition of that other resource.
type slotKind struct {
	typeName, property string
	list               bool
	target, more       object
}

func (k slotKind) on(target any, action string) object {
	if k.list {
		target = []any{target}
	}
	properties := object{k.property: target, "PolicyDocument": allowing(action)}
	for name, value := range k.more {
		properties[name] = value
	}
	return resource(k.typeName, properties)
}

var (
	plainRole     = resource("AWS::IAM::Role", object{"AssumeRolePolicyDocument": allowing("sts:AssumeRole")})
	queuePolicies = slotKind{"AWS::SQS::QueuePolicy", "Queues", true, resource("AWS::SQS::Queue", object{}), nil}
	iamPolicies   = slotKind{"AWS::IAM::Policy", "Roles", true, plainRole, object{"PolicyName": "grants"}}
	rolePolicies  = slotKind{"AWS::IAM::RolePolicy", "RoleName", false, plainRole, object{"PolicyName": "grants"}}
	slotKinds     = []slotKind{
		queuePolicies, iamPolicies, rolePolicies,
		{"AWS::SNS::TopicPolicy", "Topics", true, resource("AWS::SNS::Topic", object{}), nil},
		{"AWS::S3::BucketPolicy", "Bucket", false, resource("AWS::S3::Bucket", object{}), nil},
	}
)

func TestARenamedPolicyStaysInForce(t *testing.T) {
	sample.Slow(t)
	for _, k := range slotKinds {
		t.Run(k.typeName, func(t *testing.T) {
			a := newSlotAccount(t)
			app := func(id, action string) *assembly.Assembly {
				return a.app(map[string]object{"Base": {"Target": k.target, id: k.on(ref("Target"), action)}})
			}
			a.deploy(app("One", "first"), runlog.ResultSucceeded)

			views, _ := a.deploy(app("Two", "first"), runlog.ResultSucceeded)
			if changes := views["Base"].Changes; len(changes) != 1 || changes[0].TakesOver != "One" || !changes[0].RecordOnly {
				t.Errorf("the plan is %+v", changes)
			}
			a.wrote()

			a.deploy(app("Three", "second"), runlog.ResultSucceeded)
			a.wrote("update Three")
			a.has(k.typeName, "second")
			a.checkNoChanges(app("Three", "second"))
			a.destroy("Base")
			a.has(k.typeName)
		})
	}
}

func TestARollbackRestoresThePolicyThatWasTakenOver(t *testing.T) {
	a := newSlotAccount(t)
	k := queuePolicies
	before := a.app(map[string]object{"Base": {"Target": k.target, "Old": k.on(ref("Target"), "first")}})
	a.deploy(before, runlog.ResultSucceeded)
	a.deploy(a.app(map[string]object{"Base": {
		"Target": k.target, "New": k.on(ref("Target"), "second"), "Fails": with(topicNamed("x"), "DependsOn", "New"),
	}}), runlog.ResultFailed)
	a.wrote("update New", "update New")
	a.has(k.typeName, "first")
	a.deploy(before, runlog.ResultSucceeded)
	a.wrote()
	a.checkNoChanges(before)
}

func TestAPolicyMovesBetweenStacksInEitherOrder(t *testing.T) {
	for _, k := range []slotKind{queuePolicies, rolePolicies} {
		t.Run(k.typeName, func(t *testing.T) {
			a := newSlotAccount(t)
			inBase := a.app(map[string]object{"Base": {"Target": k.target, "Old": k.on(ref("Target"), "first")}, "User": {}})
			inUser := a.app(map[string]object{"Base": {"Target": k.target}, "User": {"New": k.on(importedTarget, "second")}})
			a.deploy(inBase, runlog.ResultSucceeded)

			views, _ := a.deploy(inUser, runlog.ResultSucceeded)
			old, successor := changeOf(views["Base"], "Old"), changeOf(views["User"], "New")
			if !old.Retain || old.HeldBy != "New of stack User" || successor.Action != diff.ActionUpdate || successor.TakesOver != "Old of stack Base" {
				t.Errorf("the plan is %+v and %+v", old, successor)
			}
			a.wrote("update New")
			a.has(k.typeName, "second")
			a.checkNoChanges(inUser)

			a.deploy(inBase, runlog.ResultSucceeded)
			a.wrote("update Old")
			a.has(k.typeName, "first")
			a.checkNoChanges(inBase)
		})
	}
}

func TestAPolicyMovesIntoANestedStackAndBack(t *testing.T) {
	a := newSlotAccount(t)
	k := queuePolicies
	app := func(parent, child object) *assembly.Assembly {
		parent["Target"] = k.target
		parent["Child"] = nestedIn("Child", object{"Target": ref("Target")})
		child["Filler"] = topicNamed(fmt.Sprint(len(child)))
		parent["Child"].(object)["Properties"].(object)["TemplateURL"] = fmt.Sprintf("https://s3.us-east-1.amazonaws.com/assets/%d.json", len(child))
		return nestedApp(t, map[string]object{
			"Parent": {"Resources": parent}, "Child": {"Parameters": object{"Target": object{"Type": "String"}}, "Resources": child},
		})
	}
	inParent := app(object{"Policy": k.on(ref("Target"), "first")}, object{})
	inChild := app(object{}, object{"Policy": k.on(ref("Target"), "second")})
	a.deploy(inParent, runlog.ResultSucceeded)
	a.deploy(inChild, runlog.ResultSucceeded)
	a.has(k.typeName, "second")
	a.deploy(inParent, runlog.ResultSucceeded)
	a.has(k.typeName, "first")
	a.wrote("update Filler", "update Policy")
}

func TestASecondOwnerIsRefusedBeforeAnythingIsWritten(t *testing.T) {
	k := iamPolicies
	inline := resource("AWS::IAM::Role", object{
		"AssumeRolePolicyDocument": allowing("sts:AssumeRole"), "Policies": []any{object{"PolicyName": "grants", "PolicyDocument": allowing("first")}},
	})
	for _, c := range []struct {
		name          string
		before, after map[string]object
		says          string
	}{
		{
			"both are new, and so is their role", nil,
			map[string]object{"Base": {"Target": k.target, "A": k.on(ref("Target"), "first"), "B": k.on(ref("Target"), "second")}},
			"B would overwrite A",
		},
		{
			"both are new, in two stacks", nil,
			map[string]object{"Base": {"Target": k.target}, "One": {"A": k.on(importedTarget, "first")}, "Two": {"B": k.on(importedTarget, "second")}},
			"B would overwrite A of stack One",
		},
		{
			"the first is in a stack outside the deployment and has another type",
			map[string]object{"Base": {"Target": k.target, "A": k.on(ref("Target"), "first")}},
			map[string]object{"User": {"B": rolePolicies.on(importedTarget, "second")}},
			"B would overwrite A of stack Base",
		},
		{
			"the first is in the Policies of the role",
			map[string]object{"Base": {"Target": inline}},
			map[string]object{"Base": {"Target": inline, "B": k.on(ref("Target"), "second")}},
			"B would overwrite Target",
		},
		{
			"the first is removed and has another type",
			map[string]object{"Base": {"Target": k.target, "A": rolePolicies.on(ref("Target"), "first")}},
			map[string]object{"Base": {"Target": k.target, "B": k.on(ref("Target"), "second")}},
			"B can't take over a slot of A in one deploy",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := newSlotAccount(t)
			if c.before != nil {
				a.deploy(a.app(c.before), runlog.ResultSucceeded)
			}
			if views, reported := a.deploy(a.app(c.after), runlog.ResultFailed); views != nil || !strings.Contains(reported, c.says) {
				t.Errorf("want a plan that fails with %q, got %s", c.says, reported)
			}
			a.wrote()
		})
	}
}

func TestTwoDeployedOwnersGetAWarningAndRemovingOneKeepsThePolicy(t *testing.T) {
	a := newSlotAccount(t)
	k := queuePolicies
	a.deploy(a.app(map[string]object{"Base": {"Target": k.target, "A": k.on(ref("Target"), "first")}, "User": {}}), runlog.ResultSucceeded)
	// Edit the state so that a second QueuePolicy resource, in another stack, sets the policy of the same queue. An earlier release allowed
	// such a deploy.
	user, etag, err := a.States().Load(context.Background(), "User", a.region)
	if err != nil {
		t.Fatal(err)
	}
	second := *stateResources(t, a.Plane, "Base")["A"]
	second.Dependencies = nil
	user.Resources["B"] = &second
	must(a.States().Save(context.Background(), user, etag))(t)

	if _, reported := a.deploy(a.app(map[string]object{"User": {"B": k.on(importedTarget, "first")}}), runlog.ResultSucceeded); !strings.Contains(reported, "B and A of stack Base overwrite each other") {
		t.Errorf("no warning: %s", reported)
	}
	views, _ := a.deploy(a.app(map[string]object{"User": {}}), runlog.ResultSucceeded)
	if c := changeOf(views["User"], "B"); !c.Retain || c.HeldBy != "A of stack Base" {
		t.Errorf("the plan is %+v", c)
	}
	a.wrote()
	a.has(k.typeName, "first")
}

const ingressType = "AWS::EC2::SecurityGroupIngress"

var plainGroup = resource("AWS::EC2::SecurityGroup", object{"GroupDescription": "shared", "VpcId": "vpc-0123456789abcdef0"})

func ingressOn(group any, protocol string, port int) object {
	return resource(ingressType, object{"GroupId": group, "IpProtocol": protocol, "FromPort": port, "ToPort": port, "CidrIp": "10.0.0.0/8"})
}

func TestASecurityGroupRuleIsRevokedByItsLastOwner(t *testing.T) {
	a := newSlotAccount(t)
	rule := ingressOn(importedTarget, "tcp", 443)
	all := a.app(map[string]object{"Base": {"Target": plainGroup}, "One": {"A": rule, "Twin": rule}, "Two": {"B": rule}})
	a.deploy(all, runlog.ResultSucceeded)
	a.wrote("create A", "create Target")
	a.checkNoChanges(all)

	views, _ := a.deploy(a.app(map[string]object{"Three": {"C": ingressOn(importedTarget, "6", 443)}}), runlog.ResultSucceeded)
	if c := changeOf(views["Three"], "C"); !c.RecordOnly || c.SharedWith != "A of stack One" {
		t.Errorf("the plan is %+v", c)
	}
	a.wrote()

	a.deploy(a.app(map[string]object{"Three": {"C": ingressOn(importedTarget, "tcp", 8443)}}), runlog.ResultSucceeded)
	a.has(ingressType, "Port:443", "Port:8443")
	a.destroy("Three")
	a.has(ingressType, "Port:443")
	a.deploy(a.app(map[string]object{"One": {"Twin": rule}}), runlog.ResultSucceeded)
	a.wrote()
	a.destroy("One", "Two")
	a.has(ingressType)
}

func TestAPolicyThatMovesIntoItsRoleIsNotDeleted(t *testing.T) {
	a := newSlotAccount(t)
	k := iamPolicies
	a.deploy(a.app(map[string]object{"Base": {"Target": k.target, "Old": k.on(ref("Target"), "first")}}), runlog.ResultSucceeded)
	views, _ := a.deploy(a.app(map[string]object{"Base": {"Target": resource("AWS::IAM::Role", object{
		"AssumeRolePolicyDocument": allowing("sts:AssumeRole"), "Policies": []any{object{"PolicyName": "grants", "PolicyDocument": allowing("first")}},
	})}}), runlog.ResultSucceeded)
	if c := changeOf(views["Base"], "Old"); c.HeldBy != "Target" {
		t.Errorf("the plan is %+v", c)
	}
	a.wrote("update Target")
}

func TestARollbackLeavesARuleThatAnotherStackHasComeToShare(t *testing.T) {
	a := newSlotAccount(t)
	rule := ingressOn(importedTarget, "tcp", 443)
	a.deploy(a.app(map[string]object{"Base": {"Target": plainGroup}, "One": {}}), runlog.ResultSucceeded)
	failing := a.app(map[string]object{"One": {"A": rule, "Fails": with(topicNamed("x"), "DependsOn", "A")}})
	if h := deployWith(t, a.Plane, failing, request.Options{NoRollback: true}); h.Result != runlog.ResultFailed {
		t.Fatalf("got %s, want FAILED: %v", h.Result, describeRun(t, a.Plane, h))
	}
	a.deploy(a.app(map[string]object{"Two": {"B": rule}}), runlog.ResultSucceeded)
	if h := rollBack(t, a.Plane, "One", request.Options{}); h.Result != runlog.ResultSucceeded || stateResources(t, a.Plane, "One")["A"] != nil {
		t.Fatalf("got %v, want a successful rollback that removes A", describeRun(t, a.Plane, h))
	}
	a.has(ingressType, "Port:443")
	a.destroy("Two")
	a.has(ingressType)
}

func TestAPolicyIsNotDeletedWhenItsSuccessorsTargetWasUnknown(t *testing.T) {
	a := newSlotAccount(t)
	k := queuePolicies
	app := func(version string, parent, child object) *assembly.Assembly {
		child["Target"] = k.target
		child["Filler"] = topicNamed(version)
		parent["Child"] = nestedIn("Child", nil)
		parent["Child"].(object)["Properties"].(object)["TemplateURL"] = "https://s3.us-east-1.amazonaws.com/assets/" + version + ".json"
		return nestedApp(t, map[string]object{
			"Parent": {"Resources": parent}, "Child": {"Resources": child, "Outputs": object{"Url": object{"Value": ref("Target")}}},
		})
	}
	a.deploy(app("one", object{}, object{"Old": k.on(ref("Target"), "first")}), runlog.ResultSucceeded)
	_, reported := a.deploy(app("two", object{"New": k.on(att("Child", "Outputs.Url"), "first")}, object{}), runlog.ResultFailed)
	if !strings.Contains(reported, "deleting Old of stack Parent~Child might also delete New") {
		t.Errorf("got %v, want a message that deleting Old might also delete New", reported)
	}
	a.wrote()
}
