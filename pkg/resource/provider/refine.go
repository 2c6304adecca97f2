package provider

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Refined gives an error a more precise Kind when the service has no specific error code for the cause. It modifies e in place. For
// example, if a role can't be assumed yet, one Cloud Control handler reports InvalidRequest and another reports GeneralServiceException.
// Refined gives both KindPropagation. It also adds the service's documented retry delay, or advice on what the user must do first. A quota
// gets a kind that is not retried, and a limit on concurrent operations gets KindThrottled.
//
// Causes are recognized by phrases in the error message. A phrase matches only if the error's current Kind is one that services use for
// that cause. Each phrase is taken from a service's own message, and is longer than any resource name that the message may quote.
func Refined(e *Error) *Error {
	if r := refinementOf(e.Kind, e.Code, e.Message); r != nil {
		e.Kind = r.to
		e.Code = cmp.Or(r.code, e.Code)
		if !strings.Contains(e.Message, r.advice) {
			e.Message = strings.TrimRight(e.Message, ". ") + ": " + r.advice
		}
	}
	e.Kind = kindOfLimit(e)
	e.Kind = kindOfStatus(e)
	if e.Kind == KindRecentlyDeleted && e.RetryAfter == 0 && strings.Contains(e.Message, "60 seconds") {
		e.RetryAfter = queueCoolDown
	}
	return e
}

var quotedStatus = lazy.Regexp(`Service: [^()]*Status Code: (\d{3})\b`)

// kindOfStatus classifies the general failure of a Cloud Control handler by the HTTP status that its message quotes from the service.
func kindOfStatus(e *Error) Kind {
	if e.Kind != KindFailed || e.Code != "GeneralServiceException" || OverQuota(e) {
		return e.Kind
	}
	switch status := quotedStatus().FindStringSubmatch(e.Message); {
	case status == nil, status[1] == "501":
	case status[1] == "429":
		return KindThrottled
	case strings.HasPrefix(status[1], "5"):
		return KindUnavailable
	}
	return e.Kind
}

// queueCoolDown is how long the name of a deleted queue stays unavailable.
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_CreateQueue.html#API_CreateQueue_Errors
const queueCoolDown = 60 * time.Second

// refinement is a rule that changes an error's kind to `to`. The rule applies if the current kind is listed in `from` and the error
// matches one of the rule's codes or message phrases.
type refinement struct {
	to      Kind
	from    []Kind
	codes   []string
	phrases []string
	// code, if set, replaces the error's code.
	code string
	// advice is appended to the message. It says what the user has to do if waiting does not help.
	advice string
}

func refinementOf(kind Kind, code, message string) *refinement {
	for i := range refinements {
		if refinements[i].matches(kind, code, message) {
			return &refinements[i]
		}
	}
	return nil
}

func (r refinement) matches(kind Kind, code, message string) bool {
	if !slices.Contains(r.from, kind) {
		return false
	}
	if slices.Contains(r.codes, code) {
		return true
	}
	return slices.ContainsFunc(r.phrases, func(p string) bool { return strings.Contains(message, p) })
}

// unspecificKinds lists the error kinds that Cloud Control's resource handlers report when they have no specific code for the cause.
var unspecificKinds = []Kind{KindFailed, KindInvalid, KindUnavailable, KindTimeout}

