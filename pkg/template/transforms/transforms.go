// Package transforms lets the sandbox deploy the transforms that the CDK's own constructs write, which are those of secret rotation.
// On AWS, CloudFormation runs them like any macro. They create a rotation function from a template that only AWS has.
//
//   - The SAM transform turns an application of the Serverless Application Repository into a nested stack. So does this package, but
//     the nested stack has only a placeholder, and its outputs are made up.
//   - The transform of Secrets Manager turns a schedule's HostedRotationLambda into such a stack. Here the schedule keeps that property.
package transforms

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/template"
)

const (
	serverless      = "AWS::Serverless-2016-10-31"
	applicationType = "AWS::Serverless::Application"
	scheduleType    = "AWS::SecretsManager::RotationSchedule"

	// placeholderURL begins the TemplateURL of a placeholder. Its query lists the parameters and the outputs. No request is sent to it.
	placeholderURL = "https://sandbox.invalid/application?"
)

// secretsManager has the versions of the transform that HostedRotation has written.
var secretsManager = []string{"AWS::SecretsManager-2020-07-23", "AWS::SecretsManager-2024-09-16"}

// Unavailable returns the uses of macros that Simulate does not replace. t is nil if the template can't be parsed before they have run.
func Unavailable(t *template.Template, uses []template.MacroUse) []template.MacroUse {
	if t == nil {
		return uses
	}
	return slices.DeleteFunc(slices.Clone(uses), func(u template.MacroUse) bool {
		simulated := slices.Contains(secretsManager, u.Name) || (u.Name == serverless && needsSAMOnlyForApplications(t))
		return u.Path == "Transform" && simulated
	})
}

func needsSAMOnlyForApplications(t *template.Template) bool {
	for _, r := range t.Resources {
		if strings.HasPrefix(r.Type, "AWS::Serverless::") && (r.Type != applicationType || location(r.Properties)["ApplicationId"] == nil) {
			return false
		}
	}
	resources, _ := t.Document["Resources"].(map[string]any)
	for key, loop := range resources {
		if strings.HasPrefix(key, template.LoopPrefix) && jsonvalue.Contains(loop, "AWS::Serverless::") {
			return false
		}
	}
	return t.Document["Globals"] == nil
}

func location(properties map[string]any) map[string]any {
	l, _ := properties["Location"].(map[string]any)
	return l
}

// Simulate returns a template without its transforms, and the logical IDs of the resources that have lost their functions. It changes t,
// which must have no unavailable macro.
func Simulate(t *template.Template) (*template.Template, []string, error) {
	var affected []string
	var outputs map[string][]string
	resources, _ := t.Document["Resources"].(map[string]any)
	for _, id := range t.Order {
		switch r := t.Resources[id]; {
		case r.Type == scheduleType && r.Properties["HostedRotationLambda"] != nil:
			affected = append(affected, id)
		case r.Type == applicationType && slices.Contains(t.Transform, serverless):
			if outputs == nil {
				outputs = outputsRead(t)
			}
			affected = append(affected, id)
			declared, _ := resources[id].(map[string]any)
			declared["Type"] = "AWS::CloudFormation::Stack"
			declared["Properties"] = stackProperties(r.Properties, outputs[id])
		}
	}
	delete(t.Document, "Transform")
	if t.HasLanguageExtensions() {
		t.Document["Transform"] = template.LanguageExtensions
	}
	body, err := t.Encode()
	if err != nil {
		return nil, nil, fmt.Errorf("writing out the template without its transforms: %w", err)
	}
	plain, err := template.Parse(body)
	return plain, affected, err
}

// outputsRead returns the names of the outputs that a template reads, by logical ID.
func outputsRead(t *template.Template) map[string][]string {
	read := map[string][]string{}
	for _, section := range []string{"Resources", "Outputs"} {
		template.WalkReferences(t.Document[section], section, func(r template.Reference) {
			if name, ok := strings.CutPrefix(r.Attribute, "Outputs."); ok {
				read[r.Target] = append(read[r.Target], name)
			}
		})
	}
	return read
}

// stackProperties converts the properties of an application to those of its nested stack.
func stackProperties(application map[string]any, outputs []string) map[string]any {
	parameters, _ := application["Parameters"].(map[string]any)
	query := url.Values{"parameter": slices.Sorted(maps.Keys(parameters)), "output": collections.SortUnique(outputs)}
	// As on AWS, another application or version is another URL, and so updates the stack.
	parts := []any{placeholderURL + query.Encode(), location(application)["ApplicationId"]}
	if version := location(application)["SemanticVersion"]; version != nil {
		parts = append(parts, version)
	}
	properties := collections.Omit(application, "Location", "Tags")
	properties["TemplateURL"] = map[string]any{"Fn::Join": []any{"#", parts}}
	if tags, _ := application["Tags"].(map[string]any); len(tags) > 0 {
		properties["Tags"] = collections.Map(slices.Sorted(maps.Keys(tags)), func(key string) any {
			return map[string]any{"Key": key, "Value": tags[key]}
		})
	}
	return properties
}

// Placeholder returns the template at a TemplateURL that Simulate has written. It returns nil for any other URL.
func Placeholder(templateURL string) ([]byte, error) {
	rest, ours := strings.CutPrefix(templateURL, placeholderURL)
	if !ours {
		return nil, nil
	}
	rest, _, _ = strings.Cut(rest, "#")
	query, err := url.ParseQuery(rest)
	if err != nil {
		return nil, nil // Simulate has not written this URL.
	}
	parameters := map[string]any{}
	for _, name := range query["parameter"] {
		parameters[name] = map[string]any{"Type": "String"}
	}
	outputs := map[string]any{}
	for _, name := range query["output"] {
		value := madeup.From(name)
		if name == "RotationLambdaARN" { // The CDK takes this ARN apart.
			value = "arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:" + value
		}
		outputs[name] = map[string]any{"Value": map[string]any{"Fn::Sub": value}}
	}
	return json.Marshal(map[string]any{
		"Parameters": parameters, "Outputs": outputs,
		"Resources": map[string]any{"Placeholder": map[string]any{"Type": "AWS::CDK::Metadata"}}, // This type needs no permission.
	})
}
