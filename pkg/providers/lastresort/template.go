package lastresort

import (
	"context"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
)

const (
	// logicalID is the logical ID of the resource in its dedicated CloudFormation stack. It is a constant, so that renaming the resource in
	// the user's app does not affect that stack.
	logicalID = "Resource"
	refOutput = "Reference"
	// separator is the delimiter used to encode a list as a single CloudFormation output string.
	separator = "|;|"
)

type object = map[string]any

type document struct {
	Description string
	Parameters  object `json:",omitempty"`
	Resources   map[string]resource
	Outputs     object `json:",omitempty"`
}

type resource struct {
	Type                string
	DeletionPolicy      string
	UpdateReplacePolicy string
	UpdatePolicy        object `json:",omitempty"`
	Properties          object `json:",omitempty"`
}

// deployed returns the resource's definition from the stack's current template.
func (o *operation) deployed(ctx context.Context) (resource, error) {
	body, err := o.service.Template(ctx, o.Stack)
	if err != nil {
		return resource{}, err
	}
	var doc document
	if format.Unmarshal(body, &doc) != nil || len(doc.Resources) != 1 || doc.Resources[logicalID].Type != o.req.Type {
		return resource{}, failure("OtherResource", "someone else has changed the template of the stack %s: restore it, and try again", cfn.Name(o.Stack))
	}
	return doc.Resources[logicalID], nil
}

// withName returns a copy of properties that also sets the resource's current name, if that name was generated and the user's template sets
// none. It takes the name from the argument known, which has the resource's existing properties. Without the name, the update would replace
// the resource.
func (o *operation) withName(properties, known object) object {
	rule, ok := provider.NameRuleOf(o.req.Type)
	name, named := known[rule.Property].(string)
	if !ok || !named || properties[rule.Property] != nil || o.req.Previous[rule.Property] != nil || properties[rule.Unless] != nil {
		return properties
	}
	out := object{}
	maps.Copy(out, properties)
	out[rule.Property] = name
	return out
}

// keepingIrreversible returns the properties of a rollback with the new values of those that AWS can't revert. To CloudFormation, a
// rollback of Slipway is an ordinary update, so the handler would not spare them.
func (o *operation) keepingIrreversible(ctx context.Context, properties object) object {
	rule := resourcetype.HandlersOf(o.req.Type).Irreversible
	if !o.req.Undoing || rule == nil {
		return properties
	}

	live, _ := Provider{}.Read(ctx, o.req) // The rule accepts nil for a resource that can't be read.
	kept := maps.Clone(properties)
	for _, name := range rule(resourcetype.Edit{Type: o.req.Type, Before: o.req.Previous, After: properties}, live.Properties) {
		kept[name] = o.req.Previous[name]
	}
	return kept
}

// desired returns the change that gives the resource its new properties.
func (o *operation) desired(properties object) (cfn.Change, error) {
	outputs := object{refOutput: object{"Value": object{"Ref": logicalID}}}
	for _, name := range o.outputs() {
		if o.echoesSecret(name) {
			continue
		}
		value := object{"Fn::GetAtt": []any{logicalID, name}}
		if o.isList(name) {
			value = object{"Fn::Join": []any{separator, value}}
		}
		outputs[outputName(name)] = object{"Value": value}
	}
	return o.change(properties, o.req.OwnStack.Properties, outputs)
}

// imported returns the change that imports the existing resource into a CloudFormation stack. Its template has no outputs, because
// CloudFormation allows none in an import.
func (o *operation) imported(properties object) (cfn.Change, error) {
	change, err := o.change(properties, o.req.OwnStack.Previous, nil)
	change.Imports = []cfn.Import{{LogicalID: logicalID, Type: o.req.Type, Identifier: o.req.OwnStack.Identifier}}
	change.New = true
	return change, err
}

func (o *operation) outputs() []string { return ownstack.Outputs(o.req.Schema(), o.req.WantAttributes) }

func (o *operation) isList(attribute string) bool {
	return o.req.Schema().Attributes[attribute].Kind == schema.KindList
}

