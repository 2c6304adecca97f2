package resourcetype

var customTypes = []Facts{
	{Type: "Custom::AWSCDK-EKS-Cluster", ManagesStore: true},
	{
		Type: "Custom::CDKBucketDeployment", EmptiesIf: [2]string{"RetainOnDelete", "false"}, ContentOnly: true, Invalidates: "AWS::CloudFront::Distribution",
		IdempotentHandler: true,
	},
	{Type: "Custom::DeleteExistingRecordSet", FreesName: true},
	{Type: "Custom::DynamoDBReplica", ManagesStore: true},
	{Type: "Custom::ECRAutoDeleteImages", EmptiesIfTagged: "aws-cdk:auto-delete-images", ContentOnly: true},
	{
		Type:              "Custom::LogRetention",
		Sets:              Setter{"LogGroupName", []string{"RetentionInDays"}},
		Safeguards:        []Safeguard{retention("RetentionInDays", Unlimited)},
		EmptiesIf:         [2]string{"RemovalPolicy", "destroy"},
		IdempotentHandler: true,
	},
	{Type: "Custom::S3AutoDeleteObjects", EmptiesIfTagged: "aws-cdk:auto-delete-objects", ContentOnly: true},
	{Type: "Custom::S3BucketNotifications", Sets: Setter{"BucketName", []string{"NotificationConfiguration"}}, IdempotentHandler: true},
}
