package workingstate

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/run/internal/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// crossStackKey is the key of crossstack.Stored in state.Generation.Extra.
const crossStackKey = "crossStack"

// storedCrossStack returns what the sidecar has about the persisted state's exports and imports. It returns nothing if another tool has
// written the state, or if the data is damaged. All readers treat missing data as the worse case.
func (ws *State) storedCrossStack() crossstack.Stored {
	var stored crossstack.Stored
	if ws.Generation == nil || ws.Unmatched || json.Unmarshal(ws.Generation.Extra[crossStackKey], &stored) != nil {
		return crossstack.Stored{}
	}
	return stored
}

// encodeCrossStack returns nil if there is nothing to store.
func encodeCrossStack(stored crossstack.Stored) json.RawMessage {
	if len(stored.Sources)+len(stored.Imports)+len(stored.Dependencies) == 0 {
		return nil
	}
	raw, _ := json.Marshal(stored) // Strings can always be encoded.
	return raw
}

// withCrossStack returns a copy of a generation's extra fields that has ws.CrossStack.
func (ws *State) withCrossStack(extra map[string]json.RawMessage) map[string]json.RawMessage {
	all := map[string]json.RawMessage{}
	maps.Copy(all, extra)
	delete(all, crossStackKey)
	if raw := encodeCrossStack(ws.CrossStack); raw != nil {
		all[crossStackKey] = raw
	}
	return all
}

// ImportedValues returns the values that the stack may use, at least one for each import in its state.
func (ws *State) ImportedValues() []crossstack.Import {
	values := slices.DeleteFunc(slices.Clone(ws.CrossStack.Imports), func(v crossstack.Import) bool {
		return !slices.ContainsFunc(ws.Record.Imports, func(i state.Import) bool { return i.ExportName == v.Name })
	})
	for _, i := range ws.Record.Imports {
		if !hasValueOf(values, i.ExportName) {
			values = append(values, crossstack.Import{Name: i.ExportName})
		}
	}
	return values
}

func hasValueOf(values []crossstack.Import, export string) bool {
	return slices.ContainsFunc(values, func(v crossstack.Import) bool { return v.Name == export })
}

// AddImports records the imports of a run in addition to the earlier ones. It is idempotent.
func (ws *State) AddImports(runID string, imports []state.Import, values []crossstack.Import) {
	held := ws.ImportedValues()
	for _, v := range values {
		if !v.In(held) {
			v.RunID = runID
			held = append(held, v)
		}
	}
	all := slices.Clone(ws.Record.Imports)
	for _, i := range imports {
		if !slices.Contains(all, i) {
			all = append(all, i)
		}
	}
	ws.setImports(all, held)
}

// KeepOnlyImports forgets all other imports and values.
func (ws *State) KeepOnlyImports(imports []state.Import, values []crossstack.Import) {
	ws.setImports(imports, slices.DeleteFunc(ws.ImportedValues(), func(v crossstack.Import) bool { return !v.In(values) }))
}

// RevertImports forgets the values that the given runs have added, and reports whether there were any.
func (ws *State) RevertImports(runIDs ...string) bool {
	added := func(v crossstack.Import) bool { return v.RunID != "" && slices.Contains(runIDs, v.RunID) }
	if !slices.ContainsFunc(ws.CrossStack.Imports, added) {
		return false
	}
	held := slices.DeleteFunc(ws.ImportedValues(), added)
	imports := slices.DeleteFunc(slices.Clone(ws.Record.Imports), func(i state.Import) bool { return !hasValueOf(held, i.ExportName) })
	ws.setImports(imports, held)
	return true
}

func (ws *State) setImports(imports []state.Import, values []crossstack.Import) {
	ws.CrossStack.Imports = values
	if !slices.Equal(ws.Record.Imports, imports) {
		ws.Record.Imports = append([]state.Import(nil), imports...) // The state omits an empty list.
		ws.Changed = true
	}
}

// SetExportSources records which resources the exports of the stack's family come from.
func (ws *State) SetExportSources(exports []crossstack.Export) {
	ws.CrossStack.Sources = map[string][]string{}
	for _, e := range exports {
		ws.CrossStack.Sources[e.Name] = e.Sources
	}
}

// AddNestedDependencies remembers the old and the new dependencies of each nested stack for which they differ.
func (ws *State) AddNestedDependencies(planned map[string][]string) {
	for id, r := range ws.Record.Resources {
		if !resourcetype.IsStack(r.ResourceType) {
			continue
		}
		next, stays := planned[id]
		all := collections.SortUnique(slices.Concat(r.Dependencies, next, ws.CrossStack.Dependencies[id]))
		if stays && len(all) > min(len(r.Dependencies), len(next)) {
			ws.CrossStack.Dependencies = collections.Merge(ws.CrossStack.Dependencies, map[string][]string{id: all})
		}
	}
}

// withdrawExports removes the exports of a stack that is being destroyed. That is saved with the first deletion, so no stack can import a
// deleted resource from a destroy that has failed halfway.
func (ws *State) withdrawExports() {
	if names := slices.Collect(maps.Keys(ws.Record.Exports())); len(names) > 0 {
		ws.Record.Outputs = collections.Omit(ws.Record.Outputs, names...)
		ws.Record.ExportNames = ws.Record.ExportList(nil)
		ws.Record.DropOutputDetails()
	}
}
