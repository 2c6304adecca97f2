package template

import (
	"encoding/json"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// LanguageExtensions is the transform that Slipway evaluates itself.
const LanguageExtensions = "AWS::LanguageExtensions"

// sections are the top-level keys of a template (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/template-anatomy.html).
var sections = []string{"AWSTemplateFormatVersion", "Description", "Metadata", "Parameters", "Mappings", "Conditions", "Rules", "Transform", "Resources", "Outputs", "Hooks"}

// attributes are the keys of a resource
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/aws-product-attribute-reference.html). CloudFormation also accepts
// Version, which the CDK writes on custom resources, and Description, which appears in handwritten templates.
var attributes = []string{"Type", "Properties", "DependsOn", "Condition", "DeletionPolicy", "UpdateReplacePolicy", "UpdatePolicy", "CreationPolicy", "Metadata", "Version", "Description"}

var logicalName = lazy.Regexp(`^[A-Za-z0-9]+$`)

// Parse parses a JSON template. The error is a diag.Diagnostics with the path of every malformed value. Parse does not check references;
// Validate does.
//
// With AWS::LanguageExtensions, a template can have Fn::ForEach loops, and can use functions as a resource's Condition or DependsOn. Until
// intrinsic.Expand has run, these appear only in Template.Document.
//
// If a malformed template uses macros, Parse reports the macros instead of the syntax errors, because macros may define their own syntax.
func Parse(data []byte) (*Template, error) {
	doc, err := decode(data)
	if err != nil {
		return nil, err
	}
	return parse(doc, true)
}

// FromDocument builds a Template from a decoded, fully expanded document. Template.Order starts with the given logical IDs, and the
// remaining resources follow in sorted order.
func FromDocument(root map[string]any, order []string) (*Template, error) {
	return FromSections(root, map[string][]string{"Resources": order})
}

// FromSections is like FromDocument, but takes a key order for each of Parameters, Conditions, Resources and Outputs.
func FromSections(root map[string]any, order map[string][]string) (*Template, error) {
	doc := &document{root: root, order: map[string][]string{}}
	for _, section := range orderedSections {
		m, _ := root[section].(map[string]any)
		var names []string
		seen := map[string]bool{}
		for _, name := range order[section] {
			if _, ok := m[name]; ok && !seen[name] {
				names = append(names, name)
				seen[name] = true
			}
		}
		for _, name := range slices.Sorted(maps.Keys(m)) {
			if !seen[name] {
				names = append(names, name)
			}
		}
		doc.order[section] = names
	}
	return parse(doc, false)
}

// orderedSections are the sections whose key order a Template keeps.
var orderedSections = []string{"Parameters", "Conditions", "Resources", "Outputs"}

func parse(doc *document, source bool) (*Template, error) {
	p := &parser{doc: doc}
	p.raw = source && slices.Contains(p.transform(doc.root["Transform"]), LanguageExtensions)
	p.diags = nil
	t := p.template()
	if len(p.diags) > 0 {
		if uses := t.MacroUses(); len(uses) > 0 {
			return nil, macroDiagnostics(uses)
		}
		return nil, p.diags.Err()
	}
	if p.raw {
		t.Unexpanded = true
		t.SectionOrder = doc.order
	}
	return t, nil
}

// LoopPrefix is the prefix of a loop's key, as in "Fn::ForEach::Name".
const LoopPrefix = "Fn::ForEach::"

// Macros lists the transforms that only CloudFormation can run: all but AWS::LanguageExtensions.
func (t *Template) Macros() []string {
	var out []string
	for _, name := range t.Transform {
		if name != LanguageExtensions {
			out = append(out, name)
		}
	}
	return out
}

// HasLanguageExtensions reports whether the template declares AWS::LanguageExtensions.
func (t *Template) HasLanguageExtensions() bool {
	return slices.Contains(t.Transform, LanguageExtensions)
}

type parser struct {
	doc   *document
	diags diag.Diagnostics
	// raw is true if the template uses AWS::LanguageExtensions and that transform has not been applied yet. The parser then skips two
	// things that it would otherwise reject: Fn::ForEach loops, and intrinsic functions in places that need a literal, such as DependsOn.
	raw bool
}

// skips reports whether the parser should skip a key: an Fn::Transform, or an Fn::ForEach loop that has not been expanded yet.
func (p *parser) skips(key string) bool {
	return key == "Fn::Transform" || (p.raw && strings.HasPrefix(key, LoopPrefix))
}

