package state

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// This file finds the fields of cdkd that Slipway can't honour.

// harmless has the keys of cdkd 0.390.2 that Slipway keeps without acting on them, apart from describeSent and describeOutputs.
var harmless = []string{
	"minReaderVersion", "nestedStackTags", "supersededJournalSegments",
	"supersededAt", "finalSnapshotIdentifier", "identity", "heldForConsumers", "forceDataDelete", "skipFinalSnapshot", HeldKey,
}

// unknownFields returns the keys of a decoded state and of its entries that this release does not know.
func unknownFields(file map[string]any) []string {
	known := collections.Set(slices.Concat(
		harmless, describeSent, describeOutputs,
		extensionKeys(reflect.TypeFor[RecordExtensions]()), extensionKeys(reflect.TypeFor[ResourceExtensions]()),
	))
	for _, fields := range []any{stateJSON{}, resourceJSON{}, orphanJSON{}} {
		maps.Copy(known, fieldNames(fields))
	}

	objects := []any{file}
	resources, _ := file["resources"].(map[string]any)
	objects = slices.AppendSeq(objects, maps.Values(resources))
	for _, list := range []string{"orphans", "supersededResources"} {
		items, _ := file[list].([]any)
		for _, item := range items {
			fields, _ := item.(map[string]any)
			objects = append(objects, item, fields["state"])
		}
	}

	var unknown []string
	for _, object := range objects {
		fields, _ := object.(map[string]any)
		for key := range fields {
			if !known[key] && !strings.HasPrefix(key, "slipway") {
				unknown = append(unknown, Printable(key))
			}
		}
	}
	return collections.SortUnique(unknown)
}

// rollbackNotes are the keys with which cdkd protects resources from the rollback of a segment. An import and an unfinished rollback write
// them.
var rollbackNotes = []string{"importedResources", "recreatedCopies", "heldCopies", "leftLiveReads", "leftLiveCopies"}

// UnhonouredField returns a key of the journal without which a rollback could delete a resource that has to stay, or "".
func (j *Journal) UnhonouredField() string {
	for _, seg := range j.Segments {
		for _, key := range rollbackNotes {
			if !slices.Contains([]string{"", "null", "[]", "{}"}, string(seg.Extra[key])) {
				return key
			}
		}
	}
	return ""
}
