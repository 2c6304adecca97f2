package state

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Releases up to 0.12.0 have stored some facts in another form than cdkd does. This file converts them when they are read. If a file has
// both forms, cdkd's counts.

// The keys of those releases.
const (
	earlierFormerKey       = "slipwayFormerly"
	earlierStackIDKey      = "slipwayStackId"
	earlierDeletedFirstKey = "slipwayDeletedFirst"
)

// Conversion connects a converted state with its file, whose digest the sidecar has.
type Conversion struct {
	// Stored is the digest of the file, and Converted is that of the converted state.
	Stored, Converted string
}

// IsConverted reports whether the stored file has an earlier form, which a save would replace.
func (r *Record) IsConverted() bool { return r != nil && r.Conversion != Conversion{} }

// convert converts a state that has just been decoded.
func (r *Record) convert() error {
	isEarlier := r.Extra[earlierFormerKey] != nil
	r.eachResource(func(res *Resource) { isEarlier = isEarlier || res.StoresWholeID || res.Extra[earlierStackIDKey] != nil })
	if !isEarlier {
		return nil
	}

	stored, err := Digest(r)
	if err != nil {
		return err
	}

	r.eachResource((*Resource).convert)
	if former := Field[Former](r.Extra[earlierFormerKey]).Get(); former != (Former{}) {
		r.Extra = withoutKey(r.Extra, earlierFormerKey)
		today := r.Former()
		r.SetFormer(Former{StackID: cmp.Or(today.StackID, former.StackID), StackName: cmp.Or(today.StackName, former.StackName)})
	}

	converted, err := Digest(r)
	if converted != stored {
		r.Conversion = Conversion{Stored: stored, Converted: converted}
	}
	return err
}

// convert converts an entry that has just been decoded.
func (r *Resource) convert() {
	r.StoresWholeID = false
	if id := r.Extra[earlierStackIDKey]; id != nil {
		r.Extensions.StackID = cmp.Or(r.Extensions.StackID, Field[string](id))
		r.Extra = withoutKey(r.Extra, earlierStackIDKey)
	}
}

// withoutKey deletes a key from a map of unknown keys. It returns nil if none is left.
func withoutKey(extra map[string]json.RawMessage, key string) map[string]json.RawMessage {
	delete(extra, key)
	if len(extra) == 0 {
		return nil
	}
	return extra
}

// The physical ID of an ingress rule is "group|protocol|from|to|source", because rules that differ in their source are different
// resources. cdkd needs the first four parts alone. A file therefore has those, and the source follows from the properties. Where it does
// not, as for a redacted one, the file has it under the key slipwaySource.

// sourceIn returns the last part of a physical ID as the properties give it, or "".
func sourceIn(typeName string, properties map[string]any) string {
	facts := resourcetype.Of(typeName)
	if !facts.Identity.StoredWithoutSource {
		return ""
	}

	for name := range strings.SplitSeq(facts.IDFrom[len(facts.IDFrom)-1], "/") {
		value := properties[name]
		if text := asText(value); text != "" && !jsonvalue.Contains(value, "***") && !jsonvalue.Contains(value, "{{resolve:") {
			return text
		}
	}
	return ""
}

// lackedParts returns how many parts a physical ID lacks, or -1 if its type is always stored whole.
func lackedParts(typeName, id string) int {
	if !strings.Contains(id, "|") {
		return -1
	}

	facts := resourcetype.Of(typeName)
	if !facts.Identity.StoredWithoutSource {
		return -1
	}
	return len(facts.IDFrom) - 1 - strings.Count(id, "|")
}

// splitID returns the physical ID to store, and the source if the properties don't give it.
func splitID(typeName, id string, properties map[string]any) (stored, source string) {
	if lackedParts(typeName, id) != 0 {
		return id, ""
	}

	stored, source, _ = strings.CutLast(id, "|")
	if source == sourceIn(typeName, properties) {
		return stored, ""
	}
	return stored, source
}

// joinID is the reverse of splitID.
func joinID(typeName, stored, source string, properties map[string]any) string {
	if lackedParts(typeName, stored) != 1 {
		return stored
	}

	source = cmp.Or(source, sourceIn(typeName, properties))
	if source == "" {
		return stored
	}
	return stored + "|" + source
}

// propertiesOf returns the properties that describe the resource with an operation's physical ID: its own, or else the previous ones.
func propertiesOf(own map[string]any, previous *Resource) map[string]any {
	if own == nil && previous != nil {
		return previous.ResolvedProperties()
	}
	return own
}