func (p *parser) fail(path, summary, detail string) {
	p.diags = append(p.diags, diag.Diagnostic{Severity: diag.Error, Code: "invalid_template", Summary: summary, Detail: detail, Path: path})
}

func (p *parser) failResource(id, path, summary, detail string) {
	p.diags = append(p.diags, diag.Diagnostic{Severity: diag.Error, Code: "invalid_template", Summary: summary, Detail: detail, LogicalID: id, Path: path})
}

func (p *parser) template() *Template {
	root := p.doc.root
	t := &Template{Document: root}
	t.Transform = p.transform(root["Transform"])
	// Reject unknown sections only if the template uses no macro. A macro may define its own sections and attributes, and removes them before
	// CloudFormation validates the template.
	if len(t.Macros()) == 0 {
		for _, name := range slices.Sorted(maps.Keys(root)) {
			if !slices.Contains(sections, name) {
				p.fail(name, "unknown section in the template", didYouMean(name, sections))
			}
		}
	}
	if v, ok := root["AWSTemplateFormatVersion"]; ok {
		t.FormatVersion = p.str(v, "AWSTemplateFormatVersion")
		if t.FormatVersion != "2010-09-09" && t.FormatVersion != "" {
			p.fail("AWSTemplateFormatVersion", "unsupported format version", "the only one is 2010-09-09")
		}
	}
	if v, ok := root["Description"]; ok {
		t.Description = p.str(v, "Description")
	}
	if v, ok := root["Hooks"]; ok && v != nil {
		p.fail("Hooks", "the Hooks section is not supported", "only CloudFormation can run the CodeDeploy blue/green hook")
	}
	t.Metadata = p.section("Metadata")
	t.Mappings = p.section("Mappings")
	t.Conditions = p.section("Conditions")
	t.Rules = p.section("Rules")
	t.Parameters = map[string]*Parameter{}
	for name, v := range p.section("Parameters") {
		if p.misplacedLoop("Parameters", name) {
			continue
		}
		if param := p.parameter(name, v); param != nil {
			t.Parameters[name] = param
		}
	}
	p.mappings(t)
	p.rules(t)
	t.Resources = map[string]*Resource{}
	if _, ok := root["Resources"]; !ok {
		p.failWithoutResources()
	}
	resources := p.section("Resources")
	for _, id := range p.doc.order["Resources"] {
		if p.skips(id) {
			continue // Validate rejects loops and macros that remain after expansion.
		}
		if r := p.resource(id, resources[id]); r != nil {
			t.Resources[id] = r
			t.Order = append(t.Order, id)
		}
	}
	if len(resources) == 0 && len(p.diags) == 0 {
		p.failWithoutResources()
	}
	t.Outputs = map[string]*Output{}
	outputs := p.section("Outputs")
	for _, name := range p.doc.order["Outputs"] {
		if p.skips(name) {
			continue
		}
		if o := p.output(name, outputs[name]); o != nil {
			t.Outputs[name] = o
			t.OutputOrder = append(t.OutputOrder, name)
		}
	}
	t.ParameterOrder = append(t.ParameterOrder, p.doc.order["Parameters"]...)
	return t
}

func (p *parser) section(name string) map[string]any {
	v, ok := p.doc.root[name]
	if !ok {
		return nil
	}
	m, ok := v.(map[string]any)
	if !ok {
		p.fail(name, name+" is not an object", "found "+jsonvalue.Kind(v))
	}
	return m
}

func (p *parser) transform(v any) []string {
	switch v := v.(type) {
	case nil:
		return nil
	case string:
		return []string{v}
	case []any:
		var out []string
		for i, e := range v {
			if m, ok := e.(map[string]any); ok {
				out = append(out, p.str(m["Name"], item("Transform", i)+".Name"))
				continue
			}
			out = append(out, p.str(e, item("Transform", i)))
		}
		return out
	case map[string]any:
		return []string{p.str(v["Name"], "Transform.Name")}
	}
	p.fail("Transform", "Transform is neither a name nor a list of names", "found "+jsonvalue.Kind(v))
	return nil
}

