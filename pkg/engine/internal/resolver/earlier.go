package resolver

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// EarlierStacks collects what the stacks that have been planned so far in a deployment will publish: exports, outputs, SSM parameters and
// secrets. Each value is either known from the plan, or pending until its stack is deployed. Later stacks are planned against these values
// instead of the current state.
//
// It is not safe for concurrent use. The methods that look up a single value accept a nil receiver, which has no values.
type EarlierStacks struct {
	own map[entryKey]*entry
	// below is nil unless this is a Layer. read has what the layer has found below, with nil for an entry that is absent.
	below *EarlierStacks
	read  map[entryKey]*entry
	// wanted are the exports and outputs that the templates of the layer refer to.
	wanted []entryKey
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
	// gone is true if the deploy removes the output.
	gone bool
}

// NoEarlierStacks returns an empty EarlierStacks, for the first stack of a deployment.
func NoEarlierStacks() *EarlierStacks {
	return &EarlierStacks{own: map[entryKey]*entry{}}
}

func exportKey(in addrs.StackRef, name string) string { return NameOf(in, "export", name) }

func outputKey(of addrs.StackRef, output string) string { return NameOf(of, of.Name, output) }

// Export returns what the deployment does with an export name in the account and region of a stack.
func (e *EarlierStacks) Export(in addrs.StackRef, name string) PlannedExport {
	planned, _ := lookUp[PlannedExport](e, exportEntry, exportKey(in, name))
	return planned
}

// Claim records that a stack takes an export name which a later stack of the deployment still has. rejection is the error to report if that
// stack keeps the name.
func (e *EarlierStacks) Claim(in addrs.StackRef, name string, rejection diag.Diagnostic) {
	e.put(claimEntry, exportKey(in, name), rejection)
}

// OpenClaims returns the errors for the claimed names that no stack has given up.
func (e *EarlierStacks) OpenClaims() (rejections diag.Diagnostics) {
	open := map[string]diag.Diagnostic{}
	for key, claim := range e.own {
		if rejection, ok := claim.value.(diag.Diagnostic); ok {
			open[key.name] = rejection
		}
	}
	for _, name := range slices.Sorted(maps.Keys(open)) {
		rejections = append(rejections, open[name])
	}
	return rejections
}

// ssmParameter returns what an earlier stack of the deployment writes to an SSM parameter in the account and region of s.
func (e *EarlierStacks) ssmParameter(s request.Stack, name string) (Written, bool) {
	return lookUp[Written](e, writtenEntry, NameOf(s.StackRef, resourcetype.SSMParameter, name))
}

// Writes returns what the deployment writes to the parameter in a dynamic reference of s, before s has ended. own has the writes of s.
func (e *EarlierStacks) Writes(s request.Stack, ref intrinsic.DynamicReference, own map[string]Written) (Written, bool) {
	for _, key := range keysOf(s.StackRef, ref) {
		w, found := own[key]
		if !found {
			w, found = lookUp[Written](e, writtenEntry, key)
		}
		if found && !w.Gone {
			return w, true
		}
	}
	return Written{}, false
}

// MayWrite returns the ID of an earlier stack that s depends on and that invokes a custom resource, or "". A custom resource may create any
// SSM parameter.
func (e *EarlierStacks) MayWrite(req request.Request, s request.Stack) string {
	if e == nil {
		return ""
	}
	dependencies := DependenciesOf(req.Stacks, s.ID())
	for _, other := range req.Stacks {
		if !dependencies[other.ID()] || other.ID() == s.ID() {
			continue
		}
		if custom, _ := lookUp[bool](e, customEntry, runstore.StackID(other.StackRef)); custom {
			return other.ID()
		}
	}
	return ""
}

// ReferredTo returns the IDs of the earlier stacks that write the SSM parameters and secrets in a stack's dynamic references.
func (e *EarlierStacks) ReferredTo(s request.Stack, desired map[string]map[string]any) []string {
	if e == nil {
		return nil
	}
	var by []string
	for _, id := range slices.Sorted(maps.Keys(desired)) {
		if !secret.HasReference(desired[id]) {
			continue
		}
		refs, _ := intrinsic.DynamicReferences(desired[id], "") // malformed references are rejected when they are resolved
		for _, ref := range refs {
			for _, key := range keysOf(s.StackRef, ref) {
				if w, ok := lookUp[Written](e, writtenEntry, key); ok {
					by = append(by, w.By)
				}
			}
		}
	}
	return by
}

// secretARN matches the region, the account and the name in the ARN of a secret. A complete ARN ends with a hyphen and six random
// characters. The partial one that the CDK writes for Secret.fromSecretNameV2 does not.
var secretARN = lazy.Regexp(`^arn:[^:]+:secretsmanager:([^:]+):([^:]+):secret:((.+?)(?:-[A-Za-z0-9]{6})?)$`)

// parameterARN matches the region, the account and the name in the ARN of an SSM parameter. It does not show whether the name begins with "/".
var parameterARN = lazy.Regexp(`^arn:[^:]+:ssm:([^:]+):([^:]+):parameter(/(.+))$`)

