package resourcetype

var customTypes = []Facts{
	{Type: "Custom::CDKBucketDeployment", ContentOnly: true},
	{Type: "Custom::ECRAutoDeleteImages", ContentOnly: true},
	{Type: "Custom::LogRetention", Sets: Setter{"LogGroupName", []string{"RetentionInDays"}}},
	{Type: "Custom::S3AutoDeleteObjects", ContentOnly: true},
	{Type: "Custom::S3BucketNotifications", Sets: Setter{"BucketName", []string{"NotificationConfiguration"}}},
}
