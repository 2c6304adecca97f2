package main

import (
	"cmp"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsssm"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/lib/version"
)

// newDescriptor adds the SSM parameter that commands read to find this control plane's resources. Its JSON keys match
// descriptor.Descriptor.
func newDescriptor(s settings, storage stores, fns functions, m machines) {
	awsssm.NewCfnParameter(s.stack, jsii.String("Descriptor"), &awsssm.CfnParameterProps{
		Name: jsii.String(descriptor.Parameter(*s.prefix)), Type: jsii.String("String"),
		Description: jsii.String("Slipway: the names and ARNs of this control plane's resources"),
		Value: s.stack.ToJsonString(map[string]any{
			"version": descriptor.Version, "release": cmp.Or(release, version.Read().Release()),
			"stateMachineArn": m.run.AttrArn(), "table": storage.table.Ref(), "uploadsBucket": storage.uploads.Ref(),
			"region": awscdk.Aws_REGION(), "account": awscdk.Aws_ACCOUNT_ID(),
			"stateBucket": s.stateBucket, "stateBucketRegion": s.stateBucketRegion,
			"vaultKey": storage.secretsKey.AttrArn(), "janitor": fns.janitor.AttrArn(), "rolloutStateMachineArn": m.rollout.AttrArn(),
			"assetStorage": s.assetStorage, "protocol": descriptor.Protocol, "rolePath": s.rolePathText,
			"accountConcurrency": s.accountConcurrency, "concurrencyLimit": s.limit,
		}, nil),
	})
}
