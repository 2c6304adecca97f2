package resourcetype

// LeavesCloudControl reports whether the SDK provider of a type takes over a resource that Cloud Control has created. Cloud Control can't
// read, update or delete some resources of these types, and the SDK provider uses the same physical ID.
func LeavesCloudControl(typeName string) bool {
	switch typeName {
	case "AWS::CloudFront::CloudFrontOriginAccessIdentity", "AWS::Glue::Job", "AWS::Lambda::EventInvokeConfig", "AWS::Pipes::Pipe",
		"AWS::RDS::DBProxyTargetGroup":
		return true
	}
	return false
}
