package resourcetype

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// ForcedReset returns a removed setting to its documented default, because the value that AWS would keep exposes something or costs money.
// It overrules Removal.Kept on every route, even where CloudFormation keeps the value.
type ForcedReset struct {
	// Path is written as in Removal.Kept.
	Path  string
	Value any
	// Source gives the default.
	Source Source
	// Only is set if the reset is right only for some resources. The others keep the setting.
	Only ResetCondition
}

// ResetCondition keeps a reset from opening access or lowering a safeguard, and from sending a value that is not the resource's default.
type ResetCondition struct {
	// Says describes the condition, such as "if it was longer".
	Says string
	// Holds receives the setting's current value, and the resource's properties after the update.
	Holds func(current any, properties map[string]any) bool
}

// AppliesTo reports whether the reset is made. The arguments are those of ResetCondition.Holds.
func (r ForcedReset) AppliesTo(current any, properties map[string]any) bool {
	return r.Only.Holds == nil || r.Only.Holds(current, properties)
}

// defaultAuthorizerTTL is in seconds.
const defaultAuthorizerTTL = 300

// defaultPasswordLength is the minimum of defaultPasswordPolicy, which a user pool gets without a policy of its own.
const defaultPasswordLength = 8

var defaultPasswordPolicy = map[string]any{
	"MinimumLength": defaultPasswordLength, "RequireLowercase": true, "RequireNumbers": true, "RequireSymbols": true, "RequireUppercase": true,
}

var (
	// A shorter cache ends revoked access sooner, so it stays.
	ifCachedLonger = ResetCondition{"if it was longer", func(current any, _ map[string]any) bool {
		text, _ := jsonvalue.FormatScalar(current)
		seconds, err := strconv.Atoi(text)
		return err != nil || seconds > defaultAuthorizerTTL
	}}

	// An HTTP API rejects the setting, which only a WebSocket API has.
	ifOn = ResetCondition{"if it was on", func(current any, _ map[string]any) bool { return isOn(current) }}

	// LITE costs less than the default, and threat protection needs PLUS.
	ifPlusIsUnused = ResetCondition{"if it was PLUS, and threat protection is off", func(current any, p map[string]any) bool {
		return current == "PLUS" && cmp.Or(textAt(p, "UserPoolAddOns", "AdvancedSecurityMode"), "OFF") == "OFF"
	}}

	// A policy that is stricter than the default in any way stays.
	ifWeakerPasswords = ResetCondition{"if it was weaker", func(current any, _ map[string]any) bool {
		number := func(field string) int {
			n, _ := strconv.Atoi(scalarAt(current, field))
			return n
		}
		requiresAll := !slices.ContainsFunc([]string{"Lowercase", "Numbers", "Symbols", "Uppercase"}, func(class string) bool {
			return scalarAt(current, "Require"+class) != "true"
		})
		isStricter := number("MinimumLength") > defaultPasswordLength || number("PasswordHistorySize") > 0
		return !isStricter && (!requiresAll || number("MinimumLength") < defaultPasswordLength)
	}}

	// Turning SSE-SQS on would take the place of a KMS key.
	ifWithoutKey = ResetCondition{"unless the queue has a KMS key", func(_ any, p map[string]any) bool {
		return p["KmsMasterKeyId"] == nil || p["KmsMasterKeyId"] == ""
	}}

	// The default is true for the other instances.
	ifPrivateByDefault = ResetCondition{"for Aurora, or with a subnet group other than the default one", func(_ any, p map[string]any) bool {
		if group := p["DBSubnetGroupName"]; group != nil {
			return group != "default"
		}
		engine, _ := p["Engine"].(string)
		return strings.HasPrefix(engine, "aurora")
	}}

	// RDS rejects the interval 0 together with a role.
	ifWithoutRole = ResetCondition{"if the monitoring role is removed too", func(_ any, p map[string]any) bool {
		return p["MonitoringRoleArn"] == nil
	}}

	// A member of a cluster may get its interval from the cluster.
	ifAloneWithoutRole = ResetCondition{ifWithoutRole.Says + ", and the instance is not in a cluster", func(current any, p map[string]any) bool {
		return p["DBClusterIdentifier"] == nil && ifWithoutRole.Holds(current, p)
	}}
)

var (
	restStageDefaults = cdkDefault("aws_apigateway.StageOptions")
	metadataDefaults  = apiDefault("AWSEC2/latest/APIReference", "InstanceMetadataOptionsRequest")
	clientVPNDefaults = apiDefault("AWSEC2/latest/APIReference", "CreateClientVpnEndpoint")
)

