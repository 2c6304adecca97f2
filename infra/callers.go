package main

import (
	"encoding/json"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

// newCallers adds the managed policy for principals that deploy through this control plane. The stack does not attach it, because the
// administrator decides who may deploy.
func newCallers(s settings, storage stores, m machines) {
	scope := descriptor.CallerScope{
		Plane: *s.prefix, Partition: *awscdk.Aws_PARTITION(), Region: *awscdk.Aws_REGION(), Account: *awscdk.Aws_ACCOUNT_ID(),
		StateMachine: *m.run.AttrArn(), Table: *storage.table.Ref(), UploadsBucket: *storage.uploads.Ref(), VaultKey: *storage.secretsKey.AttrArn(),
		UploadsKey: *s.uploadsKey, TableKey: *s.tableKey, RolloutStateMachine: *m.rollout.AttrArn(),
	}
	var statements []any
	for _, st := range descriptor.CallerPolicy(scope).Statement {
		switch st.Sid {
		case descriptor.UploadsKeyStatement:
			statements = append(statements, when(s.hasUploadsKey, plain(st)))
		case descriptor.TableKeyStatement:
			statements = append(statements, when(s.hasTableKey, plain(st)))
		default:
			statements = append(statements, plain(st))
		}
	}
	policy := awsiam.NewCfnManagedPolicy(s.stack, jsii.String("CallerPolicy"), &awsiam.CfnManagedPolicyProps{
		// Don't set ManagedPolicyName. With a generated name, the stack can be deployed without CAPABILITY_NAMED_IAM.
		//
		// Don't change the description. IAM can't update it, so a change would replace the policy and detach it from all callers.
		Description:    jsii.String("Slipway: lets whoever has it deploy through the control plane, within its own policy"),
		Path:           s.rolePath,
		PolicyDocument: map[string]any{"Version": iampolicy.Version, "Statement": statements},
	})
	awscdk.NewCfnOutput(s.stack, jsii.String("CallerPolicyArn"), &awscdk.CfnOutputProps{
		Description: jsii.String("Attach this policy to the roles and users that deploy"), Value: policy.Ref(),
	})
}

// plain converts a statement to the JSON object that goes into the template.
func plain(s iampolicy.Statement) map[string]any {
	b, err := json.Marshal(s)
	if err != nil {
		panic(err) // this can't happen, because a statement contains only strings
	}
	var m map[string]any
	if err := json.Unmarshal(b, &m); err != nil {
		panic(err)
	}
	return m
}
