package secrets

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Need says that the value of a secret has to be written to a resource, and why.
type Need struct{ Secret, LogicalID, Path, Why string }

// Needs lists, sorted, the secrets that a change must write.
func (v *Places) Needs(c diff.Change, marks []intrinsic.Mark, before *state.Resource) []Need {
	if c.Action == diff.ActionDelete || c.Action == diff.ActionNone {
		return nil
	}
	var needs []Need
	for _, m := range marks {
		for _, name := range m.Secrets {
			if reason := v.mustWrite(c, before, m.Path); reason != "" {
				needs = append(needs, Need{Secret: name, LogicalID: c.LogicalID, Why: strings.Join(m.Path, ".") + " has to be written: " + reason})
			}
		}
	}
	slices.SortStableFunc(needs, func(a, b Need) int { return strings.Compare(a.Secret, b.Secret) })
	return slices.CompactFunc(needs, func(a, b Need) bool { return a.Secret == b.Secret })
}

// Outdated lists the secrets that an update which may come to nothing must write for certain: their place is new, or what it is made
// from has changed.
func (v *Places) Outdated(ctx context.Context, id string, marks []intrinsic.Mark) (needs []Need, err error) {
	for _, m := range marks {
		was, recorded := v.Masked[PlaceKey(id, m.Path)]
		was, of := workingstate.DigestOf(id, was)
		digest, err := v.Digest(ctx, of, m)
		if err != nil {
			return nil, err
		}
		if digest != "" && digest != was || !recorded && v.fromStacks(m) {
			needs = append(needs, outdated(id, m)...)
		}
	}
	return needs, nil
}

// fromStacks reports whether all secrets of a place are outputs of other stacks. Unlike a handler, a stack can be asked for certain.
func (v *Places) fromStacks(m intrinsic.Mark) bool {
	return !slices.ContainsFunc(m.Secrets, func(name string) bool { return !intrinsic.Foreign(name) && !v.isNestedOutput(name) })
}

func outdated(id string, m intrinsic.Mark) []Need {
	needs := make([]Need, len(m.Secrets))
	for i, name := range m.Secrets {
		needs[i] = Need{Secret: name, LogicalID: id, Path: "Properties." + strings.Join(m.Path, "."), Why: "a value that is derived from it has changed"}
	}
	return needs
}

// Missing refuses the needs of values that are kept, and so not known: it names the secret.
func (v *Places) Missing(needs ...Need) diag.Diagnostics {
	var diags diag.Diagnostics
	for _, n := range needs {
		if v.keeps(n.Secret) {
			d := v.needed(n.Secret, n.Why)
			d.LogicalID, d.Path = n.LogicalID, n.Path
			diags = append(diags, d)
		}
	}
	return diags
}

// mustWrite says why a change writes what is at a path, "" when it does not.
func (v *Places) mustWrite(c diff.Change, before *state.Resource, path secret.Path) string {
	switch c.Action {
	case diff.ActionCreate:
		return "the resource is created"
	case diff.ActionReplace:
		return "the resource is replaced"
	}
	for _, pc := range c.Changes {
		if top, _, _ := strings.Cut(pc.Path, "."); len(path) == 0 || top == path[0] {
			return top + " changes"
		}
	}
	// Only Cloud Control is sent what has changed, and what it can't read back: all other providers are sent
	// everything.
	if before != nil && before.ProvisionedBy != string(provider.RouteCloudControl) {
		return "an update of " + c.Type + " sends all properties"
	}
	if t, ok := v.Types.Lookup(c.Type); ok {
		for _, p := range t.WriteOnly {
			if top, _, _ := strings.Cut(strings.TrimPrefix(p, "/"), "/"); len(path) == 0 || top == path[0] {
				return "AWS never gives it back, so an update sends it again"
			}
		}
	}
	return ""
}

// MissingAtTurn is missing for an operation whose turn has come: what the plan could not tell yet.
func (v *Places) MissingAtTurn(op plan.Operation, marks []intrinsic.Mark, before *state.Resource, compared map[string]any) diag.Diagnostics {
	if len(marks) == 0 {
		return nil
	}
	c := diff.Change{LogicalID: op.LogicalID, Type: op.Type}
	switch op.Action {
	case plan.ActionCreate:
		c.Action = diff.ActionCreate
	case plan.ActionReplace:
		c.Action = diff.ActionReplace
	case plan.ActionUpdate:
		t, _ := v.Types.Lookup(op.Type)
		c.Action, c.Changes = diff.Reassess(t, op.Type, before.Properties, compared)
	default:
		return nil
	}
	return v.Missing(v.Needs(c, marks, before)...)
}

// needed is the refusal of what would need a secret that this run does not have.
func (v *Places) needed(name, why string) diag.Diagnostic {
	if intrinsic.Foreign(name) {
		return NotRelayed(name, why)
	}
	if v.isNestedOutput(name) {
		return diag.Diagnostic{
			Severity: diag.Error, Summary: "attribute " + name + " is needed and not known",
			Detail: "it is derived from a secret that the nested stack does not have in this deployment, and " + why,
			Next:   "Change the source of the secret too, so that it is read again.",
		}
	}
	if v.isAttribute(name) {
		id, _, _ := strings.Cut(name, ".")
		d := diag.Diagnostic{
			Severity: diag.Error, Summary: "attribute " + name + " is needed and not known",
			Detail: "the handler of " + id + " returned it with NoEcho, so it was not kept, and " + why,
			Next:   "Change a property of " + id + " too, so that its handler is invoked again.",
		}
		if r := v.Template.Resources[id]; r != nil && !provider.IsCustom(r.Type) {
			d.Detail, d.Next = "it is a credential, so it was not kept, and "+why, "Change a property of "+id+" too, so that it is read again."
			if _, once := provider.SecretAttribute(r.Type); once {
				d.Next = "Raise the Serial of " + id + ": AWS returns the secret only for a new key."
			}
		}
		return d
	}
	return diag.Diagnostic{
		Severity: diag.Error, Summary: "parameter " + name + " is needed and was not given",
		Detail: "it is a NoEcho parameter, so its value was not kept, and " + why,
		Next:   "Supply it: --parameters " + name + "=…",
	}
}

// keeps reports whether the value of a secret is not known in this run.
func (v *Places) keeps(name string) bool {
	if v.isAttribute(name) {
		id, _, _ := strings.Cut(name, ".")
		return !v.Answered[id] && !v.Answered[name]
	}
	return v.NoEcho.Keeps(name)
}

// SecretWaits refuses a value that needs one which is not kept.
func SecretWaits(waits []string) error {
	for _, wait := range waits {
		if name, ok := strings.CutPrefix(wait, secretPrefix); ok {
			return diag.Errorf("it reads "+name+", which is secret and is not kept", "refer to the NoEcho parameter that it contains instead; the response of a custom resource is known only in the runs that invoke its handler")
		}
		if name, ok := strings.CutPrefix(wait, KeptPrefix); ok {
			return diag.Errorf("parameter "+name+" is needed and was not given", "it is a NoEcho parameter, so its value was not kept")
		}
	}
	return nil
}

// NotRelayed is the refusal of what needs a secret of another stack that this deployment does not have.
func NotRelayed(name, why string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Error, Summary: "the " + strings.Replace(name, ":", " ", 1) + " is derived from a NoEcho value, so it was not kept",
		Detail: why,
		Next:   "Deploy its stack together with this one, with that value; or take a dynamic reference to a secret.",
	}
}
