package migrate

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/internal/aws/cfn"
	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// stampKey is the key in a template's Metadata whose value, the stamp, names the export and the step that the template belongs to.
const stampKey = "SlipwayExport"

// stepOf returns the step number in a template's stamp, or 0 if the export with this run ID has not stamped it.
func stepOf(body []byte, runID string) int {
	var doc struct{ Metadata map[string]any }
	if json.Unmarshal(body, &doc) != nil {
		return 0
	}
	step, _ := strconv.Atoi(strings.TrimPrefix(physical.Text(doc.Metadata[stampKey]), runID+"/"))
	return step
}

// templates builds the templates that a stack goes through during an export.
type templates struct {
	*stackDraft
	// retained and final have the URLs of the retained and of the final templates of the nested stacks, by logical ID.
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

// importTemplate returns the template for an import change set, which may have no other new resources and no outputs. References to
// resources that are not in own are replaced with their values.
func (t templates) importTemplate(own, inner []cfn.Import, stamp string) ([]byte, error) {
	doc := t.retaining(stamp)
	all := cfn.Section(doc, "Resources")
	present := map[string]bool{}
	resources := map[string]any{}
	for _, r := range own {
		present[r.LogicalID] = true
	}
	for i, adopted := range slices.Concat(own, inner) {
		id := adopted.LogicalID
		r := all[id]
		delete(r, "DependsOn")
		if i == 0 {
			// The next update removes this key, so that it is never empty. Only a stack that was updated can be nested.
			childObject(r, "Metadata")[stampKey] = "imported"
		}
		if tags := t.Wanted[id].Record.Properties["Tags"]; t.Nested[id] != nil && tags != nil {
			childObject(r, "Properties")["Tags"] = tags // They must match the tags of the nested stack.
		}
		var err error
		if resources[id], err = t.inlineAbsent(id, r, present); err != nil {
			return nil, err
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
