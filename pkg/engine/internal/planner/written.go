package planner

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// writes lists the SSM parameters and secrets that a stack's changes write or delete, keyed by resolver.NameOf.
func writes(v *secrets.Places, rec *state.Record, result diff.Result) map[string]resolver.Written {
	out := map[string]resolver.Written{}
	for _, c := range result.Changes {
		if !resourcetype.Of(c.Type).ReadByName || c.RecordOnly || c.Action == diff.ActionNone {
			continue
		}
		if before := workingstate.Entry(rec, c.LogicalID); before != nil && c.Action != diff.ActionUpdate && !c.Retain {
			// The physical ID of a secret is its complete ARN, so only a reference with that ARN finds this key.
			out[resolver.NameOf(v.Stack.StackRef, before.ResourceType, before.PhysicalID)] = resolver.Written{By: v.Stack.ID(), Gone: true}
		}
		name, named := result.Desired[c.LogicalID]["Name"].(string)
		if !named && c.Action == diff.ActionUpdate && slices.Contains(c.Properties(), "Value") {
			name = rec.Resources[c.LogicalID].PhysicalID // Other stacks can import the generated name of a parameter.
			named = true
		}
		if c.Action == diff.ActionDelete || !named || secret.HasReference(name) {
			continue
		}
		w := resolver.Written{By: v.Stack.ID(), LogicalID: c.LogicalID}
		if resourcetype.Of(c.Type).ValueInTemplate {
			w.Text, w.Known = plainText(result, c.LogicalID)
		}
		out[resolver.NameOf(v.Stack.StackRef, c.Type, name)] = w
	}
	return out
}

// plainText returns the value of an SSM parameter. It returns false if the value is secret, or unknown until the deploy.
func plainText(result diff.Result, id string) (string, bool) {
	text, ok := jsonvalue.ScalarText(result.Desired[id]["Value"])
	if !ok || secret.HasReference(text) || strings.Contains(text, secret.Mask) {
		return "", false
	}
	hidden := slices.ContainsFunc(result.SecretPaths(id), func(p jsonvalue.Path) bool { return len(p) == 0 || p[0] == "Value" })
	return text, !hidden
}
