//go:build emulators

package conformance

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	iamtypes "github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	kmstypes "github.com/aws/aws-sdk-go-v2/service/kms/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	monitoring "github.com/slipway-cdk/slipway/pkg/providers/sdk/cloudwatch"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// resourceCounter lists the resources of one type with the service's own list call, so that a test can count them.
type resourceCounter struct {
	by   string
	list func(ctx context.Context, cfg aws.Config, l *life) (map[string]bool, error)
}

// dial is the type of the SDK functions that create a service's client, such as sns.NewFromConfig.
type dial[C, O any] = func(aws.Config, ...func(*O)) C

// chosen returns a counter that lists the resources of one type with a single API call. The argument ids extracts the resources' IDs from
// the response. The counter does not paginate, because the emulator holds few resources other than this test's.
func chosen[C, In, Out, O any](by string, client dial[C, O], list sdk.Operation[C, In, Out, O], ids func(*Out) []string, prepare ...func(*life, *In)) resourceCounter {
	return resourceCounter{by: by, list: func(ctx context.Context, cfg aws.Config, l *life) (map[string]bool, error) {
		in := new(In)
		for _, p := range prepare {
			p(l, in)
		}
		out, err := list(client(cfg), ctx, in)
		if err != nil {
			return nil, err
		}
		all := map[string]bool{}
		for _, id := range ids(out) {
			all[id] = true
		}
		return all, nil
	}}
}

// listed returns a counter that lists the resources of one type with a single API call. It takes their IDs from a path in the response,
// such as "Roles/*/Arn".
func listed[C, In, Out, O any](by string, client dial[C, O], list sdk.Operation[C, In, Out, O], path string, prepare ...func(*life, *In)) resourceCounter {
	return chosen(by, client, list, func(out *Out) []string { return textsAt(out, path) }, prepare...)
}

// within returns a counter for resources that belong to a parent resource, such as the policy of a topic. The parents are those
// dependencies of the test case that have the resource type typeName. The counter makes one API call for each parent, and puts the parent's
// ID in the input field that the argument field names. A NotFound error counts as an empty list.
func within[C, In, Out, O any](by, typeName string, client dial[C, O], list sdk.Operation[C, In, Out, O], field, path string, prepare ...func(*In)) resourceCounter {
	return resourceCounter{by: by, list: func(ctx context.Context, cfg aws.Config, l *life) (map[string]bool, error) {
		all := map[string]bool{}
		asked := 0
		for _, n := range l.order {
			if n.Type != typeName {
				continue
			}
			asked++
			in := new(In)
			parent := l.needs[n.ID].id
			for _, p := range prepare {
				p(in)
			}
			if err := sdk.Into(map[string]any{field: parent}, in, nil); err != nil {
				return nil, err
			}
			out, err := list(client(cfg), ctx, in)
			if err = nothing.Unless(err, provider.KindNotFound); err != nil {
				return nil, err
			}
			for _, id := range textsAt(out, path) {
				key := parent + " " + id
				for all[key] {
					key += " again" // Make the key unique, because unconfirmed subscriptions all have the same ID.
				}
				all[key] = true
			}
		}
		if asked == 0 {
			return nil, fmt.Errorf("the case needs no %s", typeName)
		}
		return all, nil
	}}
}

// nothing is the set of error codes that are treated as an empty list.
var nothing = sdk.Errors{"NoSuchBucketPolicy": provider.KindNotFound, "404": provider.KindNotFound}

// without returns a counter that skips resources whose ID contains the given text.
func (k resourceCounter) without(text string) resourceCounter {
	return resourceCounter{by: k.by, list: func(ctx context.Context, cfg aws.Config, l *life) (map[string]bool, error) {
		all, err := k.list(ctx, cfg, l)
		maps.DeleteFunc(all, func(id string, _ bool) bool { return strings.Contains(id, text) })
		return all, err
	}}
}

// textsAt returns the strings at a path of a response. The path may lead into embedded JSON documents.
func textsAt(answer any, path string) []string {
	raw, err := json.Marshal(answer)
	if err != nil {
		return nil
	}
	found := []any{string(raw)}
	for _, name := range strings.Split(path, "/") {
		var next []any
		for _, v := range found {
			switch v := sdk.Parsed(v).(type) {
			case []any:
				next = append(next, v...)
			case map[string]any:
				next = append(next, v[name])
			}
		}
		found = next
	}
	var texts []string
	for _, v := range found {
		if text := sdk.Text(v); text != "" {
			texts = append(texts, text)
		}
	}
	return texts
}

// census maps each resource type to a counter, which lists the resources of that type in the emulator.
func census() map[string]resourceCounter {
	all := network()
	maps.Copy(all, mappedTypes())
	maps.Copy(all, computeTypes())
	maps.Copy(all, others())
	maps.Copy(all, withoutCloudControl())
	return all
}

