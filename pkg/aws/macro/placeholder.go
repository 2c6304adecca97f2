package macro

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// placeholders returns the parameters of the change set, sorted by name. A parameter gets its supplied value, or else its value from an
// earlier deploy. A NoEcho parameter, or a parameter with neither value, uses its Default. If there is no Default, it gets a placeholder
// that satisfies its constraints.
func placeholders(req Request) ([]types.Parameter, error) {
	declared, err := declaredParameters(req.Body)
	if err != nil {
		return nil, err
	}
	var out []types.Parameter
	var ds diag.Diagnostics
	for _, p := range declared {
		value, supplied := req.Parameters[p.Name]
		if kept, ok := req.Kept[p.Name]; ok && !supplied && accepts(p, kept) {
			value = kept
			supplied = true
		}
		switch {
		case supplied && !p.NoEcho:
		case p.Default != nil:
			continue
		default:
			var ok bool
			if value, ok = placeholder(p); !ok {
				ds = append(ds, diag.Diagnostic{
					Severity: diag.Error, Code: "parameter_missing", Path: "Parameters." + p.Name,
					Summary: "parameter " + p.Name + " needs a value before the macros can run",
					Detail:  "no placeholder satisfies its constraints", Next: "Supply it: --parameters " + p.Name + "=…, or give it a Default.",
				})
				continue
			}
		}
		out = append(out, types.Parameter{ParameterKey: aws.String(p.Name), ParameterValue: aws.String(value)})
	}
	return out, ds.Err()
}

// declaredParameters reads the Parameters section of a template. The other sections don't have to be valid.
func declaredParameters(body []byte) ([]*template.Parameter, error) {
	var root map[string]any
	if err := format.Unmarshal(body, &root); err != nil {
		return nil, err
	}
	section, _ := root["Parameters"].(map[string]any)
	delete(section, "Fn::Transform")
	if len(section) == 0 {
		return nil, nil
	}
	t, err := template.FromDocument(map[string]any{
		"Parameters": section, "Resources": map[string]any{"Any": map[string]any{"Type": "AWS::CloudFormation::WaitConditionHandle"}},
	}, nil)
	if err != nil {
		return nil, err
	}
	out := make([]*template.Parameter, 0, len(t.Parameters))
	for _, p := range t.Parameters {
		out = append(out, p)
	}
	slices.SortFunc(out, func(a, b *template.Parameter) int { return strings.Compare(a.Name, b.Name) })
	return out, nil
}

// placeholder makes up a value that the parameter's constraints accept. It returns false for the types AWS::SSM::Parameter::Value<…>,
// because CloudFormation would try to read an SSM parameter with the made-up name.
func placeholder(p *template.Parameter) (string, bool) {
	if _, ssm := p.SSMType(); ssm {
		return "", false
	}
	candidates := typed(p.Type)
	for _, a := range p.AllowedValues {
		switch a := a.(type) {
		case string:
			candidates = append(candidates, a)
		case json.Number:
			candidates = append(candidates, a.String())
		case bool:
			candidates = append(candidates, strconv.FormatBool(a))
		}
	}
	for _, bound := range []*float64{p.MinValue, p.MaxValue} {
		if bound != nil {
			candidates = append(candidates, strconv.FormatFloat(*bound, 'f', -1, 64))
		}
	}
	if p.MinLength != nil {
		candidates = append(candidates, strings.Repeat("x", min(*p.MinLength, 4096)))
	}
	if p.MaxLength != nil {
		candidates = append(candidates, strings.Repeat("x", min(max(*p.MaxLength, 0), 4)))
	}
	candidates = append(candidates, "1", "1.0.0.0", "10.0.0.0/16", "example.com", "user@example.com", "Placeholder1!", "https://example.com/")
	for _, value := range candidates {
		if accepts(p, value) {
			return value, true
		}
	}
	return "", false
}

// accepts reports whether a parameter's declaration allows a value.
func accepts(p *template.Parameter, value string) bool {
	alone := &template.Template{Parameters: map[string]*template.Parameter{p.Name: p}}
	_, ds := alone.BindParameters(map[string]string{p.Name: value}, map[string]any{template.SSMFact(value): ""})
	return !ds.HasErrors()
}

// typed returns well-formed dummy values for an AWS-specific parameter type, such as AWS::EC2::VPC::Id. They may still be rejected: for
// most of these types, CloudFormation checks that the resource exists.
func typed(typ string) []string {
	inner := strings.TrimSuffix(strings.TrimPrefix(typ, "List<"), ">")
	switch inner {
	case "Number":
		return []string{"1"}
	case "AWS::EC2::VPC::Id":
		return []string{"vpc-00000000000000000"}
	case "AWS::EC2::Subnet::Id":
		return []string{"subnet-00000000000000000"}
	case "AWS::EC2::SecurityGroup::Id":
		return []string{"sg-00000000000000000"}
	case "AWS::EC2::Image::Id":
		return []string{"ami-00000000000000000"}
	case "AWS::EC2::Instance::Id":
		return []string{"i-00000000000000000"}
	case "AWS::EC2::Volume::Id":
		return []string{"vol-00000000000000000"}
	case "AWS::Route53::HostedZone::Id":
		return []string{"Z00000000000000000000"}
	}
	return []string{"placeholder"}
}
