package workingstate

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// A nested stack has had three values of AWS::StackName: App-Kid in Slipway, App~Kid in cdkd until December 2026, and App-Kid-V46PPRTX8PO5
// in cdkd since then. Resources are named after it, so a stack keeps the one that its recorded values contain. A deploy stores the name
// under the key that cdkd respects.

// Pseudo returns the pseudo parameters of a stack. rec is its state, or nil.
func (id Identity) Pseudo(stack addrs.StackRef, rec *state.Record) intrinsic.Pseudo {
	// A resource may be named after a nested stack, and services don't accept "~" in a name.
	name := strings.ReplaceAll(stack.Name, "~", "-")
	if name != stack.Name && id.Name == "" && isNamedAfter(rec, stack.Name) {
		name = stack.Name
	}

	values := recordedValues(rec)
	p := id.derive(intrinsic.PseudoFor(stack.Account, stack.Region, name).WithRecordedStackID(values...))
	// The ID has the name in it. Releases up to 0.12.0 have left the derived name there, which a resource may have got.
	if id.Name != "" && id.Signals == "" && !jsonvalue.Contains(values, p.StackID) {
		p.StackID = strings.Replace(p.StackID, ":stack/"+p.StackName+"/", ":stack/"+id.Name+"/", 1)
		p.StackName = id.Name
		p = p.WithRecordedStackID(values...)
	}

	former := rec.Former()
	p.StackName = cmp.Or(former.StackName, id.Name, p.StackName)
	p.StackID = cmp.Or(id.Signals, former.StackID, p.StackID)
	return p
}

// recordedValues returns the outputs of a state, and the properties and physical IDs of its resources.
func recordedValues(rec *state.Record) []any {
	if rec == nil {
		return nil
	}

	values := []any{rec.Outputs}
	for _, r := range rec.Resources {
		values = append(values, r.Properties, r.PhysicalID)
	}
	return values
}

// isNamedAfter reports whether a resource has a text in its properties or its physical ID. The ID of a nested stack does not count,
// because it always has the name of its parent's state.
func isNamedAfter(rec *state.Record, text string) bool {
	return rec != nil && slices.ContainsFunc(slices.Collect(maps.Values(rec.Resources)), func(r *state.Resource) bool {
		return !resourcetype.IsStack(r.ResourceType) && jsonvalue.Contains([]any{r.PhysicalID, r.Properties}, text)
	})
}

// nestedName returns Identity.Name.
func (f IdentityFinder) nestedName(ctx context.Context, at addrs.StateAddress, rec *state.Record) (string, error) {
	if state.OutermostStack(at.Name) == at.Name {
		return "", nil
	}
	if stored := rec.Former().StackName; stored != "" {
		return stored, nil
	}

	// A physical ID is no evidence, because a custom resource keeps its ID after the name has changed.
	values := []any{rec.Outputs}
	for _, r := range rec.Resources {
		values = append(values, r.Properties)
	}
	if !jsonvalue.Contains(values, state.NestedNameSuffix(at.Name, rec)) {
		return "", nil
	}

	names, err := f.namesByCdkd(ctx, at, rec)
	if err != nil {
		return "", err
	}
	found := slices.IndexFunc(names, func(name string) bool { return jsonvalue.Contains(values, name) })
	return names[max(found, 0)], nil
}

// namesByCdkd returns the names that cdkd may have given a stack. It derives them from the parent's name, which a deploy may have stored
// since. rec may be nil.
func (f IdentityFinder) namesByCdkd(ctx context.Context, at addrs.StateAddress, rec *state.Record) ([]string, error) {
	parent := at
	var logicalID string
	var isNested bool
	if parent.Name, logicalID, isNested = strings.CutLast(at.Name, "~"); !isNested {
		return []string{at.Name}, nil
	}

	parentState, _, err := f.States.Of(parent).Load(ctx)
	if err != nil && !state.IsNotFound(err) {
		return nil, err
	}
	ofParent, err := f.namesByCdkd(ctx, parent, parentState)
	if err != nil {
		return nil, err
	}

	var names []string
	if stored := rec.Former().StackName; stored != "" {
		names = append(names, stored)
	}
	for _, name := range ofParent {
		names = append(names, state.NestedNameByCdkd(name, logicalID, state.NestedNameSuffix(at.Name, rec)))
	}
	return names, nil
}

// KeepName puts the name of a nested stack into its state, unless that has one. It does not count as a change, so the next save stores it.
// A name that CloudFormation would not accept stays derived, because cdkd refuses it.
func (ws *State) KeepName(name string) {
	isNested := state.OutermostStack(ws.Record.StackName) != ws.Record.StackName
	if isNested && !ws.Record.Extensions.StackName.Exists() && state.IsCloudFormationName(name) {
		ws.Record.Extensions.StackName.Set(name)
	}
}

// NeedsConversion reports whether the stored state has an earlier form of a key, or lacks the name that KeepName has added.
func (ws *State) NeedsConversion() bool {
	return ws.Persisted != nil && (ws.Persisted.IsConverted() || ws.Persisted.Former() != ws.Record.Former())
}
