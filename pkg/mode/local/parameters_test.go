package local

import (
	"context"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// parameterApp returns an app with one SNS topic, whose DisplayName contains the template parameter P.
func parameterApp(t *testing.T, parameter object, more object) *assembly.Assembly {
	template := object{
		"Parameters": object{"P": parameter},
		"Resources":  object{"Topic": resource("AWS::SNS::Topic", object{"DisplayName": object{"Fn::Sub": "is ${P}"}})},
	}
	for k, v := range more {
		template[k] = v
	}
	return writeApp(t, map[string]object{"Params": template}, nil)
}

// shown returns the topic's DisplayName from the state of the stack "Params".
func shown(t *testing.T, p *Plane) any {
	t.Helper()
	rec, _, err := p.States().Load(context.Background(), "Params", p.region)
	if err != nil {
		t.Fatal(err)
	}
	return rec.Resources["Topic"].Properties["DisplayName"]
}

func TestAParameterUsesTheGivenThenThePreviousThenTheDefaultValue(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir()})
	text := func(members object) object {
		members["Type"] = "String"
		return members
	}
	for _, step := range []struct {
		name      string
		parameter object
		values    map[string]string
		want      string // "" if the deploy must fail
		says      string
	}{
		{"without anything it is refused", text(object{}), nil, "", "P: the parameter has no value"},
		{"the Default", text(object{"Default": "one"}), nil, "is one", ""},
		{"a Default is not kept: another one counts", text(object{"Default": "two"}), nil, "is two", ""},
		{"a given value wins", text(object{"Default": "two"}), map[string]string{"P": "three"}, "is three", ""},
		{"and is kept", text(object{"Default": "two"}), nil, "is three", ""},
		{"also without a Default", text(object{}), nil, "is three", ""},
		{"but not where it is no longer allowed", text(object{"Default": "two", "AllowedValues": []any{"two", "four"}}), nil, "is two", ""},
		{"a given value that is not allowed is refused", text(object{"AllowedValues": []any{"two", "four"}}), map[string]string{"P": "five"}, "", "AllowedValues"},
		{"an unknown name is refused", text(object{"Default": "two"}), map[string]string{"Q": "x"}, "", "unknown parameter Q"},
	} {
		app := parameterApp(t, step.parameter, nil)
		h := submit(t, p, app, run.Submission{Command: runlog.CommandDeploy, Parameters: given(app, step.values)})
		if step.want == "" {
			if text := describeRun(t, p, h); h.Result != runlog.ResultFailed || !strings.Contains(text, step.says) {
				t.Errorf("%s: got %s, want a failure that says %q", step.name, text, step.says)
			}
			continue
		}
		if h.Result != runlog.ResultSucceeded {
			t.Fatalf("%s: got %s, want SUCCEEDED: %s", step.name, h.Result, describeRun(t, p, h))
		}
		if got := shown(t, p); got != step.want {
			t.Errorf("%s: %v, want %s", step.name, got, step.want)
		}
	}
}

func TestARunIsBoundToTheParametersOfItsPlan(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir()})
	for _, hidden := range []bool{false, true} {
		app := parameterApp(t, object{"Type": "String", "NoEcho": hidden}, nil)
		planned := submit(t, p, app, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Parameters: given(app, map[string]string{"P": "one-value"})})
		h := submit(t, p, app, run.Submission{Command: runlog.CommandDeploy, PlanRun: planned.RunID, Parameters: given(app, map[string]string{"P": "another-value"})})
		if text := describeRun(t, p, h); h.Result != runlog.ResultFailed || !strings.Contains(text, "has changed since its plan was shown") {
			t.Errorf("NoEcho %v: %s", hidden, text)
		}
	}
}

