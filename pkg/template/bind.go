package template

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// SSMFact returns the map key for an SSM parameter. BindParameters expects the parameter's value under this key in its "facts" map, which
// holds values that were fetched from AWS.
func SSMFact(name string) string { return "ssm:" + name }

// BindParameters assigns a value to every parameter. It uses the supplied text, or else the parameter's Default. If there is neither, it
// reports an error for that parameter. Both supplied values and defaults are converted according to the parameter's type
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/parameters-section-structure.html):
//
//   - String and the AWS-specific types give the text.
//   - Number gives a json.Number. A number that is not valid in JSON, such as "007", stays a string, because CloudFormation passes it on
//     as it was written.
//   - CommaDelimitedList and List<…> give a list of the trimmed items ([]any of strings, of numbers for
//     List<Number>). Empty text gives a list of one empty string, as in CloudFormation.
//   - AWS::SSM::Parameter::Value<…> gives facts[SSMFact(name)], which is a string or a list. For a list type, a string is split into
//     items. An SSM parameter that the template does not use gets no value, and neither does the CDK's bootstrap version parameter (see
//     SSMParameters).
//
// For a list, the constraints apply to each item. For an SSM type, they apply to the name of the SSM parameter. Diagnostics mention
// parameter names and constraints, but never values.
func (t *Template) BindParameters(supplied map[string]string, facts map[string]any) (map[string]any, diag.Diagnostics) {
	var ds diag.Diagnostics
	names := slices.Sorted(maps.Keys(t.Parameters))
	for _, name := range slices.Sorted(maps.Keys(supplied)) {
		if t.Parameters[name] == nil {
			ds = append(ds, diag.Diagnostic{
				Severity: diag.Error, Code: "unknown_parameter", Summary: "unknown parameter " + name,
				Detail: didYouMean(name, names), Path: "Parameters." + name,
				Next: "Supply only parameters that the template declares.",
			})
		}
	}
	used := t.usedParameters("Resources", "Outputs", "Conditions")
	usedInRules := t.usedParameters("Rules")
	bound := map[string]any{}
	for _, name := range names {
		p := t.Parameters[name]
		_, ssm := p.SSMType()
		if ssm && !used[name] && !usedInRules[name] {
			continue
		}
		text, ok := supplied[name]
		if !ok {
			if p.Default == nil {
				ds = append(ds, p.problem("parameter_missing", "the parameter has no value", "it was not supplied and has no Default",
					"Supply it: --parameters "+name+"=…"))
				continue
			}
			text, _ = jsonvalue.ScalarText(p.Default)
		}
		if ssm && !used[name] && bootstrapVersion().MatchString(text) {
			continue
		}
		v, problems := p.bind(text, facts)
		ds = append(ds, problems...)
		if !problems.HasErrors() {
			bound[name] = v
		}
	}
	return bound, ds
}

// SSMParameters returns the sorted names of the SSM parameters whose values BindParameters will need. The names come from the
// AWS::SSM::Parameter::Value<…> parameters that the template uses. The CDK's bootstrap version parameter is omitted if only the Rules
// section uses it, because a deploy without CloudFormation does not need the bootstrap stack.
func SSMParameters(t *Template, supplied map[string]string) []string {
	used := t.usedParameters("Resources", "Outputs", "Conditions")
	usedInRules := t.usedParameters("Rules")
	set := map[string]bool{}
	for name, p := range t.Parameters {
		if _, ssm := p.SSMType(); !ssm || !used[name] && !usedInRules[name] {
			continue
		}
		text, ok := supplied[name]
		if !ok {
			text, ok = jsonvalue.ScalarText(p.Default)
		}
		if ok && text != "" && (used[name] || !bootstrapVersion().MatchString(text)) {
			set[text] = true
		}
	}
	return slices.Sorted(maps.Keys(set))
}

// bootstrapVersion matches the SSM parameter that stores the version of the CDK's bootstrap stack.
var bootstrapVersion = lazy.Regexp(`^/cdk-bootstrap/[^/]+/version$`)

// usedParameters returns the parameters that the given sections refer to. It reads the raw document, because Fn::ForEach loops that have
// not been expanded yet appear only there, and can use parameters too.
func (t *Template) usedParameters(sections ...string) map[string]bool {
	used := map[string]bool{}
	for _, section := range sections {
		WalkReferences(t.Document[section], section, func(r Reference) {
			if t.Parameters[r.Target] != nil {
				used[r.Target] = true
			}
		})
	}
	return used
}

func (p *Parameter) problem(code, summary, detail, next string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Error, Code: code, Summary: "parameter " + p.Name + ": " + summary, Detail: detail, Path: "Parameters." + p.Name, Next: next,
	}
}

