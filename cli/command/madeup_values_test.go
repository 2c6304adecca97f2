package command

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func TestNestedStacksShareAWarningAboutMadeUpValues(t *testing.T) {
	list := diag.Diagnostics{{Code: "other", Stack: "App", Summary: "other"}}
	for i := range 5 {
		list = append(list, diag.Diagnostic{Code: "value_made_up", Stack: fmt.Sprint("App~Model", i), Summary: "made up", Detail: "in Table"})
	}
	got := mergeMadeUp(append(list, diag.Diagnostic{Code: "value_made_up", Stack: "Web", Summary: "made up"}))
	if len(got) != 3 || got[1].Stack != "App" || !strings.HasSuffix(got[1].Detail, "App~Model2: in Table\nand likewise in 2 other stacks") {
		t.Errorf("the warnings are %+v", got)
	}
}

func TestAnImageBuilderNameMayHaveCapitalsAndSpaces(t *testing.T) {
	w := newGroupWorld(t)
	const arn = "arn:aws:imagebuilder:us-east-1:123456789012:"
	w.synth("App", templateWith(
		`"D": {"Type": "AWS::ImageBuilder::DistributionConfiguration", "Properties": {"Name": "Runners Ami", "Distributions": [{"Region": "us-east-1"}]}}`,
		`"P": {"Type": "AWS::ImageBuilder::ImagePipeline", "Properties": {"Name": "Pipeline", "DistributionConfigurationArn": {"Fn::GetAtt": ["D", "Arn"]},
			"ImageRecipeArn": "`+arn+`image-recipe/r/1.0.0", "InfrastructureConfigurationArn": "`+arn+`infrastructure-configuration/i"}}`))
	w.expect(0, deployAll)
	w.wantLive(arn+"distribution-configuration/runners-ami", arn+"image-pipeline/pipeline")
}
