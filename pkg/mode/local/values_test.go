package local

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/aws/smithy-go"
	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// These tests check that a plan judges a value, and not its spelling.

// publish deploys an SSM parameter in a stack of its own, and returns a dynamic reference to it.
func (a *slotAccount) publish(name, value string) string {
	a.t.Helper()
	parameter := resource("AWS::SSM::Parameter", object{"Name": "/" + name, "Type": "String", "Value": value})
	a.deploy(a.app(map[string]object{"Publishes" + name: {"P": parameter}}), runlog.ResultSucceeded)
	return "{{resolve:ssm:/" + name + "}}"
}

// conceal is like publish for a secret.
func (a *slotAccount) conceal(name, value string) string {
	a.t.Helper()
	stored := resource("AWS::SecretsManager::Secret", object{"Name": name, "SecretString": value})
	a.deploy(a.app(map[string]object{"Conceals" + name: {"S": stored}}), runlog.ResultSucceeded)
	return "{{resolve:secretsmanager:" + name + "}}"
}

// share deploys the stack Base with the resource Target, and returns that resource's physical ID.
func (a *slotAccount) share(resources object) string {
	a.t.Helper()
	a.deploy(a.app(map[string]object{"Base": resources}), runlog.ResultSucceeded)
	return loadStackState(a.t, a.Plane, "Base").Resources["Target"].PhysicalID
}

// refuses checks that a deploy fails with a message before it writes anything.
func (a *slotAccount) refuses(app *assembly.Assembly, sub run.Submission, message string) {
	a.t.Helper()
	a.writes = nil
	sub.Command = runlog.CommandDeploy
	if reported := describeRun(a.t, a.Plane, submit(a.t, a.Plane, app, sub)); !strings.Contains(reported, message) {
		a.t.Errorf("want the refusal %q, got %s", message, reported)
	}
	a.wrote()
}

func (a *slotAccount) succeeds(app *assembly.Assembly, options request.Options) {
	a.t.Helper()
	a.writes = nil
	if h := submit(a.t, a.Plane, app, run.Submission{Command: runlog.CommandDeploy, Options: options}); h.Result != runlog.ResultSucceeded {
		a.t.Fatal(describeRun(a.t, a.Plane, h))
	}
}

func tableWith(name string, value any) object {
	return resource("AWS::DynamoDB::Table", object{
		"BillingMode": "PAY_PER_REQUEST", name: value,
		"KeySchema":            []any{object{"AttributeName": "id", "KeyType": "HASH"}},
		"AttributeDefinitions": []any{object{"AttributeName": "id", "AttributeType": "S"}},
	})
}

func TestTurningOffAProtectionRisksDataInEverySpelling(t *testing.T) {
	a := newSlotAccount(t)
	for name, values := range map[string][2]string{
		"Strings":    {"True", "False"},
		"Parameters": {a.publish("On", "True"), a.publish("Off", "false")},
	} {
		a.deploy(a.app(map[string]object{name: {"Table": tableWith("DeletionProtectionEnabled", values[0])}}), runlog.ResultSucceeded)
		views, _ := a.deploy(a.app(map[string]object{name: {"Table": tableWith("DeletionProtectionEnabled", values[1])}}), runlog.ResultSucceeded)
		if !plancheck.Reaches(plancheck.Stateful, []plan.StackView{views[name]}) {
			t.Errorf("%s: the plan does not reach the level stateful", name)
		}
	}
}

func TestTheAttributeOfATimeToLiveThatIsTrueCanNotChange(t *testing.T) {
	a := newSlotAccount(t)
	app := func(attribute string) *assembly.Assembly {
		return a.app(map[string]object{"App": {"Table": tableWith("TimeToLiveSpecification", object{"Enabled": "True", "AttributeName": attribute})}})
	}
	a.deploy(app("first"), runlog.ResultSucceeded)
	a.refuses(app("second"), run.Submission{}, "can't be changed while the TTL is enabled")
}

