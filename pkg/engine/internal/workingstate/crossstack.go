package workingstate

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
)

// storedCrossStack returns what the sidecar has about the persisted state's exports and imports. It returns nothing if another tool has
// written the state, or if the data is damaged. All readers treat missing data as the worse case.
func (ws *State) storedCrossStack() crossstack.Stored {
	if ws.Generation == nil || ws.Unmatched {
		return crossstack.Stored{}
	}
	return state.Field[crossstack.Stored](ws.Generation.Extensions.CrossStack).Get()
}

// encodeCrossStack returns "" if there is nothing to store.
func encodeCrossStack(stored crossstack.Stored) state.Opaque {
	if len(stored.Sources)+len(stored.Readers)+len(stored.Imports)+len(stored.Dependencies) == 0 {
		return ""
	}
	return state.Opaque(state.FieldOf(stored))
}

// ImportedValues returns the values of other stacks that the stack may use, at least one for each import and output in its state.
func (ws *State) ImportedValues() []crossstack.Import {
	var names []string
	for _, i := range ws.Record.Imports {
		names = append(names, i.ExportName)
	}
	names = append(names, collections.Map(ws.Record.OutputReads, crossstack.NameOfRead)...)
	inState := collections.Set(names)
	values := slices.DeleteFunc(slices.Clone(ws.CrossStack.Imports), func(v crossstack.Import) bool {
		output, _ := crossstack.ParseOutput(v.Name)
		return !inState[v.Name] && output.Account == ""
	})
	for _, name := range names {
		if !hasValueOf(values, name) {
			values = append(values, crossstack.Import{Name: name})
		}
	}
	return values
}

func hasValueOf(values []crossstack.Import, name string) bool {
	return slices.ContainsFunc(values, func(v crossstack.Import) bool { return v.Name == name })
}

// AddImports records what a run reads, in addition to what earlier runs have read. It is idempotent.
func (ws *State) AddImports(runID string, reads crossstack.Reads) {
	held := ws.ImportedValues()
	for _, v := range reads.Values {
		if !v.In(held) {
			v.RunID = runID
			held = append(held, v)
		}
	}
	ws.setImports(crossstack.Reads{Imports: union(ws.Record.Imports, reads.Imports), Outputs: union(ws.Record.OutputReads, reads.Outputs), Values: held})
}

// union returns a copy of list, followed by the items of more that it lacks.
func union[T comparable](list, more []T) []T {
	all := slices.Clone(list)
	for _, item := range more {
		if !slices.Contains(all, item) {
			all = append(all, item)
		}
	}
	return all
}

// KeepOnlyImports forgets all other imports, outputs and values.
func (ws *State) KeepOnlyImports(reads crossstack.Reads) {
	reads.Values = slices.DeleteFunc(ws.ImportedValues(), func(v crossstack.Import) bool { return !v.In(reads.Values) })
	ws.setImports(reads)
}

// HasImportsOf reports whether one of the given runs has added an imported value.
func (ws *State) HasImportsOf(runIDs ...string) bool {
	return slices.ContainsFunc(ws.CrossStack.Imports, addedBy(runIDs))
}

func addedBy(runIDs []string) func(crossstack.Import) bool {
	return func(v crossstack.Import) bool { return v.RunID != "" && slices.Contains(runIDs, v.RunID) }
}

// RevertImports forgets the values that the given runs have added, and reports whether there were any.
func (ws *State) RevertImports(runIDs ...string) bool {
	if !ws.HasImportsOf(runIDs...) {
		return false
	}
	held := slices.DeleteFunc(ws.ImportedValues(), addedBy(runIDs))
	ws.setImports(crossstack.Reads{
		Imports: slices.DeleteFunc(slices.Clone(ws.Record.Imports), func(i state.Import) bool { return !hasValueOf(held, i.ExportName) }),
		Outputs: slices.DeleteFunc(slices.Clone(ws.Record.OutputReads), func(o state.OutputRead) bool { return !hasValueOf(held, crossstack.NameOfRead(o)) }),
		Values:  held,
	})
	return true
}

func (ws *State) setImports(reads crossstack.Reads) {
	ws.CrossStack.Imports = reads.Values
	if !slices.Equal(ws.Record.Imports, reads.Imports) || !slices.Equal(ws.Record.OutputReads, reads.Outputs) {
		ws.Record.Imports = append([]state.Import(nil), reads.Imports...) // The state omits an empty list.
		ws.Record.OutputReads = append([]state.OutputRead(nil), reads.Outputs...)
		ws.Changed = true
	}
}

// SetExportSources records which resources the exports and outputs of the stack's family come from, and its readers in other accounts.
func (ws *State) SetExportSources(forecast crossstack.Forecast) {
	ws.CrossStack.Readers = forecast.Readers
	ws.CrossStack.Sources = map[string][]string{}
	for _, e := range forecast.Exports {
		// The path of the whole stack stands for an earlier value of unknown origin. Without readers, nothing has that value.
		ws.CrossStack.Sources[e.Name] = slices.DeleteFunc(slices.Clone(e.Sources), func(path string) bool { return e.NoReaders && path == ws.Record.StackName })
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
