package resourcetype

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// HandlerRules describes how to adjust Cloud Control requests so that AWS's handlers for a resource type accept them. The sandbox (the
// simulated AWS) keeps a separate table of the requests that AWS's handlers reject. If a rule is removed here, the sandbox rejects the
// request and a test fails.
type HandlerRules struct {
	// Source is the URL of the measurement, code or documentation that shows why the rules are needed.
	Source string
	// NeedsSDK is true if Cloud Control can't delete resources of the type. The SDK provider is then used even with --cloud-control.
	NeedsSDK bool
	// DeletedBySDK is true if the delete handler needs the template or the deletion policy. The SDK provider then makes every delete, even
	// with --cloud-control, and the other operations keep their route. The type must have Facts.SharesID.
	DeletedBySDK bool
	// Irreversible returns the properties that the patch of a rollback leaves alone, given the live properties. CloudFormation tells a
	// handler that it rolls back, and Cloud Control does not. The function may be nil.
	Irreversible func(rollback Edit, live map[string]any) []string
	// NeedsStack is true if only CloudFormation can create the resource as the template says, or delete it. It gets a CloudFormation stack of its own.
	NeedsStack bool
	// Unpatchable lists the properties with which the update handler rejects or misapplies a patch. CloudFormation makes every update of a
	// resource that has one of them. A rejection alone needs no row, because CloudFormation repeats every update that is rejected.
	Unpatchable []string
	// Ignored lists the properties whose patch Cloud Control reports as a success without applying it. CloudFormation makes an update that
	// changes one of them.
	Ignored []string
	// Refused lists the values that the read handler returns and the update handler refuses.
	Refused []RefusedValue
	// Computed is a field that the read handler computes from another one. The update handler rejects the two together, and a change of the
	// computed field is not drift.
	Computed ComputedField
	// Resets maps the path of a property that a patch can't remove to the value that clears it. That value is sent when the property is
	// removed from the template. Any other write-only property keeps its value when it is removed.
	Resets map[string]any
	// KeptIfOmitted has the write-only properties that keep their values if a patch omits them, and that the handler rejects or applies
	// again if it gets them unchanged. Each maps to a space-separated list of the properties that may need it, and is sent along with those.
	KeptIfOmitted map[string]string
	// RefusesKept reports whether the handler rejects the properties of KeptIfOmitted even along with those others. It may be nil.
	RefusesKept func(desired map[string]any) bool
	// ComparesWriteOnly reports whether the update handler would mistake an unchanged value for a change. This can happen with properties that
	// are both write-only and conditionally create-only, because Cloud Control can't read their current values. If the function returns true,
	// unchanged values of these properties are not resent. The function may be nil.
	ComparesWriteOnly func(desired map[string]any) bool
	// TextValues names a free-form JSON property whose numbers and booleans must be sent as strings.
	TextValues string
}

// RefusedValue is a value that a type's read handler returns but its update handler rejects. An update patch replaces it with the
// template's value, or removes it if the template has none.
type RefusedValue struct {
	// Path locates the value among the resource's properties, as property names separated by slashes. It can't point inside a list.
	Path string
	// If is a predicate that reports whether the update handler rejects the live value, given the desired properties of the resource.
	If func(live any, desired map[string]any) bool
}

// ComputedField says that a read computes Field from the field From. Both are fields of the top-level property In.
type ComputedField struct{ In, Field, From string }

// HandlersOf returns the rules for the handlers of a type, or the zero value if they need none.
func HandlersOf(typeName string) HandlerRules { return handlerRules[typeName] }

// Redeclares reports whether every patch replaces the live value of a top-level property with the template's, because the update handler
// refuses the live one. live is nil if it is not known.
func (r HandlerRules) Redeclares(property string, live any, desired map[string]any) bool {
	return slices.ContainsFunc(r.Refused, func(v RefusedValue) bool { return v.Path == property && v.If(live, desired) })
}

// Unpatchable reports whether Cloud Control can't update a resource to the given properties.
func Unpatchable(typeName string, desired map[string]any) bool {
	return slices.ContainsFunc(HandlersOf(typeName).Unpatchable, func(name string) bool { return desired[name] != nil })
}

// IgnoredByCloudControl returns the properties of HandlerRules.Ignored that an edit changes.
func (e Edit) IgnoredByCloudControl() []string {
	return slices.DeleteFunc(slices.Clone(HandlersOf(e.Type).Ignored), func(name string) bool { return !e.changes(name) })
}

