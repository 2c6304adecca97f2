package evidence

import (
	"slices"
	"strings"
)

// Unverified names settings that a correct update may leave at their previous value, so that reading them back proves nothing.
type Unverified struct {
	// Names are properties or nested fields, with spaces between them. Whole stands for all of the type.
	Names  string
	Reason string
}

// Whole is the Names of a type of which nothing is read back.
const Whole = "*"

// NotReadBack returns the settings of a type that an update does not read back.
func NotReadBack(typeName string) []Unverified { return unverified[typeName] }

// ReadsBack reports whether an update can verify a property, or a nested field, by reading it.
func ReadsBack(typeName, name string) bool {
	return !slices.ContainsFunc(unverified[typeName], func(u Unverified) bool {
		return u.Names == Whole || slices.Contains(strings.Fields(u.Names), name)
	})
}

const (
	scaled     = "auto scaling may change it at any time"
	background = "AWS applies it in the background, which can take hours"
	ignored    = "AWS may ignore it, depending on other settings"
)

var (
	database = []Unverified{{Whole, "RDS may leave a change pending until a reboot or the maintenance window; the provider checks the version, and an instance's class and storage, by itself"}}
	table    = []Unverified{
		{"SSESpecification WarmThroughput", background},
		{"ProvisionedThroughput", scaled},
		{"AttributeDefinitions Mode RecoveryPeriodInDays TimeToLiveSpecification", ignored},
	}
	cache = []Unverified{{"AutoMinorVersionUpgrade SnapshotWindow", ignored}, {"EngineVersion CacheParameterGroupName", background}}
)

var unverified = map[string][]Unverified{
	"AWS::ApiGateway::RestApi":                    {{"EndpointAccessMode EndpointConfiguration SecurityPolicy", background}},
	"AWS::ApiGateway::Stage":                      {{"CacheClusterSize", ignored}},
	"AWS::ApiGatewayV2::Api":                      {{"DisableSchemaValidation", ignored}},
	"AWS::ApiGatewayV2::Stage":                    {{"DataTraceEnabled DeploymentId LoggingLevel", ignored}},
	"AWS::ApplicationAutoScaling::ScalableTarget": {{"MaxCapacity MinCapacity", scaled}},
	"AWS::AppSync::ApiKey":                        {{"Expires", "AppSync rounds it down to the hour"}},
	"AWS::AutoScaling::AutoScalingGroup":          {{"DesiredCapacity MaxSize MinSize", scaled}},
	"AWS::Cognito::UserPool": {{
		"EmailVerificationMessage EmailVerificationSubject SmsVerificationMessage UnusedAccountValidityDays VerificationMessageTemplate", ignored,
	}},
	"AWS::DynamoDB::GlobalTable":                table,
	"AWS::DynamoDB::Table":                      table,
	"AWS::EC2::SecurityGroup":                   {{"FromPort ToPort", ignored}},
	"AWS::ECS::Service":                         {{"DesiredCount", scaled}},
	"AWS::ElastiCache::CacheCluster":            cache,
	"AWS::ElastiCache::ReplicationGroup":        cache,
	"AWS::ElasticLoadBalancingV2::Listener":     {{"Order", ignored}},
	"AWS::ElasticLoadBalancingV2::ListenerRule": {{"Order", ignored}},
	"AWS::KMS::Key":                             {{"RotationPeriodInDays", ignored}},
	"AWS::Lambda::Alias":                        {{"ProvisionedConcurrencyConfig", scaled}},
	"AWS::RDS::DBCluster":                       database,
	"AWS::RDS::DBClusterParameterGroup":         {{"Parameters", "RDS normalizes values, as ON to 1"}},
	"AWS::RDS::DBInstance":                      database,
	"AWS::RDS::DBParameterGroup":                {{"Parameters", "RDS normalizes values, as ON to 1"}},
	"AWS::SNS::Topic":                           {{"Subscription", "SNS may list an endpoint in another form, or not before it is confirmed"}},
	"AWS::SQS::Queue":                           {{"MessageRetentionPeriod", "SQS takes up to 15 minutes to apply it"}, {"KmsDataKeyReusePeriodSeconds SqsManagedSseEnabled", ignored}},
}
