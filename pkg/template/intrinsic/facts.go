package intrinsic

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// findInMap evaluates Fn::FindInMap, with the DefaultValue and the computed names of AWS::LanguageExtensions
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-findinmap.html).
func (e *evaluation) findInMap(arg any, path string) any {
	list, ok := e.arguments(arg, path, 3, 4, "the names of a mapping, a top-level key and a second-level key")
	if !ok {
		return failed{}
	}
	var names [3]string
	var operands []any
	for i := range names {
		v := e.value(list[i], item(path, i))
		if _, stop := blocked(v); stop {
			operands = append(operands, v)
		} else if names[i], ok = jsonvalue.FormatScalar(v); !ok {
			operands = append(operands, e.fail(item(path, i), "the key of a mapping is not a string", "found "+kindOf(v)))
		}
	}
	if b, stop := blocked(operands...); stop {
		return b
	}
	var fallback any
	hasFallback := false
	if len(list) == 4 {
		if m, isMap := list[3].(map[string]any); isMap && len(m) == 1 {
			fallback, hasFallback = m["DefaultValue"]
		}
		if !hasFallback {
			return e.fail(item(path, 3), "the fourth argument is an object with a DefaultValue", "found "+kindOf(list[3]))
		}
	}
	v, problem, missing, among := e.lookupMapping(names)
	if problem == "" {
		return e.value(v, path)
	}
	if hasFallback {
		return e.value(fallback, child(item(path, 3), "DefaultValue"))
	}
	return e.failOn(missing, path, problem, e.suggest(missing, slices.Sorted(maps.Keys(among))), names)
}

// lookupMapping finds a value in the mappings. If the lookup fails, it returns the missing key and the object that lacks the key.
func (e *evaluation) lookupMapping(names [3]string) (v any, problem, missing string, among map[string]any) {
	var mappings map[string]any
	if e.scope.Template != nil {
		mappings = e.scope.Template.Mappings
	}
	top, ok := mappings[names[0]].(map[string]any)
	if !ok {
		return nil, "unknown mapping", names[0], mappings
	}
	second, ok := top[names[1]].(map[string]any)
	if !ok {
		return nil, "the mapping " + names[0] + " has no such top-level key", names[1], top
	}
	if v, ok = second[names[2]]; !ok {
		return nil, "the mapping " + names[0] + " has no such second-level key", names[2], second
	}
	return v, "", "", nil
}

// getAZs evaluates Fn::GetAZs. An empty string means the stack's region
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-getavailabilityzones.html).
func (e *evaluation) getAZs(arg any, path string) any {
	v := e.value(arg, path)
	if b, stop := blocked(v); stop {
		return b
	}
	region, ok := v.(string)
	if !ok {
		return e.fail(path, "Fn::GetAZs takes the name of a region", "found "+kindOf(v))
	}
	region = cmp.Or(partition.Region(region), e.scope.Pseudo.Region)
	zones := e.scope.Zones[region]
	if len(zones) == 0 {
		if e.needs != nil {
			e.needs.zone(region)
			return unknown([]string{"zones:" + region})
		}
		return e.failWith("lookup_failed", path, "the availability zones of "+region+" are not known",
			"the region does not exist or is not enabled for the account")
	}
	return collections.AnyList(zones)
}

// These prefixes form the names of values that come from other stacks, such as "export:DbHost". ExportPrefix is followed by an export name,
// and OutputPrefix by a StackOutput.Key. Such names appear in Unknown.Refs and Mark.Secrets.
const (
	ExportPrefix = "export:"
	OutputPrefix = "output:"
)

// Foreign reports whether name identifies an export or an output of another stack.
func Foreign(name string) bool {
	return strings.HasPrefix(name, ExportPrefix) || strings.HasPrefix(name, OutputPrefix)
}

