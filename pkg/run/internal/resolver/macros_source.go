package resolver

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/macro"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// source is the template that a stack is deployed from.
type source struct {
	T *template.Template
	// macros is a digest of what its macros were given, and expanded the object that holds what they have made; both
	// "" where there are none.
	Macros, Expanded string
	Warnings         diag.Diagnostics
}

// Source reads the template that a stack is to be deployed from, with its macros run: macrosRunning is the error
// as long as they are not done. Where no AWS endpoint could run them the template is refused. gen is what an earlier
// deploy has left, nil for nothing.
func (r MacroRunner) Source(ctx context.Context, req request.Request, s request.Stack, gen *state.Generation) (source, error) {
	obj, err := runstore.TemplateObject(ctx, r.Objects, s.TemplateKey)
	if err != nil {
		return source{}, fmt.Errorf("reading the template of stack %s: %w", s.Name, err)
	}
	uses, err := template.FindMacros(obj.Body)
	if err != nil {
		return source{}, err
	}
	if len(uses) == 0 {
		t, err := template.Parse(obj.Body)
		return source{T: t}, err
	}
	if r.Macros == nil {
		return source{}, macro.Refuse(s.Name, uses)
	}
	x, err := r.newExpansion(ctx, req, s, obj.Body, gen)
	if err != nil {
		return source{}, err
	}
	src := source{Macros: x.inputs}
	if src.Expanded, err = x.shown(ctx, req, s); err != nil {
		return source{}, err
	}
	if src.Expanded != "" {
		src.T, err = runstore.Template(ctx, r.Objects, src.Expanded)
		if !runstore.IsAbsent(err) {
			return src, err
		}
		// It was expired: whether the macros make the same again the binding tells.
	}
	if src.Expanded, src.Warnings, err = x.run(ctx); err != nil {
		return source{}, err
	}
	src.T, err = runstore.Template(ctx, r.Objects, src.Expanded)
	return src, err
}
