package tasks

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func TestTheShareableReportHasOnlyPublicNames(t *testing.T) {
	checked := CheckedStack{Stack: "marker", Verdict: VerdictDiffers}
	advised := diag.Say(diag.Slipway("drift", "marker")).Advised
	for _, typeName := range []string{"AWS::Lambda::Function", "Custom::marker", "marker::Private::Type", "AWS::marker::Type", ""} {
		checked.Resources = append(checked.Resources, CheckedResource{Resource: "marker", Type: typeName, NotCompared: []string{"marker"}})
		for _, at := range []string{"Environment.Variables.marker", "marker", "Parameters.marker"} {
			checked.Findings = append(checked.Findings, CheckFinding{FoundProperty, "marker", typeName, at, "marker", "marker", advised, "marker", "marker"})
		}
	}
	if got := fmt.Sprint(checked.Shareable()); strings.Contains(got, "marker") || !strings.Contains(got, "AWS::Lambda::Function Environment") {
		t.Errorf("got %s, want the public type and property, and no marker", got)
	}
}
