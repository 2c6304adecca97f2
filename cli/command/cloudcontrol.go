package command

import (
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/synth"
)

// chooseCloudControl sets the types that go through Cloud Control: those of a saved plan, of --cloud-control, or else of cdk.json.
func chooseCloudControl(o *run.Options, flag []string) error {
	source := "--cloud-control"
	if o.CloudControl == nil {
		o.CloudControl = flag
	}
	if o.CloudControl == nil {
		appContext, err := projectContext()
		if err != nil {
			return err
		}
		if o.CloudControl, err = synth.CloudControl(appContext); err != nil {
			return err
		}
		source = `"cloudControl" in cdk.json`
	}
	if err := o.CloudControl.Check(); err != nil {
		return usage(source+": "+err.Error(), `Name types such as AWS::S3::Bucket or AWS::RDS::*, or "all".`)
	}
	return nil
}
