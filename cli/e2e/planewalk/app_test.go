//go:build !localonly

package planewalk

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

type environment struct{ name, stage, account, region string }

var (
	development  = environment{"development", "Development", "111111111111", "us-east-1"}
	production   = environment{"production", "Production", "222222222222", "eu-west-1"}
	environments = []environment{development, production}
)

// role returns the ARN of the environment's execution role.
func (e environment) role() string { return "arn:aws:iam::" + e.account + ":role/execution" }

// These are the app's templates. The stack Web imports an export of the stack Data, and has the nested stack Inner.
const (
	data  = "Data"
	web   = "Web"
	inner = "Inner"
)

var (
	templates = []string{data, web, inner}
	stacks    = []string{data, web}
)

// witness is a resource that has the value of its template. The witnesses of a stack are written one after another, so a deploy that
// stops halfway leaves them with the values of different versions.
type witness struct{ logicalID, template, stack string }

var witnesses = []witness{
	{"DataFirst", data, data}, {"DataSecond", data, data},
	{"WebFirst", web, web}, {"InnerFirst", inner, web}, {"InnerSecond", inner, web},
}

// version is a commit of the app.
type version struct {
	name string
	// values has the name of the version that has last edited each template.
	values map[string]string
	// topic is the name of the exported topic. A new name replaces it, and Data deletes the old one after Web has been deployed.
	topic string
}

func (v *version) commit() string { return fmt.Sprintf("%x", sha256.Sum256([]byte(v.name)))[:40] }

// valuesIn returns the values that the version gives the witnesses of a stack, by logical ID.
func (v *version) valuesIn(stack string) map[string]string {
	values := map[string]string{}
	for _, r := range witnesses {
		if r.stack == stack {
			values[r.logicalID] = v.values[r.template]
		}
	}
	return values
}

// app is the shape of the app. It has either a Stage for each environment, or stacks without an env.
type app struct{ hasStages bool }

func (a app) stack(e environment, stack string) addrs.StackRef {
	if a.hasStages {
		stack = e.stage + "-" + stack
	}
	return addrs.StackRef{Account: e.account, Region: e.region, Name: stack}
}

// selector returns the name of a stack on the command line.
func (a app) selector(e environment, stack string) string {
	if a.hasStages {
		return e.stage + "/" + stack
	}
	return stack
}

// assembly returns the files of a version's cloud assembly.
func (a app) assembly(v *version) map[string]string {
	if !a.hasStages {
		return a.stage(v, environment{})
	}

	files := map[string]string{}
	var artifacts []string
	for _, e := range environments {
		for name, text := range a.stage(v, e) {
			files[e.stage+"/"+name] = text
		}
		artifacts = append(artifacts,
			fmt.Sprintf(`%q: {"type": "cdk:cloud-assembly", "properties": {"directoryName": %[1]q, "displayName": %[1]q}}`, e.stage))
	}
	files["manifest.json"] = `{"version": "48.0.0", "artifacts": {` + strings.Join(artifacts, ",") + `}}`
	return files
}

// stage returns the manifest and the templates of both stacks. e is zero for stacks without an env.
func (a app) stage(v *version, e environment) map[string]string {
	artifact := func(stack string, dependsOn ...string) testfiles.Stack {
		return testfiles.Stack{
			ID: a.stack(e, stack).Name, DisplayName: a.selector(e, stack), Template: stack + ".json", Account: e.account, Region: e.region, DependsOn: dependsOn,
		}
	}

	return map[string]string{
		"manifest.json": testfiles.Manifest(artifact(data), artifact(web, a.stack(e, data).Name)),
		"Data.json": fmt.Sprintf(`{"Resources": {
			"Topic": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": %[2]q}},
			"DataFirst": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": %[1]q}},
			"DataSecond": {"Type": "AWS::SSM::Parameter", "DependsOn": "DataFirst", "Properties": {"Type": "String", "Value": %[1]q}}},
			"Outputs": {"Topic": {"Value": {"Ref": "Topic"}, "Export": {"Name": "topic"}}}}`, v.values[data], v.topic),
		"Web.json": fmt.Sprintf(`{"Resources": {
			"WebFirst": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": %q, "Description": {"Fn::ImportValue": "topic"}}},
			"Inner": {"Type": "AWS::CloudFormation::Stack", "DependsOn": "WebFirst", "Metadata": {"aws:asset:path": "Inner.json"},
				"Properties": {"TemplateURL": "https://s3.amazonaws.com/assets/%s.json"}}}}`, v.values[web], v.values[inner]),
		"Inner.json": fmt.Sprintf(`{"Resources": {
			"InnerFirst": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": %[1]q}},
			"InnerSecond": {"Type": "AWS::SSM::Parameter", "DependsOn": "InnerFirst", "Properties": {"Type": "String", "Value": %[1]q}}}}`,
			v.values[inner]),
	}
}

// environmentsFile returns the file that says where the environments of a flow are.
func environmentsFile() string {
	var fields []string
	for _, e := range environments {
		fields = append(fields, fmt.Sprintf(`%q: {"account": %q, "region": %q}`, e.name, e.account, e.region))
	}
	return "{" + strings.Join(fields, ", ") + "}"
}

// flow is the shape of a rollout, which deploys development and then production.
type flow struct{ supersedes, asks, bakes, reverts, noRollback, onlyProduction bool }

func (f flow) text() string {
	deploy := func(e environment) string {
		return fmt.Sprintf(`{"type": "deploy", "environment": %q, "options": {"noRollback": %t}}`, e.name, f.noRollback)
	}

	last := deploy(production)
	if f.bakes {
		last += `, {"type": "bake", "environment": "production", "alarms": ["errors"], "seconds": 600, "interval": 300}`
	}
	if f.reverts {
		last = `{"type": "stage", "name": "production", "on_failure": "revert", "steps": [` + last + `]}`
	}

	var steps []string
	if !f.onlyProduction {
		steps = append(steps, deploy(development))
	}
	if f.asks {
		steps = append(steps, `{"type": "approval"}`)
	}
	steps = append(steps, last)
	return fmt.Sprintf(`{"supersede": %t, "steps": [%s]}`, f.supersedes, strings.Join(steps, ", "))
}

func (f flow) String() string {
	var words []string
	for _, feature := range []struct {
		has  bool
		word string
	}{
		{f.supersedes, "supersede"}, {f.asks, "approval"}, {f.bakes, "bake"}, {f.reverts, "revert"}, {f.noRollback, "noRollback"},
		{f.onlyProduction, "only production"},
	} {
		if feature.has {
			words = append(words, feature.word)
		}
	}
	return "[" + strings.Join(words, ", ") + "]"
}
