package template

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// MacroUse is one place where a template uses a macro
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/template-macros.html).
type MacroUse struct {
	// Name is the macro's name, such as "AWS::Serverless-2016-10-31". It is "" if the template gives no name.
	Name string
	// Path is the position of the use: "Transform", "Resources.Bucket.Properties.Fn::Transform".
	Path string
}

// macroSections are the sections in which Fn::Transform runs. It does not run in Metadata.
var macroSections = []string{"Conditions", "Mappings", "Outputs", "Parameters", "Resources", "Rules"}

// MacroUses lists every use of a macro that only CloudFormation can run. That excludes AWS::LanguageExtensions, which Slipway evaluates
// itself. The entries of the Transform section come first. Every Fn::Transform follows, ordered by section and path.
func (t *Template) MacroUses() []MacroUse {
	return macroUses(t.Document)
}

// FindMacros is like MacroUses, but takes JSON that has not been parsed as a template. A document that uses macros may not be a valid
// template yet, because macros can define their own sections and attributes. FindMacros returns an error if the JSON can't be decoded.
func FindMacros(data []byte) ([]MacroUse, error) {
	doc, err := decode(data)
	if err != nil {
		return nil, err
	}
	return macroUses(doc.root), nil
}

func macroUses(root map[string]any) []MacroUse {
	var uses []MacroUse
	p := &parser{}
	for _, name := range p.transform(root["Transform"]) {
		if name != LanguageExtensions {
			uses = append(uses, MacroUse{Name: name, Path: "Transform"})
		}
	}
	for _, section := range macroSections {
		walkMacros(root[section], section, func(u MacroUse) { uses = append(uses, u) })
	}
	return uses
}

func walkMacros(v any, path string, found func(MacroUse)) {
	switch v := v.(type) {
	case map[string]any:
		for _, k := range slices.Sorted(maps.Keys(v)) {
			here := child(path, k)
			if k == "Metadata" && strings.HasPrefix(path, "Resources.") && strings.Count(path, ".") == 1 {
				continue
			}
			if k != "Fn::Transform" {
				walkMacros(v[k], here, found)
				continue
			}
			for _, one := range transformCalls(v[k]) {
				found(MacroUse{Name: one, Path: here})
			}
		}
	case []any:
		for i, e := range v {
			walkMacros(e, item(path, i), found)
		}
	}
}

// transformCalls returns the macro names in the argument of Fn::Transform. The argument is a single call or a list of calls
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-transform.html).
func transformCalls(arg any) []string {
	list, ok := arg.([]any)
	if !ok {
		list = []any{arg}
	}
	var names []string
	for _, call := range list {
		name, isName := call.(string)
		if m, ok := call.(map[string]any); ok && !isName {
			name, _ = m["Name"].(string)
		}
		names = append(names, name)
	}
	return names
}

// macroDiagnostics returns one error for each macro, at its first use.
func macroDiagnostics(uses []MacroUse) diag.Diagnostics {
	var ds diag.Diagnostics
	var seen []string
	for _, u := range uses {
		if slices.Contains(seen, u.Name) {
			continue
		}
		seen = append(seen, u.Name)
		summary := "the template needs the macro " + u.Name
		if u.Name == "" {
			summary = "the template needs a macro that it does not name"
		}
		ds = append(ds, diag.Diagnostic{Severity: diag.Error, Code: "macro_unavailable", Path: u.Path, Summary: summary, Detail: "only CloudFormation can run it",
			Next: "Expand the template before deploying it, or write out what the macro would produce."})
	}
	return ds
}
