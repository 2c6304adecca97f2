package migration

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// stampKey is the key in a template's Metadata whose value, the stamp, names the export and the step that the template belongs to.
const stampKey = "SlipwayExport"

// position says how far an export has come. A step that imports in batches keeps its one number, so that an export can continue from the
// stamp of a release that had no batches. The zero value is before the first step.
type position struct {
	// step counts from 1. left is the number of the step's batches that follow.
	step, left int
}

// stamp returns the position as it is written into a template: "RUN/3", or "RUN/3-1" if one batch of the third step is left.
func (at position) stamp(runID string) string {
	stamp := runID + "/" + strconv.Itoa(at.step)
	if at.left > 0 {
		stamp += "-" + strconv.Itoa(at.left)
	}
	return stamp
}

func (at position) before(other position) bool {
	return cmp.Or(cmp.Compare(at.step, other.step), cmp.Compare(other.left, at.left)) < 0
}

// positionOf returns the position in a template's stamp, or the zero value if the export with this run ID has not stamped it.
func positionOf(body []byte, runID string) (at position) {
	var doc struct{ Metadata map[string]any }
	if json.Unmarshal(body, &doc) != nil {
		return at
	}
	numbers, ours := strings.CutPrefix(physical.Text(doc.Metadata[stampKey]), runID+"/")
	if !ours {
		return at
	}
	step, left, _ := strings.Cut(numbers, "-")
	at.step, _ = strconv.Atoi(step)
	at.left, _ = strconv.Atoi(left)
	return at
}

// templates builds the templates that a stack goes through during an export.
type templates struct {
	*draft.Stack
	// retained and final have the URLs of the retained and of the final templates of the nested stacks, by logical ID. final lacks
	// those that keep the app's URL.
	retained, final map[string]string
}

// document returns a copy of the template with the given URLs for its nested stacks.
func (t templates) document(addresses map[string]string) map[string]any {
	doc := format.Clone(t.Template.Document)
	for name, p := range cfn.Section(doc, "Parameters") {
		if t.Template.Parameters[name].NoEcho {
			p["NoEcho"] = true
		}
	}
	resources := cfn.Section(doc, "Resources")
	for id, address := range addresses {
		childObject(resources[id], "Properties")["TemplateURL"] = address
	}
	return doc
}

// childObject returns the object under a key, and creates it if it is missing.
func childObject(in map[string]any, name string) map[string]any {
	object, ok := in[name].(map[string]any)
	if !ok {
		object = map[string]any{}
		in[name] = object
	}
	return object
}

func encoded(doc map[string]any) ([]byte, error) {
	text, err := template.EncodeValue(doc)
	return []byte(text), err
}

// finalTemplate returns the app's own template.
func (t templates) finalTemplate() ([]byte, error) { return encoded(t.document(t.final)) }

// retainedTemplate returns the complete template with Retain policies, so that deleting the stack loses nothing.
func (t templates) retainedTemplate(stamp string) ([]byte, error) { return encoded(t.retaining(stamp)) }

func (t templates) retaining(stamp string) map[string]any {
	doc := t.document(t.retained)
	childObject(doc, "Metadata")[stampKey] = stamp
	for id, r := range cfn.Section(doc, "Resources") {
		r["DeletionPolicy"], r["UpdateReplacePolicy"] = "Retain", "Retain"
		if typeName, _ := r["Type"].(string); resourcetype.Of(typeName).CopiedOnExport {
			// CloudFormation can't create a policy whose name the role already has. With a temporary copy, the role never lacks its
			// permissions.
			r["DeletionPolicy"], childObject(r, "Properties")["PolicyName"] = "Delete", "slipway-export-"+runstore.Digest(t.Name, id)[:16]
		}
	}
	return doc
}

// importTemplate returns the template for the import of the last of the given batches, which may have no other new resources and no
// outputs. References to nested stacks, and to resources that are not imported by then, are replaced with their values. An import can't
// change a resource, so each one keeps the definition that it had in its own batch.
func (t templates) importTemplate(batches [][]cfn.Import, stamp string) ([]byte, error) {
	doc := t.retaining(stamp)
	all := cfn.Section(doc, "Resources")
	// The next update removes this key, so that it is never empty. Only a stack that was updated can be nested.
	childObject(all[batches[0][0].LogicalID], "Metadata")[stampKey] = "imported"
	present := map[string]bool{}
	resources := map[string]any{}
	for _, batch := range batches {
		for _, adopted := range batch {
			present[adopted.LogicalID] = t.Nested[adopted.LogicalID] == nil
		}
		for _, adopted := range batch {
			id := adopted.LogicalID
			r := all[id]
			delete(r, "DependsOn")
			if tags := t.Wanted[id].Record.Properties["Tags"]; t.Nested[id] != nil && tags != nil {
				childObject(r, "Properties")["Tags"] = tags // They must match the tags of the nested stack.
			}
			var err error
			if resources[id], err = t.inlineAbsent(id, r, present); err != nil {
				return nil, err
			}
		}
	}
	doc["Resources"] = resources
	delete(doc, "Outputs")
	return encoded(doc)
}

// inlineAbsent replaces each intrinsic function in v that refers to a resource that is not present with the function's value.
func (t templates) inlineAbsent(id string, v any, present map[string]bool) (_ any, err error) {
	if _, _, function := template.Intrinsic(v); function {
		return t.valueOf(id, v, present)
	}
	switch v := v.(type) {
	case map[string]any:
		for _, key := range template.Keys(v) {
			if v[key], err = t.inlineAbsent(id, v[key], present); err != nil {
				return nil, err
			}
		}
	case []any:
		for i := range v {
			if v[i], err = t.inlineAbsent(id, v[i], present); err != nil {
				return nil, err
			}
		}
	}
	return v, nil
}

func (t templates) valueOf(id string, function any, present map[string]bool) (any, error) {
	absent := ""
	template.WalkReferences(function, "", func(ref template.Reference) {
		if t.Template.Resources[ref.Target] != nil && !present[ref.Target] {
			absent = ref.Target
		}
	})
	if absent == "" {
		return function, nil
	}
	value, marks, err := t.Resolver.ResolveMarked(function, "Properties")
	if err != nil || len(marks)+len(intrinsic.HasUnknown(value)) > 0 {
		return nil, t.Refusal("secret_missing", id,
			"the value that it derives from "+absent+" is secret or not known, and the template of the import would have to contain it",
			"Use a dynamic reference for the secret, and deploy that first.")
	}
	if _, none := value.(intrinsic.NoValue); none {
		return map[string]any{"Ref": "AWS::NoValue"}, nil
	}
	return value, nil
}
