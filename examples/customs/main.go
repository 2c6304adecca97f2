// Command customs is a CDK app with the most common custom resources: a bucket with autoDeleteObjects, a BucketDeployment, an
// AwsCustomResource, and a resource of the CDK's provider framework. The context value "message" sets their content.
package main

import (
	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awss3"
	"github.com/aws/aws-cdk-go/awscdk/v2/awss3deployment"
	"github.com/aws/aws-cdk-go/awscdk/v2/customresources"
	"github.com/aws/jsii-runtime-go"
)

// greeter is the handler for the provider framework. It writes the message to an SSM parameter.
const greeter = `
const { SSMClient, PutParameterCommand, DeleteParameterCommand } = require('@aws-sdk/client-ssm');
const ssm = new SSMClient({});
exports.handler = async (event) => {
  const Name = '/customs/greeting';
  if (event.RequestType === 'Delete') {
    await ssm.send(new DeleteParameterCommand({ Name }));
    return {};
  }
  const Value = event.ResourceProperties.Message;
  await ssm.send(new PutParameterCommand({ Name, Value, Type: 'String', Overwrite: true }));
  return { PhysicalResourceId: Name, Data: { Said: Value } };
};`

func main() {
	defer jsii.Close()
	app := awscdk.NewApp(&awscdk.AppProps{AnalyticsReporting: jsii.Bool(false)})
	message, _ := app.Node().TryGetContext(jsii.String("message")).(string)
	if message == "" {
		message = "Welcome"
	}
	stack := awscdk.NewStack(app, jsii.String("Customs"), nil)

	site := awss3.NewBucket(stack, jsii.String("Site"), &awss3.BucketProps{
		AutoDeleteObjects: jsii.Bool(true), RemovalPolicy: awscdk.RemovalPolicy_DESTROY,
	})
	awss3deployment.NewBucketDeployment(stack, jsii.String("Pages"), &awss3deployment.BucketDeploymentProps{
		DestinationBucket: site, Sources: &[]awss3deployment.ISource{awss3deployment.Source_Data(jsii.String("index.html"), &message, nil)},
	})

	put := &customresources.AwsSdkCall{
		Service: jsii.String("SSM"), Action: jsii.String("putParameter"),
		Parameters:         map[string]any{"Name": "/customs/call", "Value": message, "Type": "String", "Overwrite": true},
		PhysicalResourceId: customresources.PhysicalResourceId_Of(jsii.String("/customs/call")),
	}
	customresources.NewAwsCustomResource(stack, jsii.String("Call"), &customresources.AwsCustomResourceProps{
		InstallLatestAwsSdk: jsii.Bool(false),
		OnCreate:            put, OnUpdate: put,
		OnDelete: &customresources.AwsSdkCall{
			Service: jsii.String("SSM"), Action: jsii.String("deleteParameter"), Parameters: map[string]any{"Name": "/customs/call"},
		},
		Policy: customresources.AwsCustomResourcePolicy_FromSdkCalls(&customresources.SdkCallsPolicyOptions{
			Resources: customresources.AwsCustomResourcePolicy_ANY_RESOURCE(),
		}),
	})

	handler := awslambda.NewFunction(stack, jsii.String("Greeter"), &awslambda.FunctionProps{
		Runtime: awslambda.Runtime_NODEJS_22_X(), Handler: jsii.String("index.handler"), Code: awslambda.Code_FromInline(jsii.String(greeter)),
		Timeout: awscdk.Duration_Minutes(jsii.Number(1)),
	})
	handler.AddToRolePolicy(awsiam.NewPolicyStatement(&awsiam.PolicyStatementProps{
		Actions: jsii.Strings("ssm:PutParameter", "ssm:DeleteParameter"), Resources: jsii.Strings("*"),
	}))
	greeting := awscdk.NewCustomResource(stack, jsii.String("Greeting"), &awscdk.CustomResourceProps{
		ServiceToken: customresources.NewProvider(stack, jsii.String("Framework"), &customresources.ProviderProps{OnEventHandler: handler}).ServiceToken(),
		ResourceType: jsii.String("Custom::Greeting"), Properties: &map[string]any{"Message": message},
	})
	awscdk.NewCfnOutput(stack, jsii.String("Said"), &awscdk.CfnOutputProps{Value: greeting.GetAttString(jsii.String("Said"))})
	awscdk.NewCfnOutput(stack, jsii.String("SiteBucket"), &awscdk.CfnOutputProps{Value: site.BucketName()})
	app.Synth(nil)
}
