// Package losslaw has the cases of one law: each removal, rename and replacement of a stateful resource either keeps its data, or is refused
// before the first change unless somebody consents. The tests of the engine and of the control plane deploy these cases.
package losslaw

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

type object = map[string]any

// exemptTypes are the stateful types that may go without consent. Logs are an exception, a parameter that nobody has
// overwritten has only the template's value, each resource of a nested stack counts for itself, and a cluster has its instances' data.
// A distribution has no data.
var exemptTypes = []string{"AWS::Logs::LogGroup", "AWS::Logs::LogStream", "AWS::SSM::Parameter", "AWS::CloudFormation::Stack", "AWS::DocDB::DBInstance",
	"AWS::CloudFront::Distribution"}

// deletedOnlyIfEmpty are the types whose delete is known to fail while they have contents.
var deletedOnlyIfEmpty = []string{"AWS::S3::Bucket", "AWS::ECR::Repository"}

// Types returns the sample of the stateful types for which the law holds.
func Types(t *testing.T) []*schema.Type {
	t.Helper()
	var types []*schema.Type
	for _, name := range schema.Names() {
		if typ, _ := schema.Lookup(name); typ.Stateful && !slices.Contains(exemptTypes, name) {
			types = append(types, typ)
		}
	}
	if len(types) < 30 {
		t.Fatalf("only %d types are stateful", len(types))
	}
	return sample.Of(t, types)
}

// Edit is a change of a case's template. The zero value changes nothing.
type Edit string

// These are the edits that the law covers.
const (
	Removal     Edit = "removal"
	Rename      Edit = "rename"
	Replacement Edit = "replacement"
)

// Case is one stateful resource, and a topic that refers to it.
type Case struct {
	Type *schema.Type
	// Policy is the DeletionPolicy and the UpdateReplacePolicy.
	Policy string
	// Nested is true if the resources belong into a nested stack.
	Nested bool
}

// Cases returns a case for each policy. One of them is nested, and the type's index decides which.
func Cases(index int, typ *schema.Type) []Case {
	return []Case{{typ, "Delete", index%2 == 0}, {typ, "Retain", index%2 == 1}}
}

// Edits returns the edits that are possible for the type. The removal is the last one, because it is the only one that may pass.
func (c Case) Edits() []Edit {
	if len(c.createOnlyTexts()) == 0 {
		return []Edit{Rename, Removal}
	}
	return []Edit{Rename, Replacement, Removal}
}

// Resources returns the resources of the template after an edit. A new resource has other texts, so that its custom name does not collide
// with the old one.
func (c Case) Resources(e Edit) map[string]any {
	all := object{"Stays": object{"Type": "AWS::SNS::Topic", "Properties": object{}}}
	if e == Removal {
		return all
	}

	properties := requiredOf(c.Type, &c.Type.Definition)
	for name, value := range properties {
		if value == "old" && e != "" {
			properties[name] = "new"
		}
	}
	if e == Replacement {
		for _, name := range c.createOnlyTexts() {
			properties[name] = "new"
		}
	}

	id := "Store"
	if e == Rename {
		id = "Renamed"
	}
	all[id] = object{"Type": c.Type.Name, "Properties": properties, "DeletionPolicy": c.Policy, "UpdateReplacePolicy": c.Policy}
	all["Reader"] = object{"Type": "AWS::SNS::Topic", "Properties": object{"DisplayName": object{"Ref": id}}}
	return all
}

func (c Case) createOnlyTexts() []string {
	return slices.DeleteFunc(slices.Clone(c.Type.CreateOnly), func(name string) bool {
		p := c.Type.Properties[name]
		return p == nil || p.Kind != schema.KindString
	})
}

// MayPass reports whether an edit loses nothing that the app still uses: the resource leaves with its reader, and its data stays in AWS.
func (c Case) MayPass(e Edit) bool {
	return e == Removal && (c.Policy == "Retain" || slices.Contains(deletedOnlyIfEmpty, c.Type.Name))
}

// NeedsForce reports whether an edit is a replacement that deletes data. No value of --allow-change covers that.
func (c Case) NeedsForce(e Edit) bool {
	return e == Replacement && (c.Policy == "Delete" || c.Type.DeleteBeforeCreate)
}

// requiredOf returns values for the required properties of an object. The law's deploys leave their validation to AWS.
func requiredOf(t *schema.Type, d *schema.Definition) object {
	properties := object{}
	for _, name := range d.Required {
		properties[name] = anyValueOf(t, d.Properties[name])
	}
	return properties
}

func anyValueOf(t *schema.Type, p *schema.Property) any {
	switch p.Kind {
	case schema.KindInteger, schema.KindNumber:
		return 1
	case schema.KindBoolean:
		return true
	case schema.KindJSON, schema.KindMap:
		return object{}
	case schema.KindList:
		return []any{anyValueOf(t, p.Elem)}
	case schema.KindObject:
		return requiredOf(t, t.Definitions[p.Ref])
	case schema.KindUnion:
		return anyValueOf(t, p.Alternatives[0])
	}
	return "old"
}
