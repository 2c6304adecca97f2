package diff

import (
	"encoding/json"
	"maps"
	"os"
	"testing"
)

// The test data records whether the CDK considers each change to broaden access. `make test-diff-oracle` checks those verdicts against
// @aws-cdk/cloudformation-diff. Slipway may differ only for a pair that says why it allows nothing new.
func TestWhateverTheCDKCallsBroadeningSlipwayDoesToo(t *testing.T) {
	var file struct {
		Shared map[string]json.RawMessage
		Pairs  []struct {
			Name, NothingNew string
			CDK, Slipway     bool
			Before, After    map[string]json.RawMessage
		}
	}
	body, err := os.ReadFile("../../../internal/tools/difforacle/broadening.json")
	if err == nil {
		err = json.Unmarshal(body, &file)
	}
	if err != nil {
		t.Fatal(err)
	}
	input := func(own map[string]json.RawMessage) Input {
		all := maps.Clone(file.Shared)
		maps.Copy(all, own)
		source, err := json.Marshal(all)
		if err != nil {
			t.Fatal(err)
		}
		return resources(t, string(source))
	}
	byCDK := 0
	for _, pair := range file.Pairs {
		rec, diags := deploy(input(pair.Before))
		in := input(pair.After)
		in.Record = rec
		in.DeleteFirst = true
		result, more := Compute(in)
		if diags = append(diags, more...); diags.HasErrors() {
			t.Errorf("%s: unexpected diagnostics: %v", pair.Name, diags)
			continue
		}
		found := Broadened(result.Changes, rec, result.Desired)
		if got := len(found) > 0; got != pair.Slipway || (pair.CDK && !got) != (pair.NothingNew != "") {
			t.Errorf("%s: found %+v, want broadening %v; the CDK says %v", pair.Name, found, pair.Slipway, pair.CDK)
		}
		if pair.CDK {
			byCDK++
		}
	}
	if byCDK < 40 {
		t.Errorf("the CDK calls only %d pairs broadening, want at least 40", byCDK)
	}
}
