package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslogs"
	"github.com/aws/aws-cdk-go/awscdk/v2/awss3assets"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/runlog/dynamo"
)

// function is a Lambda function and its role.
type function struct {
	awslambda.CfnFunction
	id   string
	role awsiam.CfnRole
}

type functions struct{ planner, provisioner, publisher, janitor, trigger, rollout function }

// all are the functions in the order of the dashboard.
func (f functions) all() []function {
	return []function{f.planner, f.provisioner, f.publisher, f.janitor, f.trigger, f.rollout}
}

// archives are the files of the functions' code, by the function's name.
type archives map[string]string

var functionNames = []string{"planner", "provisioner", "publisher", "janitor", "trigger", "rollout"}

// findArchives finds the archives of all functions in a directory.
func findArchives(dir string) (archives, error) {
	found := archives{}
	for _, name := range functionNames {
		file := filepath.Join(dir, name+".zip")
		_, err := os.Stat(file)
		if errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("the functions are not built, %s is missing: run `make lambdas` first", file)
		}
		if err != nil {
			return nil, fmt.Errorf("looking for the archive of function %s: %w", name, err)
		}
		found[name] = file
	}
	return found, nil
}

// size is what a function is given.
type size struct {
	id, name, description string
	memory                float64 // MB; 1,769 is one whole processor (https://docs.aws.amazon.com/lambda/latest/dg/configuration-memory.html)
	timeout               float64 // seconds; 900 is the longest that Lambda has
	disk                  float64 // MB for temporary files; 0 is the 512 that every function has
}

func newFunctions(s settings, kept stores, undelivered awssqs.CfnQueue, found archives) functions {
	recovery := []statement{
		journal(kept, keepJournal), vault(kept, "kms:GenerateDataKey", "kms:Decrypt"), s.describeRuns(), wake(), forgetRuns(kept),
		// Who settles a dead run goes on with what its provisioners have begun. The planner does so when it meets a
		// dead run's lock, the janitor when it is told.
		cloudControl(), s.executionRolesMay(), s.notify(),
	}
	withAll := func(more ...statement) []statement { return append(recovery[:len(recovery):len(recovery)], more...) }
	fns := functions{
		planner: newFunction(s, kept, found, size{
			"Planner", "planner", "Admits uploads, and opens, schedules and closes runs", 1769,
			// It may plan a deployment of thousands of resources, or settle a dead run for four minutes.
			600, 0,
		}, []condition{s.stateKeyUse(), s.tableKeyUse(), s.uploadsKeyUse("kms:Decrypt", "kms:GenerateDataKey")},
			withAll(slices.Concat(planFacts(), findAssetStorage(), listRuns(kept, dynamo.OpenIndex, dynamo.RunsIndex))...)...),
		provisioner: newFunction(s, kept, found, size{
			"Provisioner", "provisioner", "Performs one operation on one resource", 512,
			// A wave's slice is five minutes at most, and no call outlives it by more than half a minute.
			360, 0,
		}, []condition{s.stateKeyUse(), s.tableKeyUse()},
			// A secret attribute, such as the secret of an access key, goes into the run's vault, and its digest into the journal.
			vault(kept, "kms:GenerateDataKey", "kms:Decrypt"),
			journal(kept, writeJournal), cloudControl(), s.executionRolesMay()),
		publisher: newFunction(s, kept, found, size{
			"Publisher", "publisher", "Publishes one asset", 1024,
			// An asset may have gigabytes, and is put together on the disk: 10,240 is the most that Lambda has.
			longest, 10_240,
		}, []condition{s.stateKeyUse(), s.tableKeyUse(), s.uploadsKeyUse("kms:Decrypt")},
			append([]statement{
				journal(kept, writeJournal),
				s.executionRolesMay(),
			}, append(assetBuckets(), imageRepositories()...)...)...),
		janitor: newFunction(s, kept, found, size{
			"Janitor", "janitor", "Recovers runs whose execution was interrupted", 1769,
			// Twenty operations at a time, each for four minutes.
			longest, 0,
		}, []condition{s.stateKeyUse(), s.tableKeyUse(), s.uploadsKeyUse("kms:GenerateDataKey")},
			withAll(append(listRuns(kept, dynamo.OpenIndex, dynamo.RunsIndex), s.startRuns(), tellFailure(undelivered))...)...),
		trigger: newFunction(s, kept, found, size{
			"Trigger", "trigger", "Starts a deployment for each assembly that is uploaded to an inbox", 256,
			// It makes three calls, and is invoked again if they fail.
			60, 0,
		}, []condition{s.stateKeyUse(), s.uploadsKeyUse("kms:Decrypt")},
			s.startRuns(), tellFailure(undelivered)),
		rollout: newRolloutFunction(s, kept, undelivered, found),
	}
	// An upgrade replaces the functions one by one, while runs are open. A function that reads what another one writes is replaced first:
	// the janitor must know the planner's execution names, and the planner those of the rollout function. The planner needs the
	// trigger's notices.
	for _, first := range []function{fns.janitor, fns.trigger, fns.provisioner, fns.publisher} {
		fns.planner.AddResourceDependency(first.CfnFunction, nil)
	}
	fns.rollout.AddResourceDependency(fns.planner.CfnFunction, nil)
	return fns
}

