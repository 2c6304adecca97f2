package diff

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// OutputSet has the evaluated Outputs of a template.
type OutputSet struct {
	// Values holds the output values by output name, as in the state. An exported output has a second entry under its export name. A value
	// that derives from a NoEcho parameter is "***".
	Values map[string]any
	// Exports is the set of export names. Each of them is also a key in the Values map.
	Exports map[string]bool
	// Sources maps each export name to the name of its output.
	Sources map[string]string
	// Unknown lists the outputs whose value or export name is known only after the deploy.
	Unknown []string
	// Failed lists the outputs that can't be resolved. Diagnostics has a warning with the reason for each.
	Failed []string
	// UnknownRefs holds the references that each unknown value depends on. It is keyed in the same way as Values.
	UnknownRefs map[string][]string
	// Changes lists the differences between the stored outputs and the new ones (the Values and Unknown fields), sorted by name.
	Changes     []OutputChange
	Diagnostics diag.Diagnostics
}

// EvaluateOutputs evaluates all outputs except those whose condition is false (docs/maintainers/state-format.md#outputs-and-exports). It takes the Ref
// and Fn::GetAtt values of resources from in.Scope.Resources, or from the stack's state if that field is not set. To predict the outputs
// after a deploy, pass the Result.Scope from Compute, which has that field set.
func EvaluateOutputs(in Input) OutputSet {
	o := &outputs{in: in, set: OutputSet{Values: map[string]any{}, Exports: map[string]bool{}, Sources: map[string]string{}}, withheld: map[string]bool{}, kept: map[string]bool{}}
	o.set.UnknownRefs = map[string][]string{}
	scope := intrinsic.Scope{}
	if in.Scope != nil {
		scope = *in.Scope
	}
	scope.Template = in.Template
	scope.Conditions = in.Conditions
	scope.Secret = secretNames(&scope)
	if scope.Resources == nil {
		scope.Resources = map[string]intrinsic.Resource{}
		for _, r := range in.live() {
			if was := in.recorded(r.LogicalID); was != nil {
				scope.Resources[r.LogicalID] = Readable(was)
			}
		}
	}
	o.resolver = intrinsic.NewResolver(&scope)
	o.secrets = noEchoValues(in.Template, scope.Parameters)
	live := o.live()
	for _, name := range live {
		o.value(in.Template.Outputs[name])
	}
	for _, name := range live {
		o.export(in.Template.Outputs[name])
	}
	o.compare()
	return o.set
}

type outputs struct {
	in       Input
	resolver *intrinsic.Resolver
	// secrets are the values of the NoEcho parameters.
	secrets []string
	// unknown lists the output and export names whose values are not known yet.
	unknown []string
	// kept has the export names of unresolvable outputs. They keep their stored values.
	kept map[string]bool
	// withheld has the keys whose stored value may be a plaintext secret.
	withheld map[string]bool
	set      OutputSet
}

func (o *outputs) live() []string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(o.in.Template.Outputs)) {
		if c := o.in.Template.Outputs[name].Condition; c == "" || o.in.Conditions[c] {
			names = append(names, name)
		}
	}
	return names
}

func (o *outputs) warn(name, summary, detail string) {
	o.set.Diagnostics = append(o.set.Diagnostics, diag.Diagnostic{
		Severity: diag.Warning, Code: "output_unresolved", Path: "Outputs." + name, Summary: summary, Detail: detail,
	})
}

// unresolved adds a warning that part of an output can't be resolved. If the cause is that the template exceeds a limit, the warning has
// the original error's text. The code that plans the deploy looks for that text, and then rejects the deploy.
func (o *outputs) unresolved(name, what string, err error) {
	if exceeded := budget.Exceeded(diag.From(err)); exceeded != nil {
		exceeded[0].Severity = diag.Warning
		o.set.Diagnostics = append(o.set.Diagnostics, exceeded[0])
		return
	}
	o.warn(name, what+" can't be resolved", strings.ReplaceAll(diag.From(err).Error(), "\n", "; "))
}

