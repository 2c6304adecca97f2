package planview

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestOnlyAWarningThatThePlanShowsIsLeftOut(t *testing.T) {
	shown := ShownBy([]plan.StackView{{Stack: "Shop", Changes: []diff.Change{
		with(at("Orders", "replace", edited), asTable),
		with(at("Retyped", "replace"), func(c *diff.Change) { asTable(c); c.OldType = "AWS::SQS::Queue" }),
		with(at("Logs", "delete"), func(c *diff.Change) { c.Retain, c.RetainedID = true, "logs" }),
	}}})
	warning := func(code, path, detail string) diag.Diagnostic {
		return diag.Diagnostic{Severity: diag.Warning, Code: code, Stack: "Shop", LogicalID: idOf(path), Detail: detail}
	}
	refused := warning(codes.DataLoss, "Orders", "")
	refused.Severity = diag.Error
	for _, c := range []struct {
		d    diag.Diagnostic
		want bool
	}{
		{warning(codes.DataLoss, "Orders", ""), true},
		{warning(codes.ResourceRetained, "Logs", ""), true},
		{warning(codes.DataLoss, "Retyped", ""), false},
		{warning(codes.ResourceRetained, "Orders", ""), false},
		{warning(codes.ResourceRetained, "Logs", "it is changed"), false},
		{warning(codes.ResourcesMoved, "", ""), false},
		{refused, false},
	} {
		d, want := c.d, c.want
		if shown.Has(d) != want || Shown(nil).Has(d) {
			t.Errorf("the plan shows %+v: %t, want %t", d, shown.Has(d), want)
		}
		if refuses := shown.Refusal(diag.Diagnostics{d}) != ""; refuses != (want && d.Code == codes.DataLoss) {
			t.Errorf("the plan ends with a refusal for %+v: %t", d, refuses)
		}
	}
}
