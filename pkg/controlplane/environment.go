package controlplane

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// The names of the Lambda functions' environment variables.
const (
	// StateBucketVariable holds the name of the bucket that stores the stacks' state.
	StateBucketVariable = "STATE_BUCKET"
	// StateBucketRegionVariable is the state bucket's region. It defaults to the function's region.
	StateBucketRegionVariable = "STATE_BUCKET_REGION"
	// TableNameVariable holds the name of the DynamoDB table that stores the status, operations and events of every run, such as a deploy.
	TableNameVariable = "TABLE_NAME"
	// RunStateMachineVariable holds the ARN of the state machine that executes runs. The functions take the control plane's account ID from
	// it.
	RunStateMachineVariable = "RUN_STATE_MACHINE_ARN"
	// RolloutStateMachineVariable is the ARN of the state machine that executes rollouts.
	RolloutStateMachineVariable = "ROLLOUT_STATE_MACHINE_ARN"
	// RolloutFunctionVariable is the name of the rollout function, which the planner invokes for an upload with a flow.
	RolloutFunctionVariable = "ROLLOUT_FUNCTION"
	// JournalDaysVariable holds the number of days that DynamoDB keeps the events and operations of a finished run. The default is 90, and 0
	// means forever.
	JournalDaysVariable = "JOURNAL_DAYS"
	// VaultKeyVariable identifies the KMS key that encrypts a run's secrets. If it is not set, stacks with NoEcho values are rejected.
	VaultKeyVariable = "VAULT_KEY_ID"
	// UploadsBucketVariable holds the name of the bucket to which users upload cloud assemblies. That bucket also holds the inboxes, which
	// are S3 prefixes where every upload starts a deploy.
	UploadsBucketVariable = "UPLOADS_BUCKET"
	// EventBusVariable holds the name of the EventBridge bus that receives events about runs. If it is not set, no events are sent.
	EventBusVariable = "EVENT_BUS"
	// NotificationTopicVariable holds the ARN of the SNS topic that receives messages for people. If it is not set, none are sent.
	NotificationTopicVariable = "NOTIFICATION_TOPIC_ARN"
	// PlaneNameVariable holds the control plane's name, which is used as a CloudWatch metric dimension.
	PlaneNameVariable = "PLANE_NAME"
	// ResponsesRoleVariable is the ARN of the role that is used to presign the response URLs of custom resources.
	ResponsesRoleVariable = "RESPONSES_ROLE_ARN"
	// AssetStorageVariable is "slipway" if assets are published to Slipway's own storage. Otherwise assets are published to the storage that
	// `cdk bootstrap` creates.
	AssetStorageVariable = "ASSET_STORAGE"
	// AccountConcurrencyVariable holds the stack parameter AccountConcurrency, the account's Lambda concurrency.
	AccountConcurrencyVariable = "ACCOUNT_CONCURRENCY"
	// ConcurrencyLimitVariable holds the ConcurrencyLimit parameter of the control plane's stack. If neither this variable nor
	// AccountConcurrencyVariable is set, any number of operations may run at once.
	ConcurrencyLimitVariable = "CONCURRENCY_LIMIT"
)

const defaultRunLogDays = 90

// Environment is the configuration of one of the control plane's Lambda functions. It is read from environment variables.
type Environment struct {
	StateBucket       string
	StateBucketRegion string // "" means the function's region
	TableName         string
	VaultKey          string // the KMS key that encrypts secrets, or "" if there is none
	// UploadsBucket is the bucket to which users upload cloud assemblies. If it is empty, all uploads are rejected.
	UploadsBucket   string
	EventBus        string // optional
	RunStateMachine arn.ARN
	// NotificationTopic is the ARN of the SNS topic for approval requests, expiring previews and failed runs, or "".
	NotificationTopic string
	// RolloutStateMachine is the ARN of the state machine that executes rollouts (staged deploys to several environments). Only the Lambda
	// function that handles rollouts receives it.
	RolloutStateMachine string
	// RolloutFunction is the name of that function. Only the planner receives it.
	RolloutFunction string
	// ResponsesRole is the role that presigns the response URLs of custom resources. "" means the function's own role.
	ResponsesRole string
	// JournalRetention is how long DynamoDB keeps the events and operations of a finished run, such as a deploy. 0 means forever.
	JournalRetention time.Duration
	// StateFormat is the state format version for new stacks. 0 selects the newest suitable version.
	StateFormat int
	// OwnStorage makes deploys publish assets to Slipway's own bucket and repository, wherever those exist, instead of to the ones from
	// `cdk bootstrap`.
	OwnStorage bool
	// Limit is how many operations the control plane runs at once; 0 is no limit.
	Limit int
	// FunctionName and LogStream are set by Lambda. LogStream is unique to the execution environment.
	FunctionName string
	LogStream    string
}