func TestAPolicySeesBooleansAndTheValuesOfParameters(t *testing.T) {
	a := newSlotAccount(t)
	name := a.publish("Name", "orders")
	var properties object
	changed := map[string][2]any{}
	a.Engine.Judge = func(_ context.Context, _ []plan.Policy, v plan.StackView, wanted map[string]map[string]any) diag.Diagnostics {
		properties = wanted["Queue"]
		clear(changed)
		for _, pc := range changeOf(v, "Queue").Changes {
			changed[pc.Path] = [2]any{pc.Old, pc.New}
		}
		return nil
	}
	deploy := func(encrypted string) {
		queue := resource("AWS::SQS::Queue", object{"QueueName": name, "SqsManagedSseEnabled": encrypted, "DelaySeconds": "5"})
		a.succeeds(a.app(map[string]object{"App": {"Queue": queue}}), request.Options{Policies: []plan.Policy{{Name: "any"}}})
	}

	deploy("True")
	if d := cmp.Diff(object{"QueueName": "orders", "SqsManagedSseEnabled": true, "DelaySeconds": "5"}, properties); d != "" {
		t.Errorf("the properties of a create (-want +got):\n%s", d)
	}
	if got := changed["QueueName"][1]; got != "orders" {
		t.Errorf("the new name is %v", got)
	}

	deploy("False")
	if d := cmp.Diff(map[string][2]any{"SqsManagedSseEnabled": {true, false}}, changed); d != "" {
		t.Errorf("the changes of an update (-want +got):\n%s", d)
	}
}

func TestASlotHasOneOwnerAlthoughAParameterNamesItsTarget(t *testing.T) {
	sample.Slow(t)
	for _, k := range slotKinds {
		t.Run(k.typeName, func(t *testing.T) {
			a := newSlotAccount(t)
			target := a.share(object{"Target": k.target})
			reference := a.publish("Target", target)
			first := a.app(map[string]object{"First": {"Policy": k.on(reference, "first")}})
			a.deploy(first, runlog.ResultSucceeded)
			a.checkNoChanges(first)

			for _, spelled := range []string{target, reference} {
				a.refuses(a.app(map[string]object{"Second": {"Policy": k.on(spelled, "second")}}), run.Submission{}, "a slot has only one owner")
			}
		})
	}
}

func TestANestedStackDoesNotOverwriteASlotThatAParameterNames(t *testing.T) {
	a := newSlotAccount(t)
	k := queuePolicies
	reference := a.publish("Target", a.share(object{"Target": k.target, "Policy": k.on(ref("Target"), "first")}))
	a.refuses(nestedApp(t, map[string]object{
		"Parent": {"Resources": object{"Kid": nestedIn("Child", object{"Queue": reference})}},
		"Child":  {"Parameters": object{"Queue": object{"Type": "String"}}, "Resources": object{"Policy": k.on(ref("Queue"), "second")}},
	}), run.Submission{}, "a slot has only one owner")
}

func TestARenamedPolicyStaysInForceIfItsTargetIsRespelled(t *testing.T) {
	a := newSlotAccount(t)
	k := iamPolicies
	role := a.share(object{"Target": k.target})
	reference := a.publish("Role", role)
	a.deploy(a.app(map[string]object{"App": {"One": k.on(role, "first")}}), runlog.ResultSucceeded)

	failing := with(topicNamed("x"), "DependsOn", "Two")
	a.deploy(a.app(map[string]object{"App": {"Two": k.on(reference, "second"), "Fails": failing}}), runlog.ResultFailed)
	a.wrote("update Two", "update Two")
	a.has(k.typeName, "first")

	renamed := a.app(map[string]object{"App": {"Three": k.on(reference, "second")}})
	a.deploy(renamed, runlog.ResultSucceeded)
	a.wrote("update Three")
	a.checkNoChanges(renamed)
}

func TestARenameIsRefusedIfASecretHidesWhetherTheSlotIsTheSame(t *testing.T) {
	a := newSlotAccount(t)
	k := iamPolicies
	role := a.share(object{"Target": k.target})
	hidden := a.conceal("Role", role)
	a.deploy(a.app(map[string]object{"App": {"One": k.on(role, "first")}}), runlog.ResultSucceeded)

	a.refuses(a.app(map[string]object{"App": {"Two": k.on(hidden, "first")}}), run.Submission{}, "deleting One might also delete Two")
}

