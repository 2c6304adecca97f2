package resolver

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/aws/macro"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/transforms"
)

// source is the template that a stack is deployed from.
type source struct {
	T *template.Template
	// Macros is a digest of the inputs of the template's macros, and Expanded is the object key of their result. Both are "" if the
	// template has no macros. The sandbox stores no result, because it always gets the same.
	Macros, Expanded string
	Warnings         diag.Diagnostics
}

// Source reads the template that a stack is deployed from, and expands its macros. It returns a *MacroRunning until they are done, and
// rejects the template if there is no AWS endpoint that can run them. gen has the parameters of the last deploy, and may be nil.
func (r MacroRunner) Source(ctx context.Context, req request.Request, s request.Stack, gen *state.Generation) (source, error) {
	obj, err := runstore.TemplateObject(ctx, r.Objects, s.TemplateKey)
	if err != nil {
		return source{}, fmt.Errorf("reading the template of stack %s: %w", s.Name, err)
	}
	t, malformed := template.Parse(obj.Body)
	if malformed == nil && len(t.MacroUses()) == 0 {
		return source{T: t}, nil
	}
	// A template that uses macros may be valid only after they have run.
	uses, err := template.FindMacros(obj.Body)
	if err != nil {
		return source{}, err
	}
	if len(uses) == 0 {
		return source{}, malformed
	}
	if r.Macros == nil && r.Simulated {
		return simulated(s, t, uses)
	}
	if r.Macros == nil {
		return source{}, macro.Refuse(s.Name, uses)
	}
	x, err := r.newExpansion(ctx, req, s, obj.Body, gen)
	if err != nil {
		return source{}, err
	}
	src := source{Macros: x.inputs}
	if src.Expanded, err = x.bound(ctx, req, s); err != nil {
		return source{}, err
	}
	if src.Expanded != "" {
		src.T, err = runstore.Template(ctx, r.Objects, src.Expanded)
		if !runstore.IsAbsent(err) {
			return src, err
		}
		// The expanded template has expired. Expand it again: the run's binding to its plan detects a different result.
	}
	if src.Expanded, src.Warnings, err = x.run(ctx); err != nil {
		return source{}, err
	}
	src.T, err = runstore.Template(ctx, r.Objects, src.Expanded)
	return src, err
}

// simulated returns the template that the sandbox deploys in place of one with macros. t is nil if the template can't be parsed.
func simulated(s request.Stack, t *template.Template, uses []template.MacroUse) (source, error) {
	if unavailable := transforms.Unavailable(t, uses); len(unavailable) > 0 {
		return source{}, macro.Refuse(s.Name, unavailable)
	}
	plain, affected, err := transforms.Simulate(t)
	src := source{T: plain, Macros: runstore.Digest(s.TemplateKey)}
	if len(affected) > 0 {
		src.Warnings = diag.Diagnostics{{
			Severity: diag.Warning, Code: codes.ValueMadeUp, Stack: s.Name, Summary: "the sandbox makes up the results of transforms",
			Detail: "on AWS, a transform creates further resources, such as a rotation function and its role, for " + texts.FirstFew(affected, 5) +
				"; they are missing from this plan and from a printed policy",
		}}
	}
	return src, err
}
