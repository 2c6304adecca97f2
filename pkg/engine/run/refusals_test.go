package run

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestEveryErrorOfARefusalHasANextStep(t *testing.T) {
	const general = "Nothing was changed: correct this and run the command again."
	diags := diag.Diagnostics{
		{Severity: diag.Error, Summary: "a"}, {Severity: diag.Error, Summary: "b", Next: "do this"}, {Severity: diag.Warning, Summary: "c"},
	}
	var got []string
	for _, d := range withNext(diags) {
		got = append(got, d.Next)
	}
	if d := cmp.Diff([]string{general, "do this", ""}, got); d != "" || diags[0].Next != "" {
		t.Errorf("next steps (-want +got):\n%s", d)
	}
}

func TestTheFailureOfARefusalIsItsFirstError(t *testing.T) {
	warning := diag.Diagnostic{Severity: diag.Warning, Summary: "w"}
	for _, c := range []struct {
		diags diag.Diagnostics
		want  *runlog.Failure
	}{
		{diag.Diagnostics{warning}, nil},
		{diag.Diagnostics{warning, {Severity: diag.Error, Summary: "a", Detail: "d", LogicalID: "A"}, {Severity: diag.Error, Summary: "b"}}, &runlog.Failure{Summary: "a", Detail: "d", LogicalID: "A"}},
		{diag.Diagnostics{{Severity: diag.Error, Summary: "a", Detail: "d", Path: "Properties.P"}}, &runlog.Failure{Summary: "a", Detail: "Properties.P: d"}},
	} {
		if d := cmp.Diff(c.want, firstFailure(c.diags)); d != "" {
			t.Errorf("(-want +got):\n%s", d)
		}
	}
}
