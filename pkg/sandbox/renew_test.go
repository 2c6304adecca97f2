package sandbox

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

func TestAnUpdateRegeneratesDependentAttributes(t *testing.T) {
	b := newHarness(t, Options{})
	c := b.direct()
	for _, update := range []struct {
		name          string
		first, second map[string]any
		attribute     string
		renewed       bool
	}{
		{"AWS::StepFunctions::StateMachine", machine("A"), machine("B"), "StateMachineRevisionId", true},
		{"AWS::StepFunctions::StateMachine", machine("A"), machine("A"), "StateMachineRevisionId", false},
		{"AWS::StepFunctions::StateMachine", machine("A"), machine("B"), "Name", false},
		{"AWS::EC2::LaunchTemplate", launch("t3.micro"), launch("t3.small"), "LatestVersionNumber", true},
		{"AWS::EC2::LaunchTemplate", launch("t3.micro"), launch("t3.small"), "DefaultVersionNumber", false},
		{"AWS::IAM::ManagedPolicy", managedPolicy("s3:GetObject"), managedPolicy("s3:*"), "DefaultVersionId", true},
		{"AWS::Bedrock::Guardrail", guardrail("no"), guardrail("never"), "Version", false},
	} {
		made, err := c.Create(bg, update.name, "", update.first, "")
		if err == nil {
			made, err = c.Status(bg, made.RequestToken)
		}
		if err != nil {
			t.Fatal(err)
		}
		before, err := c.Get(bg, update.name, made.Identifier, nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Update(bg, update.name, made.Identifier, nil, update.second, ""); err != nil {
			t.Fatal(err)
		}
		after, err := c.Get(bg, update.name, made.Identifier, nil)
		if err != nil {
			t.Fatal(err)
		}
		was := before.Attributes[update.attribute]
		is := after.Attributes[update.attribute]
		if was == nil || is == nil || (was != is) != update.renewed {
			t.Errorf("%s of %s was %v and is %v, renewed is to be %v", update.attribute, update.name, was, is, update.renewed)
		}
	}
}

func machine(state string) map[string]any {
	return map[string]any{
		"RoleArn":          "arn:aws:iam::123456789012:role/x",
		"DefinitionString": `{"StartAt": "` + state + `", "States": {"` + state + `": {"Type": "Succeed"}}}`,
	}
}

func launch(instance string) map[string]any {
	return map[string]any{"LaunchTemplateData": map[string]any{"InstanceType": instance}}
}

func managedPolicy(action string) map[string]any {
	return map[string]any{"PolicyDocument": map[string]any{"Version": "2012-10-17", "Statement": []any{map[string]any{"Effect": "Allow", "Action": action, "Resource": "*"}}}}
}

func guardrail(answer string) map[string]any {
	return map[string]any{"Name": "g" + answer[:2], "BlockedInputMessaging": answer, "BlockedOutputsMessaging": answer}
}

func TestSuccessorKeepsTheFormat(t *testing.T) {
	for _, c := range []struct{ value, want any }{
		{json.Number("9"), json.Number("10")}, {"9", "10"}, {"v9", "v10"}, {"DRAFT", nil}, {"v", nil}, {true, nil},
	} {
		if got, counts := successor(c.value); counts != (c.want != nil) || counts && got != c.want {
			t.Errorf("after %v comes %v, %v; want %v", c.value, got, counts, c.want)
		}
	}
}

// A resource that is a version of another, such as an AWS::Lambda::Version, gets the next version number of that other resource.
func TestVersionsThatAreResourcesAreCounted(t *testing.T) {
	b := newHarness(t, Options{})
	hosted := func(profile, content string) string {
		return `{"ApplicationId":"abcd123","ConfigurationProfileId":"` + profile + `","Content":"` + content + `","ContentType":"text/plain"}`
	}
	layer := func(name, key string) string {
		return `{"LayerName":"` + name + `","Content":{"S3Bucket":"bucket","S3Key":"` + key + `"}}`
	}
	for _, c := range []struct{ typeName, model, ends string }{
		{"AWS::AppConfig::HostedConfigurationVersion", hosted("prof001", "a"), "|1"},
		{"AWS::AppConfig::HostedConfigurationVersion", hosted("prof001", "b"), "|2"},
		{"AWS::AppConfig::HostedConfigurationVersion", hosted("prof002", "a"), "|1"},
		{"AWS::Bedrock::GuardrailVersion", `{"GuardrailIdentifier":"abcdef"}`, "abcdef|1"},
		{"AWS::Bedrock::GuardrailVersion", `{"GuardrailIdentifier":"abcdef","Description":"d"}`, "abcdef|2"},
		{"AWS::Lambda::LayerVersion", layer("l", "a"), "layer:l:1"},
		{"AWS::Lambda::LayerVersion", layer("l", "b"), "layer:l:2"},
		{"AWS::Lambda::LayerVersion", layer("m", "a"), "layer:m:1"},
		{"AWS::ECS::TaskDefinition", `{"Family":"f","Cpu":"256"}`, "task-definition/f:1"},
		{"AWS::ECS::TaskDefinition", `{"Family":"f","Cpu":"512"}`, "task-definition/f:2"},
		{"AWS::Lambda::Version", `{"FunctionName":"f"}`, "function:f:1"},
		{"AWS::Lambda::Version", `{"FunctionName":"f","Description":"d"}`, "function:f:2"},
	} {
		if id, _ := b.mustCreate(c.typeName, c.model); !strings.HasSuffix(id, c.ends) {
			t.Errorf("%s is called %s, want …%s", c.typeName, id, c.ends)
		}
	}
}

func TestOnlyGeneratedValuesAreRenewed(t *testing.T) {
	typ := &schema.Type{
		Definition: schema.Definition{Properties: map[string]*schema.Property{"Text": {Kind: schema.KindString}}},
		ReadOnly:   []string{"Version", "Note", "Port"},
		ChangedBy:  map[string][]string{"Version": {"*"}, "Note": {"*"}, "Port": {"Other"}},
	}
	before := map[string]any{"Text": "a", "Version": json.Number("9"), "Note": "n", "Port": json.Number("1")}
	desired := map[string]any{"Text": "b", "Version": json.Number("9"), "Note": "n", "Port": json.Number("1")}
	stands := renew(typ, before, desired, []string{"Version", "Port"})
	if desired["Version"] != json.Number("10") || desired["Note"] != "n" || desired["Port"] != json.Number("1") || len(stands) != 2 {
		t.Errorf("%v is renewed, and %v stand", desired, stands)
	}
}
