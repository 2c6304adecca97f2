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

// stampKey is where the Metadata of a template says which step of which export it is.
const stampKey = "SlipwayExport"

// stepOf reads the stamp of a run's export, 0 for none.
func stepOf(body []byte, runID string) int {
	var doc struct{ Metadata map[string]any }
	if json.Unmarshal(body, &doc) != nil {
		return 0
	}
	step, _ := strconv.Atoi(strings.TrimPrefix(physical.Text(doc.Metadata[stampKey]), runID+"/"))
	return step
}

// templates are those that a stack has on its way into CloudFormation.
type templates struct {
	*Draft
	// retained and final are the addresses of the whole and of the own templates of its nested stacks.
	retained, final map[string]string
}

// document is a copy of the template with other addresses of nested stacks.
func (t templates) document(addresses map[string]string) map[string]any {
	doc := format.Clone(t.Template.Document)
	for name, p := range cfn.Section(doc, "Parameters") {
		if t.Template.Parameters[name].NoEcho {
			p["NoEcho"] = true
		}
	}
	resources := cfn.Section(doc, "Resources")
	for id, address := range addresses {
		member(resources[id], "Properties")["TemplateURL"] = address
	}
	return doc
}

// member is an object in another one, which gets it where it has none.
func member(in map[string]any, name string) map[string]any {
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

// own is the app's template.
func (t templates) own() ([]byte, error) { return encoded(t.document(t.final)) }

// whole is the template of a stack that can be deleted without loss.
func (t templates) whole(stamp string) ([]byte, error) { return encoded(t.retaining(stamp)) }

func (t templates) retaining(stamp string) map[string]any {
	doc := t.document(t.retained)
	member(doc, "Metadata")[stampKey] = stamp
	for id, r := range cfn.Section(doc, "Resources") {
		r["DeletionPolicy"], r["UpdateReplacePolicy"] = "Retain", "Retain"
		if r["Type"] == resourcetype.IAMPolicy {
			// CloudFormation creates no policy whose name a role has. With a stand-in the role never lacks its permissions.
			r["DeletionPolicy"], member(r, "Properties")["PolicyName"] = "Delete", "slipway-export-"+runstore.Digest(t.Name, id)[:16]
		}
	}
	return doc
}

// importing is the template of an import, which may have no other resources and no outputs. What the resources read of any but
// the stack's own imports is written out.
func (t templates) importing(own, inner []cfn.Import, stamp string) ([]byte, error) {
	doc := t.retaining(stamp)
	all, present, resources := cfn.Section(doc, "Resources"), map[string]bool{}, map[string]any{}
	for _, r := range own {
		present[r.LogicalID] = true
	}
	for i, adopted := range slices.Concat(own, inner) {
		id := adopted.LogicalID
		r := all[id]
		delete(r, "DependsOn")
		if i == 0 {
			// The next update takes it away, and so has something to do: only an updated stack can be nested.
			member(r, "Metadata")[stampKey] = "imported"
		}
		if tags := t.Wanted[id].Record.Properties["Tags"]; t.Nested[id] != nil && tags != nil {
			member(r, "Properties")["Tags"] = tags // they must be those of the stack
		}
		var err error
		if resources[id], err = t.writtenOut(id, r, present); err != nil {
			return nil, err
		}
	}
	doc["Resources"] = resources
	delete(doc, "Outputs")
	return encoded(doc)
}

// writtenOut replaces the functions in a value that read a resource which is not present.
func (t templates) writtenOut(id string, v any, present map[string]bool) (_ any, err error) {
	if _, _, function := template.Intrinsic(v); function {
		return t.valueOf(id, v, present)
	}
	switch v := v.(type) {
	case map[string]any:
		for _, key := range template.Keys(v) {
			if v[key], err = t.writtenOut(id, v[key], present); err != nil {
				return nil, err
			}
		}
	case []any:
		for i := range v {
			if v[i], err = t.writtenOut(id, v[i], present); err != nil {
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
		return nil, t.Refusal(id, "the value that it derives from "+absent+" is secret or not known, and the template of the import would have to contain it",
			"Use a dynamic reference for the secret, and deploy that first.")
	}
	if _, none := value.(intrinsic.NoValue); none {
		return map[string]any{"Ref": "AWS::NoValue"}, nil
	}
	return value, nil
}
