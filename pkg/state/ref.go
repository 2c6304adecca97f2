package state

import (
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// refField is the field of a resource's entry that has the value of its Ref.
const refField = "slipwayRef"

// RecordedRef returns the value of Ref that was recorded with the resource, or "" if Ref follows from its physical ID.
func (r *Resource) RecordedRef() string {
	var ref string
	if raw := r.Extra[refField]; raw == nil || json.Unmarshal(raw, &ref) != nil {
		return ""
	}
	return ref
}

// RecordRef records the value of Ref. It stays for the resource's life.
func (r *Resource) RecordRef(ref string) {
	if raw, err := json.Marshal(ref); err == nil {
		r.Extra = collections.Merge(r.Extra, map[string]json.RawMessage{refField: raw})
	}
}
