package resolver

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// ssmParameters reads the SSM parameters that the template's parameters name. If an earlier stack of the deployment writes one, the value
// comes from that stack's plan, and may be unknown.
func (g Gatherer) ssmParameters(ctx context.Context, req request.Request, s request.Stack, params *parameters, earlier *EarlierStacks, f *FactSet) (map[string]any, diag.Diagnostics) {
	ssm := map[string]any{}
	for _, name := range params.needed() {
		w, planned := earlier.ssmParameter(s, name)
		text, pinned := versionValue(req, s, name)
		var err error
		switch {
		case planned && w.Gone:
			err = fmt.Errorf("stack %s, which is deployed before, deletes it", w.By)
		case planned:
			text = w.Text
		case !pinned:
			text, err = g.Account.SSMParameter(ctx, s.Account, s.Region, name)
			if err == nil || (g.ReadOnlyRole && isDenied(err)) {
				break
			}
			if by := earlier.MayWrite(req, s); by != "" {
				w = Written{By: by}
				planned = true
				err = nil
			}
		}
		next := "Create the parameter, or give the template parameter another value."
		if g.Lookups.Simulated && errors.Is(err, secret.ErrNotFound) {
			next = g.Lookups.adviceForMissing("Deploy the stack that creates the parameter, or give the template parameter another value.")
			if g.Lookups.MakeUpMissing {
				text = f.makeUp(s, "the SSM parameter "+name)
				err = nil
			}
		}
		if err != nil {
			return nil, diag.Diagnostics{g.unread(diag.Diagnostic{
				Severity: diag.Error, Code: "lookup_failed", Stack: s.Name, Path: "Parameters",
				Summary: fmt.Sprintf("SSM parameter %s can't be read", name), Detail: err.Error(),
				Next: next,
			}, err)}
		}
		if planned {
			f.Reads = append(f.Reads, w.By)
		} else if !params.hides(name) {
			f.outside = append(f.outside, text)
		}
		f.planned[restore.SSMKey(name)] = planned
		if planned && !w.Known {
			params.await(name, w.By)
		} else if !params.hides(name) {
			f.Outside[restore.SSMKey(name)] = text
		}
		ssm[template.SSMFact(name)] = text
	}
	return ssm, nil
}

// ruleAttributes reads the attributes that the template's Rules use. It returns none if Lookups.Attributes is nil. A rule that needs one
// then fails.
func (g Gatherer) ruleAttributes(ctx context.Context, s request.Stack, t *template.Template, params map[string]any) (map[string]any, diag.Diagnostics) {
	source := g.Lookups.Attributes
	if source == nil {
		return nil, nil
	}
	facts := map[string]any{}
	for _, a := range intrinsic.RuleAttributes(t, params) {
		var unknown any = intrinsic.Unknown{Refs: []string{secrets.KeptPrefix + a.Parameter}}
		values := make([]any, len(a.IDs))
		for i, id := range a.IDs {
			text, known, err := source.Attribute(ctx, s.Account, s.Region, a.Type, id, a.Name)
			if err != nil {
				return nil, diag.Diagnostics{g.unread(diag.Diagnostic{
					Severity: diag.Error, Code: "lookup_failed", Stack: s.Name, Path: "Parameters." + a.Parameter,
					Summary: fmt.Sprintf("%s of what the parameter %s names can't be read", a.Name, a.Parameter), Detail: err.Error(),
					Next: "A rule of the template needs it. Pass the ID of a resource that exists and that the role may read.",
				}, err)}
			}
			values[i] = text
			if !known {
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