func TestAFailedDeployKeepsTheParametersOfTheLastGoodOne(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir(), WrapProvider: through(failCreateOfBad)})
	good := parameterApp(t, object{"Type": "String"}, nil)
	bad := parameterApp(t, object{"Type": "String"}, object{"Resources": object{
		"Topic": resource("AWS::SNS::Topic", object{"DisplayName": object{"Fn::Sub": "is ${P}"}}),
		"Bad":   with(resource("AWS::SNS::Topic", object{"DisplayName": "bad"}), "DependsOn", "Topic"),
	}})
	for i, step := range []struct {
		app    *assembly.Assembly
		values map[string]string
		want   runlog.Result
	}{
		{good, map[string]string{"P": "one"}, runlog.ResultSucceeded},
		{bad, map[string]string{"P": "two"}, runlog.ResultFailed},
		{good, nil, runlog.ResultSucceeded},
	} {
		h := submit(t, p, step.app, run.Submission{Command: runlog.CommandDeploy, Parameters: given(step.app, step.values)})
		if h.Result != step.want {
			t.Fatalf("step %d: %s", i, describeRun(t, p, h))
		}
		if got := shown(t, p); got != "is one" {
			t.Errorf("step %d: %v", i, got)
		}
	}
}

func TestConditionsOfANoEchoParameterKeepTheirOutcome(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir()})
	app := func(compared any) *assembly.Assembly {
		return parameterApp(t, object{"Type": "String", "NoEcho": true}, object{
			"Conditions": object{
				"Big":   object{"Fn::Equals": []any{ref("P"), compared}},
				"Small": object{"Fn::Not": []any{object{"Condition": "Big"}}},
			},
			"Rules": object{"Long": object{"Assertions": []any{object{"Assert": object{"Fn::Not": []any{object{"Fn::Equals": []any{ref("P"), ""}}}}}}}},
			"Resources": object{
				"Topic": resource("AWS::SNS::Topic", object{"DisplayName": object{"Fn::If": []any{"Big", "big", "small"}}}),
				"Queue": with(resource("AWS::SQS::Queue", object{}), "Condition", "Small"),
			},
		})
	}
	first := app("the-big-one")
	h := submit(t, p, first, run.Submission{Command: runlog.CommandDeploy, Parameters: given(first, map[string]string{"P": "the-big-one"})})
	if h.Result != runlog.ResultSucceeded || h.Counts.Created != 1 || shown(t, p) != "big" {
		t.Fatalf("got %v %s; want the value big and a successful run with one create", shown(t, p), describeRun(t, p, h))
	}
	h = submit(t, p, first, run.Submission{Command: runlog.CommandDeploy})
	if h.Result != runlog.ResultSucceeded || h.Counts.Unchanged != 1 {
		t.Errorf("without the value: %+v %s", h.Counts, describeRun(t, p, h))
	}
	h = submit(t, p, app("another-one"), run.Submission{Command: runlog.CommandDeploy})
	if text := describeRun(t, p, h); h.Result != runlog.ResultFailed || !strings.Contains(text, "parameter P is needed: the condition Big") {
		t.Errorf("another condition without the value: %s", text)
	}
}

func TestAValueDerivedFromASecretIsImportedButNotStored(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir()})
	app := writeApp(t, map[string]object{
		"Producer": {
			"Parameters": object{"P": object{"Type": "String", "NoEcho": true}},
			"Resources":  object{"Topic": resource("AWS::SNS::Topic", object{})},
			"Outputs":    object{"Out": object{"Value": ref("P"), "Export": object{"Name": "hidden"}}},
		},
		"Consumer": {"Resources": object{"Topic": resource("AWS::SNS::Topic", object{"DisplayName": object{"Fn::ImportValue": "hidden"}})}},
	}, map[string][]string{"Consumer": {"Producer"}})
	values := map[string]map[string]string{}
	for _, s := range app.Stacks {
		if s.Name == "Producer" {
			values[s.ID] = map[string]string{"P": "the-secret"}
		}
	}
	h := submit(t, p, app, run.Submission{Command: runlog.CommandDeploy, Parameters: values})
	text := describeRun(t, p, h)
	if h.Result != runlog.ResultSucceeded {
		t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, text)
	}
	if r := loadStackState(t, p, "Consumer").Resources["Topic"]; r.Properties["DisplayName"] != "***" || r.ObservedProperties["DisplayName"] != "***" {
		t.Errorf("recorded is %+v", r)
	}
}

