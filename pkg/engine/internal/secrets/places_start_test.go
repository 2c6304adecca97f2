package secrets

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

func TestAnUpdateWhoseStateEntryIsGoneNeedsEverySecret(t *testing.T) {
	places := &Places{
		Template: &template.Template{Resources: map[string]*template.Resource{"Source": {Type: "Custom::Password"}}},
		Masked:   map[string]string{AttributeKey("Source", "Value"): "digest"},
	}
	update := plan.Operation{Action: plan.ActionUpdate, LogicalID: "Topic", Type: "AWS::SNS::Topic"}
	marks := []intrinsic.Mark{{Path: []string{"DisplayName"}, Secrets: []string{"Source.Value"}}}
	if got := places.MissingAtStart(update, marks, nil, nil); len(got) != 1 || got[0].LogicalID != "Topic" {
		t.Errorf("the diagnostics are %v, want one about the missing secret of Topic", got)
	}
}
