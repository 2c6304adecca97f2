package custom

import (
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/provider"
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
