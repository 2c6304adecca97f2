package secrets

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Need says that the value of a secret must be written to a resource, and why.
type Need struct{ Secret, LogicalID, Path, Why string }

// Needs returns the secrets that a change must write, sorted by name.
func (pl *Places) Needs(c diff.Change, marks []intrinsic.Mark, before *state.Resource) []Need {
	if c.Action == diff.ActionDelete || c.Action == diff.ActionNone {
		return nil
	}
	var needs []Need
	for _, m := range marks {
		// A replacement needs the secret itself, because it may delete the old resource and its sealed values first.
		if _, isSealed := pl.keptValues[PlaceKey(c.LogicalID, m.Path)]; isSealed && c.Action == diff.ActionUpdate {
			continue
		}
		for _, name := range m.Secrets {
			if reason := pl.mustWrite(c, before, m.Path); reason != "" {
				needs = append(needs, Need{Secret: name, LogicalID: c.LogicalID, Why: strings.Join(m.Path, ".") + " has to be written: " + reason})
			}
		}
	}
	slices.SortStableFunc(needs, func(a, b Need) int { return strings.Compare(a.Secret, b.Secret) })
	return slices.CompactFunc(needs, func(a, b Need) bool { return a.Secret == b.Secret })
}

// Outdated returns the secrets that a speculative update is certain to write, because their place is new or its digest has changed.
func (pl *Places) Outdated(ctx context.Context, id string, marks []intrinsic.Mark) (needs []Need, err error) {
	for _, m := range marks {
		was, recorded := pl.Masked[PlaceKey(id, m.Path)]
		was, of := workingstate.DigestOf(id, was)
		digest, err := pl.Digest(ctx, of, m)
		if err != nil {
			return nil, err
		}
		changed := digest != "" && digest != NoDigest && digest != was
		if changed || !recorded && pl.fromStacks(m) {
			needs = append(needs, outdated(id, m)...)
		}
	}
	return needs, nil
}

// fromStacks reports whether all secrets of a place are outputs of other stacks. Unlike the response of a custom resource's handler, an
// output is known to be secret in advance.
func (pl *Places) fromStacks(m intrinsic.Mark) bool {
	return !slices.ContainsFunc(m.Secrets, func(name string) bool { return !intrinsic.Foreign(name) && !pl.isNestedOutput(name) })
}

func outdated(id string, m intrinsic.Mark) []Need {
	needs := make([]Need, len(m.Secrets))
	for i, name := range m.Secrets {
		needs[i] = Need{Secret: name, LogicalID: id, Path: "Properties." + strings.Join(m.Path, "."), Why: "a value that is derived from it has changed"}
	}
	return needs
}

// Missing returns an error for each need whose secret this run does not have. The error names the secret.
func (pl *Places) Missing(needs ...Need) diag.Diagnostics {
	var diags diag.Diagnostics
	for _, n := range needs {
		if pl.keeps(n.Secret) {
			d := pl.needed(n.Secret, n.Why)
			d.LogicalID = n.LogicalID
			d.Path = n.Path
			if len(pl.uncompared) > 0 {
				d.Severity = diag.Warning // The need may only follow from a place that does not really change.
			}
			diags = append(diags, d)
		}
	}
	return diags
}

// mustWrite returns the reason why a change writes the value at a path, or "" if it does not write it.
func (pl *Places) mustWrite(c diff.Change, before *state.Resource, path jsonvalue.Path) string {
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
	// Cloud Control is sent only the changed and the write-only properties. All other providers are sent every property.
	if before != nil && before.ProvisionedBy != string(provider.RouteCloudControl) {
		return "an update of " + c.Type + " sends all properties"
	}
	if t, ok := pl.Types.Lookup(c.Type); ok {
		for _, p := range t.WriteOnly {
			if top, _, _ := strings.Cut(strings.TrimPrefix(p, "/"), "/"); len(path) == 0 || top == path[0] {
				return "AWS never gives it back, so an update sends it again"
			}
		}
	}
	return ""
}