// echoesSecret reports whether an attribute has the same name as a property that contains a secret.
func (o *operation) echoesSecret(attribute string) bool {
	redacted := jsonvalue.Attribute(o.req.OwnStack.Properties, attribute)
	return redacted != nil && !jsonvalue.Equal(redacted, jsonvalue.Attribute(o.req.Properties, attribute))
}

func outputName(attribute string) string { return "Attribute" + hash(attribute) }

// change builds the CloudFormation template that contains the one resource, and returns it as a cfn.Change. redacted is a copy of
// properties with the secrets masked, as Slipway's state stores them. Any value that differs between properties and redacted is a secret.
func (o *operation) change(properties, redacted, outputs object) (cfn.Change, error) {
	w := writer{secrets: map[string]string{}}
	written, _ := w.value("Properties", properties, redacted).(object)
	doc := document{
		Description: "Slipway manages this stack. Deleting it keeps its resource.",
		Parameters:  object{},
		Outputs:     outputs,
		Resources: map[string]resource{logicalID: {
			Type: o.req.Type, DeletionPolicy: "Retain", UpdateReplacePolicy: "Retain", UpdatePolicy: o.req.UpdatePolicy, Properties: written,
		}},
	}
	for name := range w.secrets {
		doc.Parameters[name] = object{"Type": "String", "NoEcho": true}
	}
	body, err := format.Marshal(doc)
	body = escape(body)
	switch {
	case err != nil:
		return cfn.Change{}, failure("InvalidProperties", "the properties can't be written as JSON")
	case w.function != "":
		return cfn.Change{}, failure("InvalidProperties", "CloudFormation would take the value of %s for an intrinsic function", w.function)
	case len(body) > ownstack.MaxTemplate:
		return cfn.Change{}, failure("InvalidProperties", "the resource's template has %d bytes, and the limit is %d", len(body), ownstack.MaxTemplate)
	}
	return cfn.Change{Stack: o.Stack, Template: body, Parameters: w.secrets}, nil
}

// writer copies resolved properties into a template.
type writer struct {
	// secrets has the values of the NoEcho parameters, by name.
	secrets map[string]string
	// function is the path of an object in the properties that CloudFormation would mistake for an intrinsic function, because it has a key
	// such as "Ref" or "Fn::Join". It is "" if there is no such object.
	function string
}

// value returns v with each secret replaced by a Ref to a NoEcho parameter, which is named after a hash of the secret's path. redacted is a
// copy of v with the secrets masked, so any leaf value that differs between the two is a secret.
func (w *writer) value(path string, v, redacted any) any {
	switch v := v.(type) {
	case object:
		out := make(object, len(v))
		for key, field := range v {
			if key == "Ref" && len(v) == 1 || strings.HasPrefix(key, "Fn::") {
				w.function = path
			}
			inner := redacted
			if fields, ok := redacted.(object); ok {
				inner = fields[key]
			}
			if field != nil { // A template may not contain null.
				out[key] = w.value(path+"/"+texts.EscapePointer(key), field, inner)
			}
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, item := range v {
			inner := redacted
			if items, ok := redacted.([]any); ok && len(items) == len(v) {
				inner = items[i]
			}
			out[i] = w.value(path+"/"+strconv.Itoa(i), item, inner)
		}
		return out
	}
	// If redacted is nil, v is a generated resource name, which is not a secret.
	if redacted == nil || jsonvalue.Equal(v, redacted) {
		return v
	}
	name := "Secret" + hash(path)
	w.secrets[name], _ = jsonvalue.FormatScalar(v)
	return object{"Ref": name}
}

// escape replaces the non-ASCII characters in JSON with escape sequences, because GetTemplate returns them as "?".
func escape(body []byte) []byte {
	out := make([]byte, 0, len(body))
	for _, r := range string(body) {
		if r < utf8.RuneSelf {
			out = utf8.AppendRune(out, r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			out = fmt.Appendf(out, `\u%04x`, unit)
		}
	}
	return out
}
