// Infra is the CDK app of Slipway's control plane. Its one stack has the resources that the functions of package controlplane need, and
// the state machines of package statemachine. Every installation uses the same template, with different parameters.
//
//	make synth
//
// The context value "dist" is the directory that contains the functions' archives. The default is ../dist.
//
// By default, the control plane reports the version in its source code. To override the version, use -ldflags "-X main.release=1.2.3".
package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/jsii-runtime-go"
)

// stackName is the stack's name and the first part of its template's file name.
const stackName = "SlipwayControlPlane"

// release can be set by the linker to override the version that the control plane reports.
var release string

func main() {
	defer jsii.Close()
	app := newApp(nil)
	dist := "../dist"
	if v, ok := app.Node().TryGetContext(jsii.String("dist")).(string); ok && v != "" {
		dist = v
	}
	found, err := findArchives(dist)
	if err != nil {
		fmt.Fprintln(os.Stderr, "infra:", err)
		os.Exit(1)
	}
	newControlPlane(app, found)
	check(app)
	broken, err := problems(*app.Synth(nil).Directory())
	if err == nil && len(broken) > 0 {
		err = fmt.Errorf("the template breaks rules:\n%s", strings.Join(broken, "\n"))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "infra:", err)
		jsii.Close()
		os.Exit(1)
	}
}

// newApp creates the app, which writes its assembly to outDir. If outDir is nil, CDK_OUTDIR applies.
func newApp(outDir *string) awscdk.App {
	return awscdk.NewApp(&awscdk.AppProps{
		Outdir: outDir,
		// This keeps the CDK's analytics metadata out of the template.
		AnalyticsReporting: jsii.Bool(false),
		Context: &map[string]any{
			// SAM uses the asset metadata to find a function's archive.
			"aws:cdk:enable-asset-metadata": true,
		},
	})
}

// newControlPlane adds the control plane's stack. It adds the storage resources, functions, state machines, rules and monitoring in this
// order, and each group refers only to earlier groups. The one exception is that the functions need the ARN of the state machine that
// executes runs. They build that ARN from the machine's name.
func newControlPlane(app awscdk.App, found archives) {
	stack := awscdk.NewStack(app, jsii.String(stackName), &awscdk.StackProps{
		Description: jsii.String("Slipway's control plane: deploys CDK apps without CloudFormation"),
		// `slipway bootstrap --destroy` deletes the stack despite this termination protection.
		TerminationProtection: jsii.Bool(true),
		Synthesizer: awscdk.NewDefaultStackSynthesizer(&awscdk.DefaultStackSynthesizerProps{
			// Omit the CDK's rule that checks the bootstrap version. The rule reads an SSM parameter of the CDK's bootstrap stack, which
			// may not exist if a tool other than the CDK CLI deploys the template.
			GenerateBootstrapVersionRule: jsii.Bool(false),
		}),
	})
	// Acknowledge these findings of the CDK's validator, which are false positives. If a template parameter defaults to "", the validator
	// checks "" as the value of each property that uses the parameter. In fact, an Fn::If omits those properties when the parameter is
	// empty.
	for id, reason := range map[string]string{
		"W1030": "without a boundary, a topic or a key there is no property",
		"F3031": "without subnets there is no VPC", "E1150": "without security groups there is no VPC",
	} {
		awscdk.Validations_Of(stack).Acknowledge(&awscdk.Acknowledgment{Id: jsii.String("CloudFormation-Validate::" + id), Reason: jsii.String(reason)})
	}
	s := settings{stack: stack, parameters: newParameters(stack)}
	storage := newStores(s)
	undelivered := newUndelivered(s)
	fns := newFunctions(s, storage, undelivered, found)
	newResponseURLRole(s, fns)
	m := newMachines(s, fns)
	newRules(s, storage, fns, m, undelivered)
	newCallers(s, storage, m)
	newMonitoring(s, storage, fns, m, undelivered)
	newDescriptor(s, storage, fns, m)
	newOutputs(s, storage, fns, m)
}

// newOutputs adds the stack outputs that the CLI and administrators need.
func newOutputs(s settings, storage stores, fns functions, m machines) {
	for _, o := range []struct {
		id, description string
		value           *string
	}{
		{"RunStateMachineArn", "Starts a run: its input is {\"runId\": …}", m.run.AttrArn()},
		{"TableName", "The run log", storage.table.Ref()},
		{"UploadsBucketName", "The bucket for uploaded assemblies (uploads/) and inboxes (inbox/)", storage.uploads.Ref()},
		{"VaultKeyArn", "Encrypts the secrets of runs", storage.secretsKey.AttrArn()},
		{"PlannerRoleArn", "The planner's role, which recovers the operations of interrupted runs", fns.planner.role.AttrArn()},
		{"ProvisionerRoleArn", "The provisioner's role: needs the permissions for the resources of your stacks", fns.provisioner.role.AttrArn()},
		{"PublisherRoleArn", "The publisher's role, which publishes the assets of stacks without an execution role", fns.publisher.role.AttrArn()},
		{"JanitorRoleArn", "The janitor's role, which recovers the operations of interrupted runs", fns.janitor.role.AttrArn()},
		{"RolloutRoleArn", "The rollout function's role, which invokes the functions of rollouts under execution roles that trust it", fns.rollout.role.AttrArn()},
	} {
		awscdk.NewCfnOutput(s.stack, jsii.String(o.id), &awscdk.CfnOutputProps{Description: jsii.String(o.description), Value: o.value})
	}
}
