package resourcetype

var otherTypesSToZ = []Facts{
	{Type: "AWS::S3Express::BucketPolicy", Slots: []Slot{{On: "Bucket"}}},
	{Type: "AWS::S3Express::DirectoryBucket", IDAttributes: []string{"BucketName"}, ARN: ARN{"Arn", "s3express", "bucket/{id}"}},
	{Type: "AWS::S3Files::FileSystemPolicy", Slots: []Slot{{On: "FileSystemId"}}},
	{Type: "AWS::S3ObjectLambda::AccessPointPolicy", Slots: []Slot{{On: "ObjectLambdaAccessPoint"}}},
	{Type: "AWS::S3Outposts::BucketPolicy", Slots: []Slot{{On: "Bucket"}}},
	{Type: "AWS::S3Tables::Table", Ref: s3TableRef},
	{Type: "AWS::S3Tables::TableBucketPolicy", Slots: []Slot{{On: "TableBucketARN"}}},
	{Type: "AWS::S3Tables::TablePolicy", Slots: []Slot{{On: "TableARN"}}},
	{Type: "AWS::S3Vectors::VectorBucketPolicy", Slots: []Slot{{On: "VectorBucketArn"}, {On: "VectorBucketName"}}},
	{Type: "AWS::SageMaker::Domain", UpdatedInPlace: []string{"SubnetIds"}},
	{Type: "AWS::SageMaker::EndpointPolicy", Slots: []Slot{{On: "EndpointArn"}}},
	{
		Type:     "AWS::Scheduler::Schedule",
		UniqueBy: []string{"Name", "GroupName"},
		Unsent:   []string{"Target.EventBridgePutEventsV2Parameters", "Target.EventBridgePutRawEventsParameters"},
		Name:     NameRule{Property: "Name", MaxLen: 64},
		Removals: []Removal{{
			Source: replaces("UpdateSchedule", "scheduler/latest/APIReference"),
			Resets: values{"GroupName": "default", "ScheduleExpressionTimezone": "UTC", "State": "ENABLED"},
		}},
	},
	{Type: "AWS::SecretsManager::ResourcePolicy", Slots: []Slot{{On: "SecretId"}}},
	{Type: "AWS::SecretsManager::RotationSchedule", Slots: []Slot{{On: "SecretId"}}, Network: Network{InvokesAtOnce: true}},
	{
		Type:         "AWS::SecretsManager::Secret",
		GeneratedBy:  "GenerateSecretString",
		UniqueBy:     []string{"Name"},
		Name:         NameRule{Property: "Name", MaxLen: 512},
		IDAttributes: []string{"Id"},
		Safeguards:   []Safeguard{part("ReplicaRegions.*.Region", "replica in")},
		Identity:     Identity{IsRandomARN: true},
		ReadByName:   true,
	},
	{Type: "AWS::SecretsManager::SecretTargetAttachment", Slots: []Slot{{On: "SecretId"}}},
	{Type: "AWS::ServiceCatalog::AcceptedPortfolioShare", HadIDAttribute: true},
	{Type: "AWS::ServiceCatalog::CloudFormationProvisionedProduct", HasOutputs: true},
	{Type: "AWS::ServiceCatalogAppRegistry::ResourceAssociation", StackUse: AssociatesStack},
	{Type: "AWS::ServiceDiscovery::HttpNamespace", IDAttributes: []string{"Id"}, ARN: ARN{"Arn", "servicediscovery", "namespace/{id}"}},
	{
		Type:         "AWS::ServiceDiscovery::PrivateDnsNamespace",
		IDAttributes: []string{"Id"},
		ARN:          ARN{"Arn", "servicediscovery", "namespace/{id}"},
	},
	{
		Type:         "AWS::ServiceDiscovery::PublicDnsNamespace",
		IDAttributes: []string{"Id"},
		ARN:          ARN{"Arn", "servicediscovery", "namespace/{id}"},
	},
	{Type: "AWS::ServiceDiscovery::Service", IDAttributes: []string{"Id"}, ARN: ARN{"Arn", "servicediscovery", "service/{id}"}},
	{Type: "AWS::Signer::ProfilePermission", Access: Access{Grants: "use of a signing profile", Grantee: "Principal"}},
	// https://github.com/aws-cloudformation/cloudformation-coverage-roadmap/issues/1911
	{Type: "AWS::Signer::SigningProfile", HonoredInputs: []string{"ProfileName"}},
	{Type: "AWS::SMSVOICE::ResourcePolicy", Slots: []Slot{{On: "ResourceArn"}}},
	{
		Type: "AWS::SSM::Parameter",
		// The check cfn-ssm-parameter-readonly-arn-ignored-and-ref-getatt-match-ssm of aws/aws-emulator-evaluation-suite records this.
		IgnoredInputs: []string{"Arn"},
		Name: NameRule{
			// https://docs.aws.amazon.com/systems-manager/latest/APIReference/API_PutParameter.html
			Property: "Name", MaxLen: 1011, Reserved: []string{"^aws", "^ssm"},
		},
		Removals: []Removal{
			{Source: handler("ssm", "aws-ssm-parameter"), Kept: "DataType Tier"},
			{Source: removal, Resets: values{"Policies": "[{}]"}},
		},
		Identity:        Identity{IsPath: true},
		Access:          Access{NoPolicies: true},
		ReadByName:      true,
		ValueInTemplate: true,
	},
	{Type: "AWS::SSO::ApplicationAssignment", Access: Access{Grants: "application assignment", Grantee: "PrincipalId"}},
	{Type: "AWS::SSO::Assignment", Access: Access{Grants: "account assignment", Grantee: "PrincipalId"}},
	{
		Type:   "AWS::SSO::InstanceAccessControlAttributeConfiguration",
		Slots:  []Slot{{On: "InstanceArn"}},
		Access: Access{Grants: "attributes for access control"},
	},
	{Type: "AWS::SSO::PermissionSet", Access: Access{Form: PermissionSet}},
	{
		Type:         "AWS::StepFunctions::StateMachine",
		Name:         NameRule{Property: "StateMachineName", MaxLen: 80},
		IDAttributes: []string{"Arn"},
		Removals: []Removal{
			{Source: handler("stepfunctions", "statemachine"), Kept: "LoggingConfiguration TracingConfiguration"},
			{Source: removal, Resets: values{"EncryptionConfiguration": values{"Type": "AWS_OWNED_KEY"}}},
		},
		Attribute:          stateMachineAttribute,
		Console:            ConsolePage{Path: "states/home?region={region}#/statemachines/view/{id}"},
		UpdateSwitchesCode: true,
	},
	{Type: "AWS::Transfer::Server", UpdatedInPlace: []string{"IdentityProviderType"}},
	{Type: "AWS::VpcLattice::AuthPolicy", Slots: []Slot{{On: "ResourceIdentifier"}}},
	{Type: "AWS::VpcLattice::ResourcePolicy", Slots: []Slot{{On: "ResourceArn"}}},
	{Type: "AWS::VpcLattice::ServiceNetworkVpcAssociation", Exclusive: []string{"VpcIdentifier"}},
	{Type: "AWS::WAFv2::LoggingConfiguration", Slots: []Slot{{On: "ResourceArn"}}},
	{
		Type: "AWS::WAFv2::WebACL",
		Removals: []Removal{{
			Source: Source{
				Documentation, "UpdateWebACL keeps an omitted ApplicationConfig", "https://docs.aws.amazon.com/waf/latest/APIReference/API_UpdateWebACL.html", true,
			},
			Kept: "ApplicationConfig",
		}},
		ComparedWith: []Source{
			recorded("4df2823b", "wafv2/webacl_delete_blocked_while_associated_to_resource").about(notFoundError),
		},
		Ref:      webACLRef,
		Identity: Identity{FromRef: webACLID},
	},
	{
		Type: "AWS::WAFv2::WebACLAssociation",
		ComparedWith: []Source{
			recorded("4df2823b", "wafv2/webacl_delete_blocked_while_associated_to_resource").about("the error for an ACL that is not available yet"),
		},
		Slots: []Slot{{On: "ResourceArn"}},
	},
	{Type: "AWS::WellArchitected::AgentProfilePolicy", Slots: []Slot{{On: "ProfileArn"}}},
	{Type: "AWS::WorkspacesInstances::VolumeAssociation", Exclusive: []string{"VolumeId", "WorkspaceInstanceId Device"}},
	{Type: "AWS::XRay::ResourcePolicy", Slots: []Slot{{On: "PolicyName"}}},
}
