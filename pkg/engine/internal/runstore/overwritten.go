package runstore

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
)

// Overwritten is runlog.Op.Overwritten. It has the properties in which an update has overwritten drift or an accepted value.
type Overwritten struct {
	// Values has their former values, and null for one that was not set. Text that only AWS had is "***".
	Values map[string]any `json:"values,omitempty"`
	// Sealed has the whole values of the properties with such text, encrypted.
	Sealed []byte `json:"sealed,omitempty"`
	// SealedBy replaces Sealed in the revert of several updates. It has, by property, the Sealed of the update that the value comes from.
	SealedBy map[string][]byte `json:"sealedBy,omitempty"`
	// Lost names the properties whose former values can't be restored.
	Lost []string `json:"lost,omitempty"`
	// Absent names the declared properties that the read before the update lacked. The rollback uses the earlier template for them.
	Absent []string `json:"absent,omitempty"`
	// Stopped is true if the resource was a stopped instance. Neither a retry nor the rollback starts it.
	Stopped bool `json:"stopped,omitempty"`
	// ByCloudFormation is true if the update took the exact route. Only then may its rollback import the resource too.
	ByCloudFormation bool `json:"byCloudFormation,omitempty"`
}

// DecodeOverwritten returns the zero value if there is no document, or if it is damaged. The rollback then uses the earlier template.
func DecodeOverwritten(raw json.RawMessage) (o Overwritten) {
	if len(raw) == 0 || format.Unmarshal(raw, &o) != nil {
		return Overwritten{}
	}
	return o
}

// Properties returns the sorted names of all overwritten properties.
func (o Overwritten) Properties() []string {
	return slices.Sorted(slices.Values(slices.AppendSeq(slices.Clone(o.Lost), maps.Keys(o.Values))))
}

// Add adds what a later update has overwritten, except in the properties that earlier ones have written.
func (o *Overwritten) Add(later Overwritten, written []string) {
	isWritten := func(name string) bool { return slices.Contains(written, name) }
	o.Lost = append(o.Lost, slices.DeleteFunc(slices.Clone(later.Lost), isWritten)...)
	o.Absent = collections.SortUnique(append(o.Absent, slices.DeleteFunc(slices.Clone(later.Absent), isWritten)...))

	for name, value := range collections.Omit(later.Values, written...) {
		o.Values = collections.Merge(o.Values, map[string]any{name: value})
		if len(later.Sealed) > 0 {
			o.SealedBy = collections.Merge(o.SealedBy, map[string][]byte{name: later.Sealed})
		}
	}
}

// Shown returns the entry that a rollback returns to, as its plan shows it. was may be nil.
func (o Overwritten) Shown(was *state.Resource) *state.Resource {
	if was == nil || len(o.Values) == 0 {
		return was
	}
	shown := *was
	shown.Properties = drift.Overlay(was.Properties, o.Values)
	return &shown
}

// Restores has what a rollback needs to return to live values. Entry is the resource's entry from before the update.
type Restores struct {
	Overwritten json.RawMessage `json:"overwritten"`
	Entry       *state.Resource `json:"entry"`
}

// RestoreLive makes the rollback of an update return to the values that the update has overwritten, if there are any.
func (in *OperationInput) RestoreLive(was *state.Resource, overwritten json.RawMessage) {
	if len(overwritten) > 0 {
		in.Restores = &Restores{Overwritten: overwritten, Entry: was}
	}
}

// Revert is the drift that an update reverts. Only is true if the resource has no other change.
type Revert struct {
	crossstack.Revert
	Only bool `json:"only,omitempty"`
}

// Substitution says that a request has other values than the template for some properties. The state keeps the template's values, and the
// baselines of Entry.
type Substitution struct {
	Properties []string
	Entry      *state.Resource
	// Warning is for the result of the operation, or "".
	Warning string
}
