package command

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// statefulAtRisk lists the stateful resources that the plans replace or remove from a stack. It also lists each deployed stack whose plan
// can't rule out such a change. Retained resources are included, because the app no longer uses their data.
func statefulAtRisk(list []plan.StackView, c change) []string {
	return views.RisksOf(list).AtRisk(func(d diff.Change) bool {
		// For an update, the plan does not say whether the resource is stateful. An update may turn out to replace a stateful resource, but the
		// engine allows that only with ForceStatefulRecreation.
		return d.Stateful || d.Action == diff.ActionUpdate && c.options.ForceStatefulRecreation
	})
}

// approveStateful asks for confirmation before the watch command or --hotswap deploys a plan that puts stateful resources at risk. In the
// CDK CLI, these two features never delete a resource. --yes and --require-approval therefore don't skip this prompt.
func (env *environment) approveStateful(ctx context.Context, p planned, f changeFlags, atRisk []string) error {
	if f.JSON || env.streams.Quiet && f.Yes { // the plan has not been printed
		env.streams.Plan(env.streams.Err, p.views, views.Summary)
	}
	d := diag.Diagnostic{
		Severity: diag.Warning, Summary: f.keepsStateful + " does not delete or replace a stateful resource without asking",
		Detail: "this deploy would affect " + strings.Join(atRisk, ", "),
	}
	if !env.streams.InTerminal {
		d.Severity, d.Detail = diag.Error, d.Detail+"; standard input is not a terminal, so nothing was deployed"
		d.Next = "Revert the change in the app. If you mean it, run `slipway deploy` once without --watch and --hotswap."
		return diag.Diagnostics{d}
	}
	env.streams.Diagnostics(diag.Diagnostics{d})
	yes, err := env.streams.Approve(ctx, "Deploy these changes?", p.views)
	if err == nil && !yes {
		return diag.Errorf("nothing was deployed", "the plan was not approved")
	}
	return err
}
