// Exports is a CDK app with two stacks. The first stack exports a queue name and a secret. The second has a nested stack that imports both
// values.
package main

import (
	"fmt"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsssm"
	"github.com/aws/jsii-runtime-go"
)

func main() {
	defer jsii.Close()
	app := awscdk.NewApp(nil)
	giver := awscdk.NewStack(app, new("Giver"), nil)
	queue := awssqs.NewQueue(giver, new("Jobs"), nil)
	password := awscdk.NewCfnParameter(giver, new("Password"), &awscdk.CfnParameterProps{NoEcho: new(true)})
	login := giver.ExportValue("admin:"+*password.ValueAsString(), &awscdk.ExportValueOptions{Name: new("login")})

	settings := awscdk.NewNestedStack(awscdk.NewStack(app, new("Taker"), nil), new("Settings"), nil)
	parameter := func(name, value string) awsssm.StringParameter {
		return awsssm.NewStringParameter(settings, &name, &awsssm.StringParameterProps{ParameterName: new("/apps/" + name), StringValue: &value})
	}
	parameter("login", *login)
	result := parameter("exports", fmt.Sprintf("%v %s", app.Node().GetContext(new("message")), *queue.QueueName()))
	if app.Node().TryGetContext(new("broken")) != nil {
		parameter("broken", "{{resolve:ssm:/apps/missing}}").Node().AddDependency(result)
	}
	app.Synth(nil)
}
