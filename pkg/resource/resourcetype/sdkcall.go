package resourcetype

import (
	"encoding/json"
	"slices"
	"strings"
)

// The CDK's AwsCustomResource has the properties Create, Update and Delete. Each is a JSON object in a string, and describes the API call
// that the handler makes for that request.

// callsSDK reports whether a resource is an AwsCustomResource, which may have any type. The entry of an imported resource may lack its
// properties.
func callsSDK(typeName string, properties map[string]any) bool {
	return (typeName == customPrefix+"AWS" && properties["ServiceToken"] != nil) || (IsCustom(typeName) && properties["InstallLatestAwsSdk"] != nil)
}

// configuringCalls are the API calls that are known to send no request to the app, in the form that nameOfCall returns. Cognito has two
// names, one in each version of the SDK for JavaScript.
var configuringCalls = []string{
	"cloudfront createinvalidation", "cognitoidentityprovider updateuserpoolclient", "cognitoidentityserviceprovider updateuserpoolclient",
	"ssm deleteparameter", "ssm putparameter",
}

// OnlyConfigures reports whether the handler of a custom resource is known to do nothing but configure AWS when it gets a request of the
// given type: "Create", "Update" or "Delete". It is false for a call that is not a string, such as one that is not known yet.
func OnlyConfigures(typeName, requestType string, properties map[string]any) bool {
	if !callsSDK(typeName, properties) {
		return Of(typeName).ConfiguresOnly
	}
	call, _ := properties[requestType].(string)
	return properties[requestType] == nil || slices.Contains(configuringCalls, nameOfCall(call))
}

// MayWriteParameters reports whether a resource has one of the CDK's handlers that may write SSM parameters.
func MayWriteParameters(typeName string, properties map[string]any) bool {
	return Of(typeName).WritesParameters || callsSDK(typeName, properties)
}

// nameOfCall returns the service and the action of a call in lower case, or "" if they can't be read. What follows them need not be JSON.
// The handler accepts SSM, ssm and @aws-sdk/client-ssm, and putParameter, PutParameter and PutParameterCommand.
func nameOfCall(call string) string {
	fields := json.NewDecoder(strings.NewReader(call))
	if start, err := fields.Token(); err != nil || start != json.Delim('{') {
		return ""
	}
	var service, action string
	for service == "" || action == "" {
		key, err := fields.Token()
		var value any
		if err != nil || fields.Decode(&value) != nil {
			return ""
		}
		switch text, _ := value.(string); key {
		case "service":
			service = strings.TrimPrefix(strings.ToLower(text), "@aws-sdk/client-")
		case "action":
			action = strings.ToLower(text)
		}
	}
	return strings.ReplaceAll(service, "-", "") + " " + strings.TrimSuffix(action, "command")
}

// ReadsAcrossRegions reports whether a type is that through which a stack reads the values of the CDK's crossRegionReferences.
func ReadsAcrossRegions(typeName string) bool { return typeName == "Custom::CrossRegionExportReader" }
