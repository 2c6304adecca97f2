package migration

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/imports"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// CloudFormation does not return what the handler of a custom resource has responded. The values are recovered from the places where it
// has applied them: the outputs, the parameters of nested stacks and the live resources. No output is added for this, because it could
// publish a secret.

// recoveredAttribute is an attribute of a custom resource or a wait condition that a draft has lacked.
type recoveredAttribute struct {
	// value is "***" for the attribute of a wait condition that nothing shows.
	value any
	// shown is true if an output or a physical ID has the value. Any other value may be a secret.
	shown bool
	// sensitive is true if a reader may be replaced when the value seems to change.
	sensitive bool
}

// address identifies a resource or one of its attributes among a stack and its nested stacks.
type address struct{ stack, name string }

// unknownMarker stands for an unknown value in a read, because providers return only the properties that a request has. A response that
// contains it has only repeated the request.
const unknownMarker = "slipwayunknown"

// recoverAttributes looks for the unknown attributes of a draft. It reports whether it has found any, and the stack has to be drafted again.
func (c *checker) recoverAttributes(ctx context.Context, root *draft.Stack) bool {
	before := len(c.recovered)
	family := slices.DeleteFunc(root.Family(), func(d *draft.Stack) bool { return d.Template == nil })
	for _, d := range family {
		c.recoverIn(ctx, d)
	}
	if len(c.recovered) > before {
		return true
	}
	for _, d := range family {
		for id, want := range d.Wanted {
			if !resourcetype.IsWaitConditionOrHandle(want.Type) {
				continue
			}
			for _, name := range unknownAttributes(d, id) {
				c.recovered[address{d.Name, id + "." + name}] = recoveredAttribute{value: secret.Mask}
			}
		}
	}
	return len(c.recovered) > before
}

// unknownAttributes returns the attributes that the template reads of a custom resource or a wait condition, and that its entry lacks.
func unknownAttributes(d *draft.Stack, id string) []string {
	want := d.Wanted[id]
	r := d.Added[id]
	unreadable := provider.IsCustom(want.Type) || resourcetype.IsWaitConditionOrHandle(want.Type)
	if r == nil || want.LiveErr != nil || !unreadable {
		return nil
	}
	return slices.DeleteFunc(collections.SortUnique(slices.Clone(want.Read)), func(name string) bool { return r.Attributes[name] != nil })
}

// recoverIn recovers the attributes of one stack. An output decides. Otherwise all readers that show a value must agree.
func (c *checker) recoverIn(ctx context.Context, d *draft.Stack) {
	open := map[string]bool{}
	for id := range d.Wanted {
		for _, name := range unknownAttributes(d, id) {
			open[id+"."+name] = true
		}
	}
	if len(open) == 0 {
		return
	}
	m := solver{resolver: intrinsic.NewResolver(d.Input.Scope), conditions: d.Facts.Conditions, lossy: !c.migrating}
	fromOutputs := map[string][]any{}
	for name, value := range c.stacks[d.Name].Outputs {
		if output := d.Template.Outputs[name]; output != nil {
			found, _ := m.match(output.Value, value)
			for _, r := range found {
				fromOutputs[r.ref] = append(fromOutputs[r.ref], r.value)
			}
		}
	}
	fromReaders := map[string][]any{}
	readers := map[string][]string{}
	sensitive := map[string]bool{}
	for _, id := range slices.Sorted(maps.Keys(d.Wanted)) {
		want := d.Wanted[id]
		refs := intrinsic.HasUnknown(want.Plaintext)
		if !slices.ContainsFunc(refs, func(ref string) bool { return open[ref] && fromOutputs[ref] == nil }) {
			continue
		}
		found, _ := m.match(want.Properties, c.applied(ctx, d, want))
		for _, r := range found {
			fromReaders[r.ref] = append(fromReaders[r.ref], r.value)
			readers[r.ref] = append(readers[r.ref], id)
		}
		for name, value := range want.Plaintext {
			for _, ref := range intrinsic.HasUnknown(value) {
				sensitive[ref] = sensitive[ref] || mayBeReplacedBy(want, name)
			}
		}
	}
	for ref := range open {
		values := fromOutputs[ref]
		if values == nil {
			values = fromReaders[ref]
		}
		if len(values) == 0 || slices.ContainsFunc(values, func(v any) bool { return !reflect.DeepEqual(v, values[0]) }) {
			continue
		}
		id, _, _ := strings.Cut(ref, ".")
		shown := fromOutputs[ref] != nil || c.isShown(d, values[0], append(readers[ref], id))
		c.recovered[address{d.Name, ref}] = recoveredAttribute{value: values[0], shown: shown, sensitive: sensitive[ref]}
	}
}

// mayBeReplacedBy reports whether a change of a property may replace a resource, or something that its handler or its nested stack manages.
func mayBeReplacedBy(want *draft.Resource, property string) bool {
	q := imports.Search{Described: physical.Described{Type: want.Schema}}
	return resourcetype.IsBuiltIn(want.Type) || q.CreateOnly(property) || want.Schema.Replacement([]string{property}) != schema.ReplaceNever
}

// applied returns the properties that CloudFormation has applied to a resource, as far as they can be read.
func (c *checker) applied(ctx context.Context, d *draft.Stack, want *draft.Resource) map[string]any {
	if inner := d.Nested[want.LogicalID]; inner != nil {
		parameters := map[string]any{}
		for name, value := range c.stacks[inner.Name].Parameters {
			parameters[name] = value
		}
		return map[string]any{"Parameters": parameters}
	}
	if want.Live == nil || resourcetype.IsBuiltIn(want.Type) {
		return nil
	}
	q := *c.searches[want]
	q.Properties = maps.Clone(q.Properties)
	for name, value := range want.Plaintext {
		if intrinsic.HasUnknown(value) != nil {
			q.Properties[name] = jsonvalue.Map(value, func(leaf any) any {
				if _, unknown := leaf.(intrinsic.Unknown); unknown {
					return unknownMarker
				}
				return leaf
			})
		}
	}
	live, err := c.retried(ctx, func() (*provider.Snapshot, error) { return q.Read(ctx, want.Live.PhysicalID) })
	if _, transient := runstore.AsDiagnostics(err); transient != nil {
		c.transient = transient
	}
	if live == nil {
		live = want.Live
	}
	return live.Properties
}

// minShown is the length from which a value is not in an unrelated output or physical ID by chance.
const minShown = 8

// isShown reports whether a value is a part of an output or a physical ID. related lists the resource that has returned it, and its readers.
func (c *checker) isShown(d *draft.Stack, value any, related []string) bool {
	var public []string
	for name, stack := range c.stacks {
		public = slices.AppendSeq(public, maps.Values(c.ids[name]))
		public = slices.AppendSeq(public, maps.Values(stack.Outputs))
	}
	own := collections.Map(related, func(id string) string { return c.ids[d.Name][id] })
	return !jsonvalue.Any(value, func(leaf any) bool {
		text := physical.Text(leaf)
		has := func(whole string) bool { return strings.Contains(whole, text) }
		return !slices.ContainsFunc(own, has) && (len(text) < minShown || !slices.ContainsFunc(public, has))
	})
}
