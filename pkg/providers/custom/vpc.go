package custom

import (
	"net/url"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
)

// distantRegion returns the region of a presigned response URL if a function in a VPC may be unable to reach it, and otherwise "". A
// gateway endpoint serves only the function's own region. The plan can't always foresee this: the function may be in another stack, and
// only a write shows whether the response bucket of its region can be used.
func distantRegion(function *lambda.GetFunctionConfigurationOutput, region, responseURL string) string {
	parsed, err := url.Parse(responseURL)
	if err != nil || function.VpcConfig == nil || len(function.VpcConfig.SubnetIds) == 0 {
		return ""
	}
	// The form is KEY/DATE/REGION/s3/aws4_request.
	scope := strings.Split(parsed.Query().Get("X-Amz-Credential"), "/")
	if len(scope) != 5 || scope[2] == region {
		return ""
	}
	return scope[2]
}

// likelyCause returns the end of a message about a missing response, or "" if no cause is known.
func (h handle) likelyCause(region string) string {
	switch {
	case h.Distant != "":
		return ". Its function is in a VPC and must reach S3 in " + h.Distant + ", because the response bucket of " + region + " is missing or denies access"
	case h.Unattended.LogGroup != "":
		return ". Its function may have crashed, which the log group " + h.Unattended.LogGroup + " would show"
	}
	return ""
}
