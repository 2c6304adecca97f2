package retry

import (
	"time"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// consistencyWindow is how long a write may take to become visible to all services. It usually takes seconds.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency
const consistencyWindow = 2 * time.Minute

// RecentlyWritten reports whether a write may not have been visible everywhere when an attempt began. The start of the attempt counts,
// because a service may take minutes to report what it found missing then. The result depends only on the two times, so an operation that
// is resumed after a crash gets no extra time. A scaled clock shows real time, so there consistencyPolicy runs out of tries first.
func RecentlyWritten(written, began time.Time) bool {
	return !written.IsZero() && began.Sub(written) < consistencyWindow
}

// MayBeTooEarly reports whether eventual consistency may explain the error of an attempt, given the writes that its operation relies on.
//
// The CDK's idempotent handlers hide a denial behind their own words, such as the exit status of a command. After a new policy, any
// failure of theirs counts. Other handlers run the user's actions, so provider.MayPass accepts only a denial from them.
func MayBeTooEarly(e *provider.Error, typeName string, writes provider.Writes, began time.Time) bool {
	byHandler := e.Code == provider.CodeHandlerFailed || e.Code == provider.CodeHandlerCrashed
	if byHandler && resourcetype.Of(typeName).IdempotentHandler && RecentlyWritten(writes.Access, began) {
		return true
	}
	return RecentlyWritten(writes.Resource, began) && provider.MayPass(e)
}
