package state

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
)

// baselineField marks ObservedProperties as complete: a property that is missing from them was unset, unless it is listed as unread.
const baselineField = "slipwayBaseline"

type baselineJSON struct {
	// Keys is a checksum of the property names in ObservedProperties. cdkd and older releases can replace ObservedProperties and
	// leave this field in place, and the checksum reveals that. It covers no values, because those may be secret.
	Keys   string   `json:"keys"`
	Unread []string `json:"unread,omitempty"`
}

// Baseline reports whether ObservedProperties are complete, and lists the exceptions, which could not be read. Only in a complete
// baseline does a missing property mean that the resource had no value for it.
func (r *Resource) Baseline() (complete bool, unread []string) {
	var b baselineJSON
	if raw := r.Extra[baselineField]; raw == nil || unmarshal(raw, &b) != nil || b.Keys != keysChecksum(r.ObservedProperties) {
		return false, nil
	}
	return true, b.Unread
}

// SetBaseline replaces ObservedProperties together with what Baseline reports.
func (r *Resource) SetBaseline(observed map[string]any, complete bool, unread []string) {
	r.ObservedProperties = observed
	b := baselineJSON{Keys: keysChecksum(observed), Unread: slices.Compact(slices.Sorted(slices.Values(unread)))}
	r.Extra = withMember(r.Extra, baselineField, b, complete && len(observed) > 0)
}

func keysChecksum(observed map[string]any) string {
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(strings.Join(slices.Sorted(maps.Keys(observed)), ","))))
}

// BaselineRefused reports whether it is unknown which live properties of the resource are secret. They must then be neither stored nor
// shown.
func (r *Resource) BaselineRefused() bool {
	_, exists := r.Extra[refused]
	return exists
}
