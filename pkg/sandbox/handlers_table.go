package sandbox

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

const (
	updateMeasurements = "https://github.com/go-to-k/cdkd/blob/e94d57cc/docs/_generated/cc-update-measurements.md"
	rejectedPatches    = "https://github.com/go-to-k/cdk-real-drift/blob/c00ed982/src/revert/plan.ts"
	rejectedUpdates    = "https://github.com/go-to-k/cdk-real-drift/blob/c00ed982/src/revert/writers.ts"
	resentValues       = "https://github.com/go-to-k/cdkd/blob/HEAD/src/provisioning/write-only-properties.ts"
	handlerSources     = "https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-"

	viewerCertificate = "DistributionConfig/ViewerCertificate"
	targetAccounts    = "Distributions/*/AmiDistributionConfiguration/TargetAccountIds"
	noProxyName       = "Value null at 'dBProxyName' failed to satisfy constraint: Member must not be null"
)

// handlers maps each type to the known behavior of its Cloud Control handlers. The table is deliberately independent of the provider's
// rules in package resourcetype, so that the sandbox can test those rules.
//
// AWS sometimes adds a default value that the type's own schema forbids, which makes later updates fail. An entry need not list that
// failure under `rejections`, because the sandbox validates the properties against the schema after every patch.
var handlers = map[string]handler{
	"AWS::Batch::ComputeEnvironment": {
		source: resentValues,
		rejections: []rejection{{
			hasValue("ComputeResources/Type", `"FARGATE"`).and(hasAll("UpdatePolicy")),
			"parameters can't be updated for Fargate compute environment",
		}},
	},
	"AWS::Bedrock::Flow": {
		source: updateMeasurements,
		adds:   []addition{{"Definition", `{"Nodes":[]}`, nil}},
		rejections: []rejection{
			{hasAll("Definition", "DefinitionString"), "Definition and DefinitionString exclude each other"},
			{hasAll("Definition", "DefinitionS3Location"), "Definition and DefinitionS3Location exclude each other"},
		},
	},
	"AWS::CloudFormation::StackSet": {
		source:     handlerSources + "cloudformation",
		adds:       []addition{{"TemplateBody", `"{}"`, hasAll("TemplateURL")}},
		rejections: []rejection{{hasAll("TemplateBody", "TemplateURL"), "TemplateBody and TemplateURL exclude each other"}},
	},
	"AWS::CloudFront::CloudFrontOriginAccessIdentity": {
		source:      "https://github.com/go-to-k/cdkd/blob/8ee42359/src/provisioning/providers/cloudfront-oai-provider.ts",
		deleteError: "Invalid request provided",
	},
	"AWS::CloudFront::Distribution": {
		source: rejectedUpdates,
		adds:   []addition{{viewerCertificate, `{"CloudFrontDefaultCertificate":true,"SslSupportMethod":"vip"}`, nil}},
		rejections: []rejection{{
			hasValue(viewerCertificate+"/CloudFrontDefaultCertificate", "true").and(hasAll(viewerCertificate + "/SslSupportMethod")),
			"SslSupportMethod can be specified only with IamCertificateId or AcmCertificateArn",
		}},
	},
	"AWS::Config::ConfigRule": {
		source:     rejectedUpdates,
		rejections: []rejection{{hasMatch("InputParameters/*", isNumber), "Blank spaces are not acceptable for input parameter"}},
	},
	"AWS::Connect::User": {source: updateMeasurements, adds: []addition{{"VoiceEnhancementConfigs", `[{"Channel":"VOICE"}]`, nil}}},
	"AWS::DataSync::Task": {
		source:     updateMeasurements,
		adds:       []addition{{"Name", `""`, nil}, {"Schedule", `{}`, nil}},
		rejections: []rejection{{hasValue("Schedule", `{}`), "schedule.scheduleExpression must not be null"}},
	},
	"AWS::EC2::Volume": {
		source: rejectedPatches,
		adds:   []addition{{"Iops", `3000`, hasValue("VolumeType", `"gp3"`)}, {"Throughput", `125`, hasValue("VolumeType", `"gp3"`)}},
		rejections: []rejection{
			{hasValue("VolumeType", `"gp2"`).and(hasAll("Iops")), "The parameter iops is not supported for gp2 volumes"},
			{hasValue("VolumeType", `"gp2"`).and(hasAll("Throughput")), "The parameter throughput is not supported for gp2 volumes"},
		},
	},
	"AWS::EKS::Cluster": {
		source: "https://docs.aws.amazon.com/eks/latest/APIReference/API_KubernetesNetworkConfigRequest.html",
		adds: []addition{
			{"KubernetesNetworkConfig/IpFamily", `"ipv4"`, nil},
			{"KubernetesNetworkConfig/ServiceIpv4Cidr", `"172.20.0.0/16"`, hasValue("KubernetesNetworkConfig/IpFamily", `"ipv4"`)},
		},
	},
	"AWS::ElasticLoadBalancingV2::ListenerRule": {
		source:     updateMeasurements,
		derives:    repeatConditionValues,
		rejections: []rejection{{hasMatch("Conditions/*", hasValuesTwice), "a condition can't have both Values and a configuration"}},
	},
	"AWS::Glue::Job": {
		source: rejectedUpdates,
		adds:   []addition{{"AllocatedCapacity", `2`, hasAll("WorkerType")}, {"MaxCapacity", `2`, hasAll("WorkerType")}},
		rejections: []rejection{
			{hasAll("MaxCapacity", "WorkerType"), "Please do not set Max Capacity if using Worker Type and Number of Workers"},
			{hasAll("AllocatedCapacity", "WorkerType"), "AllocatedCapacity and WorkerType exclude each other"},
		},
	},
	"AWS::GuardDuty::Detector": {
		source: updateMeasurements,
		adds: []addition{
			{"DataSources", `{"S3Logs":{"Enable":true}}`, nil},
			{"Features", `[{"Name":"EKS_RUNTIME_MONITORING","Status":"DISABLED"},{"Name":"RUNTIME_MONITORING","Status":"DISABLED"}]`, nil},
		},
		rejections: []rejection{
			{hasAll("DataSources", "Features"), "both data sources and features were provided"},
			{
				hasValue("Features/*/Name", `"EKS_RUNTIME_MONITORING"`).and(hasValue("Features/*/Name", `"RUNTIME_MONITORING"`)),
				"EKS_RUNTIME_MONITORING and RUNTIME_MONITORING cannot be provided in the same request",
			},
		},
	},
	"AWS::ImageBuilder::DistributionConfiguration": {
		source:     rejectedPatches,
		adds:       []addition{{targetAccounts, `[]`, hasAll("Distributions/*/AmiDistributionConfiguration")}},
		rejections: []rejection{{hasValue(targetAccounts, `[]`), "The value supplied for parameter targetAccountIds is not valid"}},
	},
	"AWS::ImageBuilder::InfrastructureConfiguration": {
		source:     updateMeasurements,
		adds:       []addition{{"ResourceTags", `{}`, nil}},
		rejections: []rejection{{hasValue("ResourceTags", `{}`), "resourceTags must have at least 1 item"}},
	},
	"AWS::KinesisVideo::SignalingChannel": {source: rejectedUpdates, adds: []addition{{"Tags", `[]`, nil}}},
	"AWS::KinesisVideo::Stream":           {source: rejectedUpdates, adds: []addition{{"Tags", `[]`, nil}}},
	"AWS::Lambda::EventInvokeConfig": {
		source: rejectedPatches,
		adds:   []addition{{"DestinationConfig/OnFailure", `{}`, nil}, {"DestinationConfig/OnSuccess", `{}`, nil}},
	},
	"AWS::Lambda::EventSourceMapping": {
		source:     rejectedPatches,
		adds:       []addition{{"DestinationConfig/OnFailure", `{}`, hasAll("StartingPosition")}},
		rejections: []rejection{{hasValue("DestinationConfig/OnFailure", `{}`), "The Destination field is required for an OnFailure configuration"}},
	},
	"AWS::OpenSearchService::Domain": {
		source: updateMeasurements,
		adds: []addition{
			{"AdvancedOptions/override_main_response_version", `"false"`, nil},
			{"AIMLOptions", `{"S3VectorsEngine":{"Enabled":false}}`, nil},
		},
		rejections: []rejection{
			{hasValue("AdvancedOptions/override_main_response_version", `"false"`), "Unrecognized advanced option 'override_main_response_version'"},
			{
				hasAll("AIMLOptions/S3VectorsEngine").and(hasMatch("ClusterConfig/InstanceType", isOptimizedInstance).not()),
				"S3 Vectors Engine features are only supported with Opensearch Optimized instance types",
			},
		},
	},
	"AWS::RDS::DBInstance": {
		source: handlerSources + "rds",
		replaces: func(_ *schema.Type, _, after map[string]any) bool {
			// A read never returns this property, so any value in the patched properties counts as a change.
			return getString(after, "DBSnapshotIdentifier") != ""
		},
	},
	"AWS::RDS::DBProxyTargetGroup": {source: handlerSources + "rds/issues/475", readError: noProxyName, deleteError: noProxyName},
	"AWS::SecretsManager::RotationSchedule": {
		source:  "https://github.com/go-to-k/cdkd/blob/2dec40a6/docs/design/6854-d-drift-cc-normalization-rules.md",
		derives: computeRotationDays,
		rejections: []rejection{{
			hasAll("RotationRules/AutomaticallyAfterDays", "RotationRules/ScheduleExpression"),
			"You cannot specify both rotation frequency and schedule expression together.",
		}},
	},
	"AWS::SSM::Document": {
		source: handlerSources + "ssm",
		replaces: func(t *schema.Type, before, after map[string]any) bool {
			return after["UpdateMethod"] != "NewVersion" && len(changedPaths(t.ConditionalCreateOnly, before, after)) > 0
		},
	},
	"AWS::StepFunctions::StateMachineAlias": {
		source:     updateMeasurements,
		derives:    routeToPreferredVersion,
		rejections: []rejection{{hasAll("DeploymentPreference", "RoutingConfiguration"), "DeploymentPreference and RoutingConfiguration exclude each other"}},
	},
	"AWS::VpcLattice::Rule": {
		source:     rejectedPatches,
		adds:       []addition{{"Match/HttpMatch/HeaderMatches", `[]`, nil}},
		rejections: []rejection{{hasValue("Match/HttpMatch/HeaderMatches", `[]`), "match.httpMatch.headerMatches must have at least 1 item"}},
	},
	"AWS::WAFv2::WebACL": {source: rejectedUpdates, adds: []addition{{"Description", `""`, nil}}},
}