func TestAResourceKeepsItsSlotIfOnlyTheParameterChanges(t *testing.T) {
	a := newSlotAccount(t)
	k := queuePolicies
	a.share(object{"Target": k.target, "Other": k.target, "Policy": k.on(ref("Other"), "first")})
	queues := loadStackState(t, a.Plane, "Base").Resources
	app := a.app(map[string]object{"App": {"Policy": k.on(a.publish("Queue", queues["Target"].PhysicalID), "second")}})
	a.deploy(app, runlog.ResultSucceeded)

	a.publish("Queue", queues["Other"].PhysicalID)
	a.checkNoChanges(app)
}

func TestIdenticalRulesShareASlotAlthoughAParameterNamesOnePeer(t *testing.T) {
	a := newSlotAccount(t)
	office := a.publish("Office", "10.1.0.0/16")
	app := func(peers map[string]string) *assembly.Assembly {
		resources := object{"Group": resource("AWS::EC2::SecurityGroup", object{"GroupDescription": "g"})}
		for id, peer := range peers {
			resources[id] = resource("AWS::EC2::SecurityGroupIngress", object{"GroupId": att("Group", "GroupId"), "IpProtocol": "-1", "CidrIp": peer})
		}
		return a.app(map[string]object{"App": resources})
	}
	a.deploy(app(map[string]string{"One": "10.1.0.0/16", "Two": office}), runlog.ResultSucceeded)
	a.wrote("create Group", "create One")

	second := app(map[string]string{"Two": office})
	a.deploy(second, runlog.ResultSucceeded)
	a.wrote()
	a.checkNoChanges(second)
}

var preview = request.Options{Group: stackgroup.Spec{Name: "pr", Preview: true, Seconds: 3600}}

func TestAPreviewRefusesASlotWhoseTargetIsHidden(t *testing.T) {
	a := newSlotAccount(t)
	k := queuePolicies
	queue := a.share(object{"Target": k.target})
	const message = "the preview might overwrite"
	for _, hidden := range []string{a.conceal("Queue", queue), "{{resolve:ssm:/missing}}"} {
		a.refuses(a.app(map[string]object{"App-pr": {"Policy": k.on(hidden, "first")}}), run.Submission{Options: preview}, message)
	}

	noEcho := writeApp(t, map[string]object{"App-pr": {
		"Parameters": object{"Queue": object{"Type": "String", "NoEcho": true, "Default": queue}},
		"Resources":  object{"Policy": k.on(ref("Queue"), "first")},
	}}, nil)
	a.refuses(noEcho, run.Submission{Options: preview}, message)
}

func TestAPreviewUpdatesItsOwnSlotThatAParameterNames(t *testing.T) {
	a := newSlotAccount(t)
	k := queuePolicies
	reference := a.publish("Queue", a.share(object{"Target": k.target}))
	for _, action := range []string{"first", "second"} {
		a.succeeds(a.app(map[string]object{"App-pr": {"Policy": k.on(reference, action)}}), preview)
		a.has(k.typeName, action)
	}
}

func TestANameFromAParameterIsCheckedAndImported(t *testing.T) {
	a := newSlotAccount(t)
	retained := func(name string) object {
		return with(resource("AWS::SQS::Queue", object{"QueueName": name}), "DeletionPolicy", "Retain")
	}
	a.share(object{"Target": retained("orders")})
	a.destroy("Base")
	app := a.app(map[string]object{"App": {"Queue": retained(a.publish("Name", "orders"))}})

	a.refuses(app, run.Submission{}, "the name orders is taken")
	a.succeeds(app, request.Options{ImportExisting: true})
	a.wrote()
	a.checkNoChanges(app)
}

func TestAReplacementCollidesByTheValueOfItsName(t *testing.T) {
	a := newSlotAccount(t)
	name := a.publish("Name", "first")
	app := func(id, name, path string) *assembly.Assembly {
		return a.app(map[string]object{"App": {id: resource("AWS::IAM::Role", object{"RoleName": name, "Path": path, "AssumeRolePolicyDocument": allowing("x")})}})
	}
	a.deploy(app("Role", name, "/a/"), runlog.ResultSucceeded)

	a.refuses(app("Role", "first", "/b/"), run.Submission{}, "has to be replaced but keeps its custom name")
	a.refuses(app("Other", "first", "/a/"), run.Submission{}, "Other takes the name of Role")

	a.publish("Name", "second")
	a.deploy(app("Role", name, "/b/"), runlog.ResultSucceeded)
	a.has("AWS::IAM::Role", "second")
}

