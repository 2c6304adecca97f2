package retry

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// consistencyWindow is how long a write may take to become visible to all services. It usually takes seconds. An error that is recognized
// as one of propagation gets the longer propagationWindow.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency
const (
	consistencyWindow = 2 * time.Minute
	propagationWindow = 3 * time.Minute
)

// longestRepeated is the longest attempt that is repeated because its resource has not stabilized. A service that lacks a permission
// says so sooner, and an ECS service whose tasks crash can take hours to fail.
const longestRepeated = 15 * time.Minute

// RecentlyWritten reports whether a write may not have been visible everywhere when an attempt began. The start of the attempt counts,
// because a service may take minutes to report what it found missing then. The result depends only on the two times, so an operation that
// is resumed after a crash gets no extra time. A scaled clock shows real time, so there consistencyPolicy reaches its limit first.
func RecentlyWritten(written, began time.Time) bool {
	return !written.IsZero() && began.Sub(written) < consistencyWindow
}

// MayBeTooEarly reports whether one of the given writes may explain the error of an operation's attempt, which has ended now.
//
// The CDK's idempotent handlers hide a denial behind their own words, such as the exit status of a command. After a new policy, any
// failure of theirs counts. Other handlers run the user's actions, so provider.MayPass accepts only a denial from them.
func MayBeTooEarly(e *provider.Error, op runlog.Op, writes provider.Writes, now time.Time) bool {
	byHandler := e.Code == provider.CodeHandlerFailed || e.Code == provider.CodeHandlerCrashed
	switch {
	case e.Kind == provider.KindPropagation:
		return op.StartedAt.Sub(writes.Resource) < propagationWindow
	case e.Kind == provider.KindThrottled, e.Kind == provider.KindTimeout && now.Sub(op.StartedAt) > longestRepeated:
		return false
	case byHandler && resourcetype.Of(op.Type).IdempotentHandler && RecentlyWritten(writes.Access, op.StartedAt):
		return true
	}
	return RecentlyWritten(writes.Resource, op.StartedAt) && provider.MayPass(e)
}

// missesDependency reports whether a service has rejected a create or an update because it does not find a resource that the request
// refers to. An error that names the operation's own resource does not count, because an earlier run has already seen that one.
func missesDependency(op runlog.Op) bool {
	if op.Action == plan.ActionDelete || op.Kind != plan.KindResource || op.Exact.Repeats() {
		return false
	}
	if op.Failures[causeConsistency] > 0 {
		return false // The operation has already waited longer, for a write of this deployment.
	}

	own := cmp.Or(runstore.Resource(op.Before), &state.Resource{})
	e := &provider.Error{Kind: op.Error.Kind, Code: op.Error.Code, Message: op.Error.Message, Call: op.Error.Call}
	return provider.MissesOther(e, own.PhysicalID) && provider.MayPass(e)
}

// DeniesGivenRole reports whether an access denial is about a role that the resource's properties give to the service, and so not about
// the caller. Some services try such a role, and pass its denial on unchanged.
func DeniesGivenRole(e *provider.Error, properties map[string]any) bool {
	denied := awscall.DeniedRole(e.Message)
	if e.Kind != provider.KindAccessDenied || denied == "" {
		return false
	}
	return slices.ContainsFunc(jsonvalue.Texts(properties), func(text string) bool {
		return strings.Contains(text, ":role/") && strings.HasSuffix(text, "/"+denied)
	})
}
