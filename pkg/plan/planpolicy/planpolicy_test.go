package planpolicy

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

func TestPolicyResults(t *testing.T) {
	view := plan.StackView{Stack: "Prod", Command: "deploy", Changes: []diff.Change{
		{LogicalID: "Db", Type: "T", Action: diff.ActionDelete, Stateful: true}, {LogicalID: "Q", Type: "U", Action: diff.ActionCreate},
	}}
	properties := map[string]map[string]any{"Q": {"Size": json.Number("30"), "Keys": []any{intrinsic.Unknown{}}}}
	const ten = "[0, 1, 2, 3, 4, 5, 6, 7, 8, 9].all(x, "
	for source, want := range map[string]string{
		`command == "deploy" && size(outputs + broadened) == 0`:         "",
		`changes.filter(c, c.retain)`:                                   "",
		`stack.name != "Prod"`:                                          "does not allow this",
		`changes.filter(c, c.stateful)`:                                 "Db delete T",
		`changes.filter(c, c.properties.?Size.orValue(0) > 20)`:         "Q create U",
		`[{"logicalId": "Q", "reason": changes[1].properties.Keys[0]}]`: "Q (known after deploy)",
		`["not on Fridays"]`:                                            "not on Fridays",
		`changes.all(c, c.properties.Size < 99)`:                        "no such key: Size",
		`"allow"`:                                                       "neither true, false nor a list",
		``:                                                              "can't be used",
		strings.Repeat(ten, 9) + "true" + strings.Repeat(")", 9):        "cost limit",
	} {
		got := ""
		for _, d := range Judge(t.Context(), []plan.Policy{{Name: "p", CEL: source}}, view, properties) {
			got += d.Summary + " " + d.LogicalID + " " + d.Detail
		}
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %q", source, got, want)
		}
	}
}
