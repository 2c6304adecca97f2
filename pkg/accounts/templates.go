package accounts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/aws/s3url"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// Templates returns a source that reads the templates of nested stacks from S3, under the role of the context's stack.
func (a *Accounts) Templates() run.TemplateSource { return templates{aws: a} }

type templates struct{ aws *Accounts }

// Template implements run.TemplateSource. Errors never include the URL's query string, which may contain a signature.
func (t templates) Template(ctx context.Context, address string) ([]byte, error) {
	object, ok := s3url.Parse(address)
	if !ok {
		return nil, unreadable("it is not the https URL of an object in S3", "Use a URL such as https://BUCKET.s3.REGION.amazonaws.com/KEY.")
	}
	u := object.URL
	bucket := object.Bucket
	key := object.Key
	acting := acting.Of(ctx)
	cfg := t.aws.Config(acting.Stack.Account, acting.Stack.Region)
	var body io.ReadCloser
	var err error
	switch query := u.Query(); {
	case bucket == "" || key == "":
		return nil, unreadable("it names no bucket or no key", "Correct the URL.")
	// The URL is presigned. The Serverless Application Repository uses such URLs.
	case query.Has("X-Amz-Signature") || query.Has("Signature"):
		body, err = getPresigned(ctx, cfg, u)
	case acting.Role.ARN == "" && !t.aws.Direct:
		// The stack has no role, so the control plane would have to read the template with its own Lambda role. Refuse that, because the
		// Lambda role can read the state of every stack.
		return nil, unreadable("the stack has no execution role, and a control plane does not read objects for callers with its own",
			"Name an execution role for the stack in the admission policy, and allow it s3:GetObject on the template.")
	default:
		body, err = getObject(ctx, cfg, object.Region, &sdk.GetObjectInput{Bucket: &bucket, Key: &key, VersionId: optional(query.Get("versionId"))})
	}
	if response, ok := errors.AsType[interface {
		error
		HTTPStatusCode() int
	}](err); ok && isPermanent(response.HTTPStatusCode()) {
		return nil, unreadable(fmt.Sprintf("S3 returned %s for s3://%s/%s", cmp.Or(awscall.Code(err), http.StatusText(response.HTTPStatusCode())), bucket, key),
			"Check the URL, and allow s3:GetObject on the object for the role that deploys the stack.")
	}
	if err != nil {
		return nil, fmt.Errorf("reading s3://%s/%s: %w", bucket, key, err)
	}
	defer body.Close()
	text, err := io.ReadAll(io.LimitReader(body, limits.Template+1))
	if len(text) > limits.Template {
		return nil, unreadable(fmt.Sprintf("the template has more than %d MiB", limits.Template>>20), "Split it.")
	}
	return text, err
}

func optional(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

func isPermanent(status int) bool {
	return status >= http.StatusMultipleChoices && status < http.StatusInternalServerError && status != http.StatusTooManyRequests
}

// getObject reads an object. If S3 reports that the bucket is in another region, it retries there, because a URL need not name the
// region.
func getObject(ctx context.Context, cfg aws.Config, region string, in *sdk.GetObjectInput) (io.ReadCloser, error) {
	out, err := s3store.NewClient(cfg, region).GetObject(ctx, in)
	if moved, ok := errors.AsType[*awshttp.ResponseError](err); ok && moved.Response != nil {
		if actual := moved.Response.Header.Get("X-Amz-Bucket-Region"); actual != "" && actual != cmp.Or(region, cfg.Region) {
			out, err = s3store.NewClient(cfg, actual).GetObject(ctx, in)
		}
	}
	if err != nil {
		return nil, err
	}
	return out.Body, nil
}

// statusError is an HTTP status other than 200.
type statusError int

func (s statusError) Error() string       { return http.StatusText(int(s)) }
func (s statusError) HTTPStatusCode() int { return int(s) }

// getPresigned reads a URL that carries its own signature. It sends no credentials.
func getPresigned(ctx context.Context, cfg aws.Config, u *url.URL) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), http.NoBody)
	if err != nil {
		return nil, statusError(http.StatusBadRequest)
	}
	response, err := connections.Transport(cfg).RoundTrip(req)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err
	}
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, errors.Join(statusError(response.StatusCode), response.Body.Close())
	}
	return response.Body, nil
}

func unreadable(why, next string) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "template_unreadable", Path: "Properties.TemplateURL",
		Summary: "the TemplateURL of the nested stack can't be read", Detail: why, Next: next,
	}}
}