// keptIfOmitted lists, by type, the properties whose write-only parts survive an update that lacks them. Its source is resentValues,
// and for RDS the handlers' code.
var keptIfOmitted = map[string][]string{
	"AWS::AmazonMQ::Broker":                           {"Configuration", "EngineVersion", "Users"},
	"AWS::AppFabric::AppAuthorization":                {"Credential"},
	"AWS::BackupGateway::Hypervisor":                  {"Password", "Username"},
	"AWS::Batch::ComputeEnvironment":                  {"ReplaceComputeEnvironment", "UpdatePolicy"},
	"AWS::BedrockAgentCore::ApiKeyCredentialProvider": {"ApiKey"},
	"AWS::BedrockAgentCore::OAuth2CredentialProvider": {"Oauth2ProviderConfigInput"},
	"AWS::CloudFront::KeyValueStore":                  {"ImportSource"},
	"AWS::Connect::User":                              {"Password"},
	"AWS::DataSync::LocationAzureBlob":                {"AzureBlobSasConfiguration"},
	"AWS::DataSync::LocationFSxONTAP":                 {"Protocol"},
	"AWS::DataSync::LocationFSxWindows":               {"Password"},
	"AWS::DataSync::LocationObjectStorage":            {"SecretKey"},
	"AWS::DataSync::LocationSMB":                      {"Password"},
	"AWS::DMS::Endpoint":                              {"Password"},
	"AWS::DocDB::DBCluster":                           {"MasterUserPassword", "RotateMasterUserPassword"},
	"AWS::DocDBElastic::Cluster":                      {"AdminUserPassword"},
	"AWS::EC2::VPNConnection":                         {"VpnTunnelOptionsSpecifications"},
	"AWS::ElastiCache::ReplicationGroup":              {"AuthToken"},
	"AWS::ElastiCache::User":                          {"Passwords"},
	"AWS::ElasticBeanstalk::Environment":              {"OptionSettings"},
	"AWS::FSx::StorageVirtualMachine":                 {"SvmAdminPassword"},
	"AWS::KinesisAnalyticsV2::Application":            {"ApplicationConfiguration", "RunConfiguration"},
	"AWS::Lightsail::Database":                        {"MasterUserPassword", "RotateMasterUserPassword"},
	"AWS::MemoryDB::User":                             {"AuthenticationMode"},
	"AWS::RDS::DBCluster":                             {"MasterUserPassword"},
	"AWS::RDS::DBInstance":                            {"MasterUserPassword", "TdeCredentialPassword"},
	"AWS::Redshift::Cluster":                          {"MasterUserPassword"},
	"AWS::RedshiftServerless::Namespace":              {"AdminUserPassword"},
	"AWS::Route53Resolver::FirewallDomainList":        {"Domains"},
}