// longest is the longest that Lambda lets an invocation run, in seconds.
const longest = 900

// newFunction is a function with its role and its log. The table of stored files gives the role its access to the buckets.
//
// No concurrency is reserved: it would be taken from the account's, which may be small, and a wave's own width bounds what runs at once.
func newFunction(s settings, kept stores, found archives, of size, under []condition, may ...statement) function {
	log := newLogGroup(s, of.id+"Log", "/aws/lambda/"+*s.name(of.name))
	may = slices.Concat([]statement{
		// The log group is there; a function that is deleted last must not make it again.
		{Sid: "Log", Action: []string{"logs:CreateLogStream", "logs:PutLogEvents"}, Resource: []any{log.AttrArn()}},
		tracing(),
	}, s.stateAccess(layout.Role(of.name)), uploadsAccess(kept, layout.Role(of.name)), s.selfProtection(), may)
	role := newRole(s, of.id+"Role", lambdaService, "Slipway: "+of.description, may...)
	add(role, append(under, s.networkUse(of.name))...)
	code := awss3assets.NewAsset(s.stack, jsii.String(of.id+"Code"), &awss3assets.AssetProps{Path: jsii.String(found[of.name])})
	fn := awslambda.NewCfnFunction(s.stack, jsii.String(of.id), &awslambda.CfnFunctionProps{
		FunctionName: s.name(of.name), Description: jsii.String(of.description),
		Runtime: jsii.String("provided.al2023"), Architectures: jsii.Strings("arm64"), Handler: jsii.String("bootstrap"),
		Code: &awslambda.CfnFunction_CodeProperty{S3Bucket: code.S3BucketName(), S3Key: code.S3ObjectKey()},
		Role: role.AttrArn(), MemorySize: jsii.Number(of.memory), Timeout: jsii.Number(of.timeout),
		Environment: &awslambda.CfnFunction_EnvironmentProperty{Variables: map[string]any{
			controlplane.PlaneNameVariable:          s.prefix,
			controlplane.EventBusVariable:           s.eventBus,
			controlplane.StateBucketVariable:        s.stateBucket,
			controlplane.StateBucketRegionVariable:  s.stateBucketRegion,
			controlplane.UploadsBucketVariable:      kept.uploads.Ref(),
			controlplane.TableNameVariable:          kept.table.Ref(),
			controlplane.RunStateMachineVariable:    s.runMachineARN(),
			controlplane.JournalDaysVariable:        s.journalDays,
			controlplane.StateFormatVariable:        s.stateFormat,
			controlplane.AssetStorageVariable:       s.assetStorage,
			controlplane.AccountConcurrencyVariable: s.accountConcurrency,
			controlplane.ConcurrencyLimitVariable:   s.limit,
			controlplane.VaultKeyVariable:           kept.vault.AttrArn(),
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

// newFailureTarget sends what a function was told asynchronously, and has not come through after all retries, to the
// queue of what could not be delivered.
func newFailureTarget(s settings, fn function, queue *string, age float64) {
	awslambda.NewCfnEventInvokeConfig(s.stack, jsii.String(fn.id+"Invocations"), &awslambda.CfnEventInvokeConfigProps{
		FunctionName: fn.Ref(), Qualifier: jsii.String("$LATEST"),
		MaximumEventAgeInSeconds: jsii.Number(age), MaximumRetryAttempts: jsii.Number(2),
		DestinationConfig: &awslambda.CfnEventInvokeConfig_DestinationConfigProperty{
			OnFailure: &awslambda.CfnEventInvokeConfig_OnFailureProperty{Destination: queue},
		},
	})
}

// newLogGroup is a log that goes with the stack and forgets after the chosen time.
func newLogGroup(s settings, id, name string) awslogs.CfnLogGroup {
	return awslogs.NewCfnLogGroup(s.stack, jsii.String(id), &awslogs.CfnLogGroupProps{
		LogGroupName: jsii.String(name), RetentionInDays: s.logRetention,
	})
}

// networkUse lets Lambda make the network interfaces of a function in a VPC. Lambda asks for these actions on all
// resources (https://docs.aws.amazon.com/lambda/latest/dg/configuration-vpc.html#configuration-vpc-permissions); the
// function's own code is denied them, as that page advises.
func (s settings) networkUse(name string) condition {
	actions := []string{
		"ec2:CreateNetworkInterface", "ec2:DeleteNetworkInterface", "ec2:DescribeNetworkInterfaces", "ec2:DescribeSubnets",
		"ec2:AssignPrivateIpAddresses", "ec2:UnassignPrivateIpAddresses",
	}
	return condition{when: s.inVPC, name: "network", statements: []statement{
		{Sid: "Interfaces", Action: actions, Resource: []any{"*"}},
		{
			Sid: "NotByItsCode", Effect: "Deny", Action: actions, Resource: []any{"*"},
			Condition: map[string]any{"ArnEquals": map[string]any{"lambda:SourceFunctionArn": arn("lambda", "function:"+*s.name(name))}},
		},
	}}
}
