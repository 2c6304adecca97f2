package resourcetype

import (
	"sync"
)

// PolicyScope says how an IAM policy specifies the resources that a type's actions apply to
// (https://docs.aws.amazon.com/service-authorization/latest/reference/). If a type has no PolicyScope, its actions are allowed on "*".
type PolicyScope struct {
	// ARNs lists abbreviated ARNs of the form "SERVICE:RESOURCE", such as "dynamodb:table/{name}". The placeholders {name} and {path} stand
	// for the resource's name and path. An ARN without {name} refers to another resource that the same calls are authorized against.
	ARNs []string
	// Name is the property that holds the resource's name. It is needed only if the resource type's Facts have no NameRule, which would
	// name that property too.
	Name string
	// NoRegion and NoAccount are true if the ARNs have an empty region field or an empty account field. An IAM role's ARN has no region,
	// for example.
	NoRegion, NoAccount bool
	// AnyRegion is true if the resource has replicas in other regions.
	AnyRegion bool
	// Targets lists the actions that are authorized against another resource, such as the S3 bucket that holds a function's code.
	Targets []PolicyTarget
	// Unscoped identifies the IAM actions that have to be allowed on "*". It is a space-separated list of substrings of their names, such
	// as "Describe".
	Unscoped string
}

// PolicyTarget describes a second resource on which a deploy needs IAM permissions, such as the S3 bucket that holds a Lambda function's
// code. It names the property that refers to that resource, and the actions needed on it.
type PolicyTarget struct {
	// Actions selects the IAM actions that apply to the target: those whose name contains this string, such as "s3:". Property is the
	// dotted path of the property that refers to the target, such as "Code.S3Bucket". Type is the target's resource type.
	Actions, Property, Type string
}

// PolicyScopeOf returns the ARN patterns with which an IAM policy refers to resources of the given type. It returns the zero value if none
// are known.
func PolicyScopeOf(typeName string) PolicyScope { return policyScopes()[typeName] }