func (o *outputs) value(out *template.Output) {
	v, marks, err := o.resolver.ResolveMarked(out.Value, "Outputs."+out.Name+".Value")
	if err == nil {
		if _, none := v.(intrinsic.NoValue); none {
			err = diag.Errorf("its value is AWS::NoValue", "").WithCode("invalid_template")
		}
	}
	if err != nil {
		o.set.Failed = append(o.set.Failed, out.Name)
		o.unresolved(out.Name, "the output "+out.Name, err)
		return
	}
	for _, m := range marks {
		if !m.Past {
			v = jsonvalue.Replace(v, m.Path, Mask)
		}
	}
	if refs := intrinsic.HasUnknown(v); len(refs) > 0 {
		o.set.UnknownRefs[out.Name] = refs
		o.set.Unknown = append(o.set.Unknown, out.Name)
		o.unknown = append(o.unknown, out.Name)
		return
	}
	o.withheld[out.Name] = len(marks) > 0
	o.set.Values[out.Name] = v
}

// export stores a second copy of an output's value under the export name. It warns and skips the export if the name would reveal a secret
// or belongs to another output.
func (o *outputs) export(out *template.Output) {
	if out.ExportName == nil {
		return
	}
	path := "Outputs." + out.Name + ".Export.Name"
	v, marks, err := o.resolver.ResolveMarked(out.ExportName, path)
	if err != nil {
		o.unresolved(out.Name, "the export name of "+out.Name, err)
		return
	}
	if kept := o.blockingSecret(marks); kept != "" {
		o.warn(out.Name, "the export of "+out.Name+" is left out", "its name is derived from "+kept)
		return
	}
	if len(intrinsic.HasUnknown(v)) > 0 {
		if !slices.Contains(o.set.Unknown, out.Name) {
			o.set.Unknown = append(o.set.Unknown, out.Name)
		}
		return
	}
	name, ok := jsonvalue.FormatScalar(v)
	switch {
	case slices.Contains(o.set.Failed, out.Name):
		o.kept[name] = true
	case !ok || name == "":
		o.warn(out.Name, "the export name of "+out.Name+" is not text", "")
	case o.revealsSecret(name):
		o.warn(out.Name, "the export of "+out.Name+" is left out", "its name holds the value of a NoEcho parameter")
	case name == out.Name:
		o.set.Exports[name] = true
		o.set.Sources[name] = out.Name
	case o.isActiveOutput(name):
		o.warn(out.Name, "the export of "+out.Name+" is left out", fmt.Sprintf("%s is the name of another output", name))
	case slices.Contains(o.unknown, out.Name):
		o.set.Exports[name] = true
		o.set.Sources[name] = out.Name
		o.set.UnknownRefs[name] = o.set.UnknownRefs[out.Name]
		o.unknown = append(o.unknown, name)
	default:
		if _, twice := o.set.Values[name]; twice {
			o.warn(out.Name, "the export of "+out.Name+" is left out", fmt.Sprintf("another output is already exported as %s", name))
			return
		}
		o.set.Values[name] = o.set.Values[out.Name]
		o.set.Exports[name] = true
		o.set.Sources[name] = out.Name
		o.withheld[name] = o.withheld[out.Name]
	}
}

// blockingSecret describes the secret that prevents an export name from being resolved, or returns "" if there is none. The secret can be
// a value from another stack, an attribute that the state stores as "***", or a parameter without a value.
func (o *outputs) blockingSecret(marks []intrinsic.Mark) string {
	for _, m := range marks {
		for _, name := range m.Secrets {
			if intrinsic.Foreign(name) {
				return "a secret of another stack"
			}
			if strings.Contains(name, ".") {
				return "the secret attribute " + name
			}
			if v, err := o.resolver.Resolve(map[string]any{"Ref": name}, ""); err != nil || len(intrinsic.HasUnknown(v)) > 0 {
				return "the NoEcho parameter " + name
			}
		}
	}
	return ""
}

func (o *outputs) isActiveOutput(name string) bool {
	other := o.in.Template.Outputs[name]
	return other != nil && (other.Condition == "" || o.in.Conditions[other.Condition])
}

// revealsSecret reports whether name equals a NoEcho value, or contains a NoEcho value that is at least four characters long.
func (o *outputs) revealsSecret(name string) bool {
	return slices.ContainsFunc(o.secrets, func(secret string) bool {
		return name == secret || len(secret) >= 4 && strings.Contains(name, secret)
	})
}

func noEchoValues(t *template.Template, parameters map[string]any) []string {
	var out []string
	for name, p := range t.Parameters {
		if !p.NoEcho {
			continue
		}
		switch v := parameters[name].(type) {
		case []any:
			for _, item := range v {
				if s, ok := jsonvalue.FormatScalar(item); ok && s != "" {
					out = append(out, s)
				}
			}
		default:
			if s, ok := jsonvalue.FormatScalar(v); ok && s != "" {
				out = append(out, s)
			}
		}
	}
	return out
}

