package resolver

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// EarlierStacks is what the stacks of a deployment that come earlier in it will publish: values that are known
// already, and names whose value a deploy decides.
type EarlierStacks struct {
	exports map[string]PlannedExport   // by exportKey
	outputs map[string]plannedOutput   // by outputKey
	written map[string]Written         // what others read by its name, by NameOf
	secrets map[string]Promised        // by secretKey
	claims  map[string]diag.Diagnostic // by exportKey
	custom  map[string]bool            // names.Stack of a stack that calls a custom resource
}

// PlannedExport is what a deployment does with an export name in one account and region. The zero value means nothing.
type PlannedExport struct {
	// Owner is the stack that will export it. It is nil if the stack could not be planned, or if no stack will.
	Owner *request.Stack
	// Gone is true if a stack gives the name up and no earlier or later one has taken it.
	Gone bool

	value          any
	known, pending bool
}

// plannedOutput is an output of the stack with the ID by. Its value is not known while it is pending.
type plannedOutput struct {
	by      string
	value   any
	pending bool
}

// NoEarlierStacks is what the first stack of a deployment finds.
func NoEarlierStacks() *EarlierStacks {
	return &EarlierStacks{
		exports: map[string]PlannedExport{}, outputs: map[string]plannedOutput{},
		written: map[string]Written{}, custom: map[string]bool{}, secrets: map[string]Promised{},
		claims: map[string]diag.Diagnostic{},
	}
}

func exportKey(in runlog.StackRef, name string) string { return NameOf(in, "export", name) }

func outputKey(of runlog.StackRef, output string) string { return NameOf(of, of.Name, output) }

// Export returns what the deployment does with an export name in the account and region of a stack.
func (pub *EarlierStacks) Export(in runlog.StackRef, name string) PlannedExport {
	if pub == nil {
		return PlannedExport{}
	}
	return pub.exports[exportKey(in, name)]
}

// Claim records that a stack takes an export name which a later stack of the deployment still has, and the refusal if that one keeps it.
func (pub *EarlierStacks) Claim(in runlog.StackRef, name string, refusal diag.Diagnostic) {
	pub.claims[exportKey(in, name)] = refusal
}

// OpenClaims returns the refusals for the names that no stack has given up.
func (pub *EarlierStacks) OpenClaims() (refusals diag.Diagnostics) {
	for _, key := range slices.Sorted(maps.Keys(pub.claims)) {
		refusals = append(refusals, pub.claims[key])
	}
	return refusals
}

// ssmParameter is what an earlier stack of the deployment makes of an SSM parameter that a stack reads.
func (pub *EarlierStacks) ssmParameter(s request.Stack, name string) (Written, bool) {
	if pub == nil {
		return Written{}, false
	}
	w, ok := pub.written[NameOf(s.StackRef, resourcetype.SSMParameter, name)]
	return w, ok
}

// mayWrite names an earlier stack that a stack depends on and whose deploy calls a custom resource: that may make any parameter.
func (pub *EarlierStacks) mayWrite(req request.Request, s request.Stack) string {
	if pub == nil {
		return ""
	}
	for _, other := range req.Stacks {
		if pub.custom[runstore.StackID(other.StackRef)] && other.ID() != s.ID() && DependsOn(req.Stacks, s.ID(), other.ID()) {
			return other.ID()
		}
	}
	return ""
}

// ReferredTo names the earlier stacks that write what the dynamic references of a stack name.
func (pub *EarlierStacks) ReferredTo(s request.Stack, desired map[string]map[string]any) []string {
	if pub == nil || len(pub.written) == 0 {
		return nil
	}
	var by []string
	for _, id := range slices.Sorted(maps.Keys(desired)) {
		if !secret.HasReference(desired[id]) {
			continue
		}
		refs, _ := intrinsic.DynamicReferences(desired[id], "") // malformed ones are refused where they are resolved
		for _, ref := range refs {
			typeName := resourcetype.SSMParameter
			if ref.Service == "secretsmanager" {
				typeName = resourcetype.Secret
			}
			if w, ok := pub.written[NameOf(s.StackRef, typeName, ref.Name)]; ok {
				by = append(by, w.By)
			}
		}
	}
	return by
}

