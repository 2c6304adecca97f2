package provider

import (
	"strings"
	"testing"
	"time"
)

func TestErrorsWithoutACodeAreClassifiedByMessage(t *testing.T) {
	for _, c := range []struct {
		kind          Kind
		code, message string
		want          Kind
	}{
		{KindInvalid, "InvalidRequest", `The role defined for the function cannot be assumed by Lambda. (Service: Lambda, Status Code: 400)`, KindPropagation},
		{KindFailed, "GeneralServiceException", `Neither the global service principal states.amazonaws.com, nor the regional one is authorized to assume the provided role.`, KindPropagation},
		{KindAccessDenied, "AccessDenied", `User: arn:aws:iam::1:role/x is not authorized to perform: sts:AssumeRole on resource: arn:aws:iam::1:role/y`, KindPropagation},
		{KindAccessDenied, "AccessDenied", `User: arn:aws:iam::1:role/x is not authorized to perform: sqs:CreateQueue on resource: arn:aws:sqs:eu-west-1:1:y`, KindAccessDenied},
		{KindInvalid, "InvalidRequest", `Invalid principal in policy (Service: S3, Status Code: 400)`, KindPropagation},
		{KindInvalid, "InvalidParameter", `Invalid parameter: Policy Error: PrincipalNotFound`, KindPropagation},
		{KindAlreadyExists, "AlreadyExists", `The role defined for the function cannot be assumed by Lambda`, KindAlreadyExists},
		{KindInvalid, "InvalidRequest", `the name cannot-be-assumed-by is taken`, KindInvalid},
		{KindFailed, "GeneralServiceException", `You must wait 60 seconds after deleting a queue before you can create another with the same name.`, KindRecentlyDeleted},
		{KindConflict, "ResourceConflict", `A conflicting conditional operation is currently in progress against this resource. Please try again.`, KindRecentlyDeleted},
		{KindFailed, "AWS.SimpleQueueService.QueueDeletedRecently", ``, KindRecentlyDeleted},
		{KindInvalid, "InvalidRequest", `State Machine is being deleted: 'arn:aws:states:eu-west-1:1:stateMachine:m' (Service: Sfn, Status Code: 400)`, KindRecentlyDeleted},
		{KindInvalid, "InvalidRequest", `You can't create this secret because a secret with this name is already scheduled for deletion. (Service: SecretsManager, Status Code: 400)`, KindRecentlyDeleted},
		{KindFailed, "GeneralServiceException", `Rate exceeded (Service: CloudWatchLogs, Status Code: 400)`, KindThrottled},
		{KindInvalid, "ValidationException", `Resource cannot be deleted as it is currently protected against deletion. Disable deletion protection first.`, KindProtected},
		{KindInvalid, "InvalidRequest", `Cannot delete protected DB Instance, please disable deletion protection and try again. (Service: Rds, Status Code: 400)`, KindProtected},
		{KindDependencyViolation, "ResourceConflict", `Cannot delete protected Cluster, please disable deletion protection and try again.`, KindProtected},
		{KindAccessDenied, "OperationNotPermitted", `The instance 'i-1' may not be terminated. Modify its 'disableApiTermination' instance attribute and try again.`, KindProtected},
		{KindFailed, "GeneralServiceException", `Load balancer 'arn:x' cannot be deleted because deletion protection is enabled`, KindProtected},
		{KindInvalid, "InvalidRequest", `the name deletion protection is taken`, KindInvalid},
		{KindNotFound, "NotFound", `Rate exceeded (Service: X)`, KindNotFound},
	} {
		if got := Refined(&Error{Kind: c.kind, Code: c.code, Message: c.message}).Kind; got != c.want {
			t.Errorf("%s %q is %s, want %s", c.kind, c.message, got, c.want)
		}
	}
}

