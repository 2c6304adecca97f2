package intrinsic

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

// ref evaluates Ref: a pseudo parameter, a parameter or a resource
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-ref.html).
func (e *evaluation) ref(arg any, path string) any {
	if m, ok := arg.(map[string]any); ok {
		arg = e.value(m, path) // AWS::LanguageExtensions allows a computed name
		if b, stop := blocked(arg); stop {
			return b
		}
	}
	name, ok := arg.(string)
	if !ok {
		return e.fail(path, "Ref takes a name", "found "+kindOf(arg))
	}
	return e.named(name, path)
}

func (e *evaluation) named(name, path string) any {
	if template.IsPseudo(name) {
		v, ok := e.scope.Pseudo.Value(name)
		if !ok {
			return e.fail(path, "unknown pseudo parameter "+name, e.suggest(name, template.PseudoParameters()))
		}
		return v
	}
	e.marking.reads(name)
	if v, ok := e.scope.Parameters[name]; ok {
		if e.document {
			return numbersAsText(v)
		}
		return v
	}
	if t := e.scope.Template; t != nil && t.IsParameter(name) {
		return e.failWith("parameter_missing", path, "the parameter "+name+" has no value", "")
	}
	if e.place != inProperties {
		return e.fail(path, "unknown parameter "+name, e.refersOutside(name))
	}
	r, problem := e.resource(name, path, name)
	if r.Pending && r.KnownRef != "" {
		return r.KnownRef
	}
	if problem != nil {
		return problem
	}
	v, err := refValue(e.scope, r)
	if err != "" {
		return e.failf(path, "the reference to "+name+" has no value", "%s (%s)", err, r.Type)
	}
	return v
}

func (e *evaluation) refersOutside(name string) string {
	if t := e.scope.Template; t != nil {
		if t.Resources[name] != nil {
			return "it is a resource, and this is evaluated before any resource exists"
		}
		return e.suggest(name, append(slices.Sorted(maps.Keys(t.Parameters)), template.PseudoParameters()...))
	}
	return ""
}

// resource looks up the resource that a Ref or Fn::GetAtt refers to. If the resource is not available, the reference evaluates to the
// result "problem". For a resource that is yet to be created or replaced, that is an Unknown that depends on waitsFor. For an invalid
// reference, it is failed{}.
func (e *evaluation) resource(name, path, waitsFor string) (r Resource, problem any) {
	r, recorded := e.scope.Resources[name]
	t := e.scope.Template
	if t != nil {
		declared := t.Resources[name]
		if declared == nil && !recorded {
			names := append(slices.Sorted(maps.Keys(t.Resources)), slices.Sorted(maps.Keys(t.Parameters))...)
			return r, e.fail(path, "nothing is called "+name, e.suggest(name, names))
		}
		if declared != nil && !t.Live(name, e.scope.Conditions) {
			return r, e.fail(path, "the resource "+name+" is not created", "its condition "+declared.Condition+" is false")
		}
	} else if !recorded {
		return r, e.fail(path, "nothing is called "+name, e.suggest(name, slices.Sorted(maps.Keys(e.scope.Resources))))
	}
	if !recorded || r.Pending {
		return r, unknown([]string{waitsFor})
	}
	if r.Type == "" && t != nil && t.Resources[name] != nil {
		r.Type = t.Resources[name].Type
	}
	return r, nil
}

// getAtt evaluates Fn::GetAtt
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-getatt.html).
func (e *evaluation) getAtt(arg any, path string) any {
	if list, ok := arg.([]any); ok && len(list) == 2 {
		name := e.value(list[0], item(path, 0)) // AWS::LanguageExtensions allows computed names
		attribute := e.value(list[1], item(path, 1))
		if b, stop := blocked(name, attribute); stop {
			return b
		}
		arg = []any{name, attribute}
	}
	name, attribute, ok := template.GetAttTarget(arg)
	attr, isText := attribute.(string)
	if !ok || !isText {
		return e.fail(path, "Fn::GetAtt takes a logical ID and an attribute name", "found "+kindOf(arg))
	}
	return e.attribute(name, attr, path)
}

func (e *evaluation) attribute(name, attr, path string) any {
	e.marking.reads(name + "." + attr)
	if t := e.scope.Template; t != nil && t.IsParameter(name) && t.Resources[name] == nil {
		return e.fail(path, name+" is a parameter and has no attributes", "use Ref")
	}
	r, problem := e.resource(name, path, name+"."+attr)
	if _, waits := problem.(Unknown); waits && e.scope.Stated {
		return e.predictAttribute(name, attr, problem)
	}
	if problem != nil {
		return problem
	}
	if attr == "Ipv6CidrBlocks" {
		if blocks, ok := e.ipv6Blocks(name, r); ok {
			return blocks
		}
	}
	v, ok := Attribute(e.scope, r, attr)
	if !ok && e.scope.Pseudo.Simulated && resourcetype.IsCustom(r.Type) {
		// The sandbox's handler returns only the attributes that the template has read so far. This is the value that it would return.
		return madeup.From(r.PhysicalID, attr)
	}
	if !ok {
		return e.failOnAttribute(name, r, attr, path)
	}
	return v
}

