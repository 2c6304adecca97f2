package command

import (
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// chooseRoutes sets which resource types are provisioned through Cloud Control, and which through CloudFormation.
func chooseRoutes(o *request.Options) error {
	if err := chooseTypes(&o.CloudControl, "--cloud-control", "cloudControl", synth.CloudControl); err != nil {
		return err
	}
	return chooseTypes(&o.CloudFormation, "--cloudformation", "cloudFormation", synth.CloudFormation)
}

// chooseTypes fills *types with patterns that match CloudFormation resource types. It keeps the list that is already in *types, from the
// flag or a saved plan. Otherwise it uses the list under key in cdk.json, which read extracts.
func chooseTypes(types *provider.TypePatterns, flag string, key string, read func(map[string]any) ([]string, error)) error {
	source := flag
	if *types == nil {
		appContext, err := projectContext()
		if err != nil {
			return err
		}
		if *types, err = read(appContext); err != nil {
			return err
		}
		source = `"` + key + `" in cdk.json`
	}
	if err := types.Check(); err != nil {
		return usage(source+": "+err.Error(), `Name types such as AWS::S3::Bucket or AWS::RDS::*, or "all".`)
	}
	return nil
}
