package resolver

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// makeUp returns a value for something that the sandbox's account lacks, and notes that for the warning. what is a phrase such as "the
// export Url".
func (f *FactSet) makeUp(s request.Stack, what string) string {
	f.madeUp = append(f.madeUp, what)
	return madeup.Missing(s.Account, s.Region, what)
}

// warnOfMadeUp returns one warning for all values that makeUp has supplied.
func (f FactSet) warnOfMadeUp(s request.Stack) diag.Diagnostics {
	if len(f.madeUp) == 0 {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Warning, Code: codes.ValueMadeUp, Stack: s.Name, Summary: "the sandbox makes up values that its account lacks",
		Detail: "on AWS, the deploy needs " + strings.Join(f.madeUp, ", "),
	}}
}

// adviceForMissing adds the sandbox's flag to the advice for a value that the account lacks.
func (l Lookups) adviceForMissing(next string) string {
	if !l.Simulated {
		return next
	}
	return next + " To let the sandbox make up a value, pass " + madeup.Flag + "."
}

// bindValues converts the parameters' texts, and checks them against their declarations. A made-up value, which a parent may pass to a
// nested stack, only causes a warning if it does not fit.
func (p *parameters) bindValues(ssm map[string]any) (map[string]any, diag.Diagnostics) {
	bind := func(t *template.Template) (map[string]any, diag.Diagnostics) {
		bound, diags := t.BindParameters(p.texts, ssm)
		return bound, append(diags, t.ZonesElsewhere(p.s.Region, bound)...)
	}
	strict := p.bindable()
	bound, diags := bind(strict)
	if !diags.HasErrors() || !p.gatherer.Lookups.Simulated {
		return bound, diags
	}
	lenient := *strict
	lenient.Parameters = maps.Clone(strict.Parameters)
	var unchecked []string
	for _, name := range slices.Sorted(maps.Keys(strict.Parameters)) {
		if madeup.Is(p.texts[name]) {
			lenient.Parameters[name] = unconstrained(strict.Parameters[name])
			unchecked = append(unchecked, name)
		}
	}
	if bound, diags = bind(&lenient); diags.HasErrors() {
		return bound, diags
	}
	return bound, append(diags, diag.Diagnostic{
		Severity: diag.Warning, Code: codes.ValueMadeUp, Stack: p.s.Name, Path: "Parameters", Summary: "the sandbox can't check values that it has made up",
		Detail: "a constraint fails on the made-up value of one of these parameters: " + strings.Join(unchecked, ", "),
	})
}

// unconstrained returns a declaration that accepts any text.
func unconstrained(p *template.Parameter) *template.Parameter {
	free := &template.Parameter{Name: p.Name, Type: "String", NoEcho: p.NoEcho}
	if _, ssm := p.SSMType(); ssm {
		free.Type = p.Type
	} else if p.Type == "CommaDelimitedList" || strings.HasPrefix(p.Type, "List<") {
		free.Type = "CommaDelimitedList"
	}
	return free
}
