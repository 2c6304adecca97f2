package e2e

import "testing"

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
