package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// This file has the app that the random walk tests edit and deploy at random. The app has the stacks A and B, and a stack nested in A. B
// imports values from A. The same stacks are deployed under the same names to two accounts.

const (
	walkNested = "A~N"
	// walkSecret is the prefix of every value of the NoEcho parameter.
	walkSecret = "zqSECRETqz"
)

var (
	walkAccounts = []string{"123456789012", "222222222222"}
	walkStacks   = []string{"A", "B", walkNested}
)

// walkKind describes a CloudFormation resource type for the randomized tests. name is the property that holds the resource's name, such as
// QueueName. value is a property that can be updated in place.
type walkKind struct{ typeName, name, value string }

var (
	walkParameter = walkKind{"AWS::SSM::Parameter", "Name", "Value"}
	walkQueue     = walkKind{"AWS::SQS::Queue", "QueueName", "VisibilityTimeout"}
	walkTopic     = walkKind{"AWS::SNS::Topic", "TopicName", "DisplayName"}
	walkTable     = walkKind{"AWS::DynamoDB::Table", "TableName", "TableClass"}
	walkKinds     = []walkKind{walkParameter, walkParameter, walkParameter, walkQueue, walkTopic, walkTable, walkTable}
)

type walkResource struct {
	walkKind
	id, stack  string
	customName string
	version    int
	// otherShape selects the second of two values for a property that requires replacement: a table's key, or whether a queue is FIFO.
	otherShape     bool
	retain, secret bool
	// source, if set, is another resource whose physical ID this resource uses as a property value. Within one stack, the template uses a
	// Ref. A resource in stack B imports the ID from stack A.
	source *walkResource
}

type walkApp struct {
	resources []*walkResource
	serial    int
	password  int
}

type jsonObject = map[string]any

func (a *walkApp) next() int {
	a.serial++
	return a.serial
}

// reads returns the resource that r refers to. It returns nil if that resource was removed, or can't be referenced from r's stack.
func (a *walkApp) reads(r *walkResource) *walkResource {
	if s := r.source; slices.Contains(a.resources, s) && (s.stack == r.stack || s.stack == "A" && r.stack == "B") {
		return s
	}
	return nil
}

// literal returns the constant property value that a resource uses if it refers neither to another resource nor to the secret parameter.
func (r *walkResource) literal() any {
	switch r.walkKind {
	case walkQueue:
		return r.version
	case walkTable:
		return []string{"STANDARD", "STANDARD_INFREQUENT_ACCESS"}[r.version%2]
	}
	return fmt.Sprint("v", r.version)
}

func (a *walkApp) render(r *walkResource, outputs jsonObject) jsonObject {
	properties := jsonObject{r.value: r.literal()}
	// Wrap references in Fn::Base64. If the simulated AWS saw the plain physical ID, it would treat the referenced resource as being in
	// use.
	switch source := a.reads(r); {
	case r.secret:
		properties[r.value] = jsonObject{"Ref": "Password"}
	case source != nil && source.stack == r.stack:
		properties[r.value] = jsonObject{"Fn::Base64": jsonObject{"Ref": source.id}}
	case source != nil:
		// The export is named after the logical ID, as in the CDK, so renaming the source also renames the export.
		outputs[source.id] = jsonObject{"Value": jsonObject{"Ref": source.id}, "Export": jsonObject{"Name": "A-" + source.id}}
		properties[r.value] = jsonObject{"Fn::Base64": jsonObject{"Fn::ImportValue": "A-" + source.id}}
	}
	if r.customName != "" {
		properties[r.name] = r.customName
	}
	switch r.walkKind {
	case walkParameter:
		properties["Type"] = "String"
	case walkQueue:
		if r.otherShape {
			properties["FifoQueue"] = true
		}
	case walkTable:
		key := fmt.Sprint("key", r.otherShape)
		maps.Copy(properties, jsonObject{
			"BillingMode": "PAY_PER_REQUEST", "KeySchema": []any{jsonObject{"AttributeName": key, "KeyType": "HASH"}},
			"AttributeDefinitions": []any{jsonObject{"AttributeName": key, "AttributeType": "S"}},
		})
	}
	out := jsonObject{"Type": r.typeName, "Properties": properties}
	if r.retain {
		out["DeletionPolicy"], out["UpdateReplacePolicy"] = "Retain", "Retain"
	}
	return out
}

// write writes the assembly and the parameters file to dir. If failing names a stack, that stack gets an extra resource whose creation
// fails after all the other resources are done.
func (a *walkApp) write(dir, failing string) error {
	resources, outputs := map[string]jsonObject{"A": {}, "B": {}, walkNested: {}}, jsonObject{}
	for _, r := range a.resources {
		resources[r.stack][r.id] = a.render(r, outputs)
	}
	if len(resources[walkNested]) > 0 || failing == walkNested {
		resources["A"]["N"] = jsonObject{
			"Type": "AWS::CloudFormation::Stack", "Metadata": jsonObject{"aws:asset:path": walkNested + ".json"},
			"Properties": jsonObject{"TemplateURL": "https://s3.amazonaws.com/b/n.json", "Parameters": jsonObject{"Password": jsonObject{"Ref": "Password"}}},
		}
	}
	files := map[string]any{"password.json": jsonObject{"Password": fmt.Sprint(walkSecret, a.password)}}
	for _, stack := range walkStacks {
		resources[stack]["Pin"] = jsonObject{"Type": walkTopic.typeName, "Properties": jsonObject{"DisplayName": stack}}
		if stack == failing {
			resources[stack][walkFailing] = jsonObject{"Type": walkTopic.typeName, "DependsOn": slices.Sorted(maps.Keys(resources[stack]))}
		}
		template := jsonObject{"Resources": resources[stack], "Parameters": jsonObject{"Password": jsonObject{"Type": "String", "NoEcho": true}}}
		if stack == "A" && len(outputs) > 0 {
			template["Outputs"] = outputs
		}
		files[stack+".json"] = template
	}
	var stacks []testfiles.Stack
	for _, name := range []string{"A", "B"} {
		for _, account := range slices.Sorted(slices.Values(walkAccounts)) {
			stack := testfiles.Stack{ID: name + account, Name: name, Template: name + ".json", Account: account, Region: "us-east-1"}
			if name == "B" && len(outputs) > 0 {
				stack.DependsOn = []string{"A" + account}
			}
			stacks = append(stacks, stack)
		}
	}
	files["manifest.json"] = json.RawMessage(testfiles.Manifest(stacks...))
	for name, content := range files {
		body, err := json.Marshal(content)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), body, 0o600)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