// Each case is named after the service that returns the error, and quotes its message.
func TestPropagationErrorsOfRolesPoliciesAndKeys(t *testing.T) {
	for name, c := range map[string]struct {
		kind          Kind
		code, message string
	}{
		"Lambda, an event source":                        {KindInvalid, "InvalidParameterValueException", `The function execution role does not have permissions to call ReceiveMessage on SQS`},
		"Lambda, an event source, through Cloud Control": {KindInvalid, "InvalidRequest", `The provided execution role does not have permissions to call ReceiveMessage on SQS (Service: Lambda, Status Code: 400)`},
		"Lambda, a destination":                          {KindInvalid, "InvalidParameterValueException", `The function execution role does not have permissions to call InvokeFunction on arn:aws:lambda:eu-west-1:111122223333:function:next`},
		"Lambda, a queue as destination":                 {KindInvalid, "InvalidParameterValueException", `The function's execution role does not have permissions to call SendMessage on arn:aws:sqs:eu-west-1:111122223333:dead`},
		"Lambda, the principal of a permission":          {KindInvalid, "InvalidParameterValueException", `The provided principal was invalid. Please check the principal and try again.`},
		"Lambda, a stream of DynamoDB":                   {KindInvalid, "InvalidParameterValueException", `Received Exception while reading from provided stream. The security token included in the request is invalid.`},
		"SQS, the policy of a queue":                     {KindInvalid, "InvalidAttributeValue", `Invalid value for the parameter Policy.`},
		"Secrets Manager, the policy of a secret":        {KindInvalid, "MalformedPolicyDocumentException", `This resource policy contains an unsupported principal.`},
		"Step Functions, a task that waits":              {KindAccessDenied, "AccessDeniedException", `'arn:aws:iam::111122223333:role/machine' is not authorized to create managed-rule.`},
		"Cognito, the role that sends messages":          {KindFailed, "InvalidSmsRoleTrustRelationshipException", `Role does not have a trust relationship allowing Cognito to assume the role`},
		"Cognito, its policy":                            {KindFailed, "InvalidSmsRoleAccessPolicyException", `Role does not have permission to publish with SNS`},
		"CodeDeploy":                                     {KindInvalid, "InvalidRequest", `AWS CodeDeploy does not have the permissions required to assume the role arn:aws:iam::111122223333:role/deploy. (Service: CodeDeploy, Status Code: 400)`},
		"CloudTrail":                                     {KindInvalid, "InvalidRequest", `Access denied. Verify in IAM that the role has adequate trust relationships. (Service: CloudTrail, Status Code: 400)`},
		"RDS":                                            {KindInvalid, "InvalidParameterValue", `IAM role ARN value is invalid or does not include the required permissions for: ENHANCED_MONITORING`},
		"CloudWatch Logs":                                {KindInvalid, "InvalidParameterException", `Could not deliver test message to specified Firehose stream. Check if the given Firehose stream is in ACTIVE state.`},
		"EMR":                                            {KindInvalid, "ValidationException", `Invalid InstanceProfile: arn:aws:iam::111122223333:instance-profile/nodes.`},
		"EMR, the role in the profile":                   {KindAccessDenied, "AccessDeniedException", `Failed to authorize instance profile arn:aws:iam::111122223333:instance-profile/nodes`},
		"ECS":                                            {KindInvalid, "InvalidRequest", `Invalid request provided: CreateCapacityProvider error: Caught ServiceAccessDeniedException for ECSInfrastructureRole[arn:aws:iam::111122223333:role/infra] (Service: Ecs, Status Code: 400)`},
	} {
		if got := Refined(&Error{Kind: c.kind, Code: c.code, Message: c.message}).Kind; got != KindPropagation {
			t.Errorf("%s: %q is %s", name, c.message, got)
		}
	}
}

