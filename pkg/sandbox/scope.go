package sandbox

import "strings"

// Caller is the account and region of a request. They come from the request's access key and credential scope.
type Caller struct {
	Account string
	Region  string
}

// DefaultAccount is the account of a caller whose access key ID is not an account ID.
const DefaultAccount = "123456789012"

// GlobalRegion is the pseudo-region in which the resources of global services are stored.
const GlobalRegion = "global"

// isGlobal reports whether a type belongs to a service without regions: its resources are seen from every region.
func isGlobal(typeName string) bool {
	switch service(typeName) {
	case "IAM", "Route53", "CloudFront", "Organizations", "GlobalAccelerator", "NetworkManager", "Budgets", "CE",
		"Shield", "BillingConductor", "Billing", "BCMDataExports", "CUR", "Invoicing":
		return true
	}
	return false
}

// scopeOf returns the region under which the sandbox stores a resource of the given resource type. That is the caller's region, or
// GlobalRegion for a global service such as IAM.
func (c Caller) scopeOf(typeName string) string {
	if isGlobal(typeName) {
		return GlobalRegion
	}
	return c.Region
}

// service is the middle word of a type name: "SQS" of "AWS::SQS::Queue".
func service(typeName string) string {
	parts := strings.Split(typeName, "::")
	if len(parts) < 2 {
		return ""
	}
	return parts[1]
}

// word is the last word of a type name: "Queue" of "AWS::SQS::Queue".
func word(typeName string) string {
	return typeName[strings.LastIndex(typeName, ":")+1:]
}