func (p *parser) mappings(t *Template) {
	for _, name := range slices.Sorted(maps.Keys(t.Mappings)) {
		if name == "Fn::Transform" || p.misplacedLoop("Mappings", name) {
			continue
		}
		top, ok := t.Mappings[name].(map[string]any)
		if !ok {
			p.fail("Mappings."+name, "the mapping is not an object", "found "+jsonvalue.Kind(t.Mappings[name]))
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(top)) {
			if _, ok := top[key].(map[string]any); !ok && key != "Fn::Transform" {
				p.fail("Mappings."+name+"."+key, "a mapping's top-level key does not hold an object", "found "+jsonvalue.Kind(top[key]))
			}
			second, _ := top[key].(map[string]any)
			for _, last := range slices.Sorted(maps.Keys(second)) {
				if second[last] == nil {
					p.fail("Mappings."+name+"."+key+"."+last, "null is not allowed here", "a mapping holds strings, numbers and lists")
				}
			}
		}
	}
}

func (p *parser) rules(t *Template) {
	for _, name := range slices.Sorted(maps.Keys(t.Rules)) {
		path := "Rules." + name
		if name == "Fn::Transform" || p.misplacedLoop("Rules", name) {
			continue
		}
		rule, ok := t.Rules[name].(map[string]any)
		if !ok {
			p.fail(path, "the rule is not an object", "found "+jsonvalue.Kind(t.Rules[name]))
			continue
		}
		list, ok := rule["Assertions"].([]any)
		if !ok {
			p.fail(path+".Assertions", "a rule needs a list of Assertions", "found "+jsonvalue.Kind(rule["Assertions"]))
		}
		for i, a := range list {
			if m, ok := a.(map[string]any); !ok || m["Assert"] == nil {
				p.fail(item(path+".Assertions", i), "an assertion is an object with an Assert", "found "+jsonvalue.Kind(a))
			}
		}
	}
}

func (p *parser) resource(id string, v any) *Resource {
	if strings.HasPrefix(id, LoopPrefix) {
		p.fail("Resources."+id, "Fn::ForEach needs the transform "+LanguageExtensions, "")
		return nil
	}
	m, ok := v.(map[string]any)
	if !ok {
		p.failResource(id, "", "the resource is not an object", "found "+jsonvalue.Kind(v))
		return nil
	}
	if !logicalName().MatchString(id) {
		p.failResource(id, "", "the logical ID is not alphanumeric", "letters A-Z, a-z and digits are allowed")
		return nil
	}
	r := &Resource{LogicalID: id}
	typ, ok := m["Type"].(string)
	if !ok || typ == "" {
		if _, there := m["Type"]; there {
			p.failResource(id, "Type", "the resource's Type is not a type name", "found "+jsonvalue.Kind(m["Type"]))
		} else {
			p.failResource(id, "Type", "the resource has no Type", "")
		}
	}
	r.Type = typ
	for _, name := range slices.Sorted(maps.Keys(m)) {
		v := m[name]
		switch name {
		case "Type", "Version", "Description":
		case "Properties":
			r.Properties = p.object(id, name, v)
		case "Metadata":
			r.Metadata = p.object(id, name, v)
		case "DependsOn":
			r.DependsOn = p.dependsOn(id, v)
		case "Condition":
			if r.Condition, ok = v.(string); !ok && !p.computed(v) {
				p.failResource(id, name, "a resource's Condition is the name of a condition", "found "+jsonvalue.Kind(v))
			}
		case "DeletionPolicy":
			r.DeletionPolicy = p.policy(id, name, v)
		case "UpdateReplacePolicy":
			r.UpdateReplacePolicy = p.policy(id, name, v)
		case "UpdatePolicy":
			r.UpdatePolicy = p.objectValue(id, name, v)
		case "CreationPolicy":
			r.CreationPolicy = p.objectValue(id, name, v)
		default:
			if r.Extra == nil {
				r.Extra = map[string]any{}
			}
			r.Extra[name] = v
		}
	}
	return r
}

func (p *parser) object(id, path string, v any) map[string]any {
	m, ok := v.(map[string]any)
	if !ok && v != nil {
		p.failResource(id, path, path+" is not an object", "found "+jsonvalue.Kind(v))
	}
	return m
}

func (p *parser) objectValue(id, path string, v any) any {
	if m := p.object(id, path, v); m != nil {
		return m
	}
	return nil
}

func (p *parser) dependsOn(id string, v any) []string {
	switch v := v.(type) {
	case string:
		return []string{v}
	case []any:
		out := make([]string, 0, len(v))
		for i, e := range v {
			s, ok := e.(string)
			if !ok && p.computed(e) {
				continue
			}
			if !ok {
				p.failResource(id, item("DependsOn", i), "DependsOn lists logical IDs", "found "+jsonvalue.Kind(e))
				continue
			}
			if !slices.Contains(out, s) {
				out = append(out, s)
			}
		}
		return out
	}
	if !p.computed(v) {
		p.failResource(id, "DependsOn", "DependsOn is a logical ID or a list of them", "found "+jsonvalue.Kind(v))
	}
	return nil
}

