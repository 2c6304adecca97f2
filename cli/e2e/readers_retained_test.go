package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

// liveOf returns the sorted identifiers of the sandbox's resources of a type.
func (w groupWorld) liveOf(typeName string) []string {
	list, err := w.plane.Capabilities().Simulation.List(w.Context(), sandbox.Filter{Type: typeName})
	if err != nil {
		w.Fatal(err)
	}
	return collections.SortUnique(collections.Map(list, func(r sandbox.Resource) string { return r.Identifier }))
}

// wantUserValue checks the value that the resource of valueUser has in the sandbox.
func (w groupWorld) wantUserValue(want string) {
	w.Helper()
	list, err := w.plane.Capabilities().Simulation.List(w.Context(), sandbox.Filter{Type: "AWS::SSM::Parameter"})
	if err != nil || len(list) != 1 || list[0].Properties["Value"] != want {
		w.Fatalf("the parameters are %v (%v), want the value %q", list, err, want)
	}
}

// synthReader writes an app whose stack Api reads a table of the stack Data.
func (w groupWorld) synthReader(k referenceKind, id, table string, more ...string) {
	w.synth("Data", k.publishing("Data", id, spareTopic, table), "Api<Data", templateWith(append(more, valueUser(k.read("Data", id)))...))
}

func TestTheLastGoodCommitGetsARetainedTableBack(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ id, key string }{"a rename": {"Purchases", "id"}, "a replacement": {"Orders", "other"}} {
		t.Run(name, func(t *testing.T) {
			eachReferenceKind(t, func(w groupWorld, k referenceKind) {
				good := func() {
					w.synthReader(k, "Orders", retainedTable("Orders", "id"))
					w.expect(0, deployAll+anyLoss)
				}
				good()
				table := w.liveOf(tableType)[0]
				w.synthReader(k, c.id, retainedTable(c.id, c.key), failsAtLast)
				w.expect(1, deployAll)
				good()
				w.wantUserValue(table)

				if k.weak { // The reader is left out.
					w.synthReader(k, c.id, retainedTable(c.id, c.key))
					w.expect(1, "deploy Data --require-approval stateful", stopped)
					for range 2 {
						w.expect(0, "deploy Data --yes"+anyLoss, "still tracks the retained "+table, "stack Api", "!no longer manages", "!could not be removed")
					}
					good()
					w.wantUserValue(table)
				}

				w.synthReader(k, c.id, retainedTable(c.id, c.key))
				w.expect(0, deployAll+anyLoss, "stays in AWS: ", "("+table+")", "!still tracks")
				w.expect(0, "diff --all --fail")
				if !slices.Contains(w.liveOf(tableType), table) {
					w.Fatal("the retained table is deleted")
				}
			})
		})
	}
}

func TestAPostponedReleaseNeverBecomesADelete(t *testing.T) {
	k := referenceKind{weak: true}
	for name, end := range map[string]string{"a deploy": deployAll + anyLoss, "a destroy": "destroy Api Data --from-state --yes --delete-retained"} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synthReader(k, "Orders", retainedTable("Orders", "id"))
			w.expect(0, deployAll)
			table := w.liveOf(tableType)[0]
			w.synthReader(k, "Orders", retainedTable("Orders", "other"))
			w.expect(0, "deploy Data --yes"+anyLoss)
			w.synthReader(k, "Orders", strings.ReplaceAll(retainedTable("Orders", "other"), "Retain", "Delete"))
			w.expect(0, "deploy Data --yes")
			w.expect(0, end)
			if !slices.Contains(w.liveOf(tableType), table) {
				t.Fatal("the retained table is deleted")
			}
		})
	}
}

func TestAnotherStackMayImportATableThatWaitsForItsRelease(t *testing.T) {
	w := newGroupWorld(t)
	k := referenceKind{weak: true}
	w.synthReader(k, "Orders", retainedTable("Orders", "id"))
	w.expect(0, deployAll)
	table := w.liveOf(tableType)[0]
	w.synth("Data", templateWith(spareTopic), "Core", templateWith(retainedTable("Sales", "id")))
	w.expect(0, "deploy Data --yes", "still tracks")
	w.expect(0, "import Core --resource Sales="+table+" --yes")
	w.synthReader(k, "Orders", retainedTable("Orders", "id"))
	w.expect(0, "deploy Data --yes", "is not used again", "Sales of stack Core")
}
