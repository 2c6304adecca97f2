package lastresort

import (
	"errors"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/providers/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// permanent reports whether an error from cfn.Service or cfn.Driver would recur if the step were retried.
func permanent(err error) bool {
	_, ok := errors.AsType[diag.Diagnostics](err)
	return ok
}

func failure(code, format string, args ...any) error {
	message := diag.Sayf(format, args...)
	return &provider.Error{Kind: provider.KindFailed, Code: code, Message: message.Plain, Advised: message.Advised}
}

// classify converts an error from a step of the operation to a provider error.
func (o *operation) classify(err error) error {
	if _, ok := errors.AsType[*provider.Error](err); ok {
		return err
	}
	if !permanent(err) {
		return &provider.Error{Kind: provider.KindUnavailable, Undecided: true, Err: err}
	}
	verb := "UPDATE"
	if o.Deletes {
		verb = "DELETE"
	}
	d := diag.From(err)[0]
	rejected := rejection(verb, d.Summary+": "+d.Detail)
	if strings.HasPrefix(d.Detail, "AccessDenied") {
		rejected.Kind = provider.KindAccessDenied
		rejected.Code = provider.CodeStackDenied
		rejected.Message += ". " + d.Next
		rejected.Advised = d.Advised
	}
	rejected.NoEffect = !o.req.Repeat && (o.Phase == locating || o.Phase == releasing || o.Phase == importing)
	return rejected
}

// leftBehind returns the error of a temporary stack that could not be deleted.
func (o *operation) leftBehind(cause error) error {
	perr, _ := errors.AsType[*provider.Error](cause)
	left := *perr
	if o.stack != nil {
		left.Code = "StackLeft"
	}
	left.Message = "the CloudFormation stack " + o.Stack + " is left: delete it, which keeps the resource (" + cause.Error() + ")"
	return &left
}

// rejection converts the reason that CloudFormation gives for a failed resource to a provider error. If the reason contains
// "HandlerErrorCode: X", as it does for a resource type that has handlers, X becomes the error's code.
func rejection(verb, reason string) *provider.Error {
	code := "CloudFormation"
	if _, rest, ok := strings.Cut(reason, "HandlerErrorCode: "); ok {
		code, _, _ = strings.Cut(rest, ")")
	}
	return provider.Refined(&provider.Error{Kind: cloudcontrol.HandlerKind(verb, code), Code: code, Message: reason})
}