// compare compares the evaluated outputs with those in the state, and records the differences in OutputSet.Changes.
func (o *outputs) compare() {
	var old map[string]any
	if o.in.Record != nil {
		old = o.in.Record.Outputs
	}
	c := &comparer{}
	withheld := o.withhold()
	keys := collections.UnionKeys(old, o.set.Values)
	for _, name := range o.unknown {
		if i, found := slices.BinarySearch(keys, name); !found {
			keys = slices.Insert(keys, i, name)
		}
	}
	for _, name := range keys {
		was, had := old[name]
		is, has := o.set.Values[name]
		change := OutputChange{Name: name, Export: o.set.Exports[name], Kind: "modify", Old: was, New: is}
		switch {
		case slices.Contains(o.unknown, name):
			change.Unknown = true
			if !had {
				change.Kind = "add"
			}
		case slices.Contains(o.set.Failed, name), o.kept[name] && !has:
			// This output can't be resolved, so it keeps its stored value. A warning has already been added.
			continue
		case !has:
			change.Kind = "remove"
			change.Export = !logicalName(name)
			change.Withheld = secretName(name)
		case !had:
			change.Kind = "add"
		case c.equal(nil, was, is):
			continue
		}
		if had && (change.Withheld || o.withheld[name] && isPlaintext(was) || withheld.hides(name)) {
			change.Withheld = true
			change.Old = nil
		}
		o.set.Changes = append(o.set.Changes, change)
	}
}

// logicalName reports whether name is alphanumeric, as output names are. Any other key in the stored outputs is an export name.
func logicalName(name string) bool {
	return !strings.ContainsFunc(name, func(r rune) bool { return (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') })
}

// secretName guesses whether a removed output held a secret. It relies on the output's name, because the output's expression is no longer
// in the template.
func secretName(name string) bool {
	name = strings.ToLower(name)
	words := []string{"secret", "password", "passwd", "token", "apikey", "credential", "privatekey"}
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(name, word) })
}

// Carry returns the outputs to store when a deploy changes no resource and some outputs can't be resolved. Resolved outputs get their new
// values. An output that can't be resolved keeps its stored value. It also keeps its export, if the export name is a literal string.
//
// In two cases, Carry updates nothing and returns all stored outputs unchanged. One is that an output that can't be resolved has an
// expression as its export name. The other is that the result would mix a dynamic reference with an old plaintext value.
func Carry(in Input, set OutputSet) (map[string]any, diag.Diagnostics) {
	if len(set.Failed) == 0 || in.Record == nil {
		return set.Values, set.Diagnostics
	}
	old := in.Record.Outputs
	diags := slices.Clone(set.Diagnostics)
	merged := maps.Clone(set.Values)
	carriedPlain := false
	o := &outputs{in: in, secrets: nil}
	if in.Scope != nil {
		o.secrets = noEchoValues(in.Template, in.Scope.Parameters)
	}
	for _, name := range set.Failed {
		was, had := old[name]
		export := in.Template.Outputs[name].ExportName
		alias, literal := export.(string)
		if export != nil && !literal {
			return maps.Clone(old), append(diags, keepAll(name, "its export name is an expression"))
		}
		if !had {
			continue
		}
		merged[name] = was
		carriedPlain = carriedPlain || !hasDynamicReference(was)
		published, exported := old[alias]
		switch {
		case export == nil || !exported || o.isActiveOutput(alias):
		case o.revealsSecret(alias):
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Warning, Code: "export_withheld", Path: "Outputs." + name, Summary: "the export of " + name + " is left out",
				Detail: "its name holds the value of a NoEcho parameter",
			})
		default:
			merged[alias] = published
		}
	}
	if carriedPlain {
		for _, v := range set.Values {
			if hasDynamicReference(v) {
				return maps.Clone(old), append(diags, keepAll(set.Failed[0], "saving the others would store a secret's expression beside its plain value"))
			}
		}
	}
	return merged, diags
}

func keepAll(name, why string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: "output_unresolved", Path: "Outputs." + name, Summary: "all outputs keep their deployed values",
		Detail: fmt.Sprintf("the output %s can't be resolved, and %s", name, why),
	}
}

// OutputText converts a scalar output to a string, which is how CloudFormation returns it. The state itself keeps numbers and booleans as
// they are, like cdkd, the tool whose state format Slipway uses.
func OutputText(v any) any {
	if s, ok := jsonvalue.FormatScalar(v); ok {
		return s
	}
	return v
}