// importValue evaluates Fn::ImportValue
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-importvalue.html).
func (e *evaluation) importValue(arg any, path string) any {
	v := e.value(arg, path)
	if b, stop := blocked(v); stop {
		e.needs.unresolvable(v, path)
		return b
	}
	name, ok := jsonvalue.FormatScalar(v)
	if !ok || name == "" {
		return e.fail(path, "Fn::ImportValue takes the name of an export", "found "+kindOf(v))
	}
	e.marking.reads(ExportPrefix + name)
	if value, ok := e.scope.Imports[name]; ok {
		return value
	}
	if e.scope.PendingImports[name] {
		return unknown([]string{ExportPrefix + name})
	}
	if e.needs != nil {
		e.needs.imported(name)
		return unknown([]string{ExportPrefix + name})
	}
	return e.failWith("export_not_found", path, "no stack exports "+name, "")
}

// StackOutput identifies an output of another stack, by the arguments of Fn::GetStackOutput.
type StackOutput struct {
	Stack, Region, Output string
	// RoleARN is the role to assume for reading the output, if the stack is in another account.
	RoleARN string
}

// Key returns the output's key in Scope.StackOutputs: "stack|region|output". If the output is read with a role, "|roleArn" is appended,
// because the same names may then refer to a stack in another account.
func (o StackOutput) Key() string {
	key := o.Stack + "|" + o.Region + "|" + o.Output
	if o.RoleARN != "" {
		key += "|" + o.RoleARN
	}
	return key
}

// getStackOutput evaluates Fn::GetStackOutput, which reads another stack's output, even across regions and accounts. Its argument has
// StackName and OutputName, and optionally Region and RoleArn. Unlike an import, it is a weak reference: it does not keep the other stack
// from changing the output (docs/maintainers/state-format.md#outputs-and-exports).
func (e *evaluation) getStackOutput(arg any, path string) any {
	m, ok := arg.(map[string]any)
	if !ok {
		return e.fail(path, "Fn::GetStackOutput takes an object", "found "+kindOf(arg))
	}
	o := StackOutput{Region: e.scope.Pseudo.Region}
	var operands []any
	for _, k := range template.Keys(m) {
		var into *string
		switch k {
		case "StackName":
			into = &o.Stack
		case "OutputName":
			into = &o.Output
		case "Region":
			into = &o.Region
		case "RoleArn":
			into = &o.RoleARN
		default:
			return e.fail(child(path, k), "unknown key in Fn::GetStackOutput", e.suggest(k, []string{"StackName", "OutputName", "Region", "RoleArn"}))
		}
		v := e.value(m[k], child(path, k))
		if _, stop := blocked(v); stop {
			operands = append(operands, v)
			continue
		}
		if *into, ok = v.(string); !ok {
			operands = append(operands, e.fail(child(path, k), k+" is not a string", "found "+kindOf(v)))
		}
	}
	if b, stop := blocked(operands...); stop {
		e.needs.unresolvable(b, path)
		return b
	}
	if region := partition.Region(o.Region); PartitionOf(region) != "" {
		o.Region = region
	}
	switch {
	case o.Stack == "" || o.Output == "":
		return e.fail(path, "Fn::GetStackOutput needs a StackName and an OutputName", "")
	case o.Stack == e.scope.Pseudo.StackName && o.Region == e.scope.Pseudo.Region && o.RoleARN == "":
		return e.fail(path, "a stack can't read its own output", "refer to the resource instead")
	case PartitionOf(o.Region) == "":
		return e.failOn(o.Region, child(path, "Region"), "the region is not the name of a region", "", o.Key())
	}
	key := o.Key()
	e.marking.reads(OutputPrefix + key)
	if v, ok := e.scope.StackOutputs[key]; ok {
		return v
	}
	if e.scope.PendingStackOutputs[key] {
		return unknown([]string{OutputPrefix + key})
	}
	if e.needs != nil {
		e.needs.output(o)
		return unknown([]string{OutputPrefix + key})
	}
	return e.failWith("output_not_found", path, "the stack "+o.Stack+" in "+o.Region+" has no output "+o.Output, "")
}

// parseInteger parses an integer that may be written as a string.
func parseInteger(v any) (int64, bool) {
	s, ok := jsonvalue.FormatScalar(v)
	if !ok {
		return 0, false
	}
	n, err := json.Number(strings.TrimSpace(s)).Int64()
	return n, err == nil
}
