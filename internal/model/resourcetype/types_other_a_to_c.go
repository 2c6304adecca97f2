package resourcetype

var otherTypesAToC = []Facts{
	{
		Type: "AWS::ApplicationAutoScaling::ScalableTarget",
		Removals: []Removal{{Source: unknown, Kept: "SuspendedState " +
			under("SuspendedState", "DynamicScalingInSuspended DynamicScalingOutSuspended ScheduledScalingSuspended")}},
		NotReadBack: []Unverified{{"MaxCapacity MinCapacity", scaled}},
		ComparedWith: []Source{
			recorded("4df2823b", "application-autoscaling/deregister_nonexistent_target_rejected").about(notFoundError),
		},
	},
	{
		Type:  "AWS::ApplicationAutoScaling::ScalingPolicy",
		Slots: []Slot{{On: "ScalingTargetId PolicyName"}, {On: "ResourceId ScalableDimension PolicyName"}},
	},
	{Type: "AWS::APS::ResourcePolicy", Slots: []Slot{{On: "WorkspaceArn"}}},
	{Type: "AWS::ARCZonalShift::ZonalAutoshiftConfiguration", Slots: []Slot{{On: "ResourceIdentifier"}}},
	{Type: "AWS::Athena::WorkGroup", DeletedAfter: []string{"AWS::Athena::NamedQuery"}},
	{
		Type:       "AWS::AutoScaling::AutoScalingGroup",
		Name:       NameRule{Property: "AutoScalingGroupName", MaxLen: 255},
		SharesID:   true,
		Safeguards: []Safeguard{protection("DeletionProtection", "none", "prevent-force-deletion", "prevent-all-deletion")},
		Removals: []Removal{
			{Source: documentedDefault("autoscaling-autoscalinggroup"), Resets: values{
				"Cooldown": 300, "DesiredCapacityType": "units", "HealthCheckGracePeriod": 0, "HealthCheckType": "EC2", "MaxInstanceLifetime": 0,
			}},
			{Source: documentedAsKept("autoscaling-autoscalinggroup"), Kept: "DefaultInstanceWarmup"},
			{Source: removal, Resets: values{
				"InstanceMaintenancePolicy": values{"MinHealthyPercentage": -1, "MaxHealthyPercentage": -1}, "TerminationPolicies": []any{"Default"},
			}},
			{Source: unknown, Kept: "AvailabilityZoneDistribution CapacityRebalance DeletionProtection NewInstancesProtectedFromScaleIn ServiceLinkedRoleARN " +
				"MixedInstancesPolicy.InstancesDistribution " + under("MixedInstancesPolicy.InstancesDistribution",
				"OnDemandAllocationStrategy OnDemandBaseCapacity OnDemandPercentageAboveBaseCapacity SpotAllocationStrategy SpotInstancePools SpotMaxPrice")},
		},
		NotReadBack:    []Unverified{{"DesiredCapacity MaxSize MinSize", scaled}},
		InitiallyUnset: []string{"NotificationConfigurations"},
	},
	{Type: "AWS::AutoScaling::LifecycleHook", Sets: Setter{"AutoScalingGroupName", []string{"LifecycleHookSpecificationList"}}},
	{Type: "AWS::Backup::BackupSelection", RefIsAttribute: true},
	{Type: "AWS::Backup::BackupVault", ARN: ARN{"BackupVaultArn", "backup", "backup-vault:{id}"}},
	{Type: "AWS::Bedrock::KnowledgeBasePolicy", Slots: []Slot{{On: "KnowledgeBaseId"}}},
	{Type: "AWS::Bedrock::ResourcePolicy", Slots: []Slot{{On: "ResourceArn"}}},
	{Type: "AWS::BedrockAgentCore::ResourcePolicy", Slots: []Slot{{On: "ResourceArn"}}},
	{
		Type:             "AWS::CertificateManager::Certificate",
		SharesID:         true,
		IDAttributes:     []string{"CertificateArn"},
		ReplacedOnChange: []string{"ValidationMethod"},
		Removals:         []Removal{{Source: unknown, Kept: "CertificateTransparencyLoggingPreference"}},
		ComparedWith: []Source{
			recorded("4df2823b", "apigateway/delete_stage_with_base_path_mapping_conflict").about("the wait while a deleted domain name still uses it"),
		},
		UnusableEarly: true,
	},
	{Type: "AWS::CloudFormation::TypePolicy", Slots: []Slot{{On: "TypeArn"}}},
	{Type: "AWS::CloudFormation::WaitCondition", Immutable: []string{"Count", "Handle", "Timeout"}},
	{Type: "AWS::CloudTrail::ResourcePolicy", Slots: []Slot{{On: "ResourceArn"}}},
	{Type: "AWS::CloudTrail::Trail", ARN: ARN{"Arn", "cloudtrail", "trail/{id}"}, Quota: 5},
	{
		Type:     "AWS::CloudWatch::Alarm",
		Name:     NameRule{Property: "AlarmName", MaxLen: 255},
		ARN:      ARN{"Arn", "cloudwatch", "alarm:{id}"},
		Removals: []Removal{{Source: schemaDefault, Resets: values{"ActionsEnabled": true}}},
	},
	{Type: "AWS::CloudWatch::CompositeAlarm", ARN: ARN{"Arn", "cloudwatch", "alarm:{id}"}},
	{Type: "AWS::CloudWatch::Dashboard", Name: NameRule{Property: "DashboardName", MaxLen: 255}},
	{Type: "AWS::CloudWatch::ResourceMetricsConfiguration", Slots: []Slot{{On: "ResourceArn"}}},
	{
		Type: "AWS::CodeBuild::Project",
		ARN:  ARN{"Arn", "codebuild", "project/{id}"},
		Removals: []Removal{
			{Source: compared("codebuild", 458), Kept: "AutoRetryLimit Cache ConcurrentBuildLimit Description LogsConfig QueuedTimeoutInMinutes TimeoutInMinutes"},
			{Source: removal, Resets: values{"BadgeEnabled": false, "EncryptionKey": "alias/aws/s3", "Visibility": "PRIVATE"}},
		},
		ComparedWith: []Source{
			recorded("4df2823b", "codebuild/create_project_invalid_role_rejected").about(roleError),
		},
	},
	{Type: "AWS::CodeCommit::Repository", RefIsAttribute: true},
	{Type: "AWS::Config::RemediationConfiguration", Slots: []Slot{{On: "ConfigRuleName"}}},
}
