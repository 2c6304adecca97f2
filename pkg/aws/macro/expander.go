package macro

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// These are the limits for running a template's macros
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/cloudformation-limits.html).
const (
	// MaxInline is the maximum size in bytes of a template that is sent as TemplateBody.
	MaxInline = 51_200
	// MaxTemplate is the maximum size in bytes of any CloudFormation template.
	MaxTemplate = 1 << 20
	// Timeout is how long macros may take.
	Timeout = 600 * time.Second
	// earlyRetries is the number of retries after CloudFormation's AWS::EarlyValidation check rejects the temporary change set. That check
	// looks at the real resources that the template names, although the change set is never executed. It can fail temporarily while other
	// deploys create or delete those resources.
	earlyRetries = 3

	stackPrefix   = "cdkd-macro-expand-"
	changeSetName = "expand"
	cleanupTime   = 30 * time.Second
)

// Request is a template to expand.
type Request struct {
	// Stack is the name of the template's stack, for messages.
	Stack string
	Body  []byte
	// Key is the key of the stored object that contains Body. It is passed to Templates.URL.
	Key string
	// Parameters are the supplied values, which macros may read. A placeholder is sent instead of the value of a NoEcho parameter.
	Parameters map[string]string
	// Kept are the parameter values of an earlier deploy. An earlier value is reused if no new value is supplied and the parameter's
	// declaration still allows the earlier value.
	Kept map[string]string
}

// Handle identifies one attempt to run a template's macros, and names the temporary stack that the attempt uses. It can be stored as JSON.
// With it, another process can continue or clean up the attempt, even without knowing which requests were already sent.
type Handle struct {
	Version   int    `json:"version"`
	StackName string `json:"stackName"`
	// Started is when the first attempt began.
	Started time.Time `json:"started"`
	// Attempt counts from 1.
	Attempt int `json:"attempt"`
}

const handleVersion = 1

// NewHandle returns the Handle for one attempt to run a template's macros. The name of the temporary stack is "cdkd-macro-expand-" followed
// by 16 hexadecimal digits, which are derived from id and attempt. Two expansions must therefore never use the same id.
func NewHandle(id string, attempt int, started time.Time) Handle {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d:%s", attempt, id))
	return Handle{Version: handleVersion, StackName: stackPrefix + hex.EncodeToString(sum[:8]), Started: started, Attempt: attempt}
}

// Status says how far CloudFormation has got with running a template's macros.
type Status int

const (
	// Running means that the macros have not finished. The caller should poll again after the delay in Progress.Wait.
	Running Status = iota
	// Absent means that there is no change set. Either Start has not created it yet, or another process has finished the expansion and deleted
	// the change set.
	Absent
	// Refused means that AWS::EarlyValidation rejected the change set. Another attempt may succeed.
	Refused
	// Done means that the macros have finished. Progress.Body then holds the processed template.
	Done
)

// Progress is the result of Start or Poll. It says whether the template's macros have finished.
type Progress struct {
	Status Status
	Body   []byte
	Wait   time.Duration
}

// Expander expands templates. It is safe for concurrent use if its fields are.
//
// An error of type diag.Diagnostics ends the expansion. After any other error, such as a canceled context or a failure to presign a
// URL, the caller may retry the step.
type Expander struct {
	CloudFormation CloudFormation
	// Templates provides the URLs of templates that are too large to send inline (over MaxInline bytes). If it is nil, such a template is
	// an error.
	Templates Templates
	Clock     clock.Clock
	// Denied is the advice to give when access is denied. The default advice is to grant the required IAM actions.
	Denied string
}

