// Package services lists the AWS services, one per line, whose resources Slipway provisions through the service's own API instead of Cloud
// Control.
package services

import (
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/acm"
	"github.com/slipway-cdk/slipway/pkg/provider/apigateway"
	"github.com/slipway-cdk/slipway/pkg/provider/apigatewayv2"
	"github.com/slipway-cdk/slipway/pkg/provider/appscaling"
	"github.com/slipway-cdk/slipway/pkg/provider/appsync"
	"github.com/slipway-cdk/slipway/pkg/provider/autoscaling"
	"github.com/slipway-cdk/slipway/pkg/provider/cloudfront"
	"github.com/slipway-cdk/slipway/pkg/provider/cloudwatch"
	"github.com/slipway-cdk/slipway/pkg/provider/codebuild"
	"github.com/slipway-cdk/slipway/pkg/provider/cognito"
	"github.com/slipway-cdk/slipway/pkg/provider/cognitoidentity"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
	"github.com/slipway-cdk/slipway/pkg/provider/dynamodb"
	"github.com/slipway-cdk/slipway/pkg/provider/ec2"
	"github.com/slipway-cdk/slipway/pkg/provider/ecr"
	"github.com/slipway-cdk/slipway/pkg/provider/ecs"
	"github.com/slipway-cdk/slipway/pkg/provider/efs"
	"github.com/slipway-cdk/slipway/pkg/provider/elasticache"
	"github.com/slipway-cdk/slipway/pkg/provider/elbv2"
	"github.com/slipway-cdk/slipway/pkg/provider/events"
	"github.com/slipway-cdk/slipway/pkg/provider/firehose"
	"github.com/slipway-cdk/slipway/pkg/provider/glue"
	"github.com/slipway-cdk/slipway/pkg/provider/iam"
	"github.com/slipway-cdk/slipway/pkg/provider/internal/dax"
	"github.com/slipway-cdk/slipway/pkg/provider/internal/dms"
	"github.com/slipway-cdk/slipway/pkg/provider/internal/elasticsearch"
	"github.com/slipway-cdk/slipway/pkg/provider/internal/flink"
	"github.com/slipway-cdk/slipway/pkg/provider/internal/fsx"
	"github.com/slipway-cdk/slipway/pkg/provider/internal/lakeformation"
	"github.com/slipway-cdk/slipway/pkg/provider/internal/pipes"
	"github.com/slipway-cdk/slipway/pkg/provider/kinesis"
	"github.com/slipway-cdk/slipway/pkg/provider/kms"
	"github.com/slipway-cdk/slipway/pkg/provider/lambda"
	"github.com/slipway-cdk/slipway/pkg/provider/logs"
	"github.com/slipway-cdk/slipway/pkg/provider/rds"
	"github.com/slipway-cdk/slipway/pkg/provider/route53"
	"github.com/slipway-cdk/slipway/pkg/provider/s3bucket"
	"github.com/slipway-cdk/slipway/pkg/provider/scheduler"
	"github.com/slipway-cdk/slipway/pkg/provider/secretsmanager"
	"github.com/slipway-cdk/slipway/pkg/provider/sns"
	"github.com/slipway-cdk/slipway/pkg/provider/sqs"
	"github.com/slipway-cdk/slipway/pkg/provider/ssm"
	"github.com/slipway-cdk/slipway/pkg/provider/stepfunctions"
	"github.com/slipway-cdk/slipway/pkg/provider/wafv2"
	"github.com/slipway-cdk/slipway/pkg/provider/waitcondition"
)

var constructors = []func() direct.Set{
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
func All() []direct.Set {
	return collections.Map(constructors, func(construct func() direct.Set) direct.Set { return construct() })
}

var constructorByType = sync.OnceValue(func() map[string]func() direct.Set {
	byType := map[string]func() direct.Set{}
	for _, construct := range constructors {
		for typeName := range construct().Providers(direct.Env{}) {
			byType[typeName] = construct
		}
	}
	return byType
})

// Provider is like Providers, but for a single type. It constructs only that type's service, and returns nil if the type has no SDK
// provider.
func Provider(env direct.Env, typeName string) provider.Provider {
	construct := constructorByType()[typeName]
	if construct == nil {
		return nil
	}
	return provider.Named{Provider: construct().Providers(env)[typeName]}
}

// Providers returns the provider of each type. Each one generates names for resources that have no custom name.
func Providers(env direct.Env) map[string]provider.Provider {
	out := map[string]provider.Provider{}
	for _, set := range All() {
		for typeName, p := range set.Providers(env) {
			out[typeName] = provider.Named{Provider: p}
		}
	}
	return out
}

// Coverage lists the properties that each type's provider can set, by type name.
func Coverage() []direct.Coverage {
	var out []direct.Coverage
	for _, set := range All() {
		out = append(out, set.Coverage()...)
	}
	slices.SortFunc(out, func(a, b direct.Coverage) int { return strings.Compare(a.Type, b.Type) })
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
