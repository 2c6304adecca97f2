package diagnosis

import (
	"regexp"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// finding explains an error and gives advice. A finding may be chosen by matching the text of the error message. The deploy engine must
// never rely on such a match, but a wrong match is harmless here: the user sees the advice next to the original message.
type finding struct {
	kind, why, advice string
	// advised has the commands that advice quotes.
	advised  diag.Advised
	commands []string
}

var byKind = map[provider.Kind]struct{ kind, why, advice string }{
	provider.KindAlreadyExists:       {"name-taken", "its name is already in use", "Choose another name, or remove the name so that one is generated. To manage the existing resource in this stack, import it."},
	provider.KindRecentlyDeleted:     {"name-not-free", "its name belongs to something that was just deleted", "Wait until the service releases the name, or choose another."},
	provider.KindInvalid:             {"bad-value", "a value is not accepted", "Correct the value that the message names in the construct's properties."},
	provider.KindImmutable:           {"immutable", "a property can't be changed in place", "Revert the change, or give the construct another ID. A new ID creates a new resource, without the data of this one."},
	provider.KindNotFound:            {"missing", "it, or something that it refers to, does not exist", "Check the names and ARNs in its properties, and whether a resource was deleted outside of Slipway."},
	provider.KindDependencyViolation: {"in-use", "it is still in use, or not empty", "Remove the resources that use it, or empty it."},
	provider.KindProtected:           {"protected", "its deletion protection is on", "Turn the protection off first, or retain the resource."},
	provider.KindConflict:            {"busy", "something else is changing it", "Wait until the other change has ended."},
	provider.KindThrottled:           {"throttled", "the service keeps throttling", "Try again when the account is less busy."},
	provider.KindUnavailable:         {"unavailable", "the service fails or can't be reached", "Check https://health.aws.amazon.com/health/status and your network, then try again."},
	provider.KindPropagation:         {"role-unusable", "the service can't use a role, policy or key that it is given", "Check that the role trusts the service and allows what the message names, and that the resource depends on its policy."},
	provider.KindUnsupported:         {"unsupported", "the resource type does not support this here", "Check that the type and this feature exist in the region."},
	provider.KindTimeout:             {"timeout", "it did not stabilize in time", "Check in its service what it is waiting for, such as a health check, a validation record or capacity. --no-rollback keeps the other resources."},
}

var (
	expired  = regexp.MustCompile(`^(ExpiredToken|InvalidClientTokenId|UnrecognizedClient|InvalidCredentials|SignatureDoesNotMatch)`)
	deniedBy = regexp.MustCompile(`service control policy|resource control policy|permissions boundary|session policy|resource-based policy|VPC endpoint policy`)
	// blockedAsPublic matches the setting of S3 Block Public Access that a denial names. S3 does not always name it.
	blockedAsPublic = regexp.MustCompile(`BlockPublic(Policy|Acls)`)
)

func (rd Reader) explain(r *timeline.Run, op *timeline.Op) finding {
	e := op.Error
	region := r.Stack.Region
	if f, ok := assetStorage(op.Code, e); ok && op.Action == plan.ActionPublish {
		return f
	}
	usual, known := byKind[e.Kind]
	f := finding{kind: usual.kind, why: usual.why, advice: usual.advice}
	switch {
	case op.Code == codes.AssetBuildFailed: // The message quotes the output of the build, which may resemble any error of AWS.
		return finding{kind: "failed", why: "its build has failed", advice: "Correct what the error reports, such as a line of the Dockerfile or a builder that is not running."}
	case op.Code == codes.RegistryError:
		return finding{kind: "failed", why: "the registry has responded with an error", advice: "Follow the advice at the end of the error."}
	case awscall.RegionAdvice(e.Code, region) != "":
		return finding{kind: "credentials", why: "the region is not enabled, or the credentials are not valid", advice: awscall.RegionAdvice(e.Code, region)}
	case expired.MatchString(e.Code):
		return finding{kind: "credentials", why: "the credentials have expired or are not valid", advice: "Sign in again.", commands: rd.aws(region, "sts", "get-caller-identity")}
	case op.Code == codes.NestedStackUsesIt:
		return finding{kind: "in-use", why: "a nested stack that was not rolled back may still use it", advice: "Remove the cause in that nested stack first."}
	case e.Code == "BucketNotEmpty", e.Code == "RepositoryNotEmptyException":
		return finding{kind: "in-use", why: "it is not empty", advice: "Save the contents that you need, and empty it."}
	case e.Code == "DynamicReference" && e.Kind == provider.KindInvalid:
		return finding{kind: "missing", why: "a secret or SSM parameter that it refers to can't be resolved",
			advice: "If the secret or parameter does not exist, create it in the stack's account and region. Otherwise correct the reference."}
	case e.Code == "NotInvoked":
		return finding{kind: "plane", why: "Slipway's own function did not run", advice: "Examine the control plane.", commands: []string{rd.slipway("doctor")}}
	case e.Code == awscall.NotConnected:
		return finding{kind: "unavailable", why: "the service's endpoint can't be reached", advice: "Let the network or the proxy allow the host that the error names, " +
			"or add a VPC endpoint for it. Check that the region has the service. If a proxy has its own CA, set AWS_CA_BUNDLE."}
	case e.Code == awscall.NoResponse:
		return finding{kind: "unavailable", why: "the service has not responded, so the request may have had its effect", advice: byKind[provider.KindUnavailable].advice}
	case provider.IsCustom(op.Type) && e.Kind == provider.KindTimeout:
		return finding{kind: "handler-silent", why: "its handler never responded",
			advice: "Read the handler's log. It must send a response on every code path, and in a VPC it needs a route to S3. " +
				"A policy with aws:SourceIp or aws:SourceVpce, or that of an S3 endpoint, can block the response.", commands: rd.handlerLog(r, op)}
	case provider.IsCustom(op.Type) && e.Kind == provider.KindFailed && op.Action == plan.ActionDelete:
		return finding{kind: "handler", why: "its handler has failed", advice: "Read the handler's log.", commands: rd.handlerLog(r, op)}
	case provider.IsCustom(op.Type) && e.Kind == provider.KindFailed:
		return finding{kind: "handler", why: "its handler has failed", advice: "Read the handler's log; --no-rollback keeps a log group that is new.", commands: rd.handlerLog(r, op)}
	case e.Kind == provider.KindAccessDenied, !known && awscall.DeniedAction(e.Message) != "":
		return denial(*e)
	case resourcetype.FixedLimitAdvice(op.Type, e.Message) != "":
		return finding{kind: "quota", why: "a fixed limit is reached", advice: resourcetype.FixedLimitAdvice(op.Type, e.Message)}
	case MemoryAdvice(r.Stack.Name, e.Message) != "":
		return finding{kind: "quota", why: "the account allows a function less memory", advice: MemoryAdvice(r.Stack.Name, e.Message)}
	case provider.OverQuota(&provider.Error{Kind: e.Kind, Code: e.Code, Message: e.Message}):
		return finding{kind: "quota", why: "a quota of the account is used up", advice: "Delete unused resources, or request an increase in Service Quotas.", commands: rd.quotas(region, op.Type)}
	case e.Kind == provider.KindAlreadyExists && (op.Action == plan.ActionReplace || op.Action == plan.ActionUpdate):
		// The stack already has a resource under this logical ID, so it can't import one. The type may require the name.
		f.advice = "Choose another name."
	case e.Kind == provider.KindNotFound && op.Action == plan.ActionUpdate:
		f.commands = []string{rd.onStack("drift", r.Stack)}
	case !known:
		return finding{kind: "failed", why: "the call has failed", advice: "Read the error message. AWS Support can look up the request ID."}
	}
	return f
}

// withWayOut adds the advice that a run has given for a failure which another deploy would repeat.
func withWayOut(f finding, r *timeline.Run, op *timeline.Op) finding {
	for _, d := range r.Diagnostics {
		switch {
		case d.Code == codes.ResourceDeleted && d.LogicalID == op.LogicalID:
			return finding{kind: "missing", why: d.Summary, advice: d.Next, advised: d.Advised}
		case d.Code == codes.DeleteFailed && op.Action == plan.ActionDelete:
			f.advice += " " + d.Next
			f.advised = f.advised.And(d.Advised)
		}
	}
	return f
}

const kindPermission = "permission"

// Denied reports whether an error says that the deploying role lacks a permission. A denial in the message of a custom resource's handler
// does not count, because it concerns the handler's own role. Nor does one by S3 Block Public Access.
func Denied(e runlog.OpError) bool {
	if certain, _ := deniedAsPublic(e); certain {
		return false
	}
	return !expired.MatchString(e.Code) && (e.Kind == provider.KindAccessDenied || e.Source == "" && awscall.DeniedAction(e.Message) != "")
}

// denial explains a denied request. S3 Block Public Access denies a public bucket policy even to an administrator.
func denial(e runlog.OpError) finding {
	const publicAccess = "Grant access only to named principals. If the bucket must be public, relax its blockPublicAccess, and Block Public Access of the account."
	certain, possible := deniedAsPublic(e)
	if certain {
		return finding{kind: kindPermission, why: "S3 Block Public Access forbids public access to the bucket", advice: publicAccess}
	}
	f := permission(e.Message)
	if possible {
		f.advice = "If the policy is public, S3 Block Public Access may have denied it. " + publicAccess + " If it is not public: " + f.advice
	}
	return f
}

// deniedAsPublic reports whether S3's message names Block Public Access, and whether it denies a bucket policy without naming another cause.
func deniedAsPublic(e runlog.OpError) (certain, possible bool) {
	namesPolicy := deniedBy.MatchString(e.Message) || strings.Contains(e.Message, "identity-based policy")
	return blockedAsPublic.MatchString(e.Message), strings.Contains(e.Call+" "+e.Message, "PutBucketPolicy") && !namesPolicy
}

func permission(message string) finding {
	who := "the role that deploys"
	what := "the call"
	f := finding{kind: kindPermission, why: "a permission is missing"}
	if role := awscall.DeniedRole(message); role != "" {
		who = "the role " + role
	}
	if action := awscall.DeniedAction(message); action != "" {
		what = action
		f.why = action + " is not allowed"
	}
	switch by := deniedBy.FindString(message); {
	case by != "":
		f.advice = "A " + by + " blocks the call: change it to allow " + what + " to " + who + "."
	case strings.Contains(message, "explicit deny"):
		f.advice = "Remove the statement that denies " + what + " to " + who + "."
	default:
		f.advice = "Allow " + what + " to " + who + "."
	}
	return f
}

// handlerLog returns the commands that read the log of a custom resource's handler, if the handler's Lambda function can be identified
// from the run.
func (rd Reader) handlerLog(r *timeline.Run, op *timeline.Op) []string {
	var commands []string
	for _, id := range op.After {
		if f := r.Op(id); f != nil && resourcetype.Of(f.Type).IsFunction && f.PhysicalID != "" {
			since := time.UnixMilli(op.Start).UTC().Format(time.RFC3339)
			commands = append(commands, rd.aws(r.Stack.Region, "logs", "tail", "/aws/lambda/"+f.PhysicalID, "--since", since)...)
		}
	}
	return commands
}

func (rd Reader) quotas(region, resourceType string) []string {
	service := resourcetype.QuotaService(resourceType)
	if service == "" {
		return nil
	}
	return rd.aws(region, "service-quotas", "list-service-quotas", "--service-code", service)
}
