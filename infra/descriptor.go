package main

import (
	"cmp"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsssm"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/internal/aws/descriptor"
	"github.com/slipway-cdk/slipway/internal/util/version"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
)

// newDescriptor is the SSM parameter from which commands learn where the parts of this control plane are. Its
// members are controlplane.Descriptor's.
func newDescriptor(s settings, kept stores, fns functions, m machines) {
	awsssm.NewCfnParameter(s.stack, jsii.String("Descriptor"), &awsssm.CfnParameterProps{
		Name: jsii.String(controlplane.DescriptorParameter(*s.prefix)), Type: jsii.String("String"),
		Description: jsii.String("Slipway: the names and ARNs of this control plane's resources"),
		Value: s.stack.ToJsonString(map[string]any{
			"version": controlplane.DescriptorVersion, "release": cmp.Or(release, version.Read().Release()),
			"stateMachineArn": m.run.AttrArn(), "table": kept.table.Ref(), "uploadsBucket": kept.uploads.Ref(),
			"region": awscdk.Aws_REGION(), "account": awscdk.Aws_ACCOUNT_ID(),
			"stateBucket": s.stateBucket, "stateBucketRegion": s.stateBucketRegion,
			"vaultKey": kept.vault.AttrArn(), "janitor": fns.janitor.AttrArn(), "rolloutStateMachineArn": m.rollout.AttrArn(),
			"assetStorage": s.assetStorage, "protocol": descriptor.Protocol,
			"accountConcurrency": s.accountConcurrency, "concurrencyLimit": s.limit,
		}, nil),
	})
}