// deniedParameters denies the reads of parameters that a plan makes for a create.
type deniedParameters struct{ run.Facts }

func (deniedParameters) SSMParameter(context.Context, string, string, string) (string, error) {
	return "", &smithy.GenericAPIError{Code: "AccessDeniedException", Message: "not authorized to perform: ssm:GetParameter"}
}

func TestADeniedParameterOnlyWarns(t *testing.T) {
	a := newSlotAccount(t)
	k := queuePolicies
	reference := a.publish("Queue", a.share(object{"Target": k.target}))
	a.Engine.Facts = deniedParameters{a.Engine.Facts}

	_, reported := a.deploy(a.app(map[string]object{"App": {"One": k.on(reference, "first")}}), runlog.ResultSucceeded)
	if !strings.Contains(reported, "the plan does not show the values of "+reference) {
		t.Errorf("the deploy does not warn: %s", reported)
	}

	a.deploy(a.app(map[string]object{"App": {"Two": k.on(reference, "first")}}), runlog.ResultSucceeded)
	a.wrote()
}

// forbiddenSecrets fails a test if anything is decrypted.
type forbiddenSecrets struct{ t *testing.T }

func (s forbiddenSecrets) Parameter(_ context.Context, _ secret.Where, name, _ string) (secret.Parameter, error) {
	s.t.Errorf("the parameter %s is read with decryption", name)
	return secret.Parameter{}, secret.ErrDenied
}

func (s forbiddenSecrets) SecretString(_ context.Context, _ secret.Where, id, _, _ string) (string, error) {
	s.t.Errorf("the secret %s is read", id)
	return "", secret.ErrDenied
}

func TestThePlanOfACreateReadsOnlyPlainParameters(t *testing.T) {
	a := newSlotAccount(t)
	a.publish("Name", "first")
	a.publish("Name", "second")
	app := a.app(map[string]object{"App": {
		"Versioned": topicNamed("{{resolve:ssm:/Name:1}}"), "Missing": topicNamed("{{resolve:ssm:/missing}}"), "Secret": topicNamed(a.conceal("Name", "x")),
	}})
	a.Engine.Secrets = forbiddenSecrets{t}
	a.Engine.Lookups.Simulated = false // The sandbox looks for the values that it has made up.

	h := submit(t, a.Plane, app, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy})
	if reported := describeRun(t, a.Plane, h); reported != string(runlog.ResultSucceeded) {
		t.Fatal(reported)
	}
	view := must(a.PlanViews(t.Context(), h.RunID))(t)[0]
	for id, want := range map[string]string{"Versioned": "first", "Missing": "{{resolve:ssm:/missing}}", "Secret": "{{resolve:secretsmanager:Name}}"} {
		if got := changeOf(view, id).Changes[0].New; got != want {
			t.Errorf("%s gets %v, want %s", id, got, want)
		}
	}
}

func TestACreateSendsTheValueThatWasJudgedUnlessItWaitsForAWriter(t *testing.T) {
	for before, want := range map[string]string{"AWS::SQS::Queue": "judged", "Custom::Writer": "written"} {
		t.Run(before, func(t *testing.T) {
			var sent []any
			a := &slotAccount{t: t}
			a.Plane = openPlane(t, Options{Dir: t.TempDir(), WrapProvider: through(func(step string, req provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
				switch {
				case step == "create" && req.LogicalID == "Before":
					a.publish("Name", "written")
				case step == "create" && req.LogicalID == "Reader":
					sent = append(sent, req.Properties["DisplayName"])
				}
				return call()
			})})
			reference := a.publish("Name", "judged")

			first := object{"Type": before}
			if before == "Custom::Writer" {
				first["Properties"] = object{"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:writer"}
			}
			a.deploy(a.app(map[string]object{"App": {"Before": first, "Reader": with(topicNamed(reference), "DependsOn", "Before")}}), runlog.ResultSucceeded)
			if !slices.Equal(sent, []any{want}) {
				t.Errorf("the create sends %v, want %s", sent, want)
			}
		})
	}
}

