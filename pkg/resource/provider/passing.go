package provider

import (
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// MayPass reports whether an error can be caused by eventual consistency: a role, policy, key, network or secret that the call refers to has
// not propagated yet. Services word such errors in many ways, and the wording changes, so every error counts except the permanent ones that
// this file lists. The caller must check whether anything was written recently.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency
func MayPass(e *Error) bool {
	message := strings.ToLower(e.Message)
	switch {
	case e.Code == "":
		return false // The error did not come from a service.
	case e.Kind == KindPropagation:
		return true
	case e.Kind == KindTimeout && strings.HasPrefix(e.Call, "CloudControl "):
		// Many of Cloud Control's handlers report NotStabilized for any failure after their first call.
	case !slices.Contains(propagationKinds, e.Kind):
		return false
	case e.Code == CodeHandlerFailed:
		// A custom resource's handler has failed. Only an access denial may go away by itself, because the handler's role may not have
		// propagated yet.
		return e.DeniedInLog || containsAny(message, denials)
	case OverQuota(e):
		return false
	case e.Kind == KindAccessDenied && strings.Contains(message, "because no identity-based policy allows"):
		return false // The caller lacks the permission. With another kind, the service quotes the denial of a role that it was given.
	}
	return !slices.Contains(permanentCodes, e.Code) && !containsAny(e.Code, permanentWords) && !containsAny(message, permanentPhrases)
}

// Unrecognized reports whether nothing in a rejection points to eventual consistency, although MayPass can't rule that out. written has
// the names of the resources that the run has written, and that the request refers to.
func Unrecognized(e *Error, written []string) bool {
	if (e.Kind != KindInvalid && e.Kind != KindFailed) || FromHandler(e) || MissesOther(e, "") {
		return false
	}

	isNamed := func(name string) bool { return name != "" && strings.Contains(e.Message, name) }
	return !namesAccess().MatchString(e.Code+" "+e.Message) && !slices.ContainsFunc(written, isNamed)
}

// namesAccess matches an error that names a role, a permission, a key, or a resource that another stack of the deploy may have written.
var namesAccess = lazy.Regexp(`(?i)role|principal|instance ?profile|permission|polic(y|ies)|privilege|authoriz|access\b|accessdenied|denied|forbidden|` +
	`\btrust|\bassum|\biam\b|kms|\bcmk\b|\bkeys?\b|encrypt|decrypt|\barn:aws|\b[a-z]+-[0-9a-f]{17}\b`)

// ownCodes are the codes with which the engine reports a value that it can't resolve.
var ownCodes = []string{"DynamicReference", "AddressUnknown"}

// MissesOther reports whether a service says that it does not find a resource other than ownID, which may be empty. Many services report
// that as an invalid parameter.
func MissesOther(e *Error, ownID string) bool {
	if ownID != "" && strings.Contains(e.Message, ownID) {
		return false
	}

	phrases := []string{"not found", "notfound", "not exist", "n't exist", "not be found", "nosuch", "nonexistent"}
	fromService := !FromHandler(e) && !slices.Contains(ownCodes, e.Code)
	return fromService && (e.Kind == KindNotFound || containsAny(strings.ToLower(e.Code+" "+e.Message), phrases))
}

// Replicated reports whether Lambda has rejected a delete because Lambda@Edge still has replicas of the function. CloudFront deletes the
// replicas within hours after the function's last association is removed.
// https://docs.aws.amazon.com/AmazonCloudFront/latest/DeveloperGuide/lambda-edge-delete-replicas.html
func Replicated(typeName string, e *Error) bool {
	return strings.HasPrefix(typeName, "AWS::Lambda::") && strings.Contains(e.Error(), "because it is a replicated function")
}

// CodeHandlerFailed is the code of a failure that a custom resource's handler reported. The message comes from the handler.
const CodeHandlerFailed = "HandlerFailed"

// CodeHandlerCrashed is the code of a handler's function that has failed without a response.
const CodeHandlerCrashed = "HandlerCrashed"

// FromHandler reports whether an error's message may be the words of a custom resource's handler.
func FromHandler(e *Error) bool { return e.Code == CodeHandlerFailed || e.Code == CodeHandlerCrashed }

func containsAny(text string, parts []string) bool {
	return slices.ContainsFunc(parts, func(p string) bool { return strings.Contains(text, p) })
}

// propagationKinds are the kinds of error that services return for a resource that has not propagated yet.
var propagationKinds = []Kind{KindAccessDenied, KindNotFound, KindInvalid, KindFailed}

// denials are the phrases that identify an access denial in the message of a custom resource's handler.
var denials = []string{"is not authorized to perform", "accessdenied", "access denied", "an error occurred (403)"}

// permanentCodes are the codes of errors that waiting does not fix.
var permanentCodes = []string{
	// Problems with the caller's own credentials.
	"ExpiredToken", "ExpiredTokenException", "InvalidClientTokenId", "UnrecognizedClientException", "IncompleteSignature",
	"SignatureDoesNotMatch", "InvalidSignatureException", "MissingAuthenticationToken", "OptInRequired", "Blocked",
	// Invalid requests.
	"InvalidParams", "InvalidProperties", "InvalidParameterCombination", "MissingParameter", "MissingParameterValue",
	"SerializationException", "MalformedQueryString", "MalformedXML", "MalformedInput", "UnreadableModel",
	"InvalidBucketName", "InvalidTag", "InvalidEventPatternException", "InvalidDefinition", "InvalidVpc.Range", "InvalidSubnet.Range",
	"InvalidServiceToken", "InvalidServiceTimeout", "InvalidAction", "UnknownOperationException",
	// Errors that Slipway itself raises.
	"SameResource", "UnknownHandle", "HandlerNotReady", CodeHandlerCrashed, "InvalidResponse", "FinalSnapshot", "StackFailed", "StackUnfinished",
	"NotDeleted",
	// A store that has content.
	"RepositoryNotEmptyException", "BucketNotEmpty",
}

// permanentWords are substrings of the many error codes for unsupported features.
var permanentWords = []string{"Unsupported", "NotSupported", "NotUpdatable"}

// permanentPhrases are lowercase substrings of the messages of permanent errors.
var permanentPhrases = []string{
	// The caller itself lacks the permission.
	"because no permissions boundary allows", "because no session policy allows",
	"in a service control policy", "because no service control policy allows",
	// A value that is too long, too large, or of the wrong type.
	"failed to satisfy constraint", "must be between", "must be at least", "must be at most", "must be less than", "must be greater than",
	"must be smaller than", "must be a multiple", "must be one of", "must not exceed", "cannot exceed", "can't exceed", "exceeds the maximum",
	"longer than", "too long", "too large", "expected type:", "valid values are", "valid values:", "is not a valid cidr",
	"can only include", "can only contain", "can only have", "must contain only", "must only contain", "invalid characters", "illegal character",
	// Properties that don't go together, are missing, or don't exist.
	"model validation failed", "properties validation failed", "extraneous key", "required key", "missing required", "is required",
	"must be specified", "must specify", "cannot be specified", "can't be specified", "one or more parameter values were invalid",
	// A parameter that the engine of an RDS parameter group does not have, as RDS and as CloudFormation's handlers report it.
	"could not find parameter with name", "unsupported db parameter",
	// Documents that can't be parsed.
	"syntax error", "failed legacy parsing", "prohibited field", "prefaced by a vendor", "must be in arn format", "must be version",
	"could not unzip", "unable to parse", "could not parse", "reserved keys",
	// A name that is taken.
	"already exists", "already in use", "already taken", "already scheduled for deletion",
	// A protection against deletes.
	"deletion protection", "deletionprotection", "termination protection", "disableapitermination",
	// Unsupported features.
	"not support", "no longer supported", "n't support", "unsupported property",
}

// Writes has the times of the latest writes that may not have propagated yet. A time is zero if there was no such write.
type Writes struct {
	// Resource is when any resource was created, changed or deleted.
	Resource time.Time `json:"resource,omitzero"`
	// Access is when a role, a key, an identity policy or a resource policy was.
	Access time.Time `json:"access,omitzero"`
}

// Later returns the later time of each kind.
func (w Writes) Later(other Writes) Writes {
	return Writes{Resource: clock.Later(w.Resource, other.Resource), Access: clock.Later(w.Access, other.Access)}
}
