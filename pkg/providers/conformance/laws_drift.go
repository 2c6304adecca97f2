package conformance

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// checkStaleRead takes the worst case for an update: its last read has returned the earlier values, and the provider has not noticed. A
// later `drift --revert` must not bring them back.
func (a *audit) checkStaleRead(name string, before *state.Resource) {
	stale := *a.entry
	stale.ObservedProperties = before.ObservedProperties
	drift.AfterUpdate(nil, before, &stale, []string{}, nil)
	subject := drift.Subject{Resource: &stale}
	found, _ := subject.Compare(a.entry.ObservedProperties)
	reset := len(provider.ForcedResets(a.c.Type, map[string]any{name: before.Properties[name]}, stale.Properties)) > 0
	kept := stale.Properties[name] == nil && resourcetype.Of(a.c.Type).Kept(name) && !reset
	if kept || !slices.Contains(drift.Properties(found), name) {
		return
	}
	restored := subject.Revert(a.entry.ObservedProperties, []string{name}).Desired[name]
	if was := before.Properties[name]; was != nil && sdk.Covers(a.c.Type, name, restored, was) && !sdk.Same(a.c.Type, name, restored, stale.Properties[name]) {
		a.violates(noDiffAfterwards, name, "after a stale read, a revert restores %s", text(restored))
	}
}

// checkUndeclared updates one property of a resource whose other changes were made outside, under a template that has never had those
// properties. An API that replaces the whole configuration must get them too.
func (a *audit) checkUndeclared(outside createdResource) error {
	names := a.c.singlyChangeable()
	if _, replaces := resourcetype.ReplacingOf(a.c.Type); !replaces {
		return nil
	}
	undeclared := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return slices.Contains(a.c.Unread, name) || provider.Request{Type: a.c.Type}.Schema().IsWriteOnly([]string{name})
	})
	for _, name := range names {
		previous := outside
		previous.properties = with(collections.Omit(outside.properties, undeclared...), name, a.c.Properties[name])
		if err := a.keepsOthers(name, outside, a.change(previous, with(previous.properties, name, a.c.Change[name]))); err != nil {
			return err
		}
	}
	return nil
}

// keepsOthers sends the update of one property, and checks that the others keep the values that were set outside. AWS may reject the update
// because of those values, which is no violation.
func (a *audit) keepsOthers(name string, outside createdResource, update provider.Request) error {
	before, err := a.read(outside.id, outside.properties)
	if err != nil {
		return err
	}
	a.withoutDelays(func() { _, _ = a.runStep(a.provider().Update, update) })
	after, err := a.read(outside.id, outside.properties)
	if err != nil {
		return fmt.Errorf("after a change of %s alone: %w", name, err)
	}
	rules, _ := resourcetype.ReplacingOf(a.c.Type)
	for _, other := range slices.Sorted(maps.Keys(a.c.Change)) {
		oneSetting := other == name || slices.ContainsFunc(rules.Linked, func(group string) bool {
			return slices.Contains(strings.Fields(group), name) && slices.Contains(strings.Fields(group), other)
		})
		if want := a.c.Change[other]; !oneSetting && sdk.Covers(a.c.Type, other, before[other], want) && !sdk.Covers(a.c.Type, other, after[other], want) {
			a.violates(onlyWhatChanged, other, "a change of %s sets it to %s", name, text(after[other]))
		}
	}
	return nil
}
