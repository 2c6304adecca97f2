// Package services lists the AWS services, one per line, whose resources Slipway provisions through the service's own API instead of Cloud
// Control.
package services

import (
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/acm"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/apigateway"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/apigatewayv2"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/appscaling"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/appsync"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/autoscaling"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/cloudfront"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/cloudwatch"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/codebuild"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/cognito"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/cognitoidentity"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/dax"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/dms"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/dynamodb"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/ec2"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/ecr"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/ecs"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/efs"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/elasticache"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/elasticsearch"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/elbv2"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/events"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/firehose"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/flink"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/fsx"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/glue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/iam"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/kinesis"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/kms"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/lakeformation"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/lambda"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/logs"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/pipes"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/rds"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/route53"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/s3bucket"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/scheduler"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/secretsmanager"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sns"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sqs"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/ssm"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/stepfunctions"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/wafv2"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/waitcondition"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

var constructors = []func() sdk.Set{
	acm.Service,
	apigateway.Service,
	apigatewayv2.Service,
	appscaling.Service,
	appsync.Service,
	autoscaling.Service,
	cloudfront.Service,
	cloudwatch.Service,
	codebuild.Service,
	cognito.Service,
	cognitoidentity.Service,
	dax.Service,
	dms.Service,
	dynamodb.Service,
	ec2.Service,
	ecr.Service,
	ecs.Service,
	efs.Service,
	elasticache.Service,
	elasticsearch.Service,
	elbv2.Service,
	events.Service,
	firehose.Service,
	flink.Service,
	fsx.Service,
	glue.Service,
	iam.Service,
	kinesis.Service,
	kms.Service,
	lakeformation.Service,
	lambda.Service,
	logs.Service,
	pipes.Service,
	rds.Service,
	route53.Service,
	s3bucket.Service,
	scheduler.Service,
	secretsmanager.Service,
	sns.Service,
	sqs.Service,
	ssm.Service,
	stepfunctions.Service,
	wafv2.Service,
	waitcondition.Service,
}

// All returns Slipway's implementation of each AWS service that it calls directly, instead of through Cloud Control.
func All() []sdk.Set {
	return collections.Map(constructors, func(construct func() sdk.Set) sdk.Set { return construct() })
}

// Providers returns the provider of each type. Each one generates names for resources that have no custom name.
func Providers(env sdk.Env) map[string]provider.Provider {
	out := map[string]provider.Provider{}
	for _, set := range All() {
		for typeName, p := range set.Providers(env) {
			out[typeName] = provider.Named{Provider: p}
		}
	}
	return out
}

// Clients returns a client of the service of each given type that has an SDK provider.
func Clients(cfg aws.Config, typeNames []string) map[string]any {
	clients := map[string]any{}
	for _, set := range All() {
		for _, typeName := range typeNames {
			if client := set.Client(cfg, typeName); client != nil {
				clients[typeName] = client
			}
		}
	}
	return clients
}

// Coverage lists the properties that each type's provider can set, by type name.
func Coverage() []sdk.Coverage {
	var out []sdk.Coverage
	for _, set := range All() {
		out = append(out, set.Coverage()...)
	}
	slices.SortFunc(out, func(a, b sdk.Coverage) int { return strings.Compare(a.Type, b.Type) })
	return out
}

// Unhandled returns a function that picks out the properties of a resource type that Slipway can't set through the service's own API.
// Assign it to provider.Registry.Unhandled.
func Unhandled() func(typeName string, properties []string) []string {
	handled := map[string]map[string]bool{}
	for _, c := range Coverage() {
		handled[c.Type] = map[string]bool{}
		for _, name := range c.Handled {
			handled[c.Type][name] = true
		}
	}
	return func(typeName string, properties []string) []string {
		names, ok := handled[typeName]
		if !ok {
			return nil
		}
		return slices.DeleteFunc(slices.Clone(properties), func(p string) bool { return names[p] })
	}
}
