package scheduler

import (
	"slices"
	"testing"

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
