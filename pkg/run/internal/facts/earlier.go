package facts

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/names"
	"github.com/slipway-cdk/slipway/pkg/run/internal/stored"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Earlier is what the stacks of a deployment that come earlier in it will publish: values that are known
// already, and names whose value a deploy decides.
type Earlier struct {
	values  map[string]any             // export name → value
	pending map[string]bool            // export name
	Owners  map[string]runlog.StackRef // the stack that exports a name
	outputs map[string]any             // intrinsic.StackOutput key → value
	unknown map[string]bool            // intrinsic.StackOutput key
	Gone    map[string]bool            // export name that the deploy takes away
	written map[string]Written         // what others read by its name, by NameOf
	Secrets map[string]Promised        // by intrinsic.Foreign name
	custom  map[string]bool            // names.Stack of a stack that calls a custom resource
}

// None is what the first stack of a deployment finds.
func None() *Earlier {
	return &Earlier{
		values: map[string]any{}, pending: map[string]bool{}, Owners: map[string]runlog.StackRef{},
		outputs: map[string]any{}, unknown: map[string]bool{}, Gone: map[string]bool{},
		written: map[string]Written{}, custom: map[string]bool{}, Secrets: map[string]Promised{},
	}
}

// ssmParameter is what an earlier stack of the deployment makes of an SSM parameter that a stack reads.
func (pub *Earlier) ssmParameter(s request.Stack, name string) (Written, bool) {
	if pub == nil {
		return Written{}, false
	}
	w, ok := pub.written[NameOf(s.StackRef, ParameterType, name)]
	return w, ok
}

// mayWrite names an earlier stack that a stack depends on and whose deploy calls a custom resource: that may make any parameter.
func (pub *Earlier) mayWrite(req request.Request, s request.Stack) string {
	if pub == nil {
		return ""
	}
	for _, other := range req.Stacks {
		if pub.custom[names.Stack(other.StackRef)] && other.Name != s.Name && DependsOn(req.Stacks, s.Name, other.Name) {
			return other.Name
		}
	}
	return ""
}

// ReferredTo names the earlier stacks that write what the dynamic references of a stack name.
func (pub *Earlier) ReferredTo(s request.Stack, desired map[string]map[string]any) []string {
	if pub == nil || len(pub.written) == 0 {
		return nil
	}
	var by []string
	for _, id := range names.Sorted(desired) {
		if !secret.HasReference(desired[id]) {
			continue
		}
		refs, _ := intrinsic.DynamicReferences(desired[id], "") // malformed ones are refused where they are resolved
		for _, ref := range refs {
			typeName := ParameterType
			if ref.Service == "secretsmanager" {
				typeName = SecretType
			}
			if w, ok := pub.written[NameOf(s.StackRef, typeName, ref.Name)]; ok {
				by = append(by, w.By)
			}
		}
	}
	return by
}

// Add notes what a planned stack publishes.
func (pub *Earlier) Add(s request.Stack, outputs diff.OutputSet, writes map[string]Written, changes []diff.Change) {
	key := func(name string) string {
		return intrinsic.StackOutput{Stack: s.Name, Region: s.Region, Output: name}.Key()
	}
	for name, v := range outputs.Values {
		pub.outputs[key(name)] = v
	}
	for _, name := range outputs.Unknown {
		pub.unknown[key(name)] = true
	}
	for name := range outputs.Exports {
		pub.Owners[name] = s.StackRef
		if v, known := outputs.Values[name]; known {
			pub.values[name] = v
		} else {
			pub.pending[name] = true
		}
	}
	maps.Copy(pub.written, writes)
	pub.custom[names.Stack(s.StackRef)] = callsCustom(changes)
	for _, c := range outputs.Changes {
		if c.Kind == "remove" {
			pub.Gone[c.Name] = true
		}
	}
}

// Presume marks everything that a stack's template publishes as pending.
func (g Gatherer) Presume(ctx context.Context, s request.Stack, earlier *Earlier) {
	if s.TemplateKey == "" {
		return
	}
	t, err := stored.Template(ctx, g.Objects, s.TemplateKey)
	if err != nil {
		return
	}
	scope := &intrinsic.Scope{Template: t, Pseudo: intrinsic.PseudoFor(s.Account, s.Region, s.Name)}
	for _, r := range t.Resources {
		earlier.custom[names.Stack(s.StackRef)] = earlier.custom[names.Stack(s.StackRef)] || provider.IsCustom(r.Type)
		if r.Type != ParameterType && r.Type != SecretType {
			continue
		}
		if v, err := intrinsic.NewResolver(scope).Resolve(r.Properties["Name"], "Properties.Name"); err == nil {
			if name, ok := v.(string); ok {
				earlier.written[NameOf(s.StackRef, r.Type, name)] = Written{By: s.Name}
			}
		}
	}
	for name, o := range t.Outputs {
		earlier.unknown[intrinsic.StackOutput{Stack: s.Name, Region: s.Region, Output: name}.Key()] = true
		if o.ExportName == nil {
			continue
		}
		if v, err := intrinsic.NewResolver(scope).Resolve(o.ExportName, "Export.Name"); err == nil {
			if export, ok := v.(string); ok {
				earlier.pending[export] = true
			}
		}
	}
}

// Written is what a deploy makes of a value that others read by its name: an SSM parameter, or a secret.
type Written struct {
	// by is the stack that the deploy of a deployment's other stacks waits for, where they read the value.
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

const (
	ParameterType = "AWS::SSM::Parameter"
	SecretType    = "AWS::SecretsManager::Secret"
)

// callsCustom reports whether changes call a custom resource.
func callsCustom(changes []diff.Change) bool {
	return slices.ContainsFunc(changes, func(c diff.Change) bool {
		return provider.IsCustom(c.Type) && (c.Action == diff.ActionCreate || c.Action == diff.ActionUpdate || c.Action == diff.ActionReplace)
	})
}

// DependsOn reports whether a stack depends on another one, directly or not.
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
			if s.Name == name && slices.ContainsFunc(s.DependsOn, visit) {
				return true
			}
		}
		return false
	}
	return visit(name)
}
