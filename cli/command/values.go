package command

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/run/submit"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// maxShown is the maximum number of characters of a value that a diagnostic shows.
const maxShown = 100

// withValues adds the property name and the offending value to diagnostics about invalid values. The run log does not record values, so
// withValues takes them from the unevaluated local template and from the given parameters. NoEcho values are never shown.
func withValues(list diag.Diagnostics, stacks []*assembly.Stack, given map[string]map[string]string) diag.Diagnostics {
	templates := map[string]*template.Template{}
	for i, d := range list {
		if !d.ShowValue {
			continue
		}
		list[i].ShowValue = false
		for _, s := range stacks {
			if s.Name != d.Stack || !mayBeIn(s, d.Account, stacks) {
				continue
			}
			t := templates[s.ID]
			if t == nil {
				var err error
				if t, err = template.Parse(s.Template); err != nil {
					continue
				}
				templates[s.ID] = t
			}
			values := submit.Values(s, run.Submission{Parameters: given})
			text := templateValueAt(t, d, values)
			property, ofResource := strings.CutPrefix(d.Path, "Properties.")
			switch {
			case ofResource && text != "":
				list[i].Summary = property + " is " + text + ": " + d.Summary
			case ofResource:
				list[i].Summary = property + ": " + d.Summary
			case text != "":
				list[i].Detail = strings.TrimSuffix("it is "+text+"; "+d.Detail, "; ")
			}
			break
		}
	}
	return list
}

// mayBeIn reports whether stack s may be in the given account. If account is empty, every stack matches. An environment-agnostic stack
// matches too, unless the list all has another stack with the same name that is explicitly in that account.
func mayBeIn(s *assembly.Stack, account string, all []*assembly.Stack) bool {
	named := func(other *assembly.Stack) bool { return other.Name == s.Name && other.Account == account }
	return account == "" || named(s) || s.Account == "" && !slices.ContainsFunc(all, named)
}

// templateValueAt returns the template's value at a diagnostic's path, or "" if it is unknown.
func templateValueAt(t *template.Template, d diag.Diagnostic, values map[string]string) string {
	path := strings.Split(d.Path, ".")
	name := path[len(path)-1]
	if path[0] == "Parameters" && d.LogicalID == "" {
		return valueOfParameter(t.Parameters[name], values)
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
		if _, known := values[of]; known && t.Parameters[of] != nil {
			return valueOfParameter(t.Parameters[of], values)
		}
	}
	return truncatedJSON(v)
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
