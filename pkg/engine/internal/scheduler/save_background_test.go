package scheduler

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestPendingResultsCountAsSavedOnlyOnceTheHeaderHasTheBackgroundSave(t *testing.T) {
	for name, c := range map[string]struct {
		savesOver *string
		inHeader  string
		want      []string
	}{
		"no save was postponed":        {inHeader: "2", want: []string{"A"}},
		"a save is not recorded":       {savesOver: new("1"), inHeader: "1", want: []string{"A"}},
		"a save is recorded":           {savesOver: new("1"), inHeader: "2", want: []string{"A", "B"}},
		"a first save is not recorded": {savesOver: new(""), want: []string{"A"}},
		"a first save is recorded":     {savesOver: new(""), inHeader: "1", want: []string{"A", "B"}},
	} {
		d := Decision{Folded: []string{"A"}, Pending: []string{"B"}, SavesOver: c.savesOver}
		if got := d.withBackgroundSave(runlog.Header{StateETag: c.inHeader}).Folded; !slices.Equal(got, c.want) {
			t.Errorf("%s: the state has the results %q, want %q", name, got, c.want)
		}
	}
}

func TestARecoveryDoesNotDependOnASaveThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := Memory{runs: []*cachedTurn{{runID: "run"}}}
		m.StartSave(&Turn{postponed: func(runlog.Header) error { return nil }}, runlog.Header{RunID: "run"}, func(func()) {})

		m.EndSave(t.Context(), clock.Real{}, "run")

		if len(m.runs) > 0 {
			t.Error("the recovery shares its working state with the save")
		}
		if err := m.AwaitSave(t.Context(), "run"); err != nil {
			t.Errorf("a later step gets %v", err)
		}
	})
}
