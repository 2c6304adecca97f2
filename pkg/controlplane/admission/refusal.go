package admission

import (
	"cmp"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// These checks enforce AWS's rules for the names of stacks
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/APIReference/API_CreateStack.html), accounts and regions. The names become parts of
// S3 keys.
var (
	accountID  = lazy.Regexp(`^[0-9]{12}$`)
	regionName = lazy.Regexp(`^[a-z]{2,8}(-[a-z]+)+-[0-9]{1,2}$`)
)

// whyInvalid returns the reason why a stack's name, account or region is invalid, or "".
func whyInvalid(s addrs.StackRef) string {
	switch {
	case !state.ValidStackName(s.Name):
		return "that is not a valid stack name"
	case !accountID().MatchString(s.Account):
		return "its account is not a valid account ID"
	case !regionName().MatchString(s.Region):
		return "its region is not a valid region"
	}
	return ""
}

func rejection(code, summary, detail string, next ...any) diag.Diagnostics {
	d := diag.Diagnostic{Severity: diag.Error, Code: code, Summary: summary, Detail: detail}.WithNext(next...)
	d.Next = cmp.Or(d.Next, "Run the command again, with the release of Slipway that the control plane has.")
	return diag.Diagnostics{d}
}

// asRejection converts an error that is the uploader's fault, such as an invalid zip file, into diagnostics for the user. It returns other
// errors, such as an S3 failure, unchanged.
func asRejection(err error) error {
	var no *upload.Refusal
	var diags diag.Diagnostics
	switch {
	case errors.As(err, &diags):
		return diags
	case errors.As(err, &no):
		return rejection("invalid_submission", "the upload is refused", no.Detail(), "Create the archive again from a cdk.out that the app has synthesized.")
	case errors.Is(err, upload.ErrNoUpload):
		return rejection("submission_expired", "the upload is gone", err.Error(), "Upload it again: uploads are kept for a limited time.")
	}
	return err
}

// clip keeps text from an upload short enough for a message.
func clip(s string) string { return texts.Clip(state.Printable(s), 200) }