func (p *Parameter) bind(text string, facts map[string]any) (any, diag.Diagnostics) {
	inner, ssm := p.SSMType()
	typ := p.Type
	if ssm {
		typ = "String" // the value is the name of an SSM parameter, and the constraints apply to that name
	}
	items := []string{text}
	if isListType(typ) {
		items = splitList(text)
	}
	var ds diag.Diagnostics
	values := make([]any, len(items))
	for i, s := range items {
		values[i] = s
		if typ == typeNumber || typ == typeNumbers {
			number, inJSON := isNumber(s)
			if !number {
				ds = append(ds, p.problem("invalid_parameter", "the value is not a number", "its type is "+p.Type, ""))
				continue
			}
			if inJSON {
				values[i] = json.Number(s)
			}
		}
		if d, bad := p.check(s, typ); bad {
			ds = append(ds, d)
		} else if d, bad := p.checkFormat(s); bad && !ssm {
			ds = append(ds, d)
		}
	}
	if ds.HasErrors() {
		return nil, ds
	}
	if !ssm {
		if isListType(typ) {
			return values, nil
		}
		return values[0], nil
	}
	fact, ok := facts[SSMFact(text)]
	if !ok {
		return nil, diag.Diagnostics{p.problem("lookup_failed", "the SSM parameter that it names was not found", "SSM parameter "+text,
			"Create the SSM parameter in the stack's account and region, or supply the name of another.")}
	}
	v, err := ssmValue(fact, isListType(inner))
	if err != "" {
		return nil, diag.Diagnostics{p.problem("invalid_parameter", "the SSM parameter's value does not fit", err, "")}
	}
	return v, nil
}

func ssmValue(fact any, list bool) (v any, problem string) {
	switch f := fact.(type) {
	case string:
		if !list {
			return f, ""
		}
		return collections.AnyList(splitList(f)), ""
	case []string:
		if list {
			return collections.AnyList(f), ""
		}
		return strings.Join(f, ","), ""
	case []any:
		texts := make([]string, len(f))
		for i, e := range f {
			s, ok := jsonvalue.ScalarText(e)
			if !ok {
				return nil, "an item of its list is " + jsonvalue.Kind(e)
			}
			texts[i] = s
		}
		return ssmValue(texts, list)
	}
	return nil, "it is " + jsonvalue.Kind(fact)
}

func splitList(text string) []string {
	items := strings.Split(text, ",")
	for i := range items {
		items[i] = strings.TrimSpace(items[i])
	}
	return items
}

// check applies the parameter's constraints to one value.
func (p *Parameter) check(text, typ string) (diag.Diagnostic, bool) {
	violated := func(detail string) (diag.Diagnostic, bool) {
		if p.ConstraintDescription != "" {
			detail += "; " + p.ConstraintDescription
		}
		return p.problem("invalid_parameter", "the value does not satisfy a constraint", detail, "Supply a value that the template allows."), true
	}
	if len(p.AllowedValues) > 0 {
		found := false
		var allowed []string
		for _, a := range p.AllowedValues {
			s, _ := jsonvalue.ScalarText(a)
			allowed = append(allowed, s)
			found = found || s == text
		}
		if !found {
			if p.NoEcho {
				return violated("AllowedValues")
			}
			return violated("AllowedValues: " + strings.Join(allowed, ", "))
		}
	}
	if p.AllowedPattern != "" && typ != typeNumber && typ != typeNumbers {
		re, err := compilePattern(p.AllowedPattern)
		if err != nil {
			return violated(err.Error())
		}
		ok, err := re.match(text)
		if err != nil {
			return violated("AllowedPattern: matching it took longer than " + patternTimeout.String())
		}
		if !ok {
			return violated("AllowedPattern: " + p.AllowedPattern)
		}
	}
	// CloudFormation measures length in UTF-16 code units, as Java does.
	length := len(utf16.Encode([]rune(text)))
	if typ == "String" {
		if p.MinLength != nil && length < *p.MinLength {
			return violated(fmt.Sprintf("MinLength: %d", *p.MinLength))
		}
		if p.MaxLength != nil && length > *p.MaxLength {
			return violated(fmt.Sprintf("MaxLength: %d", *p.MaxLength))
		}
	}
	if typ == typeNumber || typ == typeNumbers {
		n, _, err := big.ParseFloat(text, 10, 256, big.ToNearestEven)
		if err != nil {
			return violated("it is not a number")
		}
		if p.MinValue != nil && n.Cmp(big.NewFloat(*p.MinValue)) < 0 {
			return violated(fmt.Sprintf("MinValue: %v", *p.MinValue))
		}
		if p.MaxValue != nil && n.Cmp(big.NewFloat(*p.MaxValue)) > 0 {
			return violated(fmt.Sprintf("MaxValue: %v", *p.MaxValue))
		}
	}
	return diag.Diagnostic{}, false
}