var policyScopes = sync.OnceValue(func() map[string]PolicyScope {
	const user, group, topic, queue = "AWS::IAM::User", "AWS::IAM::Group", "AWS::SNS::Topic", "AWS::SQS::Queue"
	own := func(arns ...string) PolicyScope { return PolicyScope{ARNs: arns} }
	partOf := func(actions, property, typeName string) PolicyScope {
		return PolicyScope{Targets: []PolicyTarget{{actions, property, typeName}}}
	}
	entity := func(kind string, targets ...PolicyTarget) PolicyScope {
		// If the IAM entity does not exist, IAM authorizes the call against an ARN without the path. Both forms are therefore listed.
		return PolicyScope{ARNs: []string{"iam:" + kind + "{path}{name}", "iam:" + kind + "/{name}"}, NoRegion: true, Targets: targets}
	}
	described := func(arns ...string) PolicyScope { return PolicyScope{ARNs: arns, Unscoped: "Describe"} }
	identities := []PolicyTarget{{"RolePolicy", "Roles", IAMRole}, {"UserPolicy", "Users", user}, {"GroupPolicy", "Groups", group}}
	ofFunction := partOf("lambda:", "FunctionName", LambdaFunction)
	return map[string]PolicyScope{
		"AWS::AutoScaling::AutoScalingGroup":        described("autoscaling:autoScalingGroup:*:autoScalingGroupName/{name}"),
		"AWS::CloudWatch::Alarm":                    described("cloudwatch:alarm:{name}"),
		"AWS::CloudWatch::Dashboard":                {ARNs: []string{"cloudwatch:dashboard/{name}"}, NoRegion: true},
		"AWS::CodeBuild::Project":                   {ARNs: []string{"codebuild:project/{name}"}, Name: "Name"},
		"AWS::DynamoDB::GlobalTable":                {ARNs: []string{"dynamodb:table/{name}", "dynamodb:table/{name}/*"}, AnyRegion: true},
		"AWS::DynamoDB::Table":                      own("dynamodb:table/{name}", "dynamodb:table/{name}/*"),
		ECRRepository:                               own("ecr:repository/{name}"),
		"AWS::ECS::Cluster":                         own("ecs:cluster/{name}"),
		"AWS::ECS::Service":                         own("ecs:service/*/{name}"),
		"AWS::ElasticLoadBalancingV2::LoadBalancer": described("elasticloadbalancing:loadbalancer/*/{name}/*"),
		"AWS::ElasticLoadBalancingV2::TargetGroup":  described("elasticloadbalancing:targetgroup/{name}/*"),
		"AWS::Events::EventBus":                     {ARNs: []string{"events:event-bus/{name}"}, Name: "Name", Unscoped: "Permission"},
		"AWS::Events::Rule":                         own("events:rule/{name}", "events:rule/*/{name}"),
		"AWS::IAM::AccessKey":                       partOf("iam:", "UserName", user),
		group:                                       entity("group"),
		"AWS::IAM::InstanceProfile":                 entity("instance-profile"),
		"AWS::IAM::ManagedPolicy":                   entity("policy", identities...),
		"AWS::IAM::Policy":                          {Targets: identities},
		IAMRole:                                     entity("role"),
		user:                                        entity("user", PolicyTarget{"UserToGroup", "Groups", group}, PolicyTarget{"UserFromGroup", "Groups", group}),
		"AWS::IAM::UserToGroupAddition":             partOf("iam:", "GroupName", group),
		"AWS::Kinesis::Stream":                      {ARNs: []string{"kinesis:stream/{name}"}, Unscoped: "Monitoring Update Encryption"},
		"AWS::KinesisFirehose::DeliveryStream":      own("firehose:deliverystream/{name}"),
		"AWS::Lambda::Alias":                        ofFunction,
		"AWS::Lambda::EventInvokeConfig":            ofFunction,
		LambdaFunction:                              {ARNs: []string{"lambda:function:{name}", "lambda:function:{name}:*"}, Targets: []PolicyTarget{{"s3:", "Code.S3Bucket", S3Bucket}}, Unscoped: "CodeSigning"},
		"AWS::Lambda::LayerVersion":                 {ARNs: []string{"lambda:layer:{name}", "lambda:layer:{name}:*"}, Targets: []PolicyTarget{{"s3:", "Content.S3Bucket", S3Bucket}}, Unscoped: "List"},
		"AWS::Lambda::Permission":                   ofFunction,
		"AWS::Lambda::Url":                          partOf("lambda:", "TargetFunctionArn", LambdaFunction),
		"AWS::Lambda::Version":                      ofFunction,
		"AWS::Logs::LogGroup":                       {ARNs: []string{"logs:log-group:{name}", "logs:log-group:{name}:*"}, Unscoped: "Describe IndexPolicy"},
		"AWS::Logs::LogStream":                      partOf("logs:", "LogGroupName", "AWS::Logs::LogGroup"),
		"AWS::RDS::DBCluster":                       {ARNs: []string{"rds:cluster:{name}", "rds:cluster-pg:*", "rds:cluster-snapshot:*", "rds:og:*", "rds:pg:*", "rds:subgrp:*"}, Unscoped: "Describe GlobalCluster"},
		"AWS::RDS::DBClusterParameterGroup":         described("rds:cluster-pg:{name}"),
		"AWS::RDS::DBInstance":                      described("rds:db:{name}", "rds:cluster:*", "rds:og:*", "rds:pg:*", "rds:snapshot:*", "rds:subgrp:*"),
		"AWS::RDS::DBParameterGroup":                described("rds:pg:{name}"),
		"AWS::RDS::DBSubnetGroup":                   described("rds:subgrp:{name}"),
		S3Bucket:                                    {ARNs: []string{"s3:{name}", "s3:{name}/*"}, NoRegion: true, NoAccount: true},
		"AWS::S3::BucketPolicy":                     partOf("s3:", "Bucket", S3Bucket),
		"AWS::Scheduler::Schedule":                  own("scheduler:schedule/*/{name}"),
		Secret:                                      {ARNs: []string{"secretsmanager:secret:{name}-??????", "secretsmanager:secret:{name}"}, Unscoped: "GetRandomPassword"},
		topic:                                       {ARNs: []string{"sns:{name}"}, Unscoped: "Unsubscribe"},
		"AWS::SNS::TopicPolicy":                     partOf("sns:", "Topics", topic),
		queue:                                       own("sqs:{name}"),
		"AWS::SQS::QueuePolicy":                     partOf("sqs:", "Queues", queue),
		SSMParameter:                                described("ssm:parameter/{name}"),
		"AWS::StepFunctions::StateMachine":          {ARNs: []string{"states:stateMachine:{name}"}, Targets: []PolicyTarget{{"s3:", "DefinitionS3Location.Bucket", S3Bucket}}},
	}
})

// ListActions returns the IAM actions needed to list a type's resources. It applies to types for which FoundByListing is true.
func ListActions(typeName string) []string {
	if Of(typeName).Identity.IsQueueURL {
		return []string{"sqs:ListQueues"}
	}
	return []string{"cloudformation:ListResources"}
}
