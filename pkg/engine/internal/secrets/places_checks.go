package secrets

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// WarnClearText warns about NoEcho values that the state has in clear text, and that the deploy leaves there because it does not write
// their resources. That happens when NoEcho is added to a parameter that is already deployed.
func (pl *Places) WarnClearText(result diff.Result, rec *state.Record) (diags diag.Diagnostics) {
	if rec == nil {
		return nil
	}
	written := writtenBy(result.Changes)
	for _, id := range slices.Sorted(maps.Keys(result.Secrets)) {
		r := rec.Resources[id]
		if r == nil || written[id] {
			continue
		}
		for _, m := range result.Secrets[id] {
			recorded, _ := jsonvalue.At(r.Properties, m.Path)
			i := slices.IndexFunc(m.Secrets, func(name string) bool { return pl.Template.Parameters[name] != nil })
			if i < 0 || pl.Masked[PlaceKey(id, m.Path)] != "" || !readable(recorded) {
				continue
			}
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Warning, Code: "secret_in_state", LogicalID: id, Path: "Properties." + strings.Join(m.Path, "."),
				Summary: "the state has the value of NoEcho parameter " + m.Secrets[i] + " in clear text",
				Detail:  "the value was stored before it was treated as a secret, and this deploy does not update the resource",
			}.WithNext("Run ", diag.Slipway("scrub").On(addrs.Outermost(pl.Stack.StackRef)), " with the same parameters. ",
				"Then change the secret, because earlier versions of the state still have it."))
		}
	}
	return diags
}

// readable reports whether a stored value is not empty, and has no placeholder for a secret.
func readable(recorded any) bool {
	hasValue := jsonvalue.Any(recorded, func(leaf any) bool { return leaf != nil && leaf != "" })
	return hasValue && !jsonvalue.Contains(recorded, secret.Mask) && !secret.HasReference(recorded)
}

// CheckSSMValueReads rejects a change that reads the Value of an SSM parameter which derives from a secret. The state stores "***" for that
// attribute, so the change would fail in the middle of the deploy.
func (pl *Places) CheckSSMValueReads(result diff.Result, references map[string][]template.Reference) (diags diag.Diagnostics) {
	const attribute = "Value"
	written := writtenBy(result.Changes)
	for _, id := range slices.Sorted(maps.Keys(written)) {
		for _, ref := range references[id] {
			target := pl.Template.Resources[ref.Target]
			if target == nil || !resourcetype.Of(target.Type).ValueInTemplate || ref.Attribute != attribute || !strings.HasPrefix(ref.Path, "Properties") {
				continue
			}
			marks := result.Secrets[ref.Target]
			i := slices.IndexFunc(marks, func(m intrinsic.Mark) bool { return slices.Equal(m.Path, []string{attribute}) })
			if i < 0 || !written[ref.Target] && pl.Masked[PlaceKey(ref.Target, marks[i].Path)] == "" {
				continue
			}
			source := strings.Join(marks[i].Secrets, ", ")
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Code: "secret_read_back", LogicalID: id, Path: ref.Path,
				Summary: "Fn::GetAtt can't read " + ref.Target + "." + attribute,
				Detail:  "the value is derived from the secret " + source + ", so Slipway does not store it",
				Next:    "Refer to " + source + " directly.",
			})
		}
	}
	return diags
}

// writtenBy returns the resources that a plan is certain to create, update or replace.
func writtenBy(changes []diff.Change) map[string]bool {
	written := map[string]bool{}
	for _, c := range changes {
		if !c.Speculative && slices.Contains([]diff.Action{diff.ActionCreate, diff.ActionUpdate, diff.ActionReplace}, c.Action) {
			written[c.LogicalID] = true
		}
	}
	return written
}