var forcedResets = map[string][]ForcedReset{
	"AWS::ApiGateway::Authorizer": {
		{"AuthorizerResultTtlInSeconds", defaultAuthorizerTTL, apiDefault("apigateway/latest/api", "CreateAuthorizer"), ifCachedLonger},
	},
	"AWS::ApiGateway::Stage": {
		{Path: "CacheClusterEnabled", Value: false, Source: restStageDefaults},
		{Path: "MethodSettings.*.DataTraceEnabled", Value: false, Source: restStageDefaults},
		{Path: "MethodSettings.*.LoggingLevel", Value: "OFF", Source: restStageDefaults},
		{Path: "MethodSettings.*.MetricsEnabled", Value: false, Source: restStageDefaults},
		{Path: "TracingEnabled", Value: false, Source: restStageDefaults},
	},
	"AWS::ApiGatewayV2::Stage": {
		{"DefaultRouteSettings.DataTraceEnabled", false, apiDefault("apigatewayv2/latest/api-reference", "apis-apiid-stages"), ifOn},
		{Path: "DefaultRouteSettings.DetailedMetricsEnabled", Value: false, Source: cdkDefault("aws_apigatewayv2.StageOptions")},
	},
	"AWS::AppSync::GraphQLApi": {{Path: "XrayEnabled", Value: false, Source: cdkDefault("aws_appsync.GraphqlApiProps")}},
	"AWS::Cognito::UserPool": {
		{"Policies.PasswordPolicy", defaultPasswordPolicy, documentedDefault("cognito-userpool"), ifWeakerPasswords},
		{"UserPoolTier", "ESSENTIALS", documentedDefault("cognito-userpool"), ifPlusIsUnused},
	},
	"AWS::EC2::ClientVpnEndpoint": {
		{Path: "DisconnectOnSessionTimeout", Value: true, Source: clientVPNDefaults},
		{Path: "SplitTunnel", Value: false, Source: clientVPNDefaults},
	},
	"AWS::EC2::Instance": {
		{Path: "MetadataOptions.HttpProtocolIpv6", Value: "disabled", Source: metadataDefaults},
		{Path: "MetadataOptions.InstanceMetadataTags", Value: "disabled", Source: metadataDefaults},
	},
	"AWS::EC2::Subnet": {{Path: "MapPublicIpOnLaunch", Value: false, Source: documentedDefault("ec2-subnet")}},
	"AWS::IAM::Role":   {{Path: "MaxSessionDuration", Value: 3600, Source: apiDefault("IAM/latest/APIReference", "UpdateRole")}},
	"AWS::RDS::DBCluster": {
		{"MonitoringInterval", 0, apiDefault("AmazonRDS/latest/APIReference", "ModifyDBCluster"), ifWithoutRole},
	},
	"AWS::RDS::DBInstance": {
		{"MonitoringInterval", 0, apiDefault("AmazonRDS/latest/APIReference", "ModifyDBInstance"), ifAloneWithoutRole},
		{"PubliclyAccessible", false, apiDefault("AmazonRDS/latest/APIReference", "CreateDBInstance"), ifPrivateByDefault},
	},
	"AWS::S3::Bucket": {
		// S3 can't remove the configuration, so this is the only value that turns acceleration off.
		{Path: "AccelerateConfiguration", Value: values{"AccelerationStatus": "Suspended"}, Source: cdkDefault("aws_s3.BucketProps")},
		{
			Path:  "PublicAccessBlockConfiguration",
			Value: each(true, "BlockPublicAcls BlockPublicPolicy IgnorePublicAcls RestrictPublicBuckets"),
			Source: Source{
				Kind: Documentation, Name: "the default for a new bucket",
				URL: "https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html",
			},
		},
	},
	"AWS::SQS::Queue": {{"SqsManagedSseEnabled", true, documentedDefault("sqs-queue"), ifWithoutKey}},
	"AWS::StepFunctions::StateMachine": {
		{
			Path: "LoggingConfiguration", Value: values{"Level": "OFF", "IncludeExecutionData": false},
			Source: apiDefault("step-functions/latest/apireference", "CreateStateMachine"),
		},
		{Path: "TracingConfiguration", Value: values{"Enabled": false}, Source: cdkDefault("aws_stepfunctions.StateMachineProps")},
	},
}

// ForcedResetsOf returns the settings of a type that Slipway resets although AWS would keep them.
func ForcedResetsOf(typeName string) []ForcedReset { return forcedResets[typeName] }

// apiDefault returns a Source for a page of an API reference that gives a default.
func apiDefault(reference, page string) Source {
	return Source{Kind: Documentation, Name: "the API's default", URL: "https://docs.aws.amazon.com/" + reference + "/API_" + page + ".html"}
}

// cdkDefault returns a Source for a page of the CDK's reference that gives the default of a property which the CDK then omits.
func cdkDefault(page string) Source {
	return Source{Kind: Documentation, Name: "the CDK's documented default", URL: "https://docs.aws.amazon.com/cdk/api/v2/docs/aws-cdk-lib." + page + ".html"}
}