func anyValue(any, map[string]any) bool { return true }

// turnedOff reports whether a value that was read from AWS contains only empty values and false. Leaving such a value out of an update
// can't turn off a setting, because nothing in it is turned on.
func turnedOff(live any, _ map[string]any) bool {
	return !jsonvalue.Any(live, func(leaf any) bool { return leaf != nil && leaf != "" && leaf != false && leaf != "false" })
}

// alongWith returns a predicate for RefusedValue.If. Use it for a live value that can't be combined with any of the given properties. The
// predicate is true if the template sets one of them.
func alongWith(properties ...string) func(any, map[string]any) bool {
	return func(_ any, desired map[string]any) bool {
		return slices.ContainsFunc(properties, func(name string) bool { return desired[name] != nil })
	}
}

func defaultCertificate(live any, _ map[string]any) bool {
	isDefault, _ := jsonvalue.Field(live, "CloudFrontDefaultCertificate")
	return isDefault == true
}

func lacksEnhancementMode(live any, _ map[string]any) bool {
	return !slices.ContainsFunc(jsonvalue.Objects(live), func(config map[string]any) bool { return config["VoiceEnhancementMode"] != nil })
}

func volumeTypeIs(types ...any) func(any, map[string]any) bool {
	return func(_ any, desired map[string]any) bool { return slices.Contains(types, desired["VolumeType"]) }
}

func runsOnFargate(desired map[string]any) bool {
	kind, _ := jsonvalue.Field(desired, "ComputeResources", "Type")
	return kind == "FARGATE" || kind == "FARGATE_SPOT"
}

// neverPauses reports whether the template gives an Aurora cluster a minimum capacity above zero. RDS then responds "SecondsUntilAutoPause
// can only be specified when minimum capacity is 0" (https://github.com/anomalyco/sst/pull/5276).
func neverPauses(_ any, desired map[string]any) bool {
	least, err := strconv.ParseFloat(scalarAt(desired, "ServerlessV2ScalingConfiguration.MinCapacity"), 64)
	return err == nil && least > 0
}

// keeping returns the rules of a handler that only needs HandlerRules.KeptIfOmitted, for one property.
func keeping(property, neededBy string) HandlerRules {
	return HandlerRules{Source: resentValues, KeptIfOmitted: map[string]string{property: neededBy}}
}

// keepingMasterPassword is for a database whose handler may set the password again, or rotate it, whenever it gets one of these properties.
var keepingMasterPassword = HandlerRules{
	Source: resentValues, KeptIfOmitted: map[string]string{"MasterUserPassword": "", "RotateMasterUserPassword": ""},
}

const (
	resentValues       = "https://github.com/go-to-k/cdkd/blob/HEAD/src/provisioning/write-only-properties.ts"
	updateMeasurements = "https://github.com/go-to-k/cdkd/blob/e94d57cc/docs/_generated/cc-update-measurements.md"
	rejectedPatchesURL = "https://github.com/go-to-k/cdk-real-drift/blob/c00ed982/src/revert/plan.ts"
	rejectedUpdatesURL = "https://github.com/go-to-k/cdk-real-drift/blob/c00ed982/src/revert/writers.ts"
	cdkdCommit         = "https://github.com/go-to-k/cdkd/commit/"
	handlerSources     = "https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-"
)

