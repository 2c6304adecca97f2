// Package macro uses CloudFormation to run the macros of a template. It creates a change set for a temporary stack, reads the processed
// template, and deletes the stack. The change set is never executed. Without an AWS endpoint, Refuse returns errors that say what to do
// instead. AWS::LanguageExtensions is not handled here; intrinsic.Expand evaluates it.
//
// An expansion consists of short steps, so that no process has to live as long as the macros run. Every step is idempotent and can run
// in any process, because the temporary stack's name derives from a Handle that the caller stores before the first request. The caller
// also decides when to delete the stack.
package macro

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// CloudFormation is the part of the CloudFormation API that this package uses. The requests are made under the role that deploys the
// stack. The aws-sdk-go-v2 client implements this interface, and retries throttled requests itself.
type CloudFormation interface {
	CreateChangeSet(context.Context, *cloudformation.CreateChangeSetInput, ...func(*cloudformation.Options)) (*cloudformation.CreateChangeSetOutput, error)
	DescribeChangeSet(context.Context, *cloudformation.DescribeChangeSetInput, ...func(*cloudformation.Options)) (*cloudformation.DescribeChangeSetOutput, error)
	GetTemplate(context.Context, *cloudformation.GetTemplateInput, ...func(*cloudformation.Options)) (*cloudformation.GetTemplateOutput, error)
	DeleteStack(context.Context, *cloudformation.DeleteStackInput, ...func(*cloudformation.Options)) (*cloudformation.DeleteStackOutput, error)
}

var _ CloudFormation = (*cloudformation.Client)(nil)

// Templates provides URLs for templates that are too large to send to CloudFormation inline.
type Templates interface {
	// URL returns a URL that lets anyone read the object for a few minutes.
	URL(ctx context.Context, key string) (string, error)
}

// Refuse returns the errors for a template whose macros can't be run because CloudFormation is not available, as in the sandbox. The
// errors mention each macro once, and include the stack's name and advice.
func Refuse(stack string, uses []template.MacroUse) diag.Diagnostics {
	var ds diag.Diagnostics
	var seen []string
	for _, u := range uses {
		if slices.Contains(seen, u.Name) {
			continue
		}
		seen = append(seen, u.Name)
		name := cmp.Or(u.Name, "that it does not name")
		ds = append(ds, diag.Diagnostic{
			Severity: diag.Error, Code: "macro_unavailable", Stack: stack, Path: u.Path,
			Summary: "the template of stack " + stack + " needs the macro " + name,
			Detail:  "macros are run by AWS CloudFormation, and there is no AWS endpoint here",
			Next:    alternativeAdvice(u.Name),
		})
	}
	return ds
}

// alternativeAdvice returns advice on what to do when a macro can't be run.
func alternativeAdvice(name string) string {
	switch {
	case name == "AWS::Include":
		return "Put the text of the snippet into the template, or deploy to an AWS account."
	case len(name) > len(serverless) && name[:len(serverless)] == serverless:
		return "Translate the template first (the SAM translator writes a plain one), use the CDK's own constructs for functions and APIs, or deploy to an AWS account."
	}
	return fmt.Sprintf("Deploy to an AWS account where the macro is registered, or write out what %s produces.", cmp.Or(name, "it"))
}

const serverless = "AWS::Serverless-"
