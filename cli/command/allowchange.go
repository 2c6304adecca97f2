package command

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/allowchange"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
)

const allowChangeForm = "A value has the form [CHECKS=]RESOURCE[#PROPERTY], such as destructive=Shop/Api/** or Shop/Handler#Code."

// checkAllowChange returns an error if a value of --allow-change is not valid.
func checkAllowChange(values []string) error {
	if _, err := allowchange.Parse(values); err != nil {
		return usage("--allow-change: "+err.Error(), allowChangeForm)
	}
	return nil
}

// allowedChanges returns the values of "allowChange" in cdk.json, and those of context.slipway.allowChange.
func (a appliedSettings) allowedChanges() ([]string, error) {
	shared := a.allowChange.Values
	source := sourceOf("allowChange", a.allowChange)
	if _, err := allowchange.Parse(shared); err != nil {
		return nil, refusal("invalid_setting", source+": "+err.Error(), allowChangeForm)
	}
	if i := slices.IndexFunc(shared, allowchange.IsStateful); i >= 0 {
		return nil, refusal("invalid_setting", fmt.Sprintf("%s has %q, which cdk refuses", source, shared[i]),
			`Move the value to "allowChange" under "context" and "slipway".`)
	}

	appContext, err := projectContext()
	if err != nil {
		return nil, err
	}
	own, err := synth.AllowChange(appContext)
	if err != nil {
		return nil, err
	}
	if _, err := allowchange.Parse(own); err != nil {
		return nil, refusal("invalid_setting", "context.slipway.allowChange in cdk.json: "+err.Error(), allowChangeForm)
	}
	return slices.Concat(shared, own), nil
}

// unallowed returns the plans without the changes that are allowed for the command's approval level.
func (c *change) unallowed(list []plan.StackView) []plan.StackView {
	return plancheck.Unallowed(c.flags.cdkCompat.RequireApproval, list, c.options.AllowChange)
}

// allowed returns the changes that are allowed for the command's approval level, and the allowed losses.
func (c *change) allowed(list []plan.StackView) []plancheck.AllowedChange {
	return plancheck.Allowed(list, c.options.AllowChange, cmp.Or(c.flags.cdkCompat.RequireApproval, approveAnyChange))
}

// unmatchedValues warns of each value that selects nothing in the selected stacks, as `cdk diff` does. It is only for the values of the
// command line, because those of cdk.json may be meant for other stacks.
func (c *change) unmatchedValues(values []string, list []plan.StackView) (warnings diag.Diagnostics) {
	if len(values) == 0 {
		return nil
	}

	var resources []allowchange.Resource
	for _, d := range c.selector.DeclaredWithTypes(c.asm, c.stacks) {
		resources = append(resources, allowchange.Resource{Stack: d.Stack.Name, LogicalID: d.LogicalID, Type: d.Type, Path: d.Path})
	}
	for _, v := range list {
		for _, changed := range v.Changes {
			resources = append(resources, allowchange.ResourceOf(v.Stack, changed))
		}
	}

	for _, rule := range allowchange.Valid(values) {
		coversLoss := slices.ContainsFunc(planrisk.Losses(list), func(loss planrisk.StackLoss) bool {
			_, found := loss.AllowedBy(allowchange.Rules{rule})
			return found
		})
		if !coversLoss && !slices.ContainsFunc(resources, rule.Selects) {
			warnings = append(warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: "allow_change_unmatched", Summary: "--allow-change '" + rule.Text + "' selects no resource of the selected stacks",
				Next: "Name a resource type, or a construct path that starts with its stack, such as Shop/Files or Shop/Api/**.",
			})
		}
	}
	return warnings
}