// Start creates the temporary change set that makes CloudFormation run a template's macros. It is idempotent, and succeeds if the change
// set already exists.
func (e *Expander) Start(ctx context.Context, req Request, h Handle) (Progress, error) {
	if len(req.Body) > MaxTemplate {
		return Progress{}, problem(req, "the template is too large for its macros",
			fmt.Sprintf("it has %d bytes, and CloudFormation reads %d", len(req.Body), MaxTemplate), "Split the stack, or write out what the macros produce.")
	}
	params, err := placeholders(req)
	if err != nil {
		return Progress{}, diag.From(err).InStack(req.Stack)
	}
	in := &cloudformation.CreateChangeSetInput{
		StackName: aws.String(h.StackName), ChangeSetName: aws.String(changeSetName), ChangeSetType: types.ChangeSetTypeCreate,
		ClientToken:  aws.String(h.StackName),
		Description:  aws.String("Runs the macros of stack " + req.Stack + ". It is never executed."),
		Capabilities: []types.Capability{types.CapabilityCapabilityAutoExpand, types.CapabilityCapabilityIam, types.CapabilityCapabilityNamedIam},
		Parameters:   params,
		// Skip validation, so that the expansion does not fail because the template's resources already exist in the real stack.
		DisableValidation: aws.Bool(true),
	}
	if len(req.Body) <= MaxInline {
		in.TemplateBody = aws.String(string(req.Body))
	} else {
		if e.Templates == nil {
			return Progress{}, problem(req, "the template is too large for its macros",
				fmt.Sprintf("it has %d bytes, more than %d go through a bucket only, and there is none", len(req.Body), MaxInline), "Split the stack, or write out what the macros produce.")
		}
		url, err := e.Templates.URL(ctx, req.Key)
		if err != nil {
			return Progress{}, err
		}
		in.TemplateURL = aws.String(url)
	}
	_, err = e.CloudFormation.CreateChangeSet(ctx, in)
	switch {
	case err == nil, awscall.Code(err) == "AlreadyExistsException":
		return Progress{Wait: pause(0)}, nil
	case ctx.Err() != nil:
		return Progress{}, fmt.Errorf("asking for the macros of stack %s: %w", req.Stack, ctx.Err())
	case transient(err) && e.waited(h) < Timeout:
		// The request may or may not have taken effect. The next poll shows whether the change set was created.
		return Progress{Wait: pause(e.waited(h))}, nil
	}
	// CloudFormation's error may quote the presigned URL. Anybody who sees that URL can read the template until the URL expires.
	detail := printable(err.Error())
	if url := aws.ToString(in.TemplateURL); url != "" {
		detail = strings.ReplaceAll(detail, url, req.Key)
	}
	return Progress{}, e.failed(req, "CloudFormation does not run the macros", detail, err)
}

// Discard deletes the temporary stack that was created to run a template's macros, even if ctx is cancelled. It succeeds if the stack does
// not exist.
func (e *Expander) Discard(ctx context.Context, h Handle) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTime)
	defer cancel()
	if _, err := e.CloudFormation.DeleteStack(ctx, &cloudformation.DeleteStackInput{StackName: aws.String(h.StackName)}); err != nil {
		return fmt.Errorf("deleting the transient stack %s: %w", h.StackName, err)
	}
	return nil
}

// Left returns the warning for a temporary stack that Discard could not delete.
func Left(stack string, h Handle, err error) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: "macro_stack_left", Stack: stack, Summary: "the stack " + h.StackName + " is left over from running macros",
		Detail: printable(err.Error()), Next: "Delete it: it holds no resources.",
	}
}

func (e *Expander) waited(h Handle) time.Duration { return e.Clock.Now().Sub(h.Started) }

// failed returns the error for a request that has failed with err.
func (e *Expander) failed(req Request, summary, detail string, err error) error {
	diags := problem(req, summary, detail, e.nextFor(err))
	if awscall.Denied(err) {
		return denial{diags}
	}
	return diags
}

// denial has the diagnostics of a denied request, and satisfies awscall.Denied. It lacks AWS's own error, which may quote a presigned URL.
type denial struct{ diag.Diagnostics }

func (d denial) Unwrap() []error {
	return []error{d.Diagnostics, &smithy.GenericAPIError{Code: "AccessDenied"}}
}

func problem(req Request, summary, detail, next string) diag.Diagnostics {
	return diag.Diagnostics{{Severity: diag.Error, Code: "macro_failed", Stack: req.Stack, Path: "Transform", Summary: summary, Detail: detail, Next: next}}
}
