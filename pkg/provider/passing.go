package provider

import (
	"slices"
	"strings"
)

// MayPass reports whether a refusal can come from something that the call refers to having been written a moment ago: a role,
// policy or key that is not in effect everywhere yet, a network or a secret that is not known everywhere. Services say that in
// many and changing words, so that every refusal counts but those that no other moment changes, which are listed here. Whether
// there is something new at all is for the caller to know.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency
func MayPass(e *Error) bool {
	message := strings.ToLower(e.Message)
	switch {
	case e.Code == "":
		return false // no service has said it
	case e.Kind == KindPropagation:
		return true
	case !slices.Contains(young, e.Kind):
		return false
	case e.Code == CodeHandlerFailed:
		// What a handler does is its own, but it does it under a role.
		return containsAny(message, denials)
	}
	return !slices.Contains(lastingCodes, e.Code) && !containsAny(e.Code, lastingWords) && !containsAny(message, lastingPhrases)
}

// Replicated reports whether Lambda has rejected a delete because Lambda@Edge still has replicas of the function. CloudFront removes them
// within hours of the last association. https://docs.aws.amazon.com/AmazonCloudFront/latest/DeveloperGuide/lambda-edge-delete-replicas.html
func Replicated(typeName string, e *Error) bool {
	return strings.HasPrefix(typeName, "AWS::Lambda::") && strings.Contains(e.Error(), "because it is a replicated function")
}

// CodeHandlerFailed marks the failure that the handler of a custom resource has answered, in words of its own.
const CodeHandlerFailed = "HandlerFailed"

func containsAny(text string, parts []string) bool {
	return slices.ContainsFunc(parts, func(p string) bool { return strings.Contains(text, p) })
}

// young are the kinds under which services report that they don't know, or don't accept, what is new.
var young = []Kind{KindAccessDenied, KindNotFound, KindInvalid, KindFailed}

// denials are how the handler of a custom resource quotes a service that has denied it something.
var denials = []string{"is not authorized to perform", "accessdenied", "access denied"}

// lastingCodes are the codes of refusals that stay.
var lastingCodes = []string{
	// The caller's own credentials.
	"ExpiredToken", "ExpiredTokenException", "InvalidClientTokenId", "UnrecognizedClientException", "IncompleteSignature",
	"SignatureDoesNotMatch", "OptInRequired", "Blocked",
	// A request that is wrong in itself.
	"InvalidParams", "InvalidProperties", "InvalidParameterCombination", "MissingParameter", "MissingParameterValue",
	"SerializationException", "MalformedQueryString", "MalformedXML", "MalformedInput", "UnreadableModel",
	"InvalidBucketName", "InvalidTag", "InvalidEventPatternException", "InvalidDefinition", "InvalidVpc.Range", "InvalidSubnet.Range",
	"InvalidServiceToken", "InvalidServiceTimeout",
	// What Slipway itself has found.
	"SameResource", "UnknownHandle", "HandlerNotReady", "HandlerCrashed", "InvalidResponse", "FinalSnapshot", "StackFailed", "StackUnfinished",
}

// lastingWords are parts of the many codes that services have for their quotas and for what they don't offer.
var lastingWords = []string{"Exceeded", "TooMany", "Insufficient", "Unsupported", "NotSupported", "NotUpdatable"}

// lastingPhrases are what services say of refusals that stay, in lower case.
var lastingPhrases = []string{
	// The caller itself may not do it.
	"because no identity-based policy allows", "because no permissions boundary allows", "because no session policy allows",
	"in a service control policy", "because no service control policy allows",
	// A value that is too long, too large, or of another kind.
	"failed to satisfy constraint", "must be between", "must be at least", "must be at most", "must be less than", "must be greater than",
	"must be smaller than", "must be a multiple", "must be one of", "must not exceed", "cannot exceed", "can't exceed", "exceeds the maximum",
	"longer than", "too long", "too large", "expected type:", "valid values are", "valid values:", "is not a valid cidr",
	"can only include", "can only contain", "can only have", "must contain only", "must only contain", "invalid characters", "illegal character",
	// Properties that don't go together, are missing, or don't exist.
	"model validation failed", "properties validation failed", "extraneous key", "required key", "missing required", "is required",
	"must be specified", "must specify", "cannot be specified", "can't be specified", "one or more parameter values were invalid",
	// Texts that can't be read.
	"syntax error", "failed legacy parsing", "prohibited field", "prefaced by a vendor", "must be in arn format", "must be version",
	"could not unzip", "unable to parse", "could not parse", "reserved keys",
	// A name that is taken.
	"already exists", "already in use", "already taken", "already scheduled for deletion",
	// Quotas.
	"limit exceeded", "quota", "has been reached", "maximum number of",
	// What the service doesn't offer.
	"not supported", "no longer supported", "does not support", "doesn't support", "unsupported property",
}