func TestACreateIsNotRefusedForTheValueThatItsWriterReplaces(t *testing.T) {
	a := &slotAccount{t: t}
	a.Plane = openPlane(t, Options{Dir: t.TempDir(), WrapProvider: through(func(step string, req provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
		if step == "create" && req.LogicalID == "Writer" {
			a.publish("Block", "10.0.1.0/24")
		}
		return call()
	})})
	subnet := func(block any) object {
		return resource("AWS::EC2::Subnet", object{"VpcId": ref("Vpc"), "CidrBlock": block})
	}
	resources := object{"Vpc": resource("AWS::EC2::VPC", object{"CidrBlock": "10.0.0.0/16"}), "A": subnet("10.0.0.0/24")}
	a.deploy(a.app(map[string]object{"App": resources}), runlog.ResultSucceeded)

	resources["Writer"] = resource("Custom::Writer", object{"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:writer"})
	resources["B"] = with(subnet(a.publish("Block", "10.0.0.0/24")), "DependsOn", "Writer")

	a.deploy(a.app(map[string]object{"App": resources}), runlog.ResultSucceeded)
}

func TestACreateInANestedStackGetsWhatItsSiblingHasWritten(t *testing.T) {
	a := newSlotAccount(t)
	app := func(value string, readers object) *assembly.Assembly {
		writer := nestedIn("Writer", object{"Value": value})
		readers["Filler"] = topicNamed("filler")
		reader := with(nestedIn("Reader", object{"Version": value}), "DependsOn", "First")
		return nestedApp(t, map[string]object{
			"Parent": {"Resources": object{"First": writer, "Second": reader}},
			"Writer": {"Parameters": object{"Value": object{"Type": "String"}}, "Resources": object{"P": ssmNamed(ref("Value"))}},
			"Reader": {"Parameters": object{"Version": object{"Type": "String"}}, "Resources": readers},
		})
	}
	a.deploy(app("old", object{}), runlog.ResultSucceeded)
	a.deploy(app("new", object{"Bus": resource("AWS::Events::EventBus", object{"Name": "bus", "Description": "{{resolve:ssm:/a/b}}"})}), runlog.ResultSucceeded)
	a.has("AWS::Events::EventBus", "Description:new")
}

// withNoEcho returns an app whose stack has the NoEcho parameter Hidden.
func withNoEcho(t *testing.T, value string, resources object) *assembly.Assembly {
	parameters := object{"Hidden": object{"Type": "String", "NoEcho": true, "Default": value}}
	return writeApp(t, map[string]object{"App": {"Parameters": parameters, "Resources": resources}}, nil)
}

func TestARolledBackReplacementStillKnowsItsNoEchoValues(t *testing.T) {
	a := newSlotAccount(t)
	database := func(name string) object {
		return resource("AWS::RDS::DBCluster", object{"Engine": "aurora-mysql", "DatabaseName": name, "MasterUsername": ref("Hidden")})
	}
	before := withNoEcho(t, "administrator", object{"Db": database("first")})
	a.deploy(before, runlog.ResultSucceeded)

	failing := withNoEcho(t, "administrator", object{"Db": database("second"), "Fails": with(topicNamed("x"), "DependsOn", "Db")})
	submit(t, a.Plane, failing, run.Submission{Command: runlog.CommandDeploy, Options: request.Options{ForceStatefulRecreation: true}})
	a.wrote("create Db", "create Db", "delete Db")

	a.checkNoChanges(before)
}

func TestAReplacementKeepsTheSlotThatANoEchoValueNames(t *testing.T) {
	a := newSlotAccount(t)
	const kind = "AWS::WAFv2::WebACLAssociation"
	app := func(acl string) *assembly.Assembly {
		association := resource(kind, object{"ResourceArn": ref("Hidden"), "WebACLArn": "arn:aws:wafv2:us-east-1:123456789012:regional/webacl/" + acl + "/1"})
		return withNoEcho(t, "arn:aws:apigateway:us-east-1::/restapis/shop/stages/live", object{"Association": association})
	}
	a.deploy(app("first"), runlog.ResultSucceeded)

	a.deploy(app("second"), runlog.ResultSucceeded)
	a.wrote("create Association")
	a.has(kind, "second")
}
