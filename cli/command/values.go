package command

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/submit"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// maxShown is the maximum number of characters of a value that a diagnostic shows.
const maxShown = 100

// withValues adds the property name and the offending value to diagnostics about invalid values. The run log does not record values, so
// withValues takes them from the local template and from the given parameters. NoEcho values are never shown.
func withValues(list diag.Diagnostics, stacks []*assembly.Stack, given map[string]map[string]string, home locate.Home) diag.Diagnostics {
	scopes := map[string]*valueScope{}
	for i, d := range list {
		if !d.ShowValue {
			continue
		}
		list[i].ShowValue = false

		var text string
		if at := slices.IndexFunc(stacks, func(s *assembly.Stack) bool { return s.Name == d.Stack && mayBeIn(s, d.Account, stacks) }); at >= 0 {
			s := stacks[at]
			if scopes[s.ID] == nil {
				scopes[s.ID] = newValueScope(s, submit.Values(s, run.Submission{Parameters: given}), locate.TargetOf(s, home))
			}
			text = scopes[s.ID].valueAt(d)
		}

		property, ofResource := strings.CutPrefix(d.Path, "Properties.")
		switch {
		case ofResource && text != "":
			list[i].Summary = property + " is " + text + ": " + d.Summary
		case ofResource:
			list[i].Summary = property + ": " + d.Summary
		case text != "":
			list[i].Detail = strings.TrimSuffix("it is "+text+"; "+d.Detail, "; ")
		}
	}
	return list
}

// valueScope has what this machine knows of a stack's values.
type valueScope struct {
	// template is nil if it can't be parsed.
	template *template.Template
	// given are the values that the command or the app gives to parameters.
	given map[string]string
	stack addrs.StackRef
}

func newValueScope(s *assembly.Stack, given map[string]string, stack addrs.StackRef) *valueScope {
	t, err := template.Parse(s.Template)
	if err != nil {
		return &valueScope{}
	}
	return &valueScope{template: t, given: given, stack: stack}
}

// unknownPseudo stands for the value of a pseudo parameter that only the run knows.
const unknownPseudo = "\x00"

// evaluated returns the text that a function such as Fn::Sub yields. It returns the function itself if that needs a NoEcho parameter, or
// anything else that only the run knows.
func (s *valueScope) evaluated(function any) any {
	public := map[string]any{}
	for name, value := range s.given {
		if p := s.template.Parameters[name]; p != nil && !p.NoEcho && (p.Type == "String" || p.Type == "Number") {
			public[name] = value
		}
	}

	resolver := intrinsic.NewResolver(&intrinsic.Scope{Template: s.template, Parameters: public, Pseudo: intrinsic.Pseudo{
		StackName: s.stack.Name, AccountID: cmp.Or(s.stack.Account, unknownPseudo), Region: cmp.Or(s.stack.Region, unknownPseudo),
		Partition: unknownPseudo, URLSuffix: unknownPseudo, StackID: unknownPseudo,
	}})
	value, err := resolver.Resolve(function, "")
	if text, ok := value.(string); err == nil && ok && !strings.Contains(text, unknownPseudo) {
		return text
	}
	return function
}

// mayBeIn reports whether stack s may be in the given account. If account is empty, every stack matches. An environment-agnostic stack
// matches too, unless the list all has another stack with the same name that is explicitly in that account.
func mayBeIn(s *assembly.Stack, account string, all []*assembly.Stack) bool {
	named := func(other *assembly.Stack) bool { return other.Name == s.Name && other.Account == account }
	return account == "" || named(s) || s.Account == "" && !slices.ContainsFunc(all, named)
}

// valueAt returns the template's value at a diagnostic's path, or "" if it is unknown.
func (s *valueScope) valueAt(d diag.Diagnostic) string {
	t := s.template
	if t == nil {
		return ""
	}

	path := strings.Split(d.Path, ".")
	name := path[len(path)-1]
	if path[0] == "Parameters" && d.LogicalID == "" {
		return valueOfParameter(t.Parameters[name], s.given)
	}
	r := t.Resources[d.LogicalID]
	if r == nil || path[0] != "Properties" {
		return ""
	}
	var v any = r.Properties
	for _, name := range path[1:] {
		switch at := v.(type) {
		case map[string]any:
			if _, _, function := template.Intrinsic(at); function {
				return truncatedJSON(at) // The path points inside the result of an intrinsic function, so show the function call.
			}
			v = at[name]
		case []any:
			i, err := strconv.Atoi(name)
			if err != nil || i < 0 || i >= len(at) {
				return ""
			}
			v = at[i]
		}
	}
	if name, arg, _ := template.Intrinsic(v); name == "Ref" {
		of, _ := arg.(string)
		if _, known := s.given[of]; known && t.Parameters[of] != nil {
			return valueOfParameter(t.Parameters[of], s.given)
		}
	}
	return truncatedJSON(s.evaluated(v))
}

// valueOfParameter returns the value given for a parameter, or else the parameter's Default.
func valueOfParameter(p *template.Parameter, values map[string]string) string {
	if p == nil || p.NoEcho {
		return ""
	}
	if text, found := values[p.Name]; found {
		return truncatedJSON(text)
	}
	return truncatedJSON(p.Default)
}

// truncatedJSON formats a value as JSON, truncated to maxShown characters.
func truncatedJSON(v any) string {
	if v == nil {
		return ""
	}
	encoded, err := format.Marshal(v)
	if err != nil {
		return ""
	}
	text := string(encoded)
	if utf8.RuneCountInString(text) > maxShown {
		return string([]rune(text)[:maxShown]) + "…"
	}
	return text
}
