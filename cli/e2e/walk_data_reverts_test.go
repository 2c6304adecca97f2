package e2e

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
)

// Each edit of the shop is rolled out and reverted. The revert must name each risk of a deploy of the first version, unless the resource is
// only retained.
func TestARevertNamesTheRisksOfADeployOfItsVersion(t *testing.T) {
	t.Parallel()
	recording, err := recordedShop()
	if err != nil {
		t.Fatal(err)
	}
	first := recording.Assemblies[slices.IndexFunc(recording.Assemblies, func(v *shopVariant) bool { return v.String() == "weak" })]
	neighbours := first.neighbours()
	var edits []*shopVariant
	for _, thing := range slices.Sorted(maps.Keys(neighbours)) {
		edits = append(edits, neighbours[thing]...)
	}
	for _, edit := range sample.Of(t, edits) {
		t.Run(edit.String(), func(t *testing.T) {
			t.Parallel()
			log := &dataLog{T: t, dir: t.TempDir(), tally: &dataTally{counts: map[string]int{}}}
			w := &dataWalk{dataWorld: newDataWorld(log, "local", 1), rng: rand.New(rand.NewPCG(1, 3))}
			if !w.rollOut(first, "", true) || !w.rollOut(edit, "", true) {
				t.Fatal(strings.Join(log.lines, "\n"))
			}
			deploy := w.execute(false, w.withApp(first, "", "diff", "--all", "--force-stateful-recreation")...).shown.plans
			if len(deploy) == 0 {
				t.Fatal(strings.Join(log.lines, "\n"))
			}
			reason := w.reviewRevert()
			for _, risk := range planrisk.Of(deploy).Stateful {
				if name := constructnames.Resource(risk.Stack, risk.LogicalID, risk.Origin); !risk.OnlyRetains && !namesRisk(reason, name, risk) {
					t.Errorf("a deploy says that %s %s, and the revert says %q", name, risk.Reason, reason)
				}
			}
		})
	}
}

// reviewRevert returns the reasons for which the revert of the last rollout waits.
func (w *dataWalk) reviewRevert() string {
	printed := w.execute(true, "rollout", "revert", "prod", "--review", "--until-approval", "--json").printed.String()
	_, document, _ := strings.Cut(printed, "{\n")
	var rollout views.RolloutDocument
	w.must(json.NewDecoder(strings.NewReader("{" + document)).Decode(&rollout))
	if rollout.Approval == nil {
		w.Fatalf("the revert does not wait:\n%s", printed)
	}
	return rollout.Approval.Reason
}

// namesRisk also accepts the resource that a reader leaves in place of that reader.
func namesRisk(reason, name string, risk planrisk.DataRisk) bool {
	return strings.Contains(reason, name+" ") || slices.ContainsFunc(risk.Switches, func(s diff.Switch) bool { return strings.Contains(reason, s.FromID) })
}
