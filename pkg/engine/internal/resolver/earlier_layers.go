package resolver

import (
	"maps"
	"slices"
)

// Stacks are planned concurrently, each in a Layer of its own. A layer remembers which entries it has read from below. If those are the
// entries that the stack would have read in the deployment's order, its plan is the one that it would have had then.

// entryKind is the kind of an entry of EarlierStacks. The comments give its key and the type of its value.
type entryKind int

const (
	exportEntry  entryKind = iota // exportKey, PlannedExport
	outputEntry                   // outputKey, plannedOutput
	writtenEntry                  // NameOf an SSM parameter or a secret, Written
	secretEntry                   // secretKey, PlannedSecret
	claimEntry                    // exportKey, diag.Diagnostic, or nil once the name is given up
	customEntry                   // runstore.StackID, true if the stack invokes a custom resource
)

type entryKey struct {
	kind entryKind
	name string
}

// entry is a value that a stack publishes. Its address identifies the plan that it comes from.
type entry struct{ value any }

// Layer returns an EarlierStacks that reads from e, and keeps its own additions apart. Layers of e may be used concurrently while e does
// not change.
func (e *EarlierStacks) Layer() *EarlierStacks {
	return &EarlierStacks{own: map[entryKey]*entry{}, below: e, read: map[entryKey]*entry{}}
}

// Agrees reports whether e has exactly the entries that a layer has read.
func (e *EarlierStacks) Agrees(layer *EarlierStacks) bool {
	for key, read := range layer.read {
		if e.find(key) != read {
			return false
		}
	}
	return true
}

// Merge adds the entries that were added to a layer.
func (e *EarlierStacks) Merge(layer *EarlierStacks) { maps.Copy(e.own, layer.own) }

// Producers returns for each layer the indexes of the other layers whose exports and outputs it refers to, wherever they are in the list. A
// layer that only gives an export up counts if no other takes it.
func Producers(layers []*EarlierStacks) [][]int {
	by := map[entryKey]int{}
	for i, layer := range layers {
		for key, published := range layer.own {
			export, _ := published.value.(PlannedExport)
			if _, taken := by[key]; !taken || !export.Gone {
				by[key] = i
			}
		}
	}
	producers := make([][]int, len(layers))
	for i, layer := range layers {
		for _, key := range layer.wanted {
			if k, found := by[key]; found && k != i && !slices.Contains(producers[i], k) {
				producers[i] = append(producers[i], k)
			}
		}
	}
	return producers
}

func (e *EarlierStacks) want(kind entryKind, name string) {
	e.wanted = append(e.wanted, entryKey{kind, name})
}

func (e *EarlierStacks) find(key entryKey) *entry {
	for ; e != nil; e = e.below {
		if found := e.own[key]; found != nil {
			return found
		}
	}
	return nil
}

func (e *EarlierStacks) put(kind entryKind, name string, value any) {
	e.own[entryKey{kind, name}] = &entry{value}
}

// lookUp returns the value of an entry. e may be nil.
func lookUp[V any](e *EarlierStacks, kind entryKind, name string) (value V, ok bool) {
	key := entryKey{kind, name}
	found := e.find(key)
	if e != nil && e.below != nil && e.own[key] == nil {
		e.read[key] = found
	}
	if found != nil {
		value, ok = found.value.(V)
	}
	return value, ok
}