// computeRotationDays adds the number of days to a rotation schedule whose expression has the form "rate(30 days)".
func computeRotationDays(model map[string]any) {
	rules, _ := model["RotationRules"].(map[string]any)
	var days int
	if _, err := fmt.Sscanf(getString(rules, "ScheduleExpression"), "rate(%d days)", &days); err == nil {
		rules["AutomaticallyAfterDays"] = json.Number(strconv.Itoa(days))
	}
}

func isNumber(v any) bool {
	_, ok := v.(json.Number)
	return ok
}

func isOptimizedInstance(v any) bool {
	instanceType, _ := v.(string)
	return strings.HasPrefix(instanceType, "o")
}

// repeatConditionValues copies the values of a listener rule's host-header and path-pattern conditions to each condition's legacy Values
// field.
func repeatConditionValues(model map[string]any) {
	for _, condition := range jsonvalue.Objects(model["Conditions"]) {
		for _, path := range []string{"HostHeaderConfig/Values", "PathPatternConfig/Values"} {
			if values, ok := get(condition, path); ok {
				condition["Values"] = values
			}
		}
	}
}

func hasValuesTwice(v any) bool {
	condition, _ := v.(map[string]any)
	return condition["Values"] != nil && (condition["HostHeaderConfig"] != nil || condition["PathPatternConfig"] != nil)
}

func routeToPreferredVersion(model map[string]any) {
	if version, ok := get(model, "DeploymentPreference/StateMachineVersionArn"); ok {
		model["RoutingConfiguration"] = []any{map[string]any{"StateMachineVersionArn": version, "Weight": json.Number("100")}}
	}
}
