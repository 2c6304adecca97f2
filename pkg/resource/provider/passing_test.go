package provider

import "testing"

func TestErrorsThatEventualConsistencyCanCause(t *testing.T) {
	for name, e := range map[string]*Error{
		"EC2, a VPC":                        {Kind: KindNotFound, Code: "InvalidVpcID.NotFound", Message: "The vpc ID 'vpc-0a1b2c3d4e5f60718' does not exist"},
		"EC2, a subnet":                     {Kind: KindNotFound, Code: "InvalidSubnetID.NotFound", Message: "The subnet ID 'subnet-0a1b' does not exist"},
		"EC2, a group of another group":     {Kind: KindNotFound, Code: "InvalidGroup.NotFound", Message: "The security group 'sg-0a1b' does not exist"},
		"Lambda, a name with a known word":  {Kind: KindNotFound, Code: "ResourceNotFoundException", Message: "Function not found: ProtectedApi"},
		"IAM, a user":                       {Kind: KindNotFound, Code: "NoSuchEntity", Message: "The user with name deployer cannot be found."},
		"IAM, a permissions boundary":       {Kind: KindNotFound, Code: "NoSuchEntity", Message: "Scope ARN: arn:aws:iam::111122223333:policy/boundary does not exist or is not attachable."},
		"IAM, a principal":                  {Kind: KindInvalid, Code: "MalformedPolicyDocument", Message: `Invalid principal in policy: "AWS":"arn:aws:iam::111122223333:role/new"`},
		"Logs, a key":                       {Kind: KindAccessDenied, Code: "AccessDeniedException", Message: "The specified KMS key does not exist or is not allowed to be used with Arn 'arn:aws:logs:eu-west-1:111122223333:log-group:g'"},
		"KMS, a key's policy":               {Kind: KindAccessDenied, Code: "AccessDeniedException", Message: "User: arn:aws:iam::111122223333:user/me is not authorized to perform: kms:DescribeKey on this resource because the resource does not exist in this Region, no resource-based policies allow access, or a resource-based policy explicitly denies access"},
		"Glue, a role, in words of its own": {Kind: KindInvalid, Code: "InvalidInputException", Message: "Service is unable to use the provided role"},
		"SQS, a dead-letter queue":          {Kind: KindInvalid, Code: "InvalidParameterValue", Message: `Value {"deadLetterTargetArn":"arn:aws:sqs:eu-west-1:1:dead"} for parameter RedrivePolicy is invalid. Reason: Dead letter target does not exist.`},
		"RDS, a secret, by Cloud Control":   {Kind: KindFailed, Code: "GeneralServiceException", Message: "Secrets Manager can't find the specified secret. (Service: Rds, Status Code: 400)"},
		"a role, in known words":            {Kind: KindPropagation, Code: "InvalidParameterValueException", Message: "The role defined for the function cannot be assumed by Lambda."},
		"the handler of a custom resource":  {Kind: KindFailed, Code: CodeHandlerFailed, Message: "User: arn:aws:sts::111122223333:assumed-role/Handler/f is not authorized to perform: s3:PutObject on resource: x because no identity-based policy allows the s3:PutObject action"},
	} {
		if !MayPass(e) {
			t.Errorf("%s: %s is final", name, e)
		}
	}
}