// others returns the resource counters for the resource types that no other file of this test covers, such as queues, topics and roles.
func others() map[string]resourceCounter {
	const queue, topic, role, bucket, function, api = "AWS::SQS::Queue", "AWS::SNS::Topic", "AWS::IAM::Role", "AWS::S3::Bucket", "AWS::Lambda::Function", "AWS::ApiGatewayV2::Api"
	alarms := func(cfg aws.Config, _ ...func(*cloudwatch.Options)) *cloudwatch.Client {
		return monitoring.NewClient(cfg)
	}
	return map[string]resourceCounter{
		queue: listed("ListQueues", sqs.NewFromConfig, (*sqs.Client).ListQueues, "QueueUrls/*"),
		"AWS::SQS::QueuePolicy": within("GetQueueAttributes of the queue", queue, sqs.NewFromConfig, (*sqs.Client).GetQueueAttributes, "QueueUrl", "Attributes/Policy",
			func(in *sqs.GetQueueAttributesInput) {
				in.AttributeNames = []sqstypes.QueueAttributeName{sqstypes.QueueAttributeNamePolicy}
			}),
		topic: listed("ListTopics", sns.NewFromConfig, (*sns.Client).ListTopics, "Topics/*/TopicArn"),
		"AWS::SNS::Subscription": within("ListSubscriptionsByTopic", topic, sns.NewFromConfig, (*sns.Client).ListSubscriptionsByTopic, "TopicArn",
			"Subscriptions/*/SubscriptionArn"),
		// Every SNS topic has a policy, even without an AWS::SNS::TopicPolicy. Don't count that default policy, which has the ID
		// "__default_policy_ID". https://docs.aws.amazon.com/sns/latest/dg/sns-access-policy-use-cases.html
		"AWS::SNS::TopicPolicy": within("GetTopicAttributes of the topic", topic, sns.NewFromConfig, (*sns.Client).GetTopicAttributes, "TopicArn", "Attributes/Policy").
			without("__default_policy_ID"),
		role: listed("ListRoles", iam.NewFromConfig, (*iam.Client).ListRoles, "Roles/*/Arn"),
		"AWS::IAM::ManagedPolicy": listed("ListPolicies", iam.NewFromConfig, (*iam.Client).ListPolicies, "Policies/*/Arn",
			func(_ *life, in *iam.ListPoliciesInput) { in.Scope = iamtypes.PolicyScopeTypeLocal }),
		"AWS::IAM::User":             listed("ListUsers", iam.NewFromConfig, (*iam.Client).ListUsers, "Users/*/UserName"),
		"AWS::IAM::Group":            listed("ListGroups", iam.NewFromConfig, (*iam.Client).ListGroups, "Groups/*/GroupName"),
		"AWS::DynamoDB::GlobalTable": listed("ListTables", dynamodb.NewFromConfig, (*dynamodb.Client).ListTables, "TableNames/*"),
		"AWS::Logs::LogStream": within("DescribeLogStreams", "AWS::Logs::LogGroup", cloudwatchlogs.NewFromConfig, (*cloudwatchlogs.Client).DescribeLogStreams,
			"LogGroupName", "LogStreams/*/LogStreamName"),
		"AWS::IAM::InstanceProfile":  listed("ListInstanceProfiles", iam.NewFromConfig, (*iam.Client).ListInstanceProfiles, "InstanceProfiles/*/Arn"),
		"AWS::IAM::Policy":           within("ListRolePolicies of the role", role, iam.NewFromConfig, (*iam.Client).ListRolePolicies, "RoleName", "PolicyNames/*"),
		"AWS::Logs::LogGroup":        listed("DescribeLogGroups", cloudwatchlogs.NewFromConfig, (*cloudwatchlogs.Client).DescribeLogGroups, "LogGroups/*/LogGroupName"),
		"AWS::CloudWatch::Alarm":     listed("DescribeAlarms", alarms, (*cloudwatch.Client).DescribeAlarms, "MetricAlarms/*/AlarmName"),
		"AWS::CloudWatch::Dashboard": listed("ListDashboards", alarms, (*cloudwatch.Client).ListDashboards, "DashboardEntries/*/DashboardName"),
		bucket:                       listed("ListBuckets", pathStyle, (*s3.Client).ListBuckets, "Buckets/*/Name"),
		"AWS::S3::BucketPolicy":      within("GetBucketPolicy of the bucket", bucket, pathStyle, (*s3.Client).GetBucketPolicy, "Bucket", "Policy"),
		"AWS::DynamoDB::Table":       listed("ListTables", dynamodb.NewFromConfig, (*dynamodb.Client).ListTables, "TableNames/*"),
		"AWS::SecretsManager::Secret": chosen("ListSecrets", secretsmanager.NewFromConfig, (*secretsmanager.Client).ListSecrets,
			func(out *secretsmanager.ListSecretsOutput) (ids []string) {
				for _, s := range out.SecretList {
					if s.DeletedDate == nil {
						ids = append(ids, aws.ToString(s.ARN))
					}
				}
				return ids
			}),
		"AWS::SSM::Parameter":   listed("DescribeParameters", ssm.NewFromConfig, (*ssm.Client).DescribeParameters, "Parameters/*/Name"),
		"AWS::Events::EventBus": listed("ListEventBuses", eventbridge.NewFromConfig, (*eventbridge.Client).ListEventBuses, "EventBuses/*/Name"),
		"AWS::Events::Rule": listed("ListRules", eventbridge.NewFromConfig, (*eventbridge.Client).ListRules, "Rules/*/Arn",
			func(l *life, in *eventbridge.ListRulesInput) {
				if bus := sdk.Text(l.c.Properties["EventBusName"]); bus != "" {
					in.EventBusName = &bus
				}
			}),
		"AWS::Scheduler::Schedule":         listed("ListSchedules", scheduler.NewFromConfig, (*scheduler.Client).ListSchedules, "Schedules/*/Arn"),
		"AWS::StepFunctions::StateMachine": listed("ListStateMachines", sfn.NewFromConfig, (*sfn.Client).ListStateMachines, "StateMachines/*/StateMachineArn"),
		"AWS::KMS::Key":                    {by: "ListKeys", list: listKeys},
		"AWS::KMS::Alias":                  listed("ListAliases", kms.NewFromConfig, (*kms.Client).ListAliases, "Aliases/*/AliasName"),
		function:                           listed("ListFunctions", lambda.NewFromConfig, (*lambda.Client).ListFunctions, "Functions/*/FunctionArn"),
		"AWS::Lambda::Version": within("ListVersionsByFunction", function, lambda.NewFromConfig, (*lambda.Client).ListVersionsByFunction, "FunctionName",
			"Versions/*/Version"),
		"AWS::Lambda::Alias": within("ListAliases of the function", function, lambda.NewFromConfig, (*lambda.Client).ListAliases, "FunctionName", "Aliases/*/AliasArn"),
		"AWS::Lambda::EventInvokeConfig": within("ListFunctionEventInvokeConfigs", function, lambda.NewFromConfig, (*lambda.Client).ListFunctionEventInvokeConfigs,
			"FunctionName", "FunctionEventInvokeConfigs/*/FunctionArn"),
		"AWS::Lambda::Url": within("ListFunctionUrlConfigs", function, lambda.NewFromConfig, (*lambda.Client).ListFunctionUrlConfigs, "FunctionName",
			"FunctionUrlConfigs/*/FunctionUrl"),
		"AWS::Lambda::Permission": within("GetPolicy of the function", function, lambda.NewFromConfig, (*lambda.Client).GetPolicy, "FunctionName",
			"Policy/Statement/*/Sid"),
		"AWS::Lambda::EventSourceMapping": listed("ListEventSourceMappings", lambda.NewFromConfig, (*lambda.Client).ListEventSourceMappings,
			"EventSourceMappings/*/UUID"),
		"AWS::Lambda::LayerVersion":      {by: "ListLayers and ListLayerVersions", list: listLayerVersions},
		api:                              listed("GetApis", apigatewayv2.NewFromConfig, (*apigatewayv2.Client).GetApis, "Items/*/ApiId"),
		"AWS::ApiGatewayV2::Stage":       within("GetStages", api, apigatewayv2.NewFromConfig, (*apigatewayv2.Client).GetStages, "ApiId", "Items/*/StageName"),
		"AWS::ApiGatewayV2::Integration": within("GetIntegrations", api, apigatewayv2.NewFromConfig, (*apigatewayv2.Client).GetIntegrations, "ApiId", "Items/*/IntegrationId"),
		"AWS::ApiGatewayV2::Route":       within("GetRoutes", api, apigatewayv2.NewFromConfig, (*apigatewayv2.Client).GetRoutes, "ApiId", "Items/*/RouteId"),
	}
}

