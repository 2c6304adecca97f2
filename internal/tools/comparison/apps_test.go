//go:build outsidedata

package comparison

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// stack is a stack of a small app.
type stack struct {
	name string
	// template is YAML. Its top-level keys are logical IDs, apart from the sections Parameters, Conditions and Outputs. A resource with the
	// key Nested is a nested stack with that template.
	template  string
	after     []string
	protected bool
	// asset is the content of a file asset, which is published with the key CONTENT.txt.
	asset string
}

// write writes a cloud assembly, and returns its directory.
func (s *session) write(stacks ...stack) string {
	dir := s.newFolder()
	if err := os.Mkdir(dir, 0o700); err != nil {
		s.t.Fatal(err)
	}
	var listed []testfiles.Stack
	for _, st := range stacks {
		var short object
		if err := yaml.Unmarshal([]byte(st.template), &short); err != nil {
			s.t.Fatalf("the template of %s: %v\n%s", st.name, err, st.template)
		}
		file := st.name + ".template.json"
		s.writeJSON(filepath.Join(dir, file), s.expand(dir, short))
		entry := testfiles.Stack{ID: st.name, Template: file, DependsOn: st.after, Protected: st.protected}
		if st.asset != "" {
			s.writeAsset(dir, st.asset)
			entry.Assets = st.asset + ".assets.json"
		}
		listed = append(listed, entry)
	}
	slices.SortFunc(listed, func(a, b testfiles.Stack) int { return strings.Compare(a.ID, b.ID) })
	testfiles.Write(s.t, dir, "manifest.json", testfiles.Manifest(listed...))
	return dir
}

func (s *session) writeAsset(dir, content string) {
	file := content + ".txt"
	testfiles.Write(s.t, dir, file, content)
	s.writeJSON(filepath.Join(dir, content+".assets.json"), object{"version": "36.0.0", "files": object{content: object{
		"source":       object{"path": file, "packaging": "file"},
		"destinations": object{"here": object{"bucketName": "cdk-hnb659fds-assets-123456789012-us-east-1", "objectKey": file}},
	}}})
}

// expand returns the template for the short form in stack.template, and writes the templates of its nested stacks.
func (s *session) expand(dir string, short object) object {
	resources := object{}
	template := object{"Resources": resources}
	for key, value := range short {
		fields, _ := value.(object)
		switch inner, nested := fields["Nested"].(object); {
		case key == "Parameters" || key == "Conditions" || key == "Outputs":
			template[key] = value
		case nested:
			name := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, inner)))
			s.writeJSON(filepath.Join(dir, name+".nested.template.json"), s.expand(dir, inner))
			properties := object{"TemplateURL": "https://s3.us-east-1.amazonaws.com/assets/" + name + ".json"}
			given, _ := fields["Properties"].(object)
			maps.Copy(properties, given)
			resources[key] = object{
				"Type": "AWS::CloudFormation::Stack", "Properties": properties,
				"Metadata": object{"aws:asset:path": name + ".nested.template.json", "aws:asset:property": "TemplateURL"},
			}
		default:
			resources[key] = value
		}
	}
	return template
}

// useStacks writes a cloud assembly, and chooses it for the next commands.
func (s *session) useStacks(stacks ...stack) { s.use(s.write(stacks...)) }

// The following functions return one entry of a stack.template. Their arguments are YAML in flow style.

func resource(id, typeName, properties string, attributes ...string) string {
	return fmt.Sprintf("%s: {%s}\n", id, strings.Join(append([]string{"Type: " + typeName, "Properties: {" + properties + "}"}, attributes...), ", "))
}

func nested(id, template, properties string) string {
	return fmt.Sprintf("%s:\n  Properties: {%s}\n  Nested:\n    %s\n", id, properties, strings.ReplaceAll(template, "\n", "\n    "))
}

func parameter(id, value string, attributes ...string) string {
	return resource(id, "AWS::SSM::Parameter", "Type: String, Value: "+value, attributes...)
}

func queue(id, properties string, attributes ...string) string {
	return resource(id, "AWS::SQS::Queue", properties, attributes...)
}

func topic(id, name string) string { return resource(id, "AWS::SNS::Topic", "TopicName: "+name) }

func table(id, key, properties string, attributes ...string) string {
	keys := fmt.Sprintf("KeySchema: [{AttributeName: %s, KeyType: HASH}], AttributeDefinitions: [{AttributeName: %[1]s, AttributeType: S}]", key)
	return resource(id, "AWS::DynamoDB::Table", "BillingMode: PAY_PER_REQUEST, "+keys+", "+properties, attributes...)
}

func role(id, properties string) string {
	const trust = "{Statement: [{Effect: Allow, Action: 'sts:AssumeRole', Principal: {Service: lambda.amazonaws.com}}]}"
	return resource(id, "AWS::IAM::Role", "AssumeRolePolicyDocument: "+trust+", "+properties)
}

func policy(id, role, action string) string {
	document := "{Statement: [{Effect: Allow, Action: '" + action + "', Resource: '*'}]}"
	return resource(id, "AWS::IAM::Policy", "PolicyName: access, Roles: ["+role+"], PolicyDocument: "+document)
}

// function needs the resource Role.
func function(id, properties string) string {
	return resource(id, "AWS::Lambda::Function", "Role: {Fn::GetAtt: [Role, Arn]}, Runtime: nodejs22.x, Handler: index.h, Code: {ZipFile: x}, "+properties)
}

func custom(id, typeName, handler, properties string) string {
	return resource(id, typeName, "ServiceToken: {Fn::GetAtt: ["+handler+", Arn]}, "+properties)
}

func export(name, value string) string {
	return "Outputs: {Out: {Value: " + value + ", Export: {Name: " + name + "}}}\n"
}