// misplacedLoop rejects an Fn::ForEach in a template section that does not allow loops
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-foreach.html).
func (p *parser) misplacedLoop(section, key string) bool {
	if !strings.HasPrefix(key, LoopPrefix) {
		return false
	}
	p.fail(section+"."+key, "Fn::ForEach can't be used here", "loops are allowed in Resources, Outputs, Conditions and in properties")
	return true
}

// computed reports whether v is an intrinsic function that AWS::LanguageExtensions will replace when the template is expanded.
func (p *parser) computed(v any) bool {
	_, _, function := Intrinsic(v)
	return p.raw && function
}

// policies are the values of DeletionPolicy and UpdateReplacePolicy
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/aws-attribute-deletionpolicy.html).
var policies = []string{"Delete", "Retain", "Snapshot", "RetainExceptOnCreate"}

// IsPolicy reports whether a value is valid for the named attribute. The attribute is DeletionPolicy or UpdateReplacePolicy.
func IsPolicy(name, value string) bool {
	return slices.Contains(policies, value) && (value != "RetainExceptOnCreate" || name != "UpdateReplacePolicy")
}

func (p *parser) policy(id, name string, v any) any {
	switch v := v.(type) {
	case string:
		if !IsPolicy(name, v) {
			p.failResource(id, name, "unknown "+name, didYouMean(v, policies))
		}
		return v
	case map[string]any:
		return v // an intrinsic function
	}
	p.failResource(id, name, name+" is not a policy name", "found "+jsonvalue.Kind(v))
	return nil
}

func (p *parser) output(name string, v any) *Output {
	path := "Outputs." + name
	m, ok := v.(map[string]any)
	if !ok {
		p.fail(path, "the output is not an object", "found "+jsonvalue.Kind(v))
		return nil
	}
	if !logicalName().MatchString(name) {
		p.fail(path, "the output's name is not alphanumeric", "letters A-Z, a-z and digits are allowed")
	}
	o := &Output{Name: name}
	value, ok := m["Value"]
	if !ok || value == nil {
		p.fail(path+".Value", "the output has no Value", "")
	}
	o.Value = value
	for _, key := range slices.Sorted(maps.Keys(m)) {
		switch key {
		case "Value":
		case "Description":
			o.Description, _ = m[key].(string)
		case "Condition":
			if o.Condition, ok = m[key].(string); !ok && !p.computed(m[key]) {
				p.fail(path+".Condition", "an output's Condition is the name of a condition", "found "+jsonvalue.Kind(m[key]))
			}
		case "Export":
			export, ok := m[key].(map[string]any)
			if !ok || export["Name"] == nil {
				p.fail(path+".Export", "Export is an object with a Name", "found "+jsonvalue.Kind(m[key]))
				continue
			}
			o.ExportName = export["Name"]
		default:
			p.fail(path+"."+key, "unknown field in an output", didYouMean(key, []string{"Value", "Description", "Condition", "Export"}))
		}
	}
	return o
}

func (p *parser) str(v any, path string) string {
	s, ok := v.(string)
	if !ok {
		p.fail(path, "the value is not a string", "found "+jsonvalue.Kind(v))
	}
	return s
}

// wholeNumber parses an integer. Both the CDK and handwritten templates may write it as a string.
func (p *parser) wholeNumber(v any, path string) *int {
	text, ok := jsonvalue.ScalarText(v)
	if n, err := strconv.Atoi(text); ok && err == nil {
		return &n
	}
	p.fail(path, "the value is not a whole number", "found "+jsonvalue.Kind(v))
	return nil
}

func (p *parser) number(v any, path string) *float64 {
	text, ok := jsonvalue.ScalarText(v)
	if f, err := strconv.ParseFloat(text, 64); ok && err == nil {
		return &f
	}
	p.fail(path, "the value is not a number", "found "+jsonvalue.Kind(v))
	return nil
}

// isNumber reports whether text is a decimal number, and whether it is also a valid JSON number.
func isNumber(text string) (number, inJSON bool) {
	if _, _, err := big.ParseFloat(text, 10, 64, big.ToNearestEven); err != nil || strings.ContainsAny(text, "xXpP_iI") {
		return false, false
	}
	return true, json.Valid([]byte(text))
}
