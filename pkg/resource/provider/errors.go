package provider

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Kind classifies a provider failure. The engine bases its decisions only on the kind, never on the message text.
type Kind string

// These are the values of Kind. An error that fits no other kind is KindFailed, and is not retried.
const (
	KindFailed        Kind = "Failed"
	KindNotFound      Kind = "NotFound"
	KindAlreadyExists Kind = "AlreadyExists"
	KindThrottled     Kind = "Throttled"
	// KindUnavailable means an HTTP 5xx status, a network error or an internal failure of the resource type's handler. A retry may succeed.
	KindUnavailable  Kind = "Unavailable"
	KindAccessDenied Kind = "AccessDenied"
	// KindImmutable means that the update would change a create-only property.
	KindImmutable Kind = "Immutable"
	// KindDependencyViolation means that another resource still uses this one.
	KindDependencyViolation Kind = "DependencyViolation"
	// KindConflict means that another operation is in progress on the resource.
	KindConflict Kind = "Conflict"
	// KindInvalid means that the request is invalid.
	KindInvalid Kind = "Invalid"
	// KindUnsupported means that the provider does not support this operation for this resource type.
	KindUnsupported Kind = "Unsupported"
	// KindTimeout means that the resource did not stabilize in time.
	KindTimeout Kind = "Timeout"
	// KindTokenConflict means that the idempotency token was already used for a different request.
	KindTokenConflict Kind = "TokenConflict"
	// KindPropagation means that AWS can't use an IAM role, a policy or a key that the call needs. Either it is new and has not propagated
	// yet, or it is misconfigured.
	KindPropagation Kind = "Propagation"
	// KindProtected means that deletion protection is enabled on the resource.
	KindProtected Kind = "Protected"
	// KindRecentlyDeleted means that the name belonged to a resource that was just deleted, and can't be reused yet.
	KindRecentlyDeleted Kind = "RecentlyDeleted"
)

// Error describes a failed create, update, delete or read of a resource. Message may contain secrets, so the caller redacts it before the
// text leaves the process.
type Error struct {
	Kind Kind
	// Code is the AWS service's own error code, such as "ThrottlingException".
	Code      string
	Message   string
	RequestID string
	// Call names the API call that has failed, such as "Lambda CreateFunction". It is empty if that is not known.
	Call string
	// PhysicalID identifies the resource that the failed step left behind, if any.
	PhysicalID string
	// RetryAfter is the retry delay that the service suggested, or zero if it suggested none.
	RetryAfter time.Duration
	// Undecided is true if the response was lost, or if the service was too busy to accept the request. The step must then be retried with
	// the same idempotency token, because with a new token it could take effect twice. Undecided is false if the service has recorded a
	// failure for that token.
	Undecided bool
	// NoEffect is true if it is known that no attempt of the operation has changed anything. The next attempt then starts afresh, and a
	// rollback has nothing to revert. False means that the operation may have had an effect.
	NoEffect bool
	// DeniedInLog is true if the handler of a custom resource has failed, and the log of that invocation shows an access denial.
	DeniedInLog bool
	// Unfinished is set if an update has failed after its last write, or while it was spreading a version. The resource then has the new
	// properties, but is not stable. It is also set if a create ends on an error that says nothing about its resource, such as a failed poll.
	// The engine then keeps that resource.
	Unfinished *Unfinished
	// Outstanding says what a create that ends with Unfinished still had to do. It may be nil.
	Outstanding *Outstanding
	Err         error
	// Advised has the commands that Message advises.
	Advised diag.Advised
}

// AdvisedCommands implements diag.Advisor.
func (e *Error) AdvisedCommands() diag.Advised { return e.Advised }

// Error implements error: "code: message".
func (e *Error) Error() string {
	msg := e.Message
	if msg == "" && e.Err != nil {
		msg = e.Err.Error()
	}
	code := cmp.Or(e.Code, string(e.Kind))
	return fmt.Sprintf("%s: %s", code, msg)
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// KindOf returns the kind of the first *Error in err's chain, KindFailed for any other error and "" for nil.
func KindOf(err error) Kind {
	if err == nil {
		return ""
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Kind
	}
	return KindFailed
}

// IsNotFound reports whether the resource does not exist.
func IsNotFound(err error) bool { return KindOf(err) == KindNotFound }

// IsAlreadyExists reports whether the name is taken by another resource.
func IsAlreadyExists(err error) bool { return KindOf(err) == KindAlreadyExists }

// IsThrottled reports whether the service throttled the request.
func IsThrottled(err error) bool { return KindOf(err) == KindThrottled }

// IsUnavailable reports whether the same call may succeed if it is retried.
func IsUnavailable(err error) bool { return KindOf(err) == KindUnavailable }

// IsAccessDenied reports whether the caller lacks a permission.
func IsAccessDenied(err error) bool { return KindOf(err) == KindAccessDenied }

// IsUnsupported reports whether err means that the provider does not support the operation for the resource type.
func IsUnsupported(err error) bool { return KindOf(err) == KindUnsupported }

// IsUndecided reports whether the outcome of the failed call is unknown, so that it must be retried with the same idempotency token. See
// Error.Undecided.
func IsUndecided(err error) bool {
	var e *Error
	return errors.As(err, &e) && e.Undecided
}

// Retryable reports whether a later attempt may succeed without anybody changing anything. For KindPropagation, a retry helps only if
// the role, policy or key is new.
func Retryable(err error) bool { return RetryableKind(KindOf(err)) }

// RetryableKind reports whether an error of the given kind may go away on a retry. Use it instead of Retryable if only the error's Kind was
// stored.
func RetryableKind(k Kind) bool {
	switch k {
	case KindThrottled, KindUnavailable, KindConflict, KindPropagation, KindRecentlyDeleted:
		return true
	}
	return false
}
