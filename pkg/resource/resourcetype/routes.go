package resourcetype

// LeavesCloudControl reports whether a resource that Cloud Control has created is handed over to the SDK provider (Slipway's own code for
// the type). This is needed for types where Cloud Control can't read, update or delete some resources. It is possible because both use the
// same physical ID.
func LeavesCloudControl(typeName string) bool {
	switch typeName {
	case "AWS::CloudFront::CloudFrontOriginAccessIdentity", "AWS::Glue::Job", "AWS::Lambda::EventInvokeConfig", "AWS::Pipes::Pipe",
		"AWS::RDS::DBProxyTargetGroup":
		return true
	}
	return false
}
