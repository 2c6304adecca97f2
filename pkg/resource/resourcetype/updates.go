package resourcetype

import (
	"cmp"
	"slices"
	"strings"
)

// Replacing describes an API whose update replaces a whole configuration. Its provider sends the live values of the properties that the
// template has not changed. The strings are lists of names, separated by spaces.
type Replacing struct {
	// Open has the objects whose fields are settings of their own. Any other property is sent whole when it changes.
	Open string
	// Linked has the groups of properties that express one setting, or that constrain each other. An update never mixes the live value of
	// one with a changed value of another. The constraints are those of each service's API reference.
	Linked []string
	// Derived has the properties that a read computes or lacks, or that identify the resource. They are never sent back.
	Derived string
	// KeptTogether has linked properties that all keep their values if the template has none of them.
	KeptTogether string
}

const routeLogin = "AuthorizationType AuthorizerId AuthorizationScopes"

var appSyncCode = Replacing{
	Linked: []string{
		"Runtime Code CodeS3Location", "Runtime RequestMappingTemplate RequestMappingTemplateS3Location",
		"Runtime ResponseMappingTemplate ResponseMappingTemplateS3Location", "FunctionVersion Runtime", "Kind PipelineConfig", "Kind DataSourceName",
	},
}

// Some constraints have no group, because a change of the one property would then discard a hotfix of the other that AWS usually accepts.
// Those are the rules and the response bodies of a web ACL, and the value and the pattern of an SSM parameter.
var replacing = map[string]Replacing{
	"AWS::ApiGatewayV2::Integration": {Linked: []string{
		"ConnectionType ConnectionId", "IntegrationType IntegrationSubtype IntegrationUri", "IntegrationType PayloadFormatVersion",
	}},
	"AWS::ApiGatewayV2::Route": {Linked: []string{routeLogin}, KeptTogether: routeLogin},
	"AWS::AppSync::ApiKey":     {},
	"AWS::AppSync::DataSource": {Linked: []string{
		"Type DynamoDBConfig ElasticsearchConfig EventBridgeConfig HttpConfig LambdaConfig OpenSearchServiceConfig RelationalDatabaseConfig",
	}},
	"AWS::AppSync::FunctionConfiguration": appSyncCode,
	"AWS::AppSync::GraphQLApi": {Linked: []string{
		"AuthenticationType LambdaAuthorizerConfig OpenIDConnectConfig UserPoolConfig", "AuthenticationType AdditionalAuthenticationProviders",
	}},
	"AWS::AppSync::Resolver": appSyncCode,
	"AWS::CloudFront::Distribution": {Open: "DistributionConfig", Derived: "CNAMEs ConnectionMode CustomOrigin S3Origin", Linked: []string{
		"Aliases CNAMEs", "Aliases ViewerCertificate", "Origins CustomOrigin S3Origin", "Origins OriginGroups DefaultCacheBehavior CacheBehaviors",
	}},
	"AWS::CloudFront::Function": {Derived: "AutoPublish FunctionMetadata"},
	"AWS::CloudWatch::Alarm": {Linked: []string{
		"EvaluationPeriods DatapointsToAlarm", "ComparisonOperator Threshold ThresholdMetricId",
		"Metrics Statistic ExtendedStatistic EvaluateLowSampleCountPercentile", "Metrics Namespace MetricName Dimensions Unit", "Metrics Period",
		"Metrics ThresholdMetricId",
	}},
	"AWS::Cognito::IdentityPool":               {},
	"AWS::Cognito::IdentityPoolRoleAttachment": {},
	"AWS::Cognito::UserPool": {Open: "LambdaConfig Policies", Linked: []string{
		"EmailVerificationMessage EmailVerificationSubject SmsVerificationMessage VerificationMessageTemplate", "PreTokenGeneration PreTokenGenerationConfig",
		"EnabledMfas MfaConfiguration", "AutoVerifiedAttributes UserAttributeUpdateSettings",
	}},
	"AWS::Cognito::UserPoolClient": {Linked: []string{
		"TokenValidityUnits AccessTokenValidity", "TokenValidityUnits IdTokenValidity", "TokenValidityUnits RefreshTokenValidity",
		"CallbackURLs DefaultRedirectURI", "AllowedOAuthFlowsUserPoolClient AllowedOAuthFlows AllowedOAuthScopes", "ExplicitAuthFlows RefreshTokenRotation",
	}},
	"AWS::ECS::Cluster":             {Linked: []string{"CapacityProviders DefaultCapacityProviderStrategy"}},
	"AWS::ElastiCache::SubnetGroup": {},
	"AWS::Events::EventBus":         {},
	"AWS::Events::Rule":             {},
	"AWS::Glue::Job":                {Linked: []string{"WorkerType MaxCapacity AllocatedCapacity", "NumberOfWorkers MaxCapacity AllocatedCapacity"}, Derived: "AllocatedCapacity MaxCapacity"},
	// UpdateTable erases what a crawler or an Iceberg engine has written, such as the columns and the parameter metadata_location.
	// https://github.com/go-to-k/cdkd/blob/54ba38fa/src/provisioning/providers/glue/table-write.ts
	"AWS::Glue::Table":               {Open: "TableInput Parameters StorageDescriptor", Derived: "Retention ViewDefinition"},
	"AWS::Lambda::Alias":             {Linked: []string{"FunctionVersion RoutingConfig"}},
	"AWS::Lambda::EventInvokeConfig": {},
	"AWS::Lambda::Url":               {},
	"AWS::RDS::DBSubnetGroup":        {},
	"AWS::Route53::RecordSet": {Derived: "Name Type SetIdentifier HostedZoneId HostedZoneName", Linked: []string{
		"AliasTarget ResourceRecords", "AliasTarget TTL", "CidrRoutingConfig Failover GeoLocation GeoProximityLocation MultiValueAnswer Region Weight",
	}},
	// A read returns the tier that Intelligent-Tiering has chosen for the current value, which may be too small for the next one.
	// https://github.com/go-to-k/cdk-real-drift/blob/c00ed982/src/normalize/noise.ts#L6188
	"AWS::SSM::Parameter":      {Derived: "Tier"},
	"AWS::Scheduler::Schedule": {Derived: "GroupName", Linked: []string{"ScheduleExpression ScheduleExpressionTimezone", "StartDate EndDate"}},
	"AWS::WAFv2::WebACL":       {},
}

