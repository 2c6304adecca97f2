package main

import (
	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// settings holds the stack and its parameters.
type settings struct {
	stack awscdk.Stack
	parameters
}

// parameters holds the template's parameters and the conditions derived from them.
type parameters struct {
	stateBucket, stateBucketRegion *string
	prefix                         *string
	logRetention                   *float64
	journalDays                    *string
	stateFormat                    *string
	assetStorage                   *string
	accountConcurrency, limit      *string
	uploadDays                     *float64
	// memory is that of the functions that plan or recover runs, in MB. publisherMemory is lower by default, and otherwise the same.
	memory, publisherMemory *float64

	boundary    *string
	hasBoundary awscdk.CfnCondition
	// rolePath is the Path property of the roles. For the default path it evaluates to AWS::NoValue. Roles from an earlier release have no
	// Path property, and adding one would replace them.
	rolePath *string
	// rolePathText is the path itself, also if it is the default.
	rolePathText                   *string
	alarmTopic                     *string
	hasAlarmTopic, tableProtection awscdk.CfnCondition

	// eventBus is the name of the EventBridge bus that receives events about runs, or empty.
	eventBus *string
	// notificationTopic is the ARN of the SNS topic that receives messages for people, or empty.
	notificationTopic    *string
	hasNotificationTopic awscdk.CfnCondition
	// executionRoles is the name pattern, including the path, of the roles that the functions may assume.
	executionRoles *string
	// These are the optional customer managed KMS keys.
	stateKey, tableKey, uploadsKey          *string
	hasStateKey, hasTableKey, hasUploadsKey awscdk.CfnCondition
	subnets, securityGroups                 *[]*string
	inVPC                                   awscdk.CfnCondition
}

// logRetentions are the retention periods that CloudWatch Logs accepts, in days
// (https://docs.aws.amazon.com/AmazonCloudWatchLogs/latest/APIReference/API_PutRetentionPolicy.html).
var logRetentions = []string{"1", "3", "5", "7", "14", "30", "60", "90", "120", "150", "180", "365", "400", "545", "731", "1096", "1827", "2192", "2557", "2922", "3288", "3653"}

func newParameters(scope constructs.Construct) parameters {
	text := func(id, description, pattern string, byDefault any) *string {
		p := awscdk.NewCfnParameter(scope, jsii.String(id), &awscdk.CfnParameterProps{
			Type: jsii.String("String"), Description: jsii.String(description), AllowedPattern: jsii.String(pattern), Default: byDefault,
		})
		return p.ValueAsString()
	}
	number := func(id, description string, byDefault, least, most float64) awscdk.CfnParameter {
		return awscdk.NewCfnParameter(scope, jsii.String(id), &awscdk.CfnParameterProps{
			Type: jsii.String("Number"), Description: jsii.String(description), Default: byDefault,
			MinValue: jsii.Number(least), MaxValue: jsii.Number(most),
		})
	}
	var p parameters
	p.stateBucket = text("StateBucketName", "The bucket that holds the state of your stacks. It must exist: this stack only refers to it.",
		"^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$", nil)
	p.stateBucketRegion = text("StateBucketRegion", "The state bucket's region, if it differs from this stack's.", "^[a-z0-9-]*$", "")
	// The prefix must be short, because it is part of resource names. For example, the name of a state machine is limited to 80 characters.
	p.prefix = text("NamePrefix", "The prefix for the names of functions, state machines and log groups. Each control plane in a region needs its own.",
		"^[a-z][a-z0-9-]{0,30}$", "slipway")
	p.boundary = text("PermissionsBoundaryArn", "The permissions boundary for every role (optional).",
		"^(arn:[a-z-]+:iam::[0-9a-z]+:policy/.+)?$", "")
	p.executionRoles = text("ExecutionRoleNames", "The pattern for the names of execution roles in any account, including their path.",
		`^[\w+=,.@/*?-]{4,512}$`, "slipway-execution-*")
	p.eventBus = text("EventBusName", "The EventBridge bus that receives an event when a run starts or ends. Leave it empty to send none.", `^[\w./-]{0,256}$`, "default")
	p.assetStorage = text("AssetStorage", "Where assets are published: 'cdk' is the storage of cdk bootstrap, and 'slipway' is Slipway's own, which cdk gc does not delete from.",
		"^("+descriptor.CDKStorage+"|"+descriptor.OwnStorage+")$", descriptor.CDKStorage)
	const key = "^(arn:[a-z-]+:kms:[a-z0-9-]+:[0-9]{12}:key/.+)?$"
	p.stateKey = text("StateBucketKeyArn", "The customer managed KMS key of the state bucket (optional).", key, "")
	p.tableKey = text("TableKeyArn", "A customer managed KMS key for the run log (optional).", key, "")
	p.uploadsKey = text("UploadsKeyArn", "A customer managed KMS key for the uploads (optional).", key, "")
	list := func(id, description string) *[]*string {
		return awscdk.NewCfnParameter(scope, jsii.String(id), &awscdk.CfnParameterProps{
			Type: jsii.String("CommaDelimitedList"), Description: jsii.String(description), Default: "",
		}).ValueAsList()
	}
	p.subnets = list("SubnetIds", "The VPC subnets for the functions (optional). They need a route to AWS services.")
	p.securityGroups = list("SecurityGroupIds", "The security groups of the functions in a VPC.")
	p.alarmTopic = text("AlarmTopicArn", "The SNS topic for alarms (optional).", "^(arn:[a-z-]+:sns:.+)?$", "")
	p.notificationTopic = text("NotificationTopicArn", "A standard SNS topic for approval requests, expiring previews and failed runs (optional).",
		`^(arn:[a-z-]+:sns:[a-z0-9-]+:[0-9]{12}:[\w-]{1,256})?$`, "")
	p.journalDays = number("JournalDays", "The number of days to keep a finished run and its events. 0 keeps them forever.", 90, 0, 36500).ValueAsString()
	p.stateFormat = number("StateFormat", "The version of cdkd's state format for new stacks. Use the highest version that every cdkd in your team can read.",
		state.DefaultVersion, state.OldestNewVersion, state.DefaultVersion).ValueAsString()
	p.accountConcurrency = text("AccountConcurrency", "The account's unreserved Lambda concurrency in this region. slipway bootstrap sets it.", "^(0|[1-9][0-9]{0,6})$", "1000")
	p.limit = text("ConcurrencyLimit", "The most operations that all runs together perform at once. 0 means half of AccountConcurrency.", "^(0|[1-9][0-9]{0,6})$", "0")
	p.uploadDays = number("UploadDays", "The number of days to keep uploads.", 30, 1, 3650).ValueAsNumber()
	p.logRetention = awscdk.NewCfnParameter(scope, jsii.String("LogRetentionDays"), &awscdk.CfnParameterProps{
		Type: jsii.String("Number"), Description: jsii.String("The number of days to keep logs."), Default: "90", AllowedValues: jsii.Strings(logRetentions...),
	}).ValueAsNumber()
	protection := awscdk.NewCfnParameter(scope, jsii.String("TableDeletionProtection"), &awscdk.CfnParameterProps{
		Type: jsii.String("String"), Description: jsii.String("Whether the run log table has deletion protection."), Default: "true",
		AllowedValues: jsii.Strings("true", "false"),
	})
	condition := func(id string, expression awscdk.ICfnConditionExpression) awscdk.CfnCondition {
		return awscdk.NewCfnCondition(scope, jsii.String(id), &awscdk.CfnConditionProps{Expression: expression})
	}
	given := func(v *string) awscdk.ICfnConditionExpression {
		return awscdk.Fn_ConditionNot(awscdk.Fn_ConditionEquals(v, jsii.String("")))
	}
	p.hasBoundary = condition("HasPermissionsBoundary", given(p.boundary))
	path := text("RolePath", "The IAM path of every role and of the caller policy. It can't be changed later.", `^/([\w+=,.@-]+/)*$`, "/")
	hasPath := condition("HasRolePath", awscdk.Fn_ConditionNot(awscdk.Fn_ConditionEquals(path, jsii.String("/"))))
	p.rolePathText = path
	p.rolePath = awscdk.Token_AsString(when(hasPath, path), nil)
	// 1,769 MB equal one vCPU (https://docs.aws.amazon.com/lambda/latest/dg/configuration-memory.html). A new account may allow only 512.
	memory := number(descriptor.MemoryParameter, "The memory of the functions that plan, publish, recover and roll out, in MB.", 1769, 512, 10_240)
	p.memory = memory.ValueAsNumber()
	hasDefaultMemory := condition("HasDefaultMemory", awscdk.Fn_ConditionEquals(memory.ValueAsString(), jsii.String("1769")))
	p.publisherMemory = awscdk.Token_AsNumber(awscdk.Fn_ConditionIf(hasDefaultMemory.LogicalId(), 1024, p.memory))
	p.hasAlarmTopic = condition("HasAlarmTopic", given(p.alarmTopic))
	p.hasNotificationTopic = condition("HasNotificationTopic", given(p.notificationTopic))
	p.hasStateKey = condition("HasStateBucketKey", given(p.stateKey))
	p.hasTableKey = condition("HasTableKey", given(p.tableKey))
	p.hasUploadsKey = condition("HasUploadsKey", given(p.uploadsKey))
	p.inVPC = condition("InVpc", given(awscdk.Fn_Join(jsii.String(""), p.subnets)))
	p.tableProtection = condition("ProtectsTable", awscdk.Fn_ConditionEquals(protection.ValueAsString(), jsii.String("true")))
	return p
}

// name returns a resource name that starts with the installation's prefix.
func (p parameters) name(suffix string) *string { return jsii.String(*p.prefix + "-" + suffix) }

// arn is the ARN of a resource of this account and region.
func arn(service, resource string) string {
	return "arn:" + *awscdk.Aws_PARTITION() + ":" + service + ":" + *awscdk.Aws_REGION() + ":" + *awscdk.Aws_ACCOUNT_ID() + ":" + resource
}

// bucketARN returns the S3 ARN for a path. The path is a bucket name, or a pattern for objects such as "bucket/prefix/*".
func bucketARN(path string) string { return "arn:" + *awscdk.Aws_PARTITION() + ":s3:::" + path }

// runMachineARN returns the ARN of the state machine that executes runs. It builds the ARN from the machine's name, because the Lambda
// functions and the machine's own role need the ARN before the machine exists.
func (p parameters) runMachineARN() string { return arn("states", "stateMachine:"+*p.name("run")) }

// runExecutionsARN returns the ARN pattern that matches all executions of the run state machine.
func (p parameters) runExecutionsARN() string { return arn("states", "execution:"+*p.name("run")+":*") }

// when returns an Fn::If that yields value if the condition is true, and AWS::NoValue otherwise.
func when(c awscdk.CfnCondition, value any) awscdk.IResolvable {
	return awscdk.Fn_ConditionIf(c.LogicalId(), value, awscdk.Aws_NO_VALUE())
}
