package resolver

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Releases up to 0.2.0 resolved references across accounts and regions, and did not assume a reference's role. A stack that was deployed
// with such a reference keeps the value that it has. State holds only resolved properties, so the value is recovered from them: the
// template is resolved with a placeholder in place of the value, and compared with the state.

// deployed is the state of the stack that is planned, and its new template.
type deployed struct {
	state    *workingstate.State
	template *template.Template
}

// keepImport uses the stored value of an import that is out of scope. It returns rejection if the import is new.
func (r references) keepImport(ctx context.Context, name string, rejection error) error {
	imports := r.deployed.state.Record.Imports
	at := slices.IndexFunc(imports, func(i state.Import) bool { return i.ExportName == name })
	if at < 0 || isUnchecked(rejection) {
		return rejection
	}
	value, found, err := r.storedValue(ctx, true, func(s *intrinsic.Scope, v any) { s.Imports[name] = v })
	if err != nil || !found {
		return errors.Join(err, rejection)
	}
	f := r.facts
	f.Imports[name], f.ImportedFrom, f.outside = value, append(f.ImportedFrom, imports[at]), append(f.outside, value)
	*r.warnings = append(*r.warnings, diag.Diagnostic{
		Severity: diag.Warning, Code: "stored_value_used", Stack: r.stack.Name, Summary: "the import " + name + " keeps the value that it was deployed with",
		Detail: "no stack in account " + r.stack.Account + " and region " + r.stack.Region + " exports it, and Fn::ImportValue sees no others",
		Next:   "Export it in this account and region, or read it with Fn::GetStackOutput, which takes a Region and a RoleArn.",
	})
	return nil
}

// keepOutput returns the stored value of an output that is out of scope, or whose role can't be assumed. It returns rejection if the
// reference is new.
func (r references) keepOutput(ctx context.Context, o intrinsic.StackOutput, rejection error) (any, error) {
	why, rejected := errors.AsType[diag.Diagnostics](rejection)
	if !rejected || isUnchecked(rejection) {
		return nil, rejection
	}
	read := state.OutputRead{SourceStack: o.Stack, SourceRegion: o.Region, OutputName: o.Output}
	recorded := o.RoleARN == "" && slices.Contains(r.deployed.state.Record.OutputReads, read)
	value, found, err := r.storedValue(ctx, recorded, func(s *intrinsic.Scope, v any) { s.StackOutputs[o.Key()] = v })
	if err != nil || !found {
		return nil, errors.Join(err, rejection)
	}
	next := why[0].Next
	if o.RoleARN == "" {
		next = "Deploy that stack in this account, or give the reference a RoleArn of the account that has it."
	}
	if recorded {
		r.facts.OutputsFrom = append(r.facts.OutputsFrom, read)
	}
	*r.warnings = append(*r.warnings, diag.Diagnostic{
		Severity: diag.Warning, Code: "stored_value_used", Stack: r.stack.Name, Detail: why[0].Error(), Next: next,
		Summary: "the output " + o.Output + " of stack " + o.Stack + " keeps the value that this stack was deployed with",
	})
	return value, nil
}

// storedValue recovers the value of the reference that set fills in. It uses the template that was deployed. If the state says that
// the stack has the reference, the new template will do too, for a stack that cdkd deployed or whose last deploy failed.
func (r references) storedValue(ctx context.Context, recorded bool, set func(*intrinsic.Scope, any)) (value string, found bool, err error) {
	ws := r.deployed.state
	var templates []*template.Template
	if ws.Generation != nil && ws.Generation.TemplateDigest != "" {
		t, err := runstore.Template(ctx, r.Objects, runstore.TemplateKey(ws.Generation.TemplateDigest))
		if _, failed := runstore.AsDiagnostics(err); failed != nil && !runstore.IsAbsent(err) {
			return "", false, failed
		}
		if err == nil {
			templates = append(templates, t)
		}
	}
	if recorded {
		templates = append(templates, r.deployed.template)
	}
	for _, t := range templates {
		if value, found = r.recoverFrom(t, set); found {
			return value, true, nil
		}
	}
	return "", false, nil
}

// recoverFrom compares one template with the state. Of the values that explain the state, it returns the one with which most of the
// template can be resolved.
func (r references) recoverFrom(t *template.Template, set func(*intrinsic.Scope, any)) (value string, found bool) {
	stored := storedPlaces(r.deployed.state.Record)
	resolve := func(v string) map[string]any { return r.resolvePlaces(t, func(s *intrinsic.Scope) { set(s, v) }) }
	unrelated := resolve(anyValue)
	most := 0
	for _, delimiter := range []string{",", "||", ":", "/"} { // CDK apps split lists and ARNs at these
		m := newMatcher(delimiter)
		marked := resolve(m.Marker())
		for _, place := range slices.Sorted(maps.Keys(marked)) {
			m.Match(marked[place], stored[place])
		}
		candidate, ok := m.Value()
		if !ok || secrets.HasMask(candidate) {
			continue
		}
		resolved := resolve(candidate)
		for place, v := range resolved {
			ok = ok && (reflect.DeepEqual(v, unrelated[place]) || matchesStored(v, stored[place]))
		}
		if ok && len(resolved) > most {
			value = candidate
			most = len(resolved)
		}
	}
	return value, most > 0
}

// storedPlaces returns the properties and outputs of a stack, by "LogicalID.Property" and ".Output".
func storedPlaces(rec *state.Record) map[string]any {
	places := map[string]any{}
	for id, r := range rec.Resources {
		for name, v := range r.Properties {
			places[id+"."+name] = v
		}
	}
	for name, v := range rec.Outputs {
		places["."+name] = v
	}
	return places
}

// resolvePlaces is storedPlaces for a template. It leaves out what the state does not have, and what can't be resolved.
func (r references) resolvePlaces(t *template.Template, set func(*intrinsic.Scope)) map[string]any {
	rec := r.deployed.state.Record
	scope := r.facts.Scope(t)
	scope.Resources = workingstate.Readable(rec)
	// The other references may not have been looked up yet.
	needs, _ := intrinsic.Needed(scope)
	scope.Imports = map[string]any{}
	scope.StackOutputs = map[string]any{}
	scope.PendingImports = nil
	scope.PendingStackOutputs = nil
	for _, name := range needs.Imports {
		scope.Imports[name] = anyValue
	}
	for _, o := range needs.StackOutputs {
		scope.StackOutputs[o.Key()] = anyValue
	}
	set(scope)
	resolver := intrinsic.NewResolver(scope)
	places := map[string]any{}
	add := func(place string, expression, stored any) {
		if v, err := resolver.Resolve(expression, place); err == nil && stored != nil {
			places[place] = v
		}
	}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		if declared := t.Resources[id]; declared != nil {
			for _, name := range slices.Sorted(maps.Keys(declared.Properties)) {
				add(id+"."+name, declared.Properties[name], rec.Resources[id].Properties[name])
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.Outputs)) {
		add("."+name, t.Outputs[name].Value, rec.Outputs[name])
	}
	return places
}
