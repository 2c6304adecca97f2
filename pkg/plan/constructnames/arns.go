package constructnames

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// A plan has the value that a stack reads from another stack, and not the reference. This file recognizes such an ARN from the outputs that
// a plan changes, and from the template. It never guesses from the ARN's text, because anybody can create a resource with a similar name.

// AddTemplate adds the ARNs that a stack's changed policies get from the generated outputs of other stacks. v must be the template's plan.
func (x *Index) AddTemplate(v plan.StackView, template []byte) {
	grants := map[string]bool{}
	for _, a := range v.Access {
		if slices.ContainsFunc(a.On, isARN) {
			grants[a.LogicalID] = true
		}
	}
	var t struct {
		Resources map[string]struct{ Properties any }
	}
	if len(grants) == 0 || json.Unmarshal(template, &t) != nil {
		return
	}
	for _, c := range v.Changes {
		if grants[c.LogicalID] {
			x.addImports(plan.StackOf(v), c, t.Resources[c.LogicalID].Properties)
		}
	}
}

func (x *Index) addImports(reader addrs.StackRef, c diff.Change, properties any) {
	// A condition or a left-out item may shift the positions of a list, so that they are not those of the plan.
	if slices.Contains(slices.Collect(jsonvalue.Keys(properties)), "Fn::If") || jsonvalue.Contains(properties, "AWS::NoValue") {
		return
	}
	for _, pc := range c.Changes {
		if declared, found := jsonvalue.At(properties, strings.Split(pc.Path, ".")); found {
			x.addImported(reader, declared, pc.New)
		}
	}
}

// addImported walks a value of a template together with what the plan has resolved it to.
func (x *Index) addImported(reader addrs.StackRef, declared, resolved any) {
	text := func(path ...string) string {
		found, _ := jsonvalue.Field(declared, path...)
		s, _ := found.(string)
		return s
	}
	const output = "Fn::GetStackOutput"
	switch resolved := resolved.(type) {
	case map[string]any:
		for key, value := range resolved {
			inner, _ := jsonvalue.Field(declared, key)
			x.addImported(reader, inner, value)
		}
	case []any:
		for i, item := range resolved {
			inner, _ := jsonvalue.At(declared, []string{strconv.Itoa(i)})
			x.addImported(reader, inner, item)
		}
	case string:
		// The CDK writes the objects of a bucket as the bucket's ARN, joined with "/*".
		if separator, operands := template.TextParts(asObject(declared)); separator == "" && len(operands) == 2 {
			suffix, literal := operands[1].(string)
			if arn, cut := strings.CutSuffix(resolved, suffix); literal && cut {
				x.addImported(reader, operands[0], arn)
			}
		}
		x.addARN(resolved, x.export(reader, text("Fn::ImportValue")))
		_, otherAccount := jsonvalue.Field(declared, output, "RoleArn")
		if producer := text(output, "StackName"); producer != "" && !otherAccount {
			x.addARN(resolved, x.Output(addrs.StackRef{Account: reader.Account, Region: text(output, "Region"), Name: producer}, text(output, "OutputName")))
		}
	}
}

func asObject(v any) map[string]any {
	object, _ := v.(map[string]any)
	return object
}

func isARN(text string) bool { return strings.HasPrefix(text, "arn:") }

// addARN records the reference that has a value. It does nothing unless the value is an ARN, and the reference is not empty.
func (x *Index) addARN(value any, reference string) {
	arn, _ := value.(string)
	if !isARN(arn) || reference == "" {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.byARN == nil {
		x.byARN = unambiguous{}
	}
	x.byARN.add(arn, reference)
}

// ARN replaces the ARN of another stack's resource with a reference, as in "${Dev/Data/Files.Arn}/*". Any other text stays as it is.
func (x *Index) ARN(text string) string {
	x.mu.Lock()
	defer x.mu.Unlock()
	for end := len(text); end > 0; end = strings.LastIndexByte(text[:end], '/') {
		if reference := x.byARN[text[:end]]; reference != "" {
			return "${" + reference + "}" + text[end:]
		}
	}
	return text
}