func TestEveryAccountHasThePublicParameters(t *testing.T) {
	const name = "/aws/service/ami-amazon-linux-latest/al2023-ami-kernel-default-x86_64"
	p := openPlane(t, Options{Dir: t.TempDir()})
	app := parameterApp(t, object{"Type": "AWS::SSM::Parameter::Value<AWS::EC2::Image::Id>", "Default": name}, object{"Resources": object{
		"Topic": resource("AWS::SNS::Topic", object{"DisplayName": object{"Ref": "P"}}),
		"Other": resource("AWS::SNS::Topic", object{"DisplayName": "{{resolve:ssm:" + name + "}}"}),
	}})
	if h := submit(t, p, app, run.Submission{Command: runlog.CommandDeploy}); h.Result != runlog.ResultSucceeded {
		t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
	}
	image, _ := shown(t, p).(string)
	if !strings.HasPrefix(image, "ami-0") {
		t.Errorf("the parameter is %q", image)
	}
	topics, err := p.Sandbox().List(context.Background(), sandbox.Filter{Type: "AWS::SNS::Topic"})
	if err != nil || len(topics) != 2 {
		t.Fatalf("%d topics, %v", len(topics), err)
	}
	for _, topic := range topics {
		if got := topic.Properties["DisplayName"]; got != image {
			t.Errorf("%s has %v, want %s", topic.Identifier, got, image)
		}
	}
}

func TestRulesReadTheAttributesOfWhatParametersName(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir()})
	network := writeApp(t, map[string]object{"Net": {"Resources": object{
		"Vpc":   resource("AWS::EC2::VPC", object{"CidrBlock": "10.0.0.0/16", "Tags": []any{object{"Key": "Stage", "Value": "prod"}}}),
		"Other": resource("AWS::EC2::VPC", object{"CidrBlock": "10.1.0.0/16"}),
		"Sub":   resource("AWS::EC2::Subnet", object{"CidrBlock": "10.0.1.0/24", "VpcId": object{"Ref": "Vpc"}}),
	}}}, nil)
	if h := submit(t, p, network, run.Submission{Command: runlog.CommandDeploy}); h.Result != runlog.ResultSucceeded {
		t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
	}
	rec, _, err := p.States().Load(context.Background(), "Net", p.region)
	if err != nil {
		t.Fatal(err)
	}
	id := func(name string) string { return rec.Resources[name].PhysicalID }
	equal := func(a, b any) object { return object{"Assert": object{"Fn::Equals": []any{a, b}}} }
	valueOf := func(parameter, attribute string) object { return object{"Fn::ValueOf": []any{parameter, attribute}} }
	app := parameterApp(t, object{"Type": "AWS::EC2::VPC::Id"}, object{
		"Parameters": object{"P": object{"Type": "AWS::EC2::VPC::Id"}, "Subs": object{"Type": "List<AWS::EC2::Subnet::Id>"}},
		"Rules": object{
			"Inside": object{"Assertions": []any{object{"Assert": object{"Fn::EachMemberIn": []any{object{"Fn::ValueOfAll": []any{"AWS::EC2::Subnet::Id", "VpcId"}}, []any{object{"Ref": "P"}}}}}}},
			"Stage":  object{"Assertions": []any{equal(valueOf("P", "Tags.Stage"), "prod")}},
		},
	})
	for _, c := range []struct{ name, vpc, subnets, refused string }{
		{"a subnet of the VPC", id("Vpc"), id("Sub"), ""},
		{"a subnet of another VPC", id("Other"), id("Sub"), "the rule Inside is not satisfied"},
		{"a VPC without the tag", id("Other"), "subnet-0123456789abcdef0", "the rule Stage is not satisfied"},
		{"what the sandbox has not made", "vpc-0123456789abcdef0", "subnet-0123456789abcdef0,subnet-0123456789abcdef1", ""},
	} {
		h := submit(t, p, app, run.Submission{Command: runlog.CommandDeploy, Parameters: given(app, map[string]string{"P": c.vpc, "Subs": c.subnets})})
		if c.refused == "" && h.Result != runlog.ResultSucceeded || c.refused != "" && !strings.Contains(describeRun(t, p, h), c.refused) {
			t.Errorf("%s: got %s, want the error %q (success if empty)", c.name, describeRun(t, p, h), c.refused)
		}
	}
}

func given(asm *assembly.Assembly, values map[string]string) map[string]map[string]string {
	return map[string]map[string]string{asm.Stacks[0].ID: values}
}

// failCreateOfBad fails the creation of the resource Bad.
func failCreateOfBad(step string, req provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
	if step == "create" && req.LogicalID == "Bad" {
		return provider.Progress{}, &provider.Error{Kind: provider.KindInvalid, Code: "Bad", Message: "it is bad"}
	}
	return call()
}
