//go:build outsidedata

package run_test

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
)

// ownKey is the key that Slipway adds to a segment, and that cdkd ignores.
const ownKey = "slipwaySeries"

// cdkdJournal returns the rollback journal that cdkd has left after a step.
func cdkdJournal(t *testing.T, step, stack string) []byte {
	t.Helper()
	return must(os.ReadFile(filepath.Join(outsidedata.CdkdSamples(t), step, "s3", "cdkd", stack, "us-east-1", "rollback-journal.json")))(t)
}

// TestEverySegmentHasTheKeysOfCdkds compares with what cdkd has written after the same kind of failure.
func TestEverySegmentHasTheKeysOfCdkds(t *testing.T) {
	for name, c := range map[string]struct{ step, stack string }{
		"interrupted":     {"09-lock-interrupt/06-sigint-first-deploy", "Intrp"},
		"no-rollback":     {"06-failures/10-first-deploy-no-rollback", "First"},
		"failed-rollback": {"06-failures/12-first-auto-rollback-partially-fails", "First"},
		"rolled-back":     {"06-failures/02-update-fails-auto-rollback", "Fail"},
		"unresolved":      {"06-failures/00-initial-deploy-fails-auto-rollback-intr", "Intr"},
		"failed-update":   {"01-basic/05-replace-refused", "Basic"},
	} {
		t.Run(name, func(t *testing.T) {
			want := lastSegment(t, cdkdJournal(t, c.step, c.stack))
			got := segmentAfter(t, failedDeploys()[name])
			delete(got, ownKey)
			if d := cmp.Diff(want, got); d != "" {
				t.Errorf("the segment (-cdkd +slipway):\n%s", d)
			}
		})
	}
}

// TestTheJournalHasTheShapeOfCdkds compares the segment of a failed deploy with one that cdkd has written after the
// same course of events: two updates and two creates that succeed, and one create that fails.
func TestTheJournalHasTheShapeOfCdkds(t *testing.T) {
	body := cdkdJournal(t, "06-failures/03-update-fails-no-rollback", "Fail")
	var theirs struct{ Segments []map[string]any }
	if err := json.Unmarshal(body, &theirs); err != nil {
		t.Fatal(err)
	}
	w := newWorld(t)
	template := func(v string, more object) object {
		r := object{"T": topic(object{"DisplayName": v}), "A": topic(object{"DisplayName": v})}
		maps.Copy(r, more)
		return resources(r)
	}
	w.deploy(template("d1", nil))
	more := object{
		"B": queue(object{}), "C": queue(object{"KmsMasterKeyId": ref("B")}),
		"Bad": with(topic(object{}), object{"DependsOn": []any{"T", "A", "C"}}),
	}
	w.deploy(template("d2", more))
	w.deploy(template("d2", more), noRollback)
	o := must(w.objects.Get(t.Context(), w.states.JournalKey("App", region)))(t)
	var ours struct{ Segments []map[string]any }
	if err := json.Unmarshal(o.Body, &ours); err != nil {
		t.Fatal(err)
	}
	for _, segments := range [][]map[string]any{theirs.Segments, ours.Segments} {
		for _, seg := range segments {
			delete(seg, "cdkdVersion")
			delete(seg, ownKey)
			// The order is that in which the operations have ended.
			slices.SortStableFunc(seg["operations"].([]any), func(a, b any) int {
				return strings.Compare(b.(map[string]any)["changeType"].(string), a.(map[string]any)["changeType"].(string))
			})
		}
	}
	// One of the rolled back deploy, of which only the failure is kept, and one of the deploy without rollback.
	same(w, "the journal", shape(list(theirs.Segments)), shape(list(ours.Segments)))
	for i, seg := range ours.Segments {
		if seg["reason"] != theirs.Segments[i]["reason"] {
			t.Errorf("segment %d has the reason %v, cdkd's %v", i, seg["reason"], theirs.Segments[i]["reason"])
		}
	}
	changes := func(segments []map[string]any) (out []string) {
		for _, seg := range segments {
			for _, op := range seg["operations"].([]any) {
				out = append(out, op.(map[string]any)["changeType"].(string))
			}
			for _, op := range seg["failedOperations"].([]any) {
				out = append(out, "failed "+op.(map[string]any)["changeType"].(string))
			}
		}
		return out
	}
	same(w, "changes", changes(theirs.Segments), changes(ours.Segments))
}

func list(segments []map[string]any) []any {
	var out []any
	for _, seg := range segments {
		out = append(out, seg)
	}
	return out
}