func TestErrorsThatBlockADelete(t *testing.T) {
	for name, c := range map[string]struct {
		kind          Kind
		code, message string
		want          Kind
	}{
		"a bucket that is not empty, through Cloud Control": {KindFailed, "GeneralServiceException", `The bucket you tried to delete is not empty (Service: S3, Status Code: 409, Request ID: X)`, KindInvalid},
		"an event bus with rules":                           {KindInvalid, "ValidationException", `EventBus can't be deleted since it has rules.`, KindDependencyViolation},
		"a rule with targets":                               {KindInvalid, "ValidationException", `Rule can't be deleted since it has targets.`, KindDependencyViolation},
		"a log group with delete protection":                {KindInvalid, "InvalidParameterException", `LogGroup has delete protection enabled. Disable delete protection before attempting to delete the resource.`, KindProtected},
	} {
		if got := Refined(&Error{Kind: c.kind, Code: c.code, Message: c.message}).Kind; got != c.want {
			t.Errorf("%s: %q is %s, want %s", name, c.message, got, c.want)
		}
	}
}

func TestAQueuesNameIsFreeAfterAMinute(t *testing.T) {
	e := Refined(&Error{Kind: KindFailed, Message: "You must wait 60 seconds after deleting a queue before you can create another with the same name."})
	if e.RetryAfter != time.Minute || KindOf(e) != KindRecentlyDeleted {
		t.Errorf("got %+v, want RecentlyDeleted with a delay of one minute", e)
	}
	if e := Refined(&Error{Kind: KindRecentlyDeleted, RetryAfter: time.Second, Message: "60 seconds"}); e.RetryAfter != time.Second {
		t.Errorf("the service's own hint has become %s", e.RetryAfter)
	}
	if e := Refined(&Error{Kind: KindFailed, Code: "OperationAborted"}); e.RetryAfter != 0 {
		t.Errorf("a hint was made up: %s", e.RetryAfter)
	}
}

func TestABucketThatIsNotEmptyHasOneCodeAndAdviceOnEveryRoute(t *testing.T) {
	e := Refined(Refined(&Error{Kind: KindFailed, Code: "GeneralServiceException", Message: "The bucket you tried to delete is not empty (Service: S3)"}))
	if Retryable(e) || e.Code != "BucketNotEmpty" || strings.Count(e.Message, "empty the bucket") != 1 {
		t.Errorf("got %+v, want a permanent BucketNotEmpty error with one piece of advice", e)
	}
}

func TestADeletionProtectionErrorHasAdvice(t *testing.T) {
	e := Refined(&Error{Kind: KindInvalid, Message: "Resource cannot be deleted as it is currently protected against deletion. Disable deletion protection first."})
	if KindOf(e) != KindProtected || Retryable(e) || !strings.Contains(e.Message, "deletion protection first: turn the protection off in the template") {
		t.Errorf("got %+v, want a permanent Protected error with advice", e)
	}
	said := e.Message
	if again := Refined(e); again.Message != said {
		t.Errorf("it is said twice: %s", e.Message)
	}
}

func TestTemporaryErrorsWithAGeneralCode(t *testing.T) {
	for message, want := range map[string]Kind{
		"Request limit exceeded. (Service: Ec2, Status Code: 503, Request ID: 1)":          KindThrottled,
		"Slow down (Service: Glue, Status Code: 429, Request ID: 1)":                       KindThrottled,
		"Oops (Service: AmazonSQS; Status Code: 500; Error Code: InternalError)":           KindUnavailable,
		"The service cannot be stopped while deployments are active.":                      KindConflict,
		"Not here (Service: Glue, Status Code: 501, Request ID: 1)":                        KindFailed,
		"Bad name (Service: Glue, Status Code: 400, Request ID: 1)":                        KindFailed,
		"The maximum number of VPCs has been reached. (Service: Ec2, Status Code: 503, R)": KindFailed,
	} {
		if got := Refined(&Error{Kind: KindFailed, Code: "GeneralServiceException", Message: message}); got.Kind != want {
			t.Errorf("%q is %s, want %s", message, got.Kind, want)
		}
	}
}
