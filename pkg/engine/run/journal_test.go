package run_test

import (
	"encoding/json"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// lastSegment reads the newest segment of a rollback journal and reduces it to its shape: which members there are, and
// of which kind, with one operation in each list.
func lastSegment(t *testing.T, body []byte) map[string]any {
	t.Helper()
	var j struct{ Segments []map[string]any }
	if err := json.Unmarshal(body, &j); err != nil || len(j.Segments) == 0 {
		t.Fatalf("no segments in %s: %v", body, err)
	}
	seg := j.Segments[len(j.Segments)-1]
	delete(seg, "cdkdVersion")
	for _, name := range []string{"operations", "failedOperations"} {
		if ops, ok := seg[name].([]any); ok && len(ops) > 1 {
			seg[name] = ops[:1]
		}
	}
	out := shape(seg).(map[string]any)
	out["reason"], out["initialDeploy"] = seg["reason"], seg["initialDeploy"]
	return out
}

// failedDeploys returns, by name, the ways in which a deploy can leave a rollback journal.
func failedDeploys() map[string]func(*world) {
	bad := func(r object) object {
		return resources(object{"A": topic(object{}), "Bad": with(r, object{"DependsOn": "A"})})
	}
	return map[string]func(*world){
		"interrupted": func(w *world) {
			m := w.submitDeploy(resources(object{"A": topic(object{}), "B": queue(object{"KmsMasterKeyId": ref("A")})}))
			m.until(m.atItem("B"))
			w.deadHolders["process-1"] = true
			m.buried()
		},
		"no-rollback": func(w *world) {
			w.deploy(bad(topic(object{"DisplayName": "x"})), noRollback)
		},
		"failed-rollback": func(w *world) {
			w.cloud.script("delete A", script{fails: fails(provider.KindAccessDenied)})
			w.deploy(bad(topic(object{"DisplayName": "x"})))
		},
		"rolled-back": func(w *world) {
			w.deploy(one("A", topic(object{})))
			w.deploy(bad(topic(object{"DisplayName": "x"})))
		},
		// What it attempted could not be resolved. Something is retained, so that the files stay.
		"unresolved": func(w *world) {
			w.deploy(resources(object{
				"A":   with(queue(object{}), object{"DeletionPolicy": "Retain"}),
				"Bad": topic(object{"DisplayName": object{"Fn::Select": []any{9, object{"Fn::Split": []any{":", att("A", "Arn")}}}}}),
			}))
		},
		"failed-update": func(w *world) {
			w.deploy(resources(object{"A": topic(object{}), "P": queue(object{"KmsMasterKeyId": ref("A"), "DelaySeconds": 1})}))
			w.cloud.script("update P", script{fails: failsFirst()})
			w.deploy(resources(object{"A": topic(object{}), "P": queue(object{"KmsMasterKeyId": ref("A"), "DelaySeconds": 2})}))
		},
	}
}

// segmentAfter returns the shape of the newest segment that a failed deploy leaves.
func segmentAfter(t *testing.T, deploy func(*world)) map[string]any {
	t.Helper()
	w := newWorld(t)
	deploy(w)
	journal := must(w.objects.Get(t.Context(), w.states.JournalKey("App", region)))(t)
	return lastSegment(t, journal.Body)
}

func TestEveryKindOfSegmentKeepsItsKeys(t *testing.T) {
	shapes := map[string]any{}
	for name, deploy := range failedDeploys() {
		shapes[name] = segmentAfter(t, deploy)
	}
	golden.Check(t, "testdata/journal-segments.json", string(must(json.MarshalIndent(shapes, "", "  "))(t))+"\n")
}
