package state

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
)

// baselineField is the JSON field that marks a resource's ObservedProperties, the baseline for drift detection, as complete. If they are
// complete, a property that is missing from them had no value in AWS, unless this field lists it as unread.
const baselineField = "slipwayBaseline"

type baselineJSON struct {
	// Keys is a checksum of the property names in ObservedProperties. It detects the case where cdkd or an older release has replaced
	// ObservedProperties without updating this field. The checksum excludes property values, because they may be secret.
	Keys   string   `json:"keys"`
	Unread []string `json:"unread,omitempty"`
}

// Baseline reports whether ObservedProperties, which drift detection compares with AWS, is complete. If it is, unread lists the properties
// that could not be read, and any other missing property had no value in AWS. If it is not, nothing is known about a missing property.
func (r *Resource) Baseline() (complete bool, unread []string) {
	var b baselineJSON
	if raw := r.Extra[baselineField]; raw == nil || unmarshal(raw, &b) != nil || b.Keys != keysChecksum(r.ObservedProperties) {
		return false, nil
	}
	return true, b.Unread
}

// SetBaseline replaces ObservedProperties, which drift detection compares with AWS. See Baseline for the meaning of complete and unread.
func (r *Resource) SetBaseline(observed map[string]any, complete bool, unread []string) {
	r.ObservedProperties = observed
	b := baselineJSON{Keys: keysChecksum(observed), Unread: slices.Compact(slices.Sorted(slices.Values(unread)))}
	r.Extra = withField(r.Extra, baselineField, b, complete && len(observed) > 0)
}

func keysChecksum(observed map[string]any) string {
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(strings.Join(slices.Sorted(maps.Keys(observed)), ","))))
}

// BaselineRefused reports whether the resource's live properties must be neither stored nor shown. That is the case if Slipway can't tell
// which properties hold secrets.
func (r *Resource) BaselineRefused() bool {
	_, exists := r.Extra[baselineRefusedField]
	return exists
}