// Add notes what a planned stack publishes.
func (pub *EarlierStacks) Add(s request.Stack, outputs diff.OutputSet, writes map[string]Written, changes []diff.Change) {
	for name, v := range outputs.Values {
		pub.outputs[outputKey(s.StackRef, name)] = plannedOutput{by: s.ID(), value: v}
	}
	for _, name := range outputs.Unknown {
		pub.outputs[outputKey(s.StackRef, name)] = plannedOutput{by: s.ID(), pending: true}
	}
	for _, c := range outputs.Changes {
		if c.Kind != "remove" {
			continue
		}
		key := exportKey(s.StackRef, c.Name)
		if delete(pub.claims, key); pub.exports[key].Owner == nil && !pub.exports[key].pending {
			pub.exports[key] = PlannedExport{Gone: true}
		}
	}
	for name := range outputs.Exports {
		v, known := outputs.Values[name]
		pub.exports[exportKey(s.StackRef, name)] = PlannedExport{Owner: &s, value: v, known: known, pending: !known}
	}
	maps.Copy(pub.written, writes)
	pub.custom[runstore.StackID(s.StackRef)] = callsCustom(changes)
}

// Presume marks everything that a stack's template publishes as pending.
func (g Gatherer) Presume(ctx context.Context, s request.Stack, earlier *EarlierStacks) {
	if s.TemplateKey == "" {
		return
	}
	t, err := runstore.Template(ctx, g.Objects, s.TemplateKey)
	if err != nil {
		return
	}
	resolver := intrinsic.NewResolver(&intrinsic.Scope{Template: t, Pseudo: intrinsic.PseudoFor(s.Account, s.Region, s.Name)})
	for _, r := range t.Resources {
		earlier.custom[runstore.StackID(s.StackRef)] = earlier.custom[runstore.StackID(s.StackRef)] || provider.IsCustom(r.Type)
		if r.Type != resourcetype.SSMParameter && r.Type != resourcetype.Secret {
			continue
		}
		if v, err := resolver.Resolve(r.Properties["Name"], "Properties.Name"); err == nil {
			if name, ok := v.(string); ok {
				earlier.written[NameOf(s.StackRef, r.Type, name)] = Written{By: s.ID()}
			}
		}
	}
	for name, o := range t.Outputs {
		earlier.outputs[outputKey(s.StackRef, name)] = plannedOutput{by: s.ID(), pending: true}
		if o.ExportName == nil {
			continue
		}
		if v, err := resolver.Resolve(o.ExportName, "Export.Name"); err == nil {
			if export, ok := v.(string); ok {
				earlier.exports[exportKey(s.StackRef, export)] = PlannedExport{pending: true}
			}
		}
	}
}

// Written is what a deploy makes of a value that others read by its name: an SSM parameter, or a secret.
type Written struct {
	// By is the ID of the stack that the deploy of a deployment's other stacks waits for, where they read the value.
	By string
	// text is the new value of a parameter; known is false where the deploy decides it, and for whatever is a secret.
	Text  string
	Known bool
	// gone: there is no such name after the deploy.
	Gone bool
}

// NameOf names a value in an account and region.
func NameOf(ref runlog.StackRef, typeName, name string) string {
	return strings.Join([]string{ref.Account, state.Region(ref.Region), typeName, name}, "|")
}

// callsCustom reports whether changes call a custom resource.
func callsCustom(changes []diff.Change) bool {
	return slices.ContainsFunc(changes, func(c diff.Change) bool {
		return provider.IsCustom(c.Type) && (c.Action == diff.ActionCreate || c.Action == diff.ActionUpdate || c.Action == diff.ActionReplace)
	})
}

// DependsOn reports whether a stack depends on another one, directly or not. Both are given by their IDs.
func DependsOn(stacks []request.Stack, name, on string) bool {
	seen := map[string]bool{}
	var visit func(string) bool
	visit = func(name string) bool {
		if name == on {
			return true
		}
		if seen[name] {
			return false
		}
		seen[name] = true
		for _, s := range stacks {
			if s.ID() == name && slices.ContainsFunc(s.DependsOn, visit) {
				return true
			}
		}
		return false
	}
	return visit(name)
}
