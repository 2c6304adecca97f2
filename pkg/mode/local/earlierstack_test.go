package local

import (
	"context"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ssmNamed returns an SSM parameter that other stacks read by name.
func ssmNamed(value any) object {
	return resource("AWS::SSM::Parameter", object{"Name": "/a/b", "Type": "String", "Value": value})
}

// readerOf returns a template with a topic whose DisplayName comes from the SSM parameter /a/b, through a template parameter.
func readerOf(more object) object {
	template := object{
		"Parameters": object{"Z": object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/a/b"}},
		"Resources":  object{"Topic": resource("AWS::SNS::Topic", object{"DisplayName": object{"Ref": "Z"}})},
	}
	for k, v := range more {
		template[k] = v
	}
	return template
}

// planThenDeploy computes a plan and then deploys exactly that plan, as the CLI does.
func planThenDeploy(t *testing.T, p *Plane, app *assembly.Assembly) (map[string]plan.StackView, runlog.Header) {
	t.Helper()
	h := submit(t, p, app, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy})
	if h.Result != runlog.ResultSucceeded {
		return nil, h
	}
	list := must(p.PlanViews(context.Background(), h.RunID))(t)
	shown := map[string]plan.StackView{}
	for _, v := range list {
		shown[v.Stack] = v
	}
	return shown, submit(t, p, app, run.Submission{Command: runlog.CommandDeploy, PlanRun: h.RunID})
}

func TestAParameterThatAnEarlierStackCreatesIsReadAfterIt(t *testing.T) {
	queue := resource("AWS::SQS::Queue", object{"QueueName": "orders"})
	late := object{"Resources": object{"Queue": queue, "P": ssmNamed(object{"Fn::GetAtt": []any{"Queue", "Arn"}})}}
	arn := "arn:aws:sqs:us-east-1:123456789012:orders"
	on := map[string][]string{"Reader": {"Maker"}}
	secretReader := object{"Resources": object{"Topic": resource("AWS::SNS::Topic", object{"DisplayName": "{{resolve:secretsmanager:key}}"})}}
	for _, c := range []struct {
		name           string
		maker, reader  object
		dependsOn      map[string][]string
		planned        any // nil if the value is unknown at plan time
		undecided, got string
	}{
		{"with a value that the template has", object{"Resources": object{"P": ssmNamed("v")}}, readerOf(nil), on, "v", "", "v"},
		{"with one that the deploy decides", late, readerOf(nil), on, nil, "", arn},
		{"where the app states no dependency", late, readerOf(nil), nil, nil, "", arn},
		{"where a condition asks for it", late, readerOf(object{"Conditions": object{"C": object{"Fn::Equals": []any{object{"Ref": "Z"}, "v"}}}}), on, nil,
			"the condition C needs the parameter Z, which is known after the deploy of stack Maker", arn},
		{"by a dynamic reference", late, object{"Resources": object{"Topic": resource("AWS::SNS::Topic", object{"DisplayName": "{{resolve:ssm:/a/b}}"})}}, nil, "{{resolve:ssm:/a/b}}", "", arn},
		{"a secret", object{"Resources": object{"S": resource("AWS::SecretsManager::Secret", object{"Name": "key", "SecretString": "hidden-text"})}}, secretReader, nil,
			"{{resolve:secretsmanager:key}}", "", "hidden-text"},
		{"a value that may not be shown", object{"Parameters": object{"S": object{"Type": "String", "NoEcho": true, "Default": "hidden-text"}},
			"Resources": object{"P": ssmNamed(object{"Ref": "S"})}}, readerOf(nil), on, nil, "", "hidden-text"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := openPlane(t, Options{Dir: t.TempDir()})
			views, h := planThenDeploy(t, p, writeApp(t, map[string]object{"Maker": c.maker, "Reader": c.reader}, c.dependsOn))
			if h.Result != runlog.ResultSucceeded {
				t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
			}
			v := views["Reader"]
			if v.Undecided != c.undecided {
				t.Errorf("undecided %q, want %q", v.Undecided, c.undecided)
			}
			if c.undecided == "" {
				name := named(t, v, "DisplayName")
				if name.New != c.planned || name.Unknown != (c.planned == nil) {
					t.Errorf("the plan has %+v, want %v", name, c.planned)
				}
			}
			if got := live(t, p, "Reader", "Topic")["DisplayName"]; got != c.got {
				t.Errorf("the topic is called %v, want %s", got, c.got)
			}
		})
	}
}

// named returns the planned change to the property at the given path. It fails the test if the plan has no such change.
func named(t *testing.T, v plan.StackView, path string) diff.PropertyChange {
	t.Helper()
	for _, c := range v.Changes {
		for _, pc := range c.Changes {
			if pc.Path == path {
				return pc
			}
		}
	}
	t.Fatalf("%+v has no %s", v, path)
	return diff.PropertyChange{}
}

func TestAParameterThatAnEarlierStackChangesIsReadAfterIt(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir()})
	on := map[string][]string{"Reader": {"Maker"}}
	for _, value := range []string{"one", "two"} {
		views, h := planThenDeploy(t, p, writeApp(t, map[string]object{"Maker": {"Resources": object{"P": ssmNamed(value)}}, "Reader": readerOf(nil)}, on))
		if h.Result != runlog.ResultSucceeded {
			t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
		}
		if pc := named(t, views["Reader"], "DisplayName"); pc.New != value {
			t.Errorf("%s: the plan has %+v", value, pc)
		}
		if got := live(t, p, "Reader", "Topic")["DisplayName"]; got != value {
			t.Errorf("the topic is called %v, want %s", got, value)
		}
	}
	other := object{"Resources": object{"Q": resource("AWS::SQS::Queue", object{})}}
	_, h := planThenDeploy(t, p, writeApp(t, map[string]object{"Maker": other, "Reader": readerOf(nil)}, on))
	if h.Result != runlog.ResultFailed || !strings.Contains(describeRun(t, p, h), "stack Maker, which is deployed before, deletes it") {
		t.Errorf("what the deploy deletes was read: %s", describeRun(t, p, h))
	}
}

// live returns the live properties of a deployed resource.
func live(t *testing.T, p *Plane, stack, id string) map[string]any {
	t.Helper()
	ctx := context.Background()
	rec, _, err := p.States().Load(ctx, stack, p.region)
	if err != nil {
		t.Fatal(err)
	}
	r := rec.Resources[id]
	found := must(p.Sandbox().Show(ctx, sandbox.Caller{Account: p.account, Region: p.region}, r.ResourceType, r.PhysicalID))(t)
	return found.Properties
}
