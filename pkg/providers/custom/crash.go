package custom

import (
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// CloudFormation invokes a handler asynchronously, so Lambda runs it twice more if it fails, after one minute and after two more
// (https://docs.aws.amazon.com/lambda/latest/dg/invocation-async-error-handling.html). The provider invokes it synchronously, and so has to
// do that itself. Its pauses are shorter, so that a bug in a handler fails the deploy soon. After a denial, they give a new policy two
// minutes to propagate.
var (
	pausesAfterCrash  = [...]time.Duration{2 * time.Second, 8 * time.Second}
	pausesAfterDenial = [...]time.Duration{15 * time.Second, 105 * time.Second}
)

// afterCrash returns the progress that invokes the function again with the same request, or else the crash as the operation's error.
func (p *Provider) afterCrash(req provider.Request, at handle, crash *provider.Error) (provider.Progress, error) {
	pauses := pausesAfterCrash
	if provider.MayPass(&provider.Error{Kind: crash.Kind, Code: provider.CodeHandlerFailed, Message: crash.Message, DeniedInLog: crash.DeniedInLog}) {
		pauses = pausesAfterDenial
	}
	limit, err := timeoutOf(properties(req, at.Request))
	if err != nil {
		return provider.Progress{}, err
	}
	now := p.Clock.Now()
	if at.Crashes >= len(pauses) || now.Add(pauses[at.Crashes]).Sub(at.First) >= limit {
		if at.Crashes > 0 {
			crash.Message += fmt.Sprintf(" (it was invoked %d times)", at.Crashes+1)
		}
		return provider.Progress{}, crash
	}
	pause := pauses[at.Crashes]
	at.Crashes++
	at.Since = now
	progress, err := unfinished(at, pause)
	progress.Retrying = crash
	return progress, err
}

// unattended describes an invocation whose result the provider will never see. Lambda tells nobody if such an invocation crashes.
type unattended struct {
	// Ends is when the function's timeout has certainly passed. It is zero if that is unknown.
	Ends     time.Time `json:"ends,omitzero"`
	LogGroup string    `json:"logGroup,omitempty"`
}

// startAllowance covers the initialization of a function, which its timeout does not include, and the upload of a last response.
// https://docs.aws.amazon.com/lambda/latest/dg/lambda-runtime-environment.html#runtimes-lifecycle-ib
const startAllowance = 15 * time.Second

// unattendedRun describes an invocation of a function that is running now.
func unattendedRun(function *lambda.GetFunctionConfigurationOutput, to arn.ARN, now time.Time) unattended {
	name, _, _ := strings.Cut(strings.TrimPrefix(to.Resource, "function:"), ":")
	run := unattended{LogGroup: "/aws/lambda/" + name}
	if logging := function.LoggingConfig; logging != nil && aws.ToString(logging.LogGroup) != "" {
		run.LogGroup = *logging.LogGroup
	}
	if function.Timeout != nil && function.DurableConfig == nil {
		run.Ends = now.Add(time.Duration(*function.Timeout)*time.Second + startAllowance)
	}
	return run
}

func (u unattended) over(now time.Time) bool { return !u.Ends.IsZero() && !now.Before(u.Ends) }

// runsTwice reports whether a type has one of the CDK's handlers that can get a request again, and that respond before they return. Any
// other function may have started a job that responds later.
func runsTwice(typeName string) bool {
	facts := resourcetype.Of(typeName)
	return facts.IdempotentHandler || facts.EmptiesIfTagged != ""
}

// afterSilence treats a function whose timeout has passed without a response as crashed.
func (p *Provider) afterSilence(req provider.Request, at handle) (provider.Progress, error) {
	crash := &provider.Error{
		Kind: provider.KindFailed, Code: provider.CodeHandlerCrashed,
		Message: "the timeout of the handler's function has passed without a response" + at.likelyCause(req.Region),
	}
	return p.afterCrash(req, handle{Request: at.Request, Phase: phaseReady, Crashes: at.Crashes, First: at.Since}, crash)
}