func TestPermanentErrors(t *testing.T) {
	for name, e := range map[string]*Error{
		"Lambda, a number":              {Kind: KindInvalid, Code: "ValidationException", Message: "1 validation error detected: Value '20000' at 'memorySize' failed to satisfy constraint: Member must have value less than or equal to 10240"},
		"Lambda, a value too long":      {Kind: KindInvalid, Code: "InvalidParameterValueException", Message: "1 validation error detected: Value 'x' at 'functionName' failed to satisfy constraint: Member must have length less than or equal to 64"},
		"Lambda, code too large":        {Kind: KindInvalid, Code: "InvalidParameterValueException", Message: "Unzipped size must be smaller than 262144000 bytes"},
		"Lambda, an old runtime":        {Kind: KindInvalid, Code: "InvalidParameterValueException", Message: "The runtime parameter of nodejs12.x is no longer supported for creating or updating AWS Lambda functions."},
		"Lambda, a reserved variable":   {Kind: KindInvalid, Code: "InvalidParameterValueException", Message: "Lambda was unable to configure your environment variables because the environment variables you have provided contains reserved keys that are currently not supported for modification."},
		"SQS, a number":                 {Kind: KindInvalid, Code: "InvalidAttributeValue", Message: "Value 50000 for parameter VisibilityTimeout is invalid. Reason: Must be between 0 and 43200, if provided."},
		"SQS, a name":                   {Kind: KindInvalid, Code: "InvalidParameterValue", Message: "Can only include alphanumeric characters, hyphens, or underscores. 1 to 80 in length"},
		"DynamoDB, a key schema":        {Kind: KindInvalid, Code: "ValidationException", Message: "One or more parameter values were invalid: Some AttributeDefinitions are not used."},
		"IAM, a policy's syntax":        {Kind: KindInvalid, Code: "MalformedPolicyDocument", Message: "Syntax errors in policy."},
		"IAM, a quota":                  {Kind: KindFailed, Code: "LimitExceeded", Message: "Cannot exceed quota for PoliciesPerRole: 10"},
		"EC2, a quota":                  {Kind: KindFailed, Code: "VpcLimitExceeded", Message: "The maximum number of VPCs has been reached."},
		"EC2, a range":                  {Kind: KindInvalid, Code: "InvalidParameterValue", Message: "Value (10.0.0.0/99) for parameter cidrBlock is invalid. This is not a valid CIDR block."},
		"EC2, a type of instance":       {Kind: KindUnsupported, Code: "Unsupported", Message: "Your requested instance type is not supported in your requested Availability Zone."},
		"RDS, a combination":            {Kind: KindInvalid, Code: "InvalidParameterCombination", Message: "Cannot find version 5.6 for mysql"},
		"S3, a name":                    {Kind: KindInvalid, Code: "InvalidBucketName", Message: "The specified bucket is not valid."},
		"Cloud Control, a property":     {Kind: KindInvalid, Code: "InvalidRequest", Message: "Model validation failed (#: extraneous key [Sizes] is not permitted)"},
		"Cloud Control, a kind":         {Kind: KindInvalid, Code: "InvalidRequest", Message: "#/Size: expected type: Integer, found: String"},
		"Cloud Control, a quota":        {Kind: KindFailed, Code: "ServiceLimitExceeded", Message: "You have too many of them"},
		"a name that is taken":          {Kind: KindAlreadyExists, Code: "EntityAlreadyExists", Message: "Role with name r already exists."},
		"a name that is taken, vaguely": {Kind: KindInvalid, Code: "InvalidRequest", Message: "A policy called p already exists. Duplicate names are not allowed."},
		"the caller's own permission":   {Kind: KindAccessDenied, Code: "AccessDenied", Message: "User: arn:aws:sts::111122223333:assumed-role/slipway-execution/run is not authorized to perform: sqs:CreateQueue on resource: q because no identity-based policy allows the sqs:CreateQueue action"},
		"the caller's credentials":      {Kind: KindAccessDenied, Code: "ExpiredToken", Message: "The provided token has expired."},
		"the handler's own reason":      {Kind: KindFailed, Code: CodeHandlerFailed, Message: "the domain is not mine"},
		"a failure of Slipway's own":    {Kind: KindFailed, Message: "the provider gave neither a result nor a handle to poll"},
		"what did not come up in time":  {Kind: KindTimeout, Code: "NotStabilized", Message: "it was not ready"},
		"what is still in use":          {Kind: KindDependencyViolation, Code: "DependencyViolation", Message: "it has a dependent object"},
	} {
		if MayPass(e) {
			t.Errorf("%s: %s is tried again", name, e)
		}
	}
}
