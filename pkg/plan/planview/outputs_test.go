package planview

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestAnOutputAndItsExportCountAsOne(t *testing.T) {
	added := func(name string, export bool, value any) diff.OutputChange {
		return diff.OutputChange{Name: name, Export: export, Kind: "add", New: value, Unknown: value == nil}
	}
	for name, c := range map[string]struct {
		outputs []diff.OutputChange
		want    int
	}{
		"an unknown value":                {[]diff.OutputChange{added("Arn", false, nil), added("Shop:Arn", true, nil), added("Url", false, nil)}, 2},
		"a known value":                   {[]diff.OutputChange{added("Port", false, "80"), added("ShopPort", true, "80")}, 1},
		"only an export is new":           {[]diff.OutputChange{added("Shop:Arn", true, "arn")}, 1},
		"the export of another output":    {[]diff.OutputChange{added("Port", false, "80"), added("Shop:Arn", true, "arn")}, 2},
		"an output has its export's name": {[]diff.OutputChange{added("Url", false, nil), added("VpcId", true, nil)}, 2},
	} {
		if got := CountRows([]plan.StackView{{Outputs: c.outputs}}).Outputs; got != c.want {
			t.Errorf("%s: got %d outputs, want %d", name, got, c.want)
		}
	}
}
