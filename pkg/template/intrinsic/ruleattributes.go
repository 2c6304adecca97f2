package intrinsic

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// RuleAttribute is an attribute that the Rules of a template read with Fn::ValueOf or Fn::ValueOfAll.
type RuleAttribute struct {
	// Parameter is the parameter whose attribute is read.
	Parameter string
	// IDs holds the parameter's value, such as a VPC ID. It is nil if the value is not known yet.
	IDs []string
	// List is true if the parameter is a list. Only then can there be several IDs.
	List bool
	// Type is the type of the template parameter, or of its items if it is a list, such as "AWS::EC2::VPC::Id". Name is the attribute that
	// the rule reads, such as "VpcId" or "Tags.Department".
	Type, Name string
}

// RuleAttributes lists the attributes that the template's Rules read with Fn::ValueOf and Fn::ValueOfAll, without duplicates. The caller
// fetches them and passes them to CheckRules, each under the key that ValueOfFact returns. A value is a string, or []any for a list
// parameter. An Unknown value lets the rule pass. Attributes that the parameter's type does not support are omitted
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-rules.html).
func RuleAttributes(t *template.Template, params map[string]any) []RuleAttribute {
	var out []RuleAttribute
	add := func(name, attribute string) {
		p := t.Parameters[name]
		if p == nil || slices.ContainsFunc(out, func(a RuleAttribute) bool { return a.Parameter == name && a.Name == attribute }) {
			return
		}
		a := RuleAttribute{Parameter: name, Name: attribute, Type: elementType(p), List: p.IsList()}
		if !hasAttribute(a.Type, attribute) {
			return
		}
		switch v := params[name].(type) {
		case string:
			a.IDs = []string{v}
		case []any:
			a.IDs = make([]string, len(v))
			for i, id := range v {
				a.IDs[i], _ = jsonvalue.FormatScalar(id)
			}
		}
		out = append(out, a)
	}
	for _, rule := range slices.Sorted(maps.Keys(t.Rules)) {
		for _, node := range jsonvalue.Nodes(t.Rules[rule]) {
			name, arg, _ := template.Intrinsic(node)
			if list, ok := arg.([]any); ok && len(list) == 2 {
				of, _ := list[0].(string)
				attribute, _ := list[1].(string)
				switch name {
				case "Fn::ValueOf":
					add(of, attribute)
				case "Fn::ValueOfAll":
					for _, name := range parametersOf(t, of) {
						add(name, attribute)
					}
				}
			}
		}
	}
	return out
}

// elementType returns a parameter's type without the SSM and List<…> wrappers.
func elementType(p *template.Parameter) string {
	typ := p.Type
	if inner, ssm := p.SSMType(); ssm {
		typ = inner
	}
	return strings.TrimSuffix(strings.TrimPrefix(typ, "List<"), ">")
}

func hasAttribute(typ, name string) bool {
	if tag, ok := strings.CutPrefix(name, "Tags."); ok {
		name = "Tags."
		if tag == "" {
			return false
		}
	}
	return slices.Contains(map[string][]string{
		"AWS::EC2::VPC::Id":           {"DefaultNetworkAcl", "DefaultSecurityGroup", "Tags."},
		"AWS::EC2::Subnet::Id":        {"AvailabilityZone", "VpcId", "Tags."},
		"AWS::EC2::SecurityGroup::Id": {"Tags."},
	}[typ], name)
}

// parametersOf returns the sorted names of the parameters whose type is typ or a list of typ.
func parametersOf(t *template.Template, typ string) []string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(t.Parameters)) {
		if own := t.Parameters[name].Type; own == typ || own == "List<"+typ+">" {
			out = append(out, name)
		}
	}
	return out
}
