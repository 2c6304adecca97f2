// Package parametervalues reads the values that users give to the parameters of templates, and assigns them to the stacks of an app. No
// message quotes a value, because it may be a secret.
package parametervalues

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Value is a parameter value from a flag or a file. If Stack is empty, it applies to every stack that declares the parameter.
type Value struct {
	Stack, Key, Text string
	// From names the flag or the environment that has supplied the value, for error messages.
	From string
	// Targets are the stacks that the value is meant for, if the caller has resolved the address in Stack itself.
	Targets []*assembly.Stack
	// Overrides is true if the value replaces one without this field. It must come first in the list of Assign.
	Overrides bool
}

// Assign gives each parameter value in list to the stacks whose templates declare that parameter. It returns the values by stack ID
// and parameter name.
func Assign(list []Value, stacks []*assembly.Stack) (map[string]map[string]string, error) {
	declared := make(map[string][]string, len(stacks))
	for _, s := range stacks {
		if template.IsEmpty(s.Template) {
			continue
		}
		t, err := template.Parse(s.Template)
		if err != nil {
			return nil, diag.From(err).InStack(s.Name)
		}
		declared[s.ID] = slices.Sorted(maps.Keys(t.Parameters))
	}
	out := map[string]map[string]string{}
	overridden := map[[2]string]bool{}
	var diags diag.Diagnostics
	for _, g := range list {
		chosen, problem := g.Among(stacks)
		if problem != nil {
			diags = append(diags, *problem)
			continue
		}
		fits := false
		var known []string
		for _, s := range chosen {
			known = append(known, declared[s.ID]...)
			if !slices.Contains(declared[s.ID], g.Key) {
				continue
			}
			fits = true
			at := [2]string{s.ID, g.Key}
			if overridden[at] && !g.Overrides {
				continue
			}
			overridden[at] = g.Overrides
			if out[s.ID] == nil {
				out[s.ID] = map[string]string{}
			}
			if _, twice := out[s.ID][g.Key]; twice {
				diags = append(diags, diag.Diagnostic{
					Severity: diag.Error, Code: "duplicate_parameter", Stack: s.Name, Summary: "the parameter " + g.Key + " is given twice",
					Next: "Give it only once in " + g.From + ".",
				})
				continue
			}
			out[s.ID][g.Key] = g.Text
		}
		if !fits {
			diags = append(diags, g.unknown(known))
		}
	}
	return out, diags.Err()
}

// Among returns the stacks that this parameter value applies to.
func (g Value) Among(all []*assembly.Stack) ([]*assembly.Stack, *diag.Diagnostic) {
	if g.Stack == "" {
		return all, nil
	}
	if g.Targets != nil {
		return g.Targets, nil
	}
	var chosen []*assembly.Stack
	var names []string
	for _, s := range all {
		names = append(names, s.Name)
		if g.Stack == s.Name || g.Stack == s.ID || g.Stack == s.DisplayName {
			chosen = append(chosen, s)
		}
	}
	if len(chosen) > 0 {
		return chosen, nil
	}
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "stack_not_found", Summary: "unknown stack " + g.Stack + " in " + g.From,
		Detail: "it is not among the selected ones: " + strings.Join(names, ", "),
		Next:   "Name a selected stack, or leave out the stack to set the parameter in all of them.",
	}
	if best := template.Closest(g.Stack, names); best != "" {
		d.Detail = "did you mean " + best + "?"
	}
	return nil, &d
}

func (g Value) unknown(known []string) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "unknown_parameter", Stack: g.Stack, Summary: "unknown parameter " + g.Key + " in " + g.From,
		Detail: "no template of the selected stacks declares it",
		Next:   "Give only parameters that a template declares.",
	}
	if g.Stack != "" {
		d.Detail = "its template does not declare it"
	}
	if best := template.Closest(g.Key, collections.SortUnique(known)); best != "" {
		d.Detail = "did you mean " + best + "?"
	}
	return d
}