// failOnAttribute reports that a resource lacks an attribute.
func (e *evaluation) failOnAttribute(name string, r Resource, attr, path string) any {
	detail := "it is not recorded and can't be derived"
	next := ""
	if resourcetype.IsCustom(r.Type) {
		detail = "the last response of its handler lacked that field"
		next = "Make the handler return the field for an Update too, and change a property of " + name + " so that it gets one. " +
			"Or deploy with --recreate " + name + " --force-stateful-recreation. That sends the handler a Delete, which may remove what it manages, " +
			"and then a Create."
	}
	if s := e.suggest(attr, e.attributesOf(r)); s != "" && !slices.Contains(e.attributesOf(r), attr) {
		detail += "; " + s
		next = "" // The name is probably mistyped.
	}
	reported := len(e.diags)
	result := e.fail(path, r.Type+" "+name+" has no attribute "+attr, detail)
	if len(e.diags) > reported {
		e.diags[reported].Next = next
	}
	return result
}

// maxPredictionDepth limits the recursion of predictAttribute. Predicting one resource's attribute may require predicting another's, and so
// on.
const maxPredictionDepth = 8

// predictAttribute predicts an attribute of a resource that does not exist yet, from the template's property of the same name. For example,
// a queue's QueueName attribute is predicted from its QueueName property. If no prediction is possible, it returns fallback.
func (e *evaluation) predictAttribute(name, attr string, fallback any) any {
	declared := e.scope.Template.Resources[name]
	if declared == nil || declared.Properties[attr] == nil || e.predictionDepth == maxPredictionDepth {
		return fallback
	}
	if resourcetype.IsCustom(declared.Type) {
		return fallback // a custom resource's attributes come from its handler, not from its properties
	}
	key := name + "." + attr
	if v, found := e.predictions[key]; found {
		return v
	}
	if v, found := e.sharedPredictions.Load(key); found && !e.document {
		return v
	}
	if e.predictions == nil {
		e.predictions = map[string]any{}
	}
	// Cache the fallback value before recursing. If the resources refer to each other in a cycle, the recursion then finds this entry and
	// stops.
	e.predictions[key] = fallback
	inner := *e
	inner.diags = nil // discard errors here; they are reported when the referenced resource itself is resolved
	inner.predictionDepth = e.predictionDepth + 1
	if v := inner.value(declared.Properties[attr], ""); v != (NoValue{}) {
		if _, stop := blocked(v); !stop {
			e.predictions[key] = v
			if !e.document {
				// Cache the predicted value for the resources that are resolved later, so that they need no recursion to get it. If
				// resources are resolved in dependency order, even a long series of references then stays below maxPredictionDepth.
				e.sharedPredictions.Store(key, v)
			}
		}
	}
	return e.predictions[key]
}

func (e *evaluation) attributesOf(r Resource) []string {
	names := slices.Sorted(maps.Keys(r.Attributes))
	if t, ok := e.scope.lookupSchema(r.Type); ok {
		names = append(names, slices.Sorted(maps.Keys(t.Attributes))...)
	}
	return names
}

// sub evaluates Fn::Sub. A placeholder that can't be filled is an error. (The similar tool cdkd leaves such a placeholder in the text.)
func (e *evaluation) sub(arg any, path string) any {
	if list, ok := arg.([]any); ok && len(list) == 1 {
		arg = list[0]
	}
	body, vars, ok := template.SubArguments(arg)
	if !ok {
		return e.fail(path, "Fn::Sub takes a string, or a list of a string and a map", "found "+kindOf(arg))
	}
	if !e.spend(len(body), path) {
		return failed{}
	}
	parts, err := template.ParseSub(body)
	if err != nil {
		return e.fail(path, "malformed Fn::Sub", err.Error())
	}
	values := map[string]sized{}
	var all budget.Size
	for _, k := range template.Keys(vars) {
		v := e.value(vars[k], child(item(path, 1), k))
		values[k] = sized{v, e.size}
		all.Add(e.size)
		if !e.withinLimit(all, path) {
			return failed{}
		}
	}
	texts := make([]string, 0, len(parts))
	length := 0
	var operands []any
	for _, part := range parts {
		if part.Name == "" {
			texts = append(texts, part.Text)
			length = length + len(part.Text)
			continue
		}
		filled, own := values[part.Name]
		if !own {
			filled.value = e.placeholder(part, path)
			filled.size = budget.Measure(filled.value)
		}
		length += filled.size.Bytes
		if !e.withinLimit(budget.Text(length), path) || !e.spend(budget.PerValue*filled.size.Values, path) {
			return failed{}
		}
		v := filled.value
		if _, stop := blocked(v); stop {
			operands = append(operands, v)
			continue
		}
		s, ok := jsonvalue.FormatScalar(v)
		if !ok {
			operands = append(operands, e.fail(path, "the value of ${"+part.Name+"} is not text", "found "+kindOf(v)))
			continue
		}
		texts = append(texts, s)
	}
	if b, stop := blocked(operands...); stop {
		return atLeast(length, b)
	}
	return strings.Join(texts, "")
}

// placeholder evaluates an Fn::Sub placeholder such as ${Bucket} or ${Role.Arn}, when the Fn::Sub's own variable map does not define it.
func (e *evaluation) placeholder(part template.SubPart, path string) any {
	if part.Attribute == "" {
		return e.named(part.Name, path)
	}
	if e.place != inProperties {
		return e.fail(path, "attributes can't be read here", placeNames[e.place])
	}
	return e.attribute(part.Target, part.Attribute, path)
}

// numbersAsText converts the numbers in a parameter's value to strings, for contexts where no schema determines their type.
func numbersAsText(v any) any {
	switch v := v.(type) {
	case json.Number:
		return string(v)
	case []any:
		return collections.Map(v, numbersAsText)
	}
	return v
}
