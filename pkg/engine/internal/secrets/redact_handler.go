package secrets

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// A handler may have stored a secret of an earlier request, and may quote it when it fails. A custom resource can't be read, so its
// message can only be redacted if each of those secrets is sealed, or if the request has it again.

// withheldFromHandler replaces the message of a handler that can't be redacted.
func withheldFromHandler() diag.Text {
	return diag.Say("the handler's message is withheld, because it may quote a secret that this run does not have; ",
		diag.Slipway("diagnose"), " shows the handler's log")
}

// frameworkLog matches the line with which the CDK's Provider framework names the log group of the user's handler.
var frameworkLog = lazy.Regexp(`(?m)^Logs: /aws/lambda/[\w-]+`)

// handlerFailure returns the error of a custom resource's update or delete, without a message that may quote an unknown secret.
func (m redactingProvider) handlerFailure(ctx context.Context, req provider.Request, failure *provider.Error) *provider.Error {
	if failure == nil || !provider.FromHandler(failure) || m.before.stored == nil || m.before.allSentAgain(ctx, req.Properties) {
		return failure
	}

	quiet := *failure
	quiet.DeniedInLog = quiet.DeniedInLog || provider.MayPass(failure) // The retry of a denial depends on the message.
	message := diag.Join("\n", withheldFromHandler(), diag.Say(frameworkLog().FindString(failure.Message)))
	quiet.Message = message.Plain
	quiet.Advised = message.Advised
	return &quiet
}

// changeProgress applies handlerFailure to the errors that the progress of an update or a delete quotes.
func (m redactingProvider) changeProgress(ctx context.Context, req provider.Request, p provider.Progress) provider.Progress {
	if cause := p.SkippedFor; cause != nil {
		p.Skipped = strings.Replace(p.Skipped, cause.Error(), m.handlerFailure(ctx, req, cause).Error(), 1)
		p.SkippedFor = nil
	}
	p.Retrying = m.handlerFailure(ctx, req, p.Retrying)
	return p
}

// allSentAgain reports whether a request is known to have each unsealed secret that its handler has received. sent is in clear text. A delete
// gets only placeholders for them, and a rollback may follow an update that has replaced a secret.
func (e earlier) allSentAgain(ctx context.Context, sent map[string]any) bool {
	operation := e.refs.input.Operation
	isForwardUpdate := operation.Action == plan.ActionUpdate && !operation.Role().Undo
	if e.masked && (!isForwardUpdate || len(e.replaced) > 0 || jsonvalue.Contains(sent, secret.Mask)) {
		return false
	}

	plain := sentAsPlain(e.refs.before)
	var paths []jsonvalue.Path
	eachReference(e.stored, func(at jsonvalue.Path, text string) {
		if !plain[text] {
			paths = append(paths, slices.Clone(at))
		}
	})
	return !slices.ContainsFunc(paths, func(at jsonvalue.Path) bool {
		if operation.Action != plan.ActionUpdate {
			return true
		}
		value, _ := jsonvalue.At(sent, at)
		verdict, _ := e.refs.compareWithSent(ctx, at, value) // After an error, the verdict is notComparable.
		return verdict != sameAsSent
	})
}
