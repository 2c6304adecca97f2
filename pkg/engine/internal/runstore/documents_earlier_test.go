package runstore

import (
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
)

// The document has the fields of release 0.5.0, and must not change.
func TestTheArrivalsOfAStoredPlanBecomePreparedMoves(t *testing.T) {
	body := []byte(`{"version": 1, "runId": "r", "command": "plan", "stacks": [{"account": "1", "region": "r", "name": "New", "restore": {"stacks": {
		"New": {"arrivals": [{"logicalId": "Orders", "fromStack": "Old", "fromId": "Table", "resource": {"physicalId": "orders"}}]},
		"Old": {"departures": ["Table"]}}}}]}`)
	want := []tasks.Move{{From: "Old.Table", To: "New.Orders", Account: "1", Region: "r"}}

	for _, when := range []string{"as it was stored", "after it was stored again"} {
		var req request.Request
		err := Decode("request.json", body, &req)
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(req.Moves.Prepared, want) {
			t.Errorf("%s, the request has the moves %+v, want %+v", when, req.Moves.Prepared, want)
		}

		if body, err = Encode("request.json", req); err != nil {
			t.Fatal(err)
		}
	}
}
