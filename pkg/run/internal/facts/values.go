package facts

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/stored"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// fetchImports finds the values of imported exports: first what this deployment is about to publish, then
// the exports index.
func (g Gatherer) fetchImports(ctx context.Context, req request.Request, s request.Stack, names []string, earlier *Earlier, f *Set) (diag.Diagnostics, error) {
	var diags diag.Diagnostics
	f.Imports, f.pendingImports = map[string]any{}, map[string]bool{}
	for _, name := range names {
		if earlier != nil {
			if owner, ok := earlier.Owners[name]; ok {
				f.Reads = append(f.Reads, state.OutermostStack(owner.Name))
			}
		}
		if earlier != nil && earlier.pending[name] {
			f.pendingImports[name] = true
			continue
		}
		if earlier != nil && !earlier.Gone[name] {
			if v, ok := earlier.values[name]; ok {
				f.Imports[name] = v
				continue
			}
		}
		found, err := g.States.LookupExport(ctx, req.Region, name, state.Ref{Stack: s.Name, Region: s.Region})
		if errors.Is(err, state.ErrNotFound) || (err == nil && earlier != nil && earlier.Gone[name]) {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Stack: s.Name,
				Summary: "no stack exports " + name,
				Detail:  "the template imports it with Fn::ImportValue",
				Next:    "Deploy the stack that exports it first, or together with this one.",
			})
			continue
		}
		if err != nil {
			more, err := stored.Refusal(fmt.Errorf("looking up the export %s: %w", name, err))
			if err != nil {
				return nil, err
			}
			diags = append(diags, more.InStack(s.Name)...)
			continue
		}
		f.Imports[name] = found.Value
		f.ImportedFrom = append(f.ImportedFrom, state.Import{
			SourceStack: found.ProducerStack, SourceRegion: found.ProducerRegion, ExportName: name,
		})
	}
	return diags, nil
}

// fetchOutputs finds the values of Fn::GetStackOutput in the records of their stacks.
func (g Gatherer) fetchOutputs(ctx context.Context, s request.Stack, wanted []intrinsic.StackOutput, earlier *Earlier, f *Set) (diag.Diagnostics, error) {
	var diags diag.Diagnostics
	f.StackOutputs, f.pendingOutputs = map[string]any{}, map[string]bool{}
	for _, o := range wanted {
		key := o.Key()
		if earlier != nil && (earlier.unknown[key] || earlier.outputs[key] != nil) {
			f.Reads = append(f.Reads, o.Stack)
		}
		if earlier != nil && earlier.unknown[key] {
			f.pendingOutputs[key] = true
			continue
		}
		if earlier != nil {
			if v, ok := earlier.outputs[key]; ok {
				f.StackOutputs[key] = v
				continue
			}
		}
		problem := diag.Diagnostic{
			Severity: diag.Error, Stack: s.Name,
			Summary: fmt.Sprintf("stack %s in %s has no output %s", o.Stack, o.Region, o.Output),
			Detail:  "the template reads it with Fn::GetStackOutput",
			Next:    "Deploy that stack first, or correct the name.",
		}
		if o.RoleARN != "" {
			problem.Summary = "Fn::GetStackOutput with a RoleArn needs an AWS account to assume the role in"
			diags = append(diags, problem)
			continue
		}
		rec, err := g.States.Look(ctx, o.Stack, o.Region)
		if err != nil && !state.IsNotFound(err) {
			more, err := stored.Refusal(err)
			if err != nil {
				return nil, err
			}
			diags = append(diags, more.InStack(s.Name)...)
			continue
		}
		v, ok := any(nil), false
		if rec != nil {
			v, ok = rec.Outputs[o.Output]
		}
		if !ok {
			diags = append(diags, problem)
			continue
		}
		f.StackOutputs[key] = v
		f.OutputsFrom = append(f.OutputsFrom, state.OutputRead{SourceStack: o.Stack, SourceRegion: o.Region, OutputName: o.Output})
	}
	return diags, nil
}

// ssmParameters reads the SSM parameters whose values the template's parameters take. What an earlier stack of the deployment
// writes is taken from its plan, as far as that knows it.
func (g Gatherer) ssmParameters(ctx context.Context, req request.Request, s request.Stack, params *parameters, earlier *Earlier, f *Set) (map[string]any, diag.Diagnostics) {
	ssm := map[string]any{}
	for _, name := range params.needed() {
		w, planned := earlier.ssmParameter(s, name)
		var text string
		var err error
		switch {
		case planned && w.Gone:
			err = fmt.Errorf("stack %s, which is deployed before, deletes it", w.By)
		case planned:
			text = w.Text
		default:
			text, err = g.Account.SSMParameter(ctx, s.Account, s.Region, name)
			if by := earlier.mayWrite(req, s); err != nil && by != "" {
				w, planned, err = Written{By: by}, true, nil
			}
		}
		if err != nil {
			return nil, diag.Diagnostics{{
				Severity: diag.Error, Stack: s.Name, Path: "Parameters",
				Summary: fmt.Sprintf("SSM parameter %s can't be read", name), Detail: err.Error(),
				Next: "Create the parameter, or give the template parameter another value.",
			}}
		}
		if planned {
			f.Reads = append(f.Reads, w.By)
		}
		if planned && !w.Known {
			params.await(name, w.By)
		}
		ssm[template.SSMFact(name)] = text
	}
	return ssm, nil
}

// ruleAttributes reads the attributes that the template's Rules ask for. Without Attributes there are none, and such a rule is
// refused.
func (g Gatherer) ruleAttributes(ctx context.Context, s request.Stack, t *template.Template, params map[string]any) (map[string]any, diag.Diagnostics) {
	source, ok := g.Account.(Attributes)
	if !ok {
		return nil, nil
	}
	facts := map[string]any{}
	for _, a := range intrinsic.RuleAttributes(t, params) {
		var unknown any = intrinsic.Unknown{Refs: []string{KeptPrefix + a.Parameter}}
		values := make([]any, len(a.IDs))
		for i, id := range a.IDs {
			text, known, err := source.Attribute(ctx, s.Account, s.Region, a.Type, id, a.Name)
			if err != nil {
				return nil, diag.Diagnostics{{
					Severity: diag.Error, Stack: s.Name, Path: "Parameters." + a.Parameter,
					Summary: fmt.Sprintf("%s of what the parameter %s names can't be read", a.Name, a.Parameter), Detail: err.Error(),
					Next: "A rule of the template asks for it: supply the ID of something that is there and may be read.",
				}}
			}
			if values[i] = text; !known {
				values[i] = unknown
			}
		}
		fact := any(values)
		switch {
		case a.IDs == nil:
			fact = unknown
		case !a.List:
			fact = values[0]
		}
		facts[intrinsic.ValueOfFact(a.Parameter, a.Name)] = fact
	}
	return facts, nil
}
