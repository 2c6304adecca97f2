package main

import (
	"path/filepath"
	"slices"

	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslogs"
	"github.com/aws/aws-cdk-go/awscdk/v2/awss3assets"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
)

// function is a Lambda function and its role.
type function struct {
	awslambda.CfnFunction
	id   string
	role awsiam.CfnRole
}

type functions struct{ planner, provisioner, publisher, janitor, trigger, rollout function }

// all returns the functions in the order in which the dashboard shows them.
func (f functions) all() []function {
	return []function{f.planner, f.provisioner, f.publisher, f.janitor, f.trigger, f.rollout}
}

// archives says where the functions' zip files are, and what they were built for.
type archives struct {
	dir          string
	architecture planepack.Architecture
}

// findArchives finds the archives of all functions in a directory.
func findArchives(dir string) (archives, error) {
	architecture, err := planepack.ArchitectureOf(dir)
	return archives{dir: dir, architecture: architecture}, err
}

// functionSpec has a function's names and resource limits.
type functionSpec struct {
	id, name, description string
	memory                *float64 // MB
	timeout               float64  // seconds; Lambda's maximum is 900
	disk                  float64  // MB of ephemeral storage; 0 means the default of 512
}

func newFunctions(s settings, storage stores, undelivered awssqs.CfnQueue, found archives) functions {
	recovery := []statement{
		runLogAccess(storage, manageRunLog), secretsKeyUse(storage, "kms:GenerateDataKey", "kms:Decrypt"), s.describeRuns(), resumeExecutions(), deleteRuns(storage),
		// To recover an interrupted run, a Lambda function finishes the resource operations that the run had started. That needs these
		// permissions. The planner function recovers a run when it finds a lock that the run left behind. The janitor function recovers a
		// run when it is notified of the interruption.
		cloudControl(), s.assumeExecutionRoles(), s.notify(),
	}
	withAll := func(more ...statement) []statement { return append(recovery[:len(recovery):len(recovery)], more...) }
	fns := functions{
		planner: newFunction(s, storage, found, functionSpec{
			id: "Planner", name: "planner", description: "Admits uploads, and opens, schedules and closes runs", memory: s.memory,
			// The timeout is 600 seconds, because the planner may have to plan thousands of resources, or spend four minutes recovering an
			// interrupted run.
			timeout: 600,
		}, []condition{s.stateKeyUse(), s.tableKeyUse(), s.uploadsKeyUse("kms:Decrypt", "kms:GenerateDataKey"), s.topicUse()},
			withAll(slices.Concat(planFacts(), findAssetStorage(), listRuns(storage, dynamo.OpenIndex, dynamo.RunsIndex), s.startRollouts())...)...),
		provisioner: newFunction(s, storage, found, functionSpec{
			id: "Provisioner", name: "provisioner", description: "Performs one operation on one resource", memory: jsii.Number(512),
			// The timeout is 360 seconds. A batch of operations that start together lasts at most five minutes, and its last AWS call may
			// end up to 30 seconds later.
			timeout: 360,
		}, []condition{s.stateKeyUse(), s.tableKeyUse()},
			// The provisioner needs the KMS key to encrypt secret attributes of resources, such as a secret access key. It stores the
			// encrypted values separately, and writes only their digests to the DynamoDB table of runs.
			secretsKeyUse(storage, "kms:GenerateDataKey", "kms:Decrypt"),
			runLogAccess(storage, writeRunLog), cloudControl(), s.assumeExecutionRoles()),
		publisher: newFunction(s, storage, found, functionSpec{
			id: "Publisher", name: "publisher", description: "Publishes one asset", memory: s.publisherMemory,
			// The publisher gets Lambda's maximum of 10,240 MB of ephemeral storage, because it builds each asset on disk and an asset can
			// be gigabytes in size.
			timeout: maxTimeout, disk: 10_240,
		}, []condition{s.stateKeyUse(), s.tableKeyUse(), s.uploadsKeyUse("kms:Decrypt")},
			append([]statement{
				runLogAccess(storage, writeRunLog),
				s.assumeExecutionRoles(),
			}, append(assetBuckets(), imageRepositories()...)...)...),
		janitor: newFunction(s, storage, found, functionSpec{
			id: "Janitor", name: "janitor", description: "Recovers runs whose execution was interrupted", memory: s.memory,
			// The janitor needs the longest timeout. It recovers operations in batches of twenty, and each batch may take four minutes.
			timeout: maxTimeout,
		}, []condition{s.stateKeyUse(), s.tableKeyUse(), s.uploadsKeyUse("kms:GenerateDataKey"), s.topicUse()},
			withAll(append(listRuns(storage, dynamo.OpenIndex, dynamo.RunsIndex), s.startRuns(), sendDeadLetters(undelivered))...)...),
		trigger: newFunction(s, storage, found, functionSpec{
			id: "Trigger", name: "trigger", description: "Starts a deployment for each assembly that is uploaded to an inbox", memory: jsii.Number(256),
			// A timeout of 60 seconds is enough. The trigger function makes only three AWS calls, and is invoked again if one of them
			// fails.
			timeout: 60,
		}, []condition{s.stateKeyUse(), s.uploadsKeyUse("kms:Decrypt")},
			s.startRuns(), sendDeadLetters(undelivered)),
		rollout: newRolloutFunction(s, storage, undelivered, found),
	}
	fns.planner.AddPropertyOverride(jsii.String("Environment.Variables."+controlplane.RolloutFunctionVariable), s.name("rollout"))

	// An upgrade updates the Lambda functions one at a time while runs are in progress, so the order matters.
	//
	// The janitor is updated before the planner, because it must recognize the Step Functions execution names that the new planner
	// generates. For the same reason, the planner is updated before the rollout function. The trigger is updated before the planner,
	// because the planner requires the record that the trigger writes about each upload.
	for _, first := range []function{fns.janitor, fns.trigger, fns.provisioner, fns.publisher} {
		fns.planner.AddResourceDependency(first.CfnFunction, nil)
	}
	fns.rollout.AddResourceDependency(fns.planner.CfnFunction, nil)
	return fns
}

