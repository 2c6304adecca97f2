package resolver

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

func TestARedactedOutputIsNotRead(t *testing.T) {
	f := FactSet{Imports: map[string]any{"a": "x", "b": secret.Mask}, StackOutputs: map[string]any{"c": secret.Mask, "d": "has *** in it"}}
	var got []string
	diags, err := Gatherer{}.fetchSecrets(t.Context(), "run", addrs.StackRef{}, nil, &f)
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range diags {
		got = append(got, d.Summary)
	}
	want := []string{
		"the export b is derived from a NoEcho value, so it was not kept", "the output c is derived from a NoEcho value, so it was not kept",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("refused (-want +got):\n%s", d)
	}
}