// ReadEnvironment reads a function's environment variables through the given lookup function, normally os.Getenv. The error lists every
// problem.
func ReadEnvironment(get func(string) string) (Environment, error) {
	e := Environment{
		StateBucket: get(StateBucketVariable), StateBucketRegion: get(StateBucketRegionVariable), TableName: get(TableNameVariable),
		VaultKey: get(VaultKeyVariable), UploadsBucket: get(UploadsBucketVariable), ResponsesRole: get(ResponsesRoleVariable),
		JournalRetention: defaultRunLogDays * 24 * time.Hour, RolloutStateMachine: get(RolloutStateMachineVariable),
		EventBus: get(EventBusVariable), NotificationTopic: get(NotificationTopicVariable), OwnStorage: get(AssetStorageVariable) == descriptor.OwnStorage,
		FunctionName: get("AWS_LAMBDA_FUNCTION_NAME"), LogStream: get("AWS_LAMBDA_LOG_STREAM_NAME"), RolloutFunction: get(RolloutFunctionVariable),
	}
	var errs []error
	for _, v := range []string{StateBucketVariable, TableNameVariable, RunStateMachineVariable} {
		if get(v) == "" {
			errs = append(errs, fmt.Errorf("the environment variable %s is not set", v))
		}
	}
	if v := get(RunStateMachineVariable); v != "" {
		machine, err := arn.Parse(v)
		if err != nil || machine.Service != "states" || machine.AccountID == "" || !strings.HasPrefix(machine.Resource, "stateMachine:") {
			errs = append(errs, fmt.Errorf("the environment variable %s is not the ARN of a state machine", RunStateMachineVariable))
		}
		e.RunStateMachine = machine
	}
	if e.NotificationTopic != "" && !arn.IsARN(e.NotificationTopic) {
		errs = append(errs, fmt.Errorf("the environment variable %s is not the ARN of a topic", NotificationTopicVariable))
	}
	if v := get(JournalDaysVariable); v != "" {
		days, err := strconv.Atoi(v)
		if err != nil || days < 0 || days > 36500 {
			errs = append(errs, fmt.Errorf("the environment variable %s is not a number of days", JournalDaysVariable))
		}
		e.JournalRetention = time.Duration(days) * 24 * time.Hour
	}
	number := func(name string) int {
		n, err := strconv.Atoi(cmp.Or(get(name), "0"))
		if err != nil || n < 0 {
			errs = append(errs, fmt.Errorf("the environment variable %s is not a valid number", name))
		}
		return n
	}
	e.Limit = descriptor.Descriptor{AccountConcurrency: number(AccountConcurrencyVariable), ConcurrencyLimit: number(ConcurrencyLimitVariable)}.Limit()
	format, err := state.ParseFormat(get(state.FormatVariable))
	if err != nil {
		errs = append(errs, err)
	}
	e.StateFormat = format
	if err := errors.Join(errs...); err != nil {
		return Environment{}, err
	}
	return e, nil
}

// Account returns the control plane's account.
func (e Environment) Account() string { return e.RunStateMachine.AccountID }

// executionARN returns the ARN of the named execution of the "run" state machine. The ARN includes no version or alias.
func (e Environment) executionARN(name string) string {
	machine, _, _ := strings.Cut(strings.TrimPrefix(e.RunStateMachine.Resource, "stateMachine:"), ":")
	a := e.RunStateMachine
	a.Resource = "execution:" + machine + ":" + name
	return a.String()
}
