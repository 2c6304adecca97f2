package local

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// sourceApp returns an app with two secrets and an SSM parameter. The dynamic references in dynamicApp read them.
func sourceApp(t *testing.T, password string) *assembly.Assembly {
	return writeApp(t, map[string]object{"Source": {"Resources": object{
		"Secret": resource("AWS::SecretsManager::Secret", object{"Name": "prod/db", "GenerateSecretString": object{
			"SecretStringTemplate": `{"user":"admin"}`, "GenerateStringKey": "password", "PasswordLength": 24}}),
		"Fixed": resource("AWS::SecretsManager::Secret", object{"Name": "fixed", "SecretString": password}),
		"Plain": resource("AWS::SSM::Parameter", object{"Name": "/size", "Type": "String", "Value": "medium-size"}),
	}}}, nil)
}

func dynamicApp(t *testing.T, note, reference string) *assembly.Assembly {
	return writeApp(t, map[string]object{"Uses": {"Resources": object{
		"Whole":    resource("AWS::SSM::Parameter", object{"Type": "String", "Value": reference, "Description": note}),
		"Embedded": resource("AWS::SSM::Parameter", object{"Type": "String", "Description": note, "Value": object{"Fn::Join": []any{"", []any{"{{resolve:secretsmanager:prod/db:SecretString:user}}:{{resolve:secretsmanager:", "prod/db", ":SecretString:password}}@h"}}}}),
		"Size":     resource("AWS::SNS::Topic", object{"DisplayName": "is {{resolve:ssm:/size}}"}),
	}, "Outputs": object{"Out": object{"Value": reference}}}}, nil)
}

func TestDynamicReferencesAreResolvedForTheCallAlone(t *testing.T) {
	const password = "marker-delta-4444"
	dir := t.TempDir()
	p := openPlane(t, Options{Dir: dir})
	ctx := context.Background()
	deploy := func(where string, asm *assembly.Assembly, want runlog.Result) runlog.Header {
		t.Helper()
		h := submit(t, p, asm, run.Submission{Command: runlog.CommandDeploy})
		if h.Result != want {
			t.Fatalf("%s: got %s, want %s: %s", where, h.Result, want, describeRun(t, p, h))
		}
		return h
	}
	deploy("the source", sourceApp(t, password), runlog.ResultSucceeded)
	in := sandbox.Caller{Account: p.account, Region: p.region}
	generated, err := p.Sandbox().SecretVersion(ctx, in, "prod/db", "", "")
	if err != nil {
		t.Fatal(err)
	}
	var fields map[string]string
	if err := json.Unmarshal([]byte(generated), &fields); err != nil || len(fields["password"]) != 24 || fields["user"] != "admin" {
		t.Fatalf("generated %q: %v", generated, err)
	}
	const whole = "{{resolve:secretsmanager:fixed}}"
	app := dynamicApp(t, "first", whole)
	deploy("the first deploy", app, runlog.ResultSucceeded)
	rec, _, err := p.States().Load(ctx, "Uses", p.region)
	if err != nil {
		t.Fatal(err)
	}
	live := func(id, property string) any {
		r := rec.Resources[id]
		found, err := p.Sandbox().Show(ctx, in, r.ResourceType, r.PhysicalID)
		if err != nil {
			t.Fatal(err)
		}
		return found.Properties[property]
	}
	for _, c := range []struct{ id, property, live, recorded string }{
		{"Whole", "Value", password, whole},
		{"Embedded", "Value", "admin:" + fields["password"] + "@h", "{{resolve:secretsmanager:prod/db:SecretString:user}}:{{resolve:secretsmanager:prod/db:SecretString:password}}@h"},
		{"Size", "DisplayName", "is medium-size", "is {{resolve:ssm:/size}}"},
	} {
		if got := live(c.id, c.property); got != c.live {
			t.Errorf("%s in AWS: %v", c.id, got)
		}
		if got := rec.Resources[c.id].Properties[c.property]; got != c.recorded {
			t.Errorf("%s recorded: %v", c.id, got)
		}
	}
	if rec.Outputs["Out"] != whole {
		t.Errorf("output %v", rec.Outputs["Out"])
	}

	if h := deploy("again", app, runlog.ResultSucceeded); h.Counts.Unchanged != 3 {
		t.Errorf("again: %+v", h.Counts)
	}
	deploy("another property", dynamicApp(t, "second", whole), runlog.ResultSucceeded)
	if got := live("Whole", "Value"); got != password {
		t.Errorf("after an update: %v", got)
	}

	for reference, says := range map[string]string{
		"{{resolve:secretsmanager:absent}}":                                "does not exist",
		"{{resolve:ssm:/absent}}":                                          "does not exist",
		"{{resolve:secretsmanager:prod/db:SecretString:nothing}}":          "has no key nothing",
		"{{resolve:secretsmanager:fixed:SecretString:password}}":           "not a JSON object",
		"{{resolve:secretsmanager:fixed:SecretString::AWSPREVIOUS}}":       "no such version",
		"{{resolve:secretsmanager:prod/db:SecretString:password::absent}}": "no such version",
	} {
		h := deploy(reference, dynamicApp(t, "third", reference), runlog.ResultFailed)
		text := describeRun(t, p, h)
		if !strings.Contains(text, reference) || !strings.Contains(text, says) {
			t.Errorf("%s: got %s, want the reference and %q", reference, text, says)
		}
		if strings.Contains(text, password) || strings.Contains(text, fields["password"]) {
			t.Errorf("%s: the message quotes a secret", reference)
		}
	}
}

// A resource keeps the resolved value of a dynamic reference until another property is updated. That update resolves the reference again,
// with both SDK providers and Cloud Control.
func TestAnUpdateFollowsItsReferences(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir()})
	source := func(value string) *assembly.Assembly {
		return writeApp(t, map[string]object{"Source": {"Resources": object{
			"P": resource("AWS::SSM::Parameter", object{"Name": "/source", "Type": "String", "Value": value})}}}, nil)
	}
	reader := func(round string) *assembly.Assembly {
		tags := []any{object{"Key": "round", "Value": round}}
		return writeApp(t, map[string]object{"Reader": {"Resources": object{
			"Group":  resource("AWS::Athena::WorkGroup", object{"Name": "reports", "Description": "{{resolve:ssm:/source}}", "Tags": tags}),
			"Pinned": resource("AWS::Athena::WorkGroup", object{"Name": "pinned", "Description": "{{resolve:ssm:/source:1}}", "Tags": tags}),
			"Topic":  resource("AWS::SNS::Topic", object{"DisplayName": "{{resolve:ssm:/source}}", "Tags": tags}),
		}}}, nil)
	}
	for _, step := range []struct {
		app  *assembly.Assembly
		want string
	}{{source("alpha"), ""}, {reader("one"), "alpha"}, {source("beta"), "alpha"}, {reader("one"), "alpha"}, {reader("two"), "beta"}} {
		if h := submit(t, p, step.app, run.Submission{Command: runlog.CommandDeploy}); h.Result != runlog.ResultSucceeded {
			t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
		}
		if step.want == "" {
			continue
		}
		if group, topic := live(t, p, "Reader", "Group")["Description"], live(t, p, "Reader", "Topic")["DisplayName"]; group != step.want || topic != step.want {
			t.Errorf("the group has %v and the topic %v, want %s", group, topic, step.want)
		}
		if got := live(t, p, "Reader", "Pinned")["Description"]; got != "alpha" {
			t.Errorf("what is pinned to the first version has %v", got)
		}
	}
}
