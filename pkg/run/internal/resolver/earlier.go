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

// EarlierStacks collects what the stacks that have been planned so far in a deployment will publish: exports, outputs, SSM parameters and
// secrets. Each value is either known from the plan, or pending until its stack is deployed. Later stacks are planned against these values
// instead of the current state.
//
// It is not safe for concurrent use. The methods that look up a single value accept a nil receiver, which has no values.
type EarlierStacks struct {
	exports map[string]PlannedExport   // by exportKey
	outputs map[string]plannedOutput   // by outputKey
	written map[string]Written         // SSM parameters and secrets, by NameOf
	secrets map[string]PlannedSecret   // by secretKey
	claims  map[string]diag.Diagnostic // by exportKey
	custom  map[string]bool            // by runstore.StackID: whether the stack invokes a custom resource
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

// NoEarlierStacks returns an empty EarlierStacks, for the first stack of a deployment.
func NoEarlierStacks() *EarlierStacks {
	return &EarlierStacks{
		exports: map[string]PlannedExport{}, outputs: map[string]plannedOutput{},
		written: map[string]Written{}, custom: map[string]bool{}, secrets: map[string]PlannedSecret{},
		claims: map[string]diag.Diagnostic{},
	}
}

func exportKey(in runlog.StackRef, name string) string { return NameOf(in, "export", name) }

func outputKey(of runlog.StackRef, output string) string { return NameOf(of, of.Name, output) }

// Export returns what the deployment does with an export name in the account and region of a stack.
func (e *EarlierStacks) Export(in runlog.StackRef, name string) PlannedExport {
	if e == nil {
		return PlannedExport{}
	}
	return e.exports[exportKey(in, name)]
}

// Claim records that a stack takes an export name which a later stack of the deployment still has. rejection is the error to report if that
// stack keeps the name.
func (e *EarlierStacks) Claim(in runlog.StackRef, name string, rejection diag.Diagnostic) {
	e.claims[exportKey(in, name)] = rejection
}

// OpenClaims returns the errors for the claimed names that no stack has given up.
func (e *EarlierStacks) OpenClaims() (rejections diag.Diagnostics) {
	for _, key := range slices.Sorted(maps.Keys(e.claims)) {
		rejections = append(rejections, e.claims[key])
	}
	return rejections
}

// ssmParameter returns what an earlier stack of the deployment writes to an SSM parameter in the account and region of s.
func (e *EarlierStacks) ssmParameter(s request.Stack, name string) (Written, bool) {
	if e == nil {
		return Written{}, false
	}
	w, ok := e.written[NameOf(s.StackRef, resourcetype.SSMParameter, name)]
	return w, ok
}

// mayWrite returns the ID of an earlier stack that s depends on and that invokes a custom resource, or "". A custom resource may create any
// SSM parameter.
func (e *EarlierStacks) mayWrite(req request.Request, s request.Stack) string {
	if e == nil {
		return ""
	}
	for _, other := range req.Stacks {
		if e.custom[runstore.StackID(other.StackRef)] && other.ID() != s.ID() && DependsOn(req.Stacks, s.ID(), other.ID()) {
			return other.ID()
		}
	}
	return ""
}

// ReferredTo returns the IDs of the earlier stacks that write the SSM parameters and secrets in a stack's dynamic references.
func (e *EarlierStacks) ReferredTo(s request.Stack, desired map[string]map[string]any) []string {
	if e == nil || len(e.written) == 0 {
		return nil
	}
	var by []string
	for _, id := range slices.Sorted(maps.Keys(desired)) {
		if !secret.HasReference(desired[id]) {
			continue
		}
		refs, _ := intrinsic.DynamicReferences(desired[id], "") // malformed references are rejected when they are resolved
		for _, ref := range refs {
			if w, ok := e.written[NameOf(s.StackRef, resourcetype.Referenced(ref.Service), ref.Name)]; ok {
				by = append(by, w.By)
			}
		}
	}
	return by
}

// Add records what a planned stack will publish.
func (e *EarlierStacks) Add(s request.Stack, outputs diff.OutputSet, writes map[string]Written, changes []diff.Change) {
	for name, v := range outputs.Values {
		e.outputs[outputKey(s.StackRef, name)] = plannedOutput{by: s.ID(), value: v}
	}
	for _, name := range outputs.Unknown {
		e.outputs[outputKey(s.StackRef, name)] = plannedOutput{by: s.ID(), pending: true}
	}
	for _, c := range outputs.Changes {
		if c.Kind != "remove" {
			continue
		}
		key := exportKey(s.StackRef, c.Name)
		delete(e.claims, key)
		if e.exports[key].Owner == nil && !e.exports[key].pending {
			e.exports[key] = PlannedExport{Gone: true}
		}
	}
	for name := range outputs.Exports {
		v, known := outputs.Values[name]
		e.exports[exportKey(s.StackRef, name)] = PlannedExport{Owner: &s, value: v, known: known, pending: !known}
	}
	maps.Copy(e.written, writes)
	e.custom[runstore.StackID(s.StackRef)] = callsCustom(changes)
}

// MarkPending marks everything that a stack's template publishes as pending. It replaces EarlierStacks.Add for a stack that has no plan. It
// does nothing if the template can't be read.
func (g Gatherer) MarkPending(ctx context.Context, s request.Stack, earlier *EarlierStacks) {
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
		if !resourcetype.Of(r.Type).ReadByName {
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

// Written describes what a deploy writes to an SSM parameter or a secret, which other stacks read by name.
type Written struct {
	// By is the ID of the stack that writes the value. The stacks that read it must be deployed after that one.
	By string
	// Text is the new value of a parameter. Known is false if the value is a secret, or is only known after the deploy.
	Text  string
	Known bool
	// Gone is true if the name does not exist after the deploy.
	Gone bool
}

// NameOf returns a map key for a named value in the account and region of a stack.
func NameOf(ref runlog.StackRef, typeName, name string) string {
	return strings.Join([]string{ref.Account, state.Region(ref.Region), typeName, name}, "|")
}

// callsCustom reports whether the changes create, update or replace a custom resource.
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