var refinements = []refinement{
	// Terraform's AWS provider retries these two (lambda/function.go, secretsmanager/secret.go).
	{to: KindThrottled, from: []Kind{KindInvalid}, phrases: []string{"throttled by EC2"}},
	{to: KindRecentlyDeleted, from: []Kind{KindInvalid}, phrases: []string{"on the secret because it was deleted"}},
	// DynamoDB rejects a change of Contributor Insights while the last one is in progress.
	{to: KindConflict, from: unspecificKinds, phrases: []string{"not in a valid state to update Key Access Insights"}},
	// Terraform's AWS provider also retries this error of ECS's DeleteService (ecs/service.go).
	{to: KindConflict, from: unspecificKinds, phrases: []string{"The service cannot be stopped while deployments are active"}},
	{
		to: KindRecentlyDeleted, from: slices.Concat(unspecificKinds, []Kind{KindAlreadyExists, KindConflict, KindDependencyViolation}),
		codes: []string{
			"QueueDeletedRecently", "AWS.SimpleQueueService.QueueDeletedRecently",
			// https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html
			"OperationAborted",
		},
		phrases: []string{
			"You must wait 60 seconds after deleting a queue",
			"A conflicting conditional operation is currently in progress against this resource",
			"State Machine is being deleted", // Step Functions, through Cloud Control
		},
	},
	{
		// Secrets Manager deletes a secret in the background, and frees the name within minutes. It returns the same error for a secret in its
		// recovery window, whose name stays taken for days. Only the SDK provider can distinguish the two cases.
		// https://docs.aws.amazon.com/secretsmanager/latest/apireference/API_DeleteSecret.html
		to: KindRecentlyDeleted, from: slices.Concat(unspecificKinds, []Kind{KindAlreadyExists, KindConflict}),
		phrases: []string{"a secret with this name is already scheduled for deletion"},
		advice:  "its name is free in a few minutes if it was deleted for good; else restore it, or delete it without recovery, then repeat the command",
	},
	{
		to: KindDependencyViolation, from: unspecificKinds,
		phrases: []string{
			// EventBridge returns this error for a bus with rules, and for a short time after the last rule is deleted.
			"EventBus can't be deleted since it has rules",
			"Rule can't be deleted since it has targets", // The same holds for a rule and its targets.
			// AppConfig returns a BadRequestException for a profile that still has hosted versions (aws/aws-cdk#26804).
			"existing under it",
		},
	},
	{
		// Nothing is emptying the bucket, so a retry can't succeed. Cloud Control reports only the message.
		to: KindInvalid, from: unspecificKinds, code: "BucketNotEmpty",
		codes: []string{"BucketNotEmpty"}, phrases: []string{"The bucket you tried to delete is not empty"},
		advice: "empty the bucket, or deploy it with autoDeleteObjects, then repeat the command",
	},
	{
		to: KindInvalid, from: unspecificKinds, codes: []string{"RepositoryNotEmptyException"},
		advice: "delete its images, or deploy it with emptyOnDelete, then repeat the command",
	},
	{
		to: KindProtected, from: slices.Concat(unspecificKinds, []Kind{KindConflict, KindDependencyViolation, KindAccessDenied}),
		phrases: []string{
			"is currently protected against deletion",                    // DynamoDB
			"Cannot delete protected DB Instance, please disable",        // RDS
			"Cannot delete protected Cluster, please disable",            // RDS, Neptune, DocumentDB
			"may not be terminated. Modify its 'disableApiTermination'",  // EC2
			"cannot be deleted because deletion protection is enabled",   // Elastic Load Balancing
			"cannot be deleted because deletion protection is activated", // Cognito
			"LogGroup has delete protection enabled",                     // CloudWatch Logs
		},
		advice: "turn the protection off in the template and deploy that, or by hand, then repeat the command",
	},
	{
		// Some of Cloud Control's resource handlers report throttling by their service as a general failure.
		to: KindThrottled, from: unspecificKinds,
		phrases: []string{"Rate exceeded (Service:", "Too Many Requests (Service:"},
	},
	{
		// https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency
		to: KindPropagation, from: slices.Concat(unspecificKinds, []Kind{KindAccessDenied, KindNotFound}),
		phrases: []string{
			"is not authorized to perform: sts:AssumeRole",
			"cannot be assumed by", // Lambda and others: "The role defined for the function cannot be assumed by Lambda."
			"is unable to assume",  // Firehose, Glue: "… is unable to assume role"
			"state machine IAM Role is not authorized to access the Log Destination", // Step Functions, when the role can't access the log group yet
			"is authorized to assume the provided role",                              // Step Functions: "Neither the global service principal …, nor the regional one …"
			"you provide must allow AWS EventBridge Scheduler to assume",             // EventBridge Scheduler
			"is not authorized to create managed-rule",                               // Step Functions, for tasks that wait for another service (".sync")
			"execution role does not have permissions",                               // Lambda, for VPC access, event sources and destinations; the message starts with "The provided", "The function" or "The function's"
			"Please ensure the role can perform",                                     // Lambda, for a stream event source
			"Received Exception while reading from provided stream",                  // Lambda, for a DynamoDB stream event source
			"The provided principal was invalid",                                     // Lambda, when a permission is added
			"Invalid principal in policy",                                            // S3, SNS, ECR, DynamoDB
			"Invalid value for the parameter Policy.",                                // SQS
			"Policy contains a statement with one or more invalid principals",        // KMS
			"resource policy contains an unsupported principal",                      // Secrets Manager
			"KMS key is invalid for CreateGrant",                                     // Lambda, for the key that encrypts environment variables
			"Invalid IAM Instance Profile",                                           // EC2, Auto Scaling
			"Invalid InstanceProfile",                                                // EMR
			"Failed to authorize instance profile",                                   // EMR
			"Caught ServiceAccessDeniedException",                                    // ECS
			"does not have a trust relationship allowing",                            // Cognito, for the role that sends messages
			"Role does not have permission to publish with SNS",                      // Cognito, for the role that sends messages
			"permissions required to assume the role",                                // CodeDeploy
			"Verify in IAM that the role has adequate trust relationships",           // CloudTrail
			"required permissions for: ENHANCED_MONITORING",                          // RDS
			"Could not deliver test message to specified",                            // CloudWatch Logs, for a subscription filter's destination
			"Unable to validate the following destination configurations",            // S3, for event notification destinations
			"Policy Error: PrincipalNotFound",                                        // SNS, for a topic policy
			"is not a valid role to allow SNS to write to Cloudwatch Logs",           // SNS, for a topic's delivery status logging role
		},
	},
}