// maxTimeout is Lambda's maximum timeout in seconds.
const maxTimeout = 900

// newFunction adds a function, its role and its log group. Package layout defines the role's access to the buckets.
//
// The function has no reserved concurrency. A reservation would use up part of the account's concurrency quota, which may be small. No
// reservation is needed as a cap either, because a run already limits how many operations it starts in parallel.
func newFunction(s settings, storage stores, found archives, of functionSpec, under []condition, may ...statement) function {
	log := newLogGroup(s, of.id+"Log", "/aws/lambda/"+*s.name(of.name))
	may = slices.Concat([]statement{
		// logs:CreateLogGroup is left out, so that a function can't recreate its log group while the stack is being deleted.
		{Sid: "Log", Action: []string{"logs:CreateLogStream", "logs:PutLogEvents"}, Resource: []any{log.AttrArn()}},
		tracing(),
	}, s.stateAccess(layout.Role(of.name)), uploadsAccess(storage, layout.Role(of.name)), responseBucketAccess(layout.Role(of.name)), s.selfProtection(), may)
	role := newRole(s, of.id+"Role", lambdaService, "Slipway: "+of.description, may...)
	add(role, append(under, s.networkUse(of.name))...)
	code := awss3assets.NewAsset(s.stack, jsii.String(of.id+"Code"), &awss3assets.AssetProps{Path: jsii.String(filepath.Join(found.dir, of.name+".zip"))})
	fn := awslambda.NewCfnFunction(s.stack, jsii.String(of.id), &awslambda.CfnFunctionProps{
		FunctionName: s.name(of.name), Description: jsii.String(of.description),
		Runtime: jsii.String("provided.al2023"), Architectures: jsii.Strings(string(found.architecture)), Handler: jsii.String("bootstrap"),
		Code: &awslambda.CfnFunction_CodeProperty{S3Bucket: code.S3BucketName(), S3Key: code.S3ObjectKey()},
		Role: role.AttrArn(), MemorySize: of.memory, Timeout: jsii.Number(of.timeout),
		Environment: &awslambda.CfnFunction_EnvironmentProperty{Variables: map[string]any{
			controlplane.PlaneNameVariable:          s.prefix,
			controlplane.EventBusVariable:           s.eventBus,
			controlplane.NotificationTopicVariable:  s.notificationTopic,
			controlplane.StateBucketVariable:        s.stateBucket,
			controlplane.StateBucketRegionVariable:  s.stateBucketRegion,
			controlplane.UploadsBucketVariable:      storage.uploads.Ref(),
			controlplane.TableNameVariable:          storage.table.Ref(),
			controlplane.RunStateMachineVariable:    s.runMachineARN(),
			controlplane.JournalDaysVariable:        s.journalDays,
			state.FormatVariable:                    s.stateFormat,
			controlplane.AssetStorageVariable:       s.assetStorage,
			controlplane.AccountConcurrencyVariable: s.accountConcurrency,
			controlplane.ConcurrencyLimitVariable:   s.limit,
			controlplane.VaultKeyVariable:           storage.secretsKey.AttrArn(),
		}},
		LoggingConfig: &awslambda.CfnFunction_LoggingConfigProperty{LogGroup: log.Ref(), LogFormat: jsii.String("JSON")},
		TracingConfig: &awslambda.CfnFunction_TracingConfigProperty{Mode: jsii.String("Active")},
	})
	if of.disk > 0 {
		fn.SetEphemeralStorage(&awslambda.CfnFunction_EphemeralStorageProperty{Size: jsii.Number(of.disk)})
	}
	fn.AddPropertyOverride(jsii.String("VpcConfig"), when(s.inVPC, map[string]any{
		"SubnetIds": s.subnets, "SecurityGroupIds": s.securityGroups,
	}))
	code.AddResourceMetadata(fn, jsii.String("Code"))
	return function{CfnFunction: fn, id: of.id, role: role}
}

