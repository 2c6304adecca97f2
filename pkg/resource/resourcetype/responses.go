package resourcetype

import (
	"fmt"
	"slices"
)

// This file has what is known of the responses of the CDK's handlers, from their sources in aws-cdk-lib 2.278.

// echoedAttributes lists the attributes that a handler copies from the property of the same name.
var echoedAttributes = map[string][]string{
	"Custom::CDKBucketDeployment": {"DestinationBucketArn", "SourceObjectKeys"},
	"Custom::LogRetention":        {"LogGroupName"},
}

// EchoesProperty reports whether the handler of a custom resource returns one of its properties as the attribute of the same name.
func EchoesProperty(typeName string, properties map[string]any, name string) bool {
	if name == "SourceObjectKeys" && fmt.Sprint(properties["OutputObjectKeys"]) == "false" {
		return false
	}
	return properties[name] != nil && slices.Contains(echoedAttributes[typeName], name)
}

// sameDataOnUpdate lists the handlers whose response follows from their properties, or from a read of the resource that those name.
var sameDataOnUpdate = []string{
	"Custom::AWSCDKCfnJson", "Custom::AWSCDKCfnJsonStringify", "Custom::CDKBucketDeployment", "Custom::CrossRegionExportReader",
	"Custom::CrossRegionStringParameterReader", "Custom::DescribeCognitoUserPoolClient", "Custom::LogRetention",
	"Custom::UserPoolCloudFrontDomainName",
}

// ReturnsSameDataOnUpdate reports whether the handler of a custom resource is known to respond to an Update with unchanged properties as
// it did before.
func ReturnsSameDataOnUpdate(typeName string) bool {
	return slices.Contains(sameDataOnUpdate, typeName)
}
