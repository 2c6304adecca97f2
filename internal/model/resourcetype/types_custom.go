package resourcetype

var customTypes = []Facts{
	{Type: "Custom::CDKBucketDeployment", ContentOnly: true},
	{Type: "Custom::ECRAutoDeleteImages", EmptiesIfTagged: "aws-cdk:auto-delete-images", ContentOnly: true},
	{Type: "Custom::LogRetention", Sets: Setter{"LogGroupName", []string{"RetentionInDays"}}},
	{Type: "Custom::S3AutoDeleteObjects", EmptiesIfTagged: "aws-cdk:auto-delete-objects", ContentOnly: true},
	{Type: "Custom::S3BucketNotifications", Sets: Setter{"BucketName", []string{"NotificationConfiguration"}}},
}
