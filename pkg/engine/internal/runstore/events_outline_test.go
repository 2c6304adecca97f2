package runstore

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestALongOutlineComesInEventsThatFitIntoAnItem(t *testing.T) {
	var p plan.Plan
	var all []string
	for i := range 3000 {
		id := fmt.Sprintf("%0255d", i)
		all, p.Operations = append(all, id), append(p.Operations, plan.Operation{ID: id, LogicalID: id})
	}
	p.Operations = append(p.Operations, plan.Operation{ID: "Last", DependsOn: all})
	told, before := 0, ""
	for i, e := range (Display{}).OutlineEvents(RunEvent(runlog.Header{}, 0, runlog.Planned), p) {
		body, err := json.Marshal(e)
		if err != nil || len(body) > 300<<10 || e.ID <= before || e.Subject() != "run" || (e.Type == runlog.Planned) != (i == 0) {
			t.Errorf("event %s, %s, has %d bytes: %v", e.ID, e.Type, len(body), err)
		}
		told, before = told+len(e.Outline.Operations), e.ID
	}
	if told != len(p.Operations) {
		t.Errorf("%d of %d operations are told", told, len(p.Operations))
	}
}