// newFailureTarget sends a function's asynchronous invocations to the dead-letter queue once all retries have failed.
func newFailureTarget(s settings, fn function, queue *string, age float64) {
	awslambda.NewCfnEventInvokeConfig(s.stack, jsii.String(fn.id+"Invocations"), &awslambda.CfnEventInvokeConfigProps{
		FunctionName: fn.Ref(), Qualifier: jsii.String("$LATEST"),
		MaximumEventAgeInSeconds: jsii.Number(age), MaximumRetryAttempts: jsii.Number(2),
		DestinationConfig: &awslambda.CfnEventInvokeConfig_DestinationConfigProperty{
			OnFailure: &awslambda.CfnEventInvokeConfig_OnFailureProperty{Destination: queue},
		},
	})
}

// newLogGroup adds a log group with the configured retention. It is deleted with the stack.
func newLogGroup(s settings, id, name string) awslogs.CfnLogGroup {
	return awslogs.NewCfnLogGroup(s.stack, jsii.String(id), &awslogs.CfnLogGroupProps{
		LogGroupName: jsii.String(name), RetentionInDays: s.logRetention,
	})
}

// networkUse lets Lambda create the network interfaces of a function in a VPC. Lambda requires these actions on all resources
// (https://docs.aws.amazon.com/lambda/latest/dg/configuration-vpc.html#configuration-vpc-permissions). As that page advises, the policy
// denies the same actions to the function's own code. The exception is ec2:DescribeSubnets, which Fn::GetAZs needs.
func (s settings) networkUse(name string) condition {
	actions := []string{
		"ec2:CreateNetworkInterface", "ec2:DeleteNetworkInterface", "ec2:DescribeNetworkInterfaces",
		"ec2:AssignPrivateIpAddresses", "ec2:UnassignPrivateIpAddresses",
	}
	return condition{when: s.inVPC, name: "network", statements: []statement{
		{Sid: "Interfaces", Action: append([]string{"ec2:DescribeSubnets"}, actions...), Resource: []any{"*"}},
		{
			Sid: "NotByItsCode", Effect: "Deny", Action: actions, Resource: []any{"*"},
			Condition: map[string]any{"ArnEquals": map[string]any{"lambda:SourceFunctionArn": arn("lambda", "function:"+*s.name(name))}},
		},
	}}
}