// ReplacingOf reports whether an update of the type replaces a whole configuration.
func ReplacingOf(typeName string) (Replacing, bool) {
	r, found := replacing[typeName]
	return r, found
}

// Following returns the linked properties that get the template's value, or none if it has none. That is so if a member of their group
// changes, or is always the template's. desired is the object that has the group: all properties, or an open one.
func (r Replacing) Following(changes func(name string) bool, desired map[string]any) (names []string) {
	leads := func(name string) bool {
		return changes(name) || (desired[name] != nil && slices.Contains(strings.Fields(r.Derived), name))
	}
	for _, group := range r.Linked {
		if members := strings.Fields(group); slices.ContainsFunc(members, leads) {
			names = append(names, members...)
		}
	}
	return names
}

// Resend says that an SDK provider sends the template's value of some properties when others change, which undoes drift in them.
type Resend struct {
	// Types lacks the prefix "AWS::". It and the next two fields are lists of names, separated by spaces.
	Types string
	// When has the properties that cause it. It is "*" for all but the tags, and "" for those in Sends.
	When, Sends string
	Reason      string
}

// Resends has the exemptions from the rule that an update changes only what its plan shows. The plan warns of each.
var Resends = []Resend{
	{"ApiGateway::Method", "MethodResponses RequestParameters", "Integration", "The integration maps the parameters and responses, and is put again with them."},
	{"DocDB::DBCluster", "MasterUserPassword", "ManageMasterUserPassword", "A cluster can't have both a password from the template and a managed one."},
	{"EC2::LaunchTemplate", "", "LaunchTemplateData VersionDescription", "A new version has the template's data and description."},
	{"EC2::VPNGatewayRoutePropagation", "VpnGatewayId", "RouteTableIds", "Another gateway gets all of the template's route tables."},
	{"ElasticLoadBalancingV2::ListenerRule", "Transforms", "Conditions", "No source says that the API takes transforms without conditions or actions."},
	{"Glue::Job", "*", "AllocatedCapacity MaxCapacity", "A read computes the capacity from the workers, and an update refuses both together."},
	{"IAM::Policy", "PolicyName Groups Roles Users", "PolicyDocument", "Each principal gets the template's document."},
	{"IAM::Policy", "PolicyName", "Groups Roles Users", "A policy with another name is a new one, which the template's principals get."},
	{"IAM::UserToGroupAddition", "GroupName", "Users", "Another group gets all of the template's users."},
	{"KMS::Key", "RotationPeriodInDays", "EnableKeyRotation", "The call that sets the rotation period also enables the rotation."},
	{"Pipes::Pipe", "*", "RoleArn", "Every update requires the role."},
	{"Pipes::Pipe", "", "Enrichment EnrichmentParameters", "An enrichment is sent together with its parameters."},
	{"Pipes::Pipe", "", "Target TargetParameters", "A target is sent together with its parameters."},
	{"RDS::DBCluster RDS::DBInstance", "", "AllocatedStorage Iops StorageThroughput StorageType", "RDS takes the settings of the storage only together."},
	{"StepFunctions::StateMachine", "EncryptionConfiguration LoggingConfiguration TracingConfiguration", "RoleArn", "An update requires the definition or the role."},
	{"StepFunctions::StateMachine", "EncryptionConfiguration", "Definition DefinitionS3Location DefinitionString", "A new key requires the definition."},
}

// Resent returns the unchanged properties that an SDK provider has to send with the changed ones.
func Resent(typeName string, changed []string, desired map[string]any) (names []string) {
	changes := func(when string) bool {
		return slices.ContainsFunc(changed, func(name string) bool { return name == when || (when == "*" && name != "Tags") })
	}
	for _, r := range Resends {
		if slices.Contains(strings.Fields(r.Types), strings.TrimPrefix(typeName, "AWS::")) && slices.ContainsFunc(strings.Fields(cmp.Or(r.When, r.Sends)), changes) {
			names = append(names, strings.Fields(r.Sends)...)
		}
	}
	return slices.DeleteFunc(names, func(name string) bool {
		return changes(name) || desired[name] == nil || GrowsByItself(typeName, name, desired)
	})
}

// GrowsByItself reports whether auto scaling raises a property of a resource. An SDK provider then sends the live value if that is larger.
func GrowsByItself(typeName, property string, properties map[string]any) bool {
	return typeName == "AWS::RDS::DBInstance" && property == "AllocatedStorage" && properties["MaxAllocatedStorage"] != nil
}
