package state

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
)

// Baseline is stored in a resource's entry if ObservedProperties, the snapshot that drift detection compares with AWS, is complete. A
// property that is missing from a complete snapshot had no value in AWS, unless Unread lists it as one that could not be read.
type Baseline struct {
	// Keys is a checksum of the property names in ObservedProperties, the live properties that were last read from AWS. If it no longer
	// matches, another tool (cdkd) or an older Slipway has replaced those properties, and the data in this struct is stale. The checksum
	// leaves out the property values, because they may be secret.
	Keys   string   `json:"keys"`
	Unread []string `json:"unread,omitempty"`
	// Revision is the revision of the type's schema at the time of the read. The snapshot says nothing about newer properties.
	Revision int `json:"revision,omitempty"`
}

// Baseline says how to interpret a property that is missing from ObservedProperties, the snapshot that drift detection compares with AWS.
// If complete is false, nothing is known about such a property. If complete is true, the property had no value in AWS, unless it is listed
// in unread, which means that it could not be read.
func (r *Resource) Baseline() (complete bool, unread []string) {
	b := r.Extensions.Baseline.Get()
	if b.Keys != keysChecksum(r.ObservedProperties) {
		return false, nil
	}
	return true, b.Unread
}

// SetBaseline replaces ObservedProperties, which drift detection compares with AWS. See Baseline for the meaning of complete and unread.
func (r *Resource) SetBaseline(observed map[string]any, complete bool, unread []string) {
	r.ObservedProperties = observed
	b := Baseline{Keys: keysChecksum(observed), Unread: slices.Compact(slices.Sorted(slices.Values(unread)))}
	b.Revision = r.Extensions.Baseline.Get().Revision
	r.Extensions.Baseline.SetOrClear(b, complete && len(observed) > 0)
}

// SetCompleteBaseline is SetBaseline for a read that has covered all properties of a revision of the type's schema.
func (r *Resource) SetCompleteBaseline(observed map[string]any, unread []string, revision int) {
	r.Extensions.Baseline.SetOrClear(Baseline{Revision: revision}, true)
	r.SetBaseline(observed, true, unread)
}

func keysChecksum(observed map[string]any) string {
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(strings.Join(slices.Sorted(maps.Keys(observed)), ","))))
}

// BaselineRefused reports whether the resource's live properties must be neither stored nor shown. That is the case if Slipway can't tell
// which properties hold secrets.
func (r *Resource) BaselineRefused() bool {
	return r.Extensions.BaselineRefused.Exists()
}