// handlerRules holds the rules by resource type. Empty values that the type's schema forbids need no rule, because every update patch
// removes them anyway.
var handlerRules = map[string]HandlerRules{
	// The handler reboots the broker if it gets one of these.
	"AWS::AmazonMQ::Broker": {Source: resentValues, KeptIfOmitted: map[string]string{"Configuration": "", "EngineVersion": "", "Users": ""}},
	// The live model has Name and ProtocolType. The handler rejects them beside an OpenAPI document, and no patch can remove them.
	"AWS::ApiGatewayV2::Api":           {Source: "https://github.com/go-to-k/cdkd/issues/5260", Unpatchable: []string{"Body", "BodyS3Location"}},
	"AWS::AppFabric::AppAuthorization": keeping("Credential", ""),
	"AWS::Athena::WorkGroup": {
		Source: "https://github.com/go-to-k/cdkd/blob/HEAD/src/provisioning/cc-nested-create-only-patch.ts",
		Resets: values{"WorkGroupConfiguration/EngineVersion/SelectedEngineVersion": "AUTO"},
	},
	// A read has a NotificationConfiguration only under the plural name, where it would outlive a patch that changes or removes it.
	"AWS::AutoScaling::AutoScalingGroup": {Source: cdkdCommit + "4aa39d622c", Refused: []RefusedValue{{"NotificationConfigurations", anyValue}}},
	// A read has the time of the next run as StartTime, so a patch would keep that run when the schedule changes.
	"AWS::AutoScaling::ScheduledAction": {Source: cdkdCommit + "d26a2809b8", Unpatchable: []string{"Recurrence"}},
	"AWS::BackupGateway::Hypervisor":    {Source: resentValues, KeptIfOmitted: map[string]string{"Password": "Host Username", "Username": "Host Password"}},
	"AWS::Batch::ComputeEnvironment": {
		Source:        resentValues,
		KeptIfOmitted: map[string]string{"ReplaceComputeEnvironment": "ComputeResources", "UpdatePolicy": "ComputeResources"},
		RefusesKept:   runsOnFargate,
	},
	"AWS::Bedrock::Flow": {
		Source:  updateMeasurements,
		Refused: []RefusedValue{{"Definition", alongWith("DefinitionString", "DefinitionS3Location")}},
	},
	"AWS::BedrockAgentCore::ApiKeyCredentialProvider": keeping("ApiKey", "ApiKeySecretConfig ApiKeySecretSource"),
	"AWS::BedrockAgentCore::OAuth2CredentialProvider": keeping("Oauth2ProviderConfigInput", ""),
	"AWS::CloudFormation::StackSet": {
		Source:  handlerSources + "cloudformation",
		Refused: []RefusedValue{{"TemplateBody", alongWith("TemplateURL")}},
		Ignored: []string{"StackInstancesGroup"}, // The stacks of a removed region or account would stay (cdkd, commit 3881f1d49e).
	},
	"AWS::CloudFront::CloudFrontOriginAccessIdentity": {
		Source:   "https://github.com/go-to-k/cdkd/blob/8ee42359/src/provisioning/providers/cloudfront-oai-provider.ts",
		NeedsSDK: true,
	},
	"AWS::CloudFront::Distribution": {
		Source:  rejectedUpdatesURL,
		Refused: []RefusedValue{{"DistributionConfig/ViewerCertificate", defaultCertificate}},
	},
	"AWS::CloudFront::KeyValueStore": keeping("ImportSource", ""),
	"AWS::Config::ConfigRule":        {Source: rejectedUpdatesURL, TextValues: "InputParameters"},
	"AWS::Connect::User": {
		Source:        updateMeasurements,
		Refused:       []RefusedValue{{"VoiceEnhancementConfigs", lacksEnhancementMode}},
		KeptIfOmitted: map[string]string{"Password": ""}, // The source is resentValues.
		Ignored:       []string{"PhoneConfig"},           // A read has copies of it for each channel (cdkd, commit 87776a8a79).
	},
	"AWS::DataSync::LocationAzureBlob":     keeping("AzureBlobSasConfiguration", "AzureBlobAuthenticationType CmkSecretConfig CustomSecretConfig"),
	"AWS::DataSync::LocationFSxONTAP":      keeping("Protocol", ""),
	"AWS::DataSync::LocationFSxWindows":    keeping("Password", "CmkSecretConfig CustomSecretConfig Domain User"),
	"AWS::DataSync::LocationObjectStorage": keeping("SecretKey", "AccessKey CmkSecretConfig CustomSecretConfig"),
	"AWS::DataSync::LocationSMB":           keeping("Password", "AuthenticationType CmkSecretConfig CustomSecretConfig Domain User"),
	"AWS::DataSync::Task":                  {Source: updateMeasurements, Refused: []RefusedValue{{"Schedule", turnedOff}}},
	"AWS::DMS::Endpoint":                   keeping("Password", ""),
	"AWS::DocDB::DBCluster":                keepingMasterPassword,
	"AWS::DocDBElastic::Cluster":           keeping("AdminUserPassword", ""),
	"AWS::EC2::NetworkInterface":           {Source: "https://github.com/go-to-k/cdkd/issues/7099", Ignored: []string{"PrivateIpAddresses"}},
	"AWS::EC2::TrafficMirrorSession":       {Source: updateMeasurements, Ignored: []string{"NetworkInterfaceId"}},
	// Cloud Control can't create it.
	"AWS::EC2::TransitGatewayMeteringPolicy": {Source: "https://github.com/go-to-k/cdkd/issues/8878", NeedsStack: true},
	"AWS::EC2::Volume": {
		Source: rejectedPatchesURL,
		Refused: []RefusedValue{
			{"Iops", volumeTypeIs("gp2", "sc1", "st1", "standard")},
			{"Throughput", volumeTypeIs("gp2", "io1", "io2", "sc1", "st1", "standard")},
		},
	},
	"AWS::EC2::VPNConnection": keeping("VpnTunnelOptionsSpecifications", ""),
	"AWS::EKS::Addon": {
		Source: "https://docs.aws.amazon.com/eks/latest/APIReference/API_UpdateAddon.html",
		Resets: values{"PodIdentityAssociations": []any{}},
	},
	"AWS::ElastiCache::ReplicationGroup":        keeping("AuthToken", ""),
	"AWS::ElastiCache::User":                    keeping("Passwords", "AuthenticationMode NoPasswordRequired"),
	"AWS::ElasticBeanstalk::Environment":        keeping("OptionSettings", "PlatformArn TemplateName"),
	"AWS::ElasticLoadBalancingV2::ListenerRule": {Source: updateMeasurements, Refused: []RefusedValue{{"Conditions", anyValue}}},
	// Cloud Control can neither update nor delete it.
	"AWS::FraudDetector::Detector":    {Source: "https://github.com/go-to-k/cdkd/issues/9003", NeedsStack: true},
	"AWS::FSx::StorageVirtualMachine": keeping("SvmAdminPassword", ""),
	// Every fleet has a Name. A patch closes the ports that GameLift has opened itself.
	"AWS::GameLift::Fleet": {Source: cdkdCommit + "f76ee06ba4", Unpatchable: []string{"Name"}},
	// Cloud Control can't create it.
	"AWS::GameLift::GameServerGroup": {Source: "https://github.com/go-to-k/cdkd/issues/7549", NeedsStack: true},
	"AWS::Glue::Job": {
		Source: rejectedUpdatesURL,
		Refused: []RefusedValue{
			{"AllocatedCapacity", anyValue}, {"MaxCapacity", anyValue},
			{"NumberOfWorkers", alongWith("AllocatedCapacity", "MaxCapacity")}, {"WorkerType", alongWith("AllocatedCapacity", "MaxCapacity")},
		},
	},
	// Removing these values from an update is safe, because GuardDuty keeps the features that an update leaves out.
	"AWS::GuardDuty::Detector":                       {Source: updateMeasurements, Refused: []RefusedValue{{"DataSources", anyValue}, {"Features", anyValue}}},
	"AWS::ImageBuilder::DistributionConfiguration":   {Source: rejectedPatchesURL, Refused: []RefusedValue{{"Distributions", anyValue}}},
	"AWS::ImageBuilder::InfrastructureConfiguration": {Source: updateMeasurements, Refused: []RefusedValue{{"ResourceTags", turnedOff}}},
	// The handler restarts a running application if it gets these.
	"AWS::KinesisAnalyticsV2::Application": {
		Source: resentValues,
		KeptIfOmitted: map[string]string{
			"ApplicationConfiguration": "RunConfiguration RuntimeEnvironment ServiceExecutionRole",
			"RunConfiguration":         "ApplicationConfiguration RuntimeEnvironment ServiceExecutionRole",
		},
	},
	// Cloud Control creates the settings only in the mode REPLACE, which drops the administrators that other stacks have added.
	"AWS::LakeFormation::DataLakeSettings": {Source: cdkdCommit + "f76ee06ba4", NeedsStack: true},
	"AWS::Lambda::EventSourceMapping":      {Source: rejectedPatchesURL, Refused: []RefusedValue{{"DestinationConfig/OnFailure", turnedOff}}},
	"AWS::Lightsail::Database":             keepingMasterPassword,
	// A delivery to a log group is read with empty settings of S3, which only a delivery to a bucket accepts.
	"AWS::Logs::Delivery": {
		Source:  "https://github.com/go-to-k/cdkd/tree/1421f4ea/tests/integration/cc-to-sdk-reroute-common-types-12",
		Refused: []RefusedValue{{"S3EnableHiveCompatiblePath", turnedOff}, {"S3SuffixPath", turnedOff}},
	},
	"AWS::MemoryDB::User": keeping("AuthenticationMode", "AccessString"),
	"AWS::OpenSearchService::Domain": {
		Source:  updateMeasurements,
		Refused: []RefusedValue{{"AdvancedOptions/override_main_response_version", turnedOff}, {"AIMLOptions", turnedOff}},
	},
	// A read lacks these lists, so the handler does not see that an item is removed.
	"AWS::PaymentCryptography::Key": {Source: cdkdCommit + "3881f1d49e", Ignored: []string{"ReplicationRegions"}},
	"AWS::RAM::ResourceShare":       {Source: cdkdCommit + "3881f1d49e", Ignored: []string{"Principals", "ResourceArns", "Sources"}},
	// Given only the identifier, the delete handlers of databases take a final snapshot, and leave a cluster in its global cluster. The
	// update handlers send every password that the read lacks to RDS.
	"AWS::RDS::DBCluster": {
		Source:        handlerSources + "rds",
		DeletedBySDK:  true,
		Irreversible:  irreversibleInDatabase,
		KeptIfOmitted: map[string]string{"MasterUserPassword": ""},
		Refused:       []RefusedValue{{"ServerlessV2ScalingConfiguration/SecondsUntilAutoPause", neverPauses}},
	},
	"AWS::RDS::DBInstance": {
		Source:        handlerSources + "rds",
		DeletedBySDK:  true,
		Irreversible:  irreversibleInDatabase,
		KeptIfOmitted: map[string]string{"MasterUserPassword": "", "TdeCredentialPassword": ""},
		// The handler's ImmutabilityHelper mistakes the unchanged source of a restored database or read replica for a new source.
		ComparesWriteOnly: func(map[string]any) bool { return true },
	},
	"AWS::RDS::DBProxyTargetGroup": {Source: handlerSources + "rds/issues/475", NeedsSDK: true},
	"AWS::RDS::GlobalCluster":      {Source: handlerSources + "rds", Irreversible: irreversibleInDatabase},
	// Every cluster has a ClusterType. A read has the bucket of audit logging that has ended, and a patch with it resumes the logging.
	"AWS::Redshift::Cluster": {
		Source:        cdkdCommit + "f205bcadd7",
		Unpatchable:   []string{"ClusterType"},
		KeptIfOmitted: map[string]string{"MasterUserPassword": "ManageMasterPassword"}, // The source is resentValues.
	},
	"AWS::RedshiftServerless::Namespace":       keeping("AdminUserPassword", "AdminUsername ManageAdminPassword"),
	"AWS::Route53Resolver::FirewallDomainList": keeping("Domains", "DomainFileUrl"),
	"AWS::SecretsManager::RotationSchedule": {
		Source:   "https://github.com/go-to-k/cdkd/blob/2dec40a6/docs/design/6854-d-drift-cc-normalization-rules.md",
		Computed: ComputedField{In: "RotationRules", Field: "AutomaticallyAfterDays", From: "ScheduleExpression"},
	},
	"AWS::ServiceCatalog::CloudFormationProvisionedProduct": {Source: cdkdCommit + "b1bf9611f2", Ignored: []string{"Tags"}},
	"AWS::SSM::Document": {
		Source: handlerSources + "ssm",
		ComparesWriteOnly: func(desired map[string]any) bool {
			method, _ := desired["UpdateMethod"].(string)
			return !strings.EqualFold(method, "NewVersion")
		},
	},
	// A read returns the finished definition. The handler rejects it beside another definition, and finds nothing in it to substitute.
	"AWS::StepFunctions::StateMachine": {
		Source:  handlerSources + "stepfunctions",
		Refused: []RefusedValue{{"DefinitionString", alongWith("Definition", "DefinitionS3Location", "DefinitionSubstitutions")}},
	},
	"AWS::StepFunctions::StateMachineAlias": {
		Source:  updateMeasurements,
		Refused: []RefusedValue{{"RoutingConfiguration", alongWith("DeploymentPreference")}},
	},
	// A read lists a removed target until it has drained, so a patch does not register one that returns meanwhile.
	"AWS::VpcLattice::TargetGroup": {Source: cdkdCommit + "f6a9903df9", Ignored: []string{"Targets"}},
	"AWS::VpcLattice::Rule":        {Source: rejectedPatchesURL, Refused: []RefusedValue{{"Match/HttpMatch/HeaderMatches", turnedOff}}},
}
