package planner

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// warnOfSplitNames warns of each secret whose name the template takes from the ARN, as the CDK's secretName does, although the generated
// name has more than two parts. The deploy succeeds, and the app then asks for a secret that does not exist.
func (c *comparison) warnOfSplitNames() (diags diag.Diagnostics) {
	for _, id := range c.splitAtHyphens() {
		secret := c.template.Resources[id]
		if secret == nil || !resourcetype.HasTwoPartName(secret.Type) || secret.Properties[resourcetype.Of(secret.Type).Name.Property] != nil {
			continue
		}
		if !c.template.Live(id, c.facts.Conditions) || c.hasTwoPartName(id) {
			continue
		}

		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, LogicalID: id,
			Summary: "the secretName of " + id + " is not the name of the secret",
			Detail:  "the CDK takes the first two parts of the generated name, but this one has more than one hyphen",
			Next:    "Use secretArn instead of secretName. Secrets Manager accepts the ARN wherever it accepts the name.",
		})
	}
	return diags
}

// splitAtHyphens returns the sorted targets of the references whose values the template's resources and outputs split at hyphens.
func (c *comparison) splitAtHyphens() []string {
	targets := map[string]bool{}
	found := func(ref template.Reference) { targets[ref.Target] = true }

	for id, r := range c.template.Resources {
		if c.template.Live(id, c.facts.Conditions) {
			walkHyphenSplits(r.Properties, found)
		}
	}
	for _, output := range c.template.Outputs {
		if output.Condition == "" || c.facts.Conditions[output.Condition] {
			walkHyphenSplits(output.Value, found)
		}
	}
	return slices.Sorted(maps.Keys(targets))
}

// walkHyphenSplits calls visit for each reference inside an Fn::Split whose delimiter is a hyphen.
func walkHyphenSplits(v any, visit func(template.Reference)) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			walkHyphenSplits(item, visit)
		}
	case map[string]any:
		if args, _ := v["Fn::Split"].([]any); len(args) == 2 && args[0] == "-" {
			template.WalkReferences(args[1], "", visit)
			return
		}
		for _, field := range v {
			walkHyphenSplits(field, visit)
		}
	}
}

// hasTwoPartName reports whether the generated name of a secret has one hyphen after this deploy. An existing secret keeps its name, which
// may come from CloudFormation or from another stack.
func (c *comparison) hasTwoPartName(id string) bool {
	existing := workingstate.Entry(c.working.Persisted, id)
	replaced := slices.ContainsFunc(c.result.Changes, func(change diff.Change) bool {
		return change.LogicalID == id && change.Action == diff.ActionReplace
	})
	identity := c.plan.file.Identity

	switch {
	case existing != nil && !replaced:
		// Secrets Manager appends a hyphen and six characters to the name in the ARN.
		name := existing.PhysicalID[strings.LastIndexByte(existing.PhysicalID, ':')+1:]
		return strings.Count(name, "-") == 2
	case identity.Instance == "":
		// The name is "{stack}-{logicalId}", and that of a replacement has a suffix.
		return !replaced && resourcetype.FirstPartOfName(c.stack.Name, "") == c.stack.Name
	}
	return identity.NamesInTwoParts(c.working)
}
