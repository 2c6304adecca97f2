package golden

import (
	"path/filepath"
	"testing"
)

type recorder struct {
	testing.TB
	failed bool
}

func (r *recorder) Errorf(string, ...any) { r.failed = true }

func TestAGoldenFileChangesOnlyInUpdateMode(t *testing.T) {
	file := filepath.Join(t.TempDir(), "testdata", "result.txt")
	for i, step := range []struct {
		update, got string
		fails       bool
	}{{"1", "old", false}, {"", "old", false}, {"", "new", true}, {"", "old", false}, {"1", "new", false}, {"", "new", false}} {
		t.Setenv("SLIPWAY_TEST_UPDATE", step.update)
		r := &recorder{TB: t}
		Check(r, file, step.got)
		if r.failed != step.fails {
			t.Errorf("step %d, %+v: failed is %v", i, step, r.failed)
		}
	}
}