// keysOf returns the results of NameOf for what a dynamic reference of a stack may mean.
func keysOf(s addrs.StackRef, ref intrinsic.DynamicReference) []string {
	typeName := resourcetype.Referenced(ref.Service)
	keys := []string{NameOf(s, typeName, ref.Name)}
	m := secretARN().FindStringSubmatch(ref.Name)
	if m == nil {
		m = parameterARN().FindStringSubmatch(ref.Name)
	}
	if m != nil {
		owner := addrs.StackRef{Region: m[1], Account: m[2]}
		keys = append(keys, NameOf(owner, typeName, m[3]), NameOf(owner, typeName, m[4]))
	}
	return slices.Compact(keys)
}

// Add records what a planned stack will publish.
func (e *EarlierStacks) Add(s request.Stack, outputs diff.OutputSet, writes map[string]Written, changes []diff.Change) {
	for name, v := range outputs.Values {
		e.put(outputEntry, outputKey(s.StackRef, name), plannedOutput{by: s.ID(), value: v})
	}
	for _, name := range outputs.Unknown {
		e.put(outputEntry, outputKey(s.StackRef, name), plannedOutput{by: s.ID(), pending: true})
	}
	for _, c := range outputs.Changes {
		if c.Kind != "remove" {
			continue
		}
		key := exportKey(s.StackRef, c.Name)
		e.put(claimEntry, key, nil)
		if planned := e.Export(s.StackRef, c.Name); planned.Owner == nil && !planned.pending {
			e.put(exportEntry, key, PlannedExport{Gone: true})
		}
	}
	for name := range outputs.Exports {
		v, known := outputs.Values[name]
		e.put(exportEntry, exportKey(s.StackRef, name), PlannedExport{Owner: &s, value: v, known: known, pending: !known})
	}
	for name, w := range writes {
		e.put(writtenEntry, name, w)
	}
	if callsCustom(changes) {
		e.put(customEntry, runstore.StackID(s.StackRef), true)
	}
}

// DropOutputs records the outputs that a planned stack removes.
func (e *EarlierStacks) DropOutputs(s request.Stack, outputs diff.OutputSet) {
	for _, name := range removedExports(outputs) {
		e.put(outputEntry, outputKey(s.StackRef, name), plannedOutput{by: s.ID(), gone: true})
	}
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
		if provider.IsCustom(r.Type) {
			earlier.put(customEntry, runstore.StackID(s.StackRef), true)
		}
		if !resourcetype.Of(r.Type).ReadByName {
			continue
		}
		if v, err := resolver.Resolve(r.Properties["Name"], "Properties.Name"); err == nil {
			if name, ok := v.(string); ok {
				earlier.put(writtenEntry, NameOf(s.StackRef, r.Type, name), Written{By: s.ID()})
			}
		}
	}
	for name, o := range t.Outputs {
		earlier.put(outputEntry, outputKey(s.StackRef, name), plannedOutput{by: s.ID(), pending: true})
		if o.ExportName == nil {
			continue
		}
		if v, err := resolver.Resolve(o.ExportName, "Export.Name"); err == nil {
			if export, ok := v.(string); ok {
				earlier.put(exportEntry, exportKey(s.StackRef, export), PlannedExport{pending: true})
			}
		}
	}
}

// Written describes what a deploy writes to an SSM parameter or a secret, which other stacks read by name.
type Written struct {
	// By is the ID of the stack that writes the value. The stacks that read it must be deployed after that one.
	By string
	// LogicalID is the resource that writes it, if its stack has a plan.
	LogicalID string
	// Text is the new value of a parameter. Known is false if the value is a secret, or is only known after the deploy.
	Text  string
	Known bool
	// Gone is true if the name does not exist after the deploy.
	Gone bool
}

// NameOf returns a map key for a named value in the account and region of a stack.
func NameOf(ref addrs.StackRef, typeName, name string) string {
	return strings.Join([]string{ref.Account, partition.Region(ref.Region), typeName, name}, "|")
}

// callsCustom reports whether the changes create, update or replace a custom resource.
func callsCustom(changes []diff.Change) bool {
	return slices.ContainsFunc(changes, func(c diff.Change) bool {
		return provider.IsCustom(c.Type) && (c.Action == diff.ActionCreate || c.Action == diff.ActionUpdate || c.Action == diff.ActionReplace)
	})
}

// DependsOn reports whether a stack depends on another one, directly or not. Both are given by their IDs.
func DependsOn(stacks []request.Stack, name, on string) bool {
	return DependenciesOf(stacks, name)[on]
}

// DependenciesOf returns the IDs of some stacks and of all that they depend on.
func DependenciesOf(stacks []request.Stack, ids ...string) map[string]bool {
	direct := map[string][]string{}
	for _, s := range stacks {
		direct[s.ID()] = append(direct[s.ID()], s.DependsOn...)
	}
	found := map[string]bool{}
	for open := slices.Clone(ids); len(open) > 0; open = open[1:] {
		if !found[open[0]] {
			found[open[0]] = true
			open = append(open, direct[open[0]]...)
		}
	}
	return found
}
