package command

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// statefulAtRisk lists the stateful resources that the plans replace or remove from a stack. That includes resources with a Retain policy:
// their data survives, but the app no longer uses it. If the plan of a deployed stack can't rule out such a change, the stack itself is
// listed. What --allow-change allows is left out.
func (c *change) statefulAtRisk(list []plan.StackView) []string {
	return views.RisksOf(plancheck.Unallowed(approveStateful, list, c.options.AllowChange)).AtRisk(func(d diff.Change) bool {
		// The plan does not say whether an updated resource is stateful. During the deploy, an update may turn out to need a replacement.
		// The engine replaces a stateful resource in that case only if ForceStatefulRecreation is set, so only then is every update a risk.
		mayBeReplaced := d.Action == diff.ActionUpdate && c.options.ForceStatefulRecreation
		replacesCluster := resourcetype.Of(d.Type).ManagesStore && len(d.Losses()) > 0
		hasCost := planrisk.DeleteRisk(d) != "" || planrisk.SuccessorRisk(d) != ""
		return d.Stateful || replacesCluster || len(d.Switches) > 0 || hasCost || planrisk.LosesAddress(d) || mayBeReplaced
	})
}

// approveStateful asks for confirmation before the watch command or --hotswap deletes or replaces a stateful resource, or loses data in
// another way. Users don't expect that, because these two features never delete a resource in the CDK CLI. So neither --yes nor
// --require-approval skips this prompt.
func (c *change) approveStateful(ctx context.Context, p planned, atRisk []string) error {
	if c.flags.JSON || c.Streams.Quiet && c.flags.Yes { // With these flags the plan has not been printed yet, so print it now.
		c.Streams.Plan(c.Streams.Err, c.toShow(p.views), views.Summary)
	}
	if refusal := planrisk.Refusal(planrisk.Unconsented(p.views)); refusal != nil && !c.Streams.InTerminal {
		return refusal
	}

	d := diag.Diagnostic{
		Severity: diag.Warning, Code: "stateful_at_risk", Summary: c.flags.keepsStateful + " does not delete or replace a stateful resource without asking",
		Detail: "this deploy would affect " + strings.Join(atRisk, ", "),
	}
	if !c.Streams.InTerminal {
		d.Severity, d.Detail = diag.Error, d.Detail+"; standard input is not a terminal, so nothing was deployed"
		d = d.WithNext("Revert the change in the app. If you mean it, run ", diag.Slipway("deploy"), " once without --watch and --hotswap.")
		return diag.Diagnostics{d}
	}
	if len(atRisk) > 0 {
		c.Streams.Diagnostics(diag.Diagnostics{d})
	}

	c.showLosses(p.views)
	yes, err := c.ask(ctx, "Deploy these changes?", p)
	if err == nil && !yes {
		return diag.Errorf("nothing was deployed", "the plan was not approved").WithCode("not_approved")
	}
	return err
}
