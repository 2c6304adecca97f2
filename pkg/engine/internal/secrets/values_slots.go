package secrets

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Entry is a resource's entry in the state, with what the sidecar has about its secrets. Resource may be nil.
type Entry struct {
	Resource *state.Resource
	Secrets  plan.Secrets
}

// SameHiddenSlots reports whether a NoEcho value hides the slots of a resource, and another version of it has the same ones. It compares
// the sealed values, or the digests if a value is unknown.
func (vault Vault) SameHiddenSlots(ctx context.Context, s addrs.StackRef, a, b Entry) (bool, error) {
	if a.Resource == nil || b.Resource == nil {
		return false, nil
	}
	isSecret := func(sl slot.Slot) bool { return sl.Secret }
	if !slices.ContainsFunc(a.slots(s), isSecret) {
		return false, nil
	}

	var slots [2][]slot.Slot
	for i, e := range []Entry{a, b} {
		properties, err := vault.withValues(ctx, s, e.Resource.ResolvedProperties(), e.Secrets)
		if err != nil {
			return false, err
		}
		slots[i] = slot.Of(s.Region, e.Resource.ResourceType, properties)
	}
	if !slices.ContainsFunc(slices.Concat(slots[0], slots[1]), isSecret) {
		return slices.EqualFunc(slots[0], slots[1], slot.Slot.Same), nil
	}

	digests := a.slotDigests()
	return len(digests) > 0 && maps.Equal(digests, b.slotDigests()) && slices.EqualFunc(a.slots(s), b.slots(s), slot.Slot.Same), nil
}

// slots returns the slots of an entry as the state shows them.
func (e Entry) slots(s addrs.StackRef) []slot.Slot {
	return slot.Of(s.Region, e.Resource.ResourceType, e.Resource.ResolvedProperties())
}

// slotDigests returns the digests of the places that identify an entry's slots.
func (e Entry) slotDigests() map[string]string {
	digests := e.Secrets.Places()
	maps.DeleteFunc(digests, func(key, _ string) bool { return !slot.Identifies(e.Resource.ResourceType, secret.ParsePath(key)[0]) })
	return digests
}