// MissingAtStart is Missing for an operation that is about to start. It checks the changes that were unknown during planning.
func (pl *Places) MissingAtStart(op plan.Operation, marks []intrinsic.Mark, before *state.Resource, compared map[string]any) diag.Diagnostics {
	if len(marks) == 0 {
		return nil
	}
	c := diff.Change{LogicalID: op.LogicalID, Type: op.Type}
	switch {
	case op.Action == plan.ActionCreate, op.Action == plan.ActionUpdate && before == nil: // another tool may have removed the entry
		c.Action = diff.ActionCreate
	case op.Action == plan.ActionReplace:
		c.Action = diff.ActionReplace
	case op.Action == plan.ActionUpdate:
		t, _ := pl.Types.Lookup(op.Type)
		c.Action, c.Changes = diff.Reassess(t, op.Type, before.Properties, compared)
	default:
		return nil
	}
	return pl.Missing(pl.Needs(c, marks, before)...)
}

// needed returns the error for a change that needs a secret which this run does not have.
func (pl *Places) needed(name, why string) diag.Diagnostic {
	if intrinsic.Foreign(name) {
		return NotRelayed(name, why)
	}
	if pl.isNestedOutput(name) {
		return diag.Diagnostic{
			Severity: diag.Error, Code: "secret_missing", Summary: "attribute " + name + " is needed and not known",
			Detail: "it is derived from a secret that the nested stack does not have in this deployment, and " + why,
			Next:   "Change the source of the secret too, so that it is read again.",
		}
	}
	if pl.isAttribute(name) {
		return pl.neededAttribute(name, why)
	}
	return diag.Diagnostic{
		Severity: diag.Error, Code: "secret_missing", Summary: "parameter " + name + " is needed and was not given",
		Detail: "it is a NoEcho parameter, so its value was not kept, and " + why,
		Next:   "Supply it: --parameters " + name + "=…",
	}
}

// neededAttribute is needed for the attribute of a resource.
func (pl *Places) neededAttribute(name, why string) diag.Diagnostic {
	id, _, _ := strings.Cut(name, ".")
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "secret_missing", Summary: "attribute " + name + " is needed and not known",
		Detail: "the handler of " + id + " returned it with NoEcho, Slipway has no copy that it can decrypt, and " + why,
		Next:   "Change a property of " + id + " too, so that its handler is invoked again.",
	}
	if r := pl.Template.Resources[id]; r != nil && !provider.IsCustom(r.Type) {
		d.Detail = "it is a credential, so it was not kept, and " + why
		d.Next = "Change a property of " + id + " too, so that it is read again."
		if _, once := provider.SecretAttribute(r.Type); once {
			d.Next = "Raise the Serial of " + id + ": AWS returns the secret only for a new key."
		}
	}
	return d
}

// keeps reports whether this run lacks the value of a secret.
func (pl *Places) keeps(name string) bool {
	if pl.isAttribute(name) {
		id, _, _ := strings.Cut(name, ".")
		return !pl.Available[id] && !pl.Available[pl.secretAttribute(name)]
	}
	return pl.NoEcho.Keeps(name)
}

// SecretWaits returns an error if an unknown value depends on a secret that this run does not have. waits are the value's Refs.
func SecretWaits(waits []string) error {
	for _, wait := range waits {
		if name, ok := strings.CutPrefix(wait, secretPrefix); ok {
			return diag.Errorf("it reads "+name+", which is secret and is not kept",
				"refer to the NoEcho parameter that it contains instead; if it is the response of a custom resource, change a property of that resource, so that its handler is invoked again").WithCode("secret_missing")
		}
		if name, ok := strings.CutPrefix(wait, KeptPrefix); ok {
			return diag.Errorf("parameter "+name+" is needed and was not given",
				"it is a NoEcho parameter, so its value was not kept").WithCode("secret_missing")
		}
	}
	return nil
}

// NotRelayed returns the error for a secret output of another stack whose value this deployment does not have.
func NotRelayed(name, why string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Error, Code: "secret_missing",
		Summary: "the " + strings.Replace(name, ":", " ", 1) + " is derived from a NoEcho value, so it was not kept",
		Detail:  why,
		Next:    "Deploy its stack together with this one, with that value; or take a dynamic reference to a secret.",
	}
}