// listKeys omits AWS managed keys and keys that are pending deletion.
func listKeys(ctx context.Context, cfg aws.Config, _ *life) (map[string]bool, error) {
	client := kms.NewFromConfig(cfg)
	out, err := client.ListKeys(ctx, &kms.ListKeysInput{})
	if err != nil {
		return nil, err
	}
	all := map[string]bool{}
	for _, k := range out.Keys {
		d, err := client.DescribeKey(ctx, &kms.DescribeKeyInput{KeyId: k.KeyId})
		if err != nil {
			return nil, err
		}
		if m := d.KeyMetadata; m.KeyState != kmstypes.KeyStatePendingDeletion && m.KeyManager == kmstypes.KeyManagerTypeCustomer {
			all[aws.ToString(k.KeyId)] = true
		}
	}
	return all, nil
}

func listLayerVersions(ctx context.Context, cfg aws.Config, _ *life) (map[string]bool, error) {
	client := lambda.NewFromConfig(cfg)
	out, err := client.ListLayers(ctx, &lambda.ListLayersInput{})
	if err != nil {
		return nil, err
	}
	all := map[string]bool{}
	for _, layer := range out.Layers {
		versions, err := client.ListLayerVersions(ctx, &lambda.ListLayerVersionsInput{LayerName: layer.LayerName})
		if err != nil {
			return nil, err
		}
		for _, v := range versions.LayerVersions {
			all[aws.ToString(v.LayerVersionArn)] = true
		}
	}
	return all, nil
}

func pathStyle(cfg aws.Config, _ ...func(*s3.Options)) *s3.Client {
	return s3.NewFromConfig(cfg, func(o *s3.Options) { o.UsePathStyle = true })
}
