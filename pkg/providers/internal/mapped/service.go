// Package mapped implements resource types from declarations. A declaration names the API calls that create, read and delete the resource,
// and the fields that identify it. The package turns it into a sdk.Kind, the form in which Slipway implements a resource type.
//
// It supports AWS services with a JSON protocol, and calls them through pkg/aws/jsonapi without linking their SDK clients. Any special
// behavior of a resource type is a callback in that type's own package.
package mapped

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/aws/s3client"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/apierror"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Aliases of the types in package direct, for this package's Client.
type (
	Doc   = jsonapi.Doc
	Call  = sdk.Call[*Client]
	Kind  = sdk.Kind[*Client]
	Facet = sdk.Facet[*Client]
	Step  = func(context.Context, *Call) error
)

// Refusal is a rule that assigns a provider.Kind, given in the field Is, to some API errors. An error matches the rule if all of these are
// true:
//   - Its error code equals Code.
//   - The name of the API operation starts with Of.
//   - Its message contains Saying, in any letter case.
type Refusal struct {
	Code, Of, Saying string
	Is               provider.Kind
}

// Client calls a service.
type Client struct {
	// Config is used to build clients for any other AWS services that a resource type needs.
	Config     aws.Config
	api        *jsonapi.Client
	errorRules []Refusal
	objects    func() *s3.Client
}

// Service bundles the resource types of one AWS service. name identifies the service's API model. An API error is classified by the first
// of errorRules that matches it.
func Service(name string, errorRules []Refusal, kinds ...Kind) sdk.Set {
	return sdk.Service[*Client]{Name: name, Kinds: kinds, New: func(cfg aws.Config) *Client {
		return &Client{Config: cfg, api: jsonapi.New(cfg, name), errorRules: errorRules, objects: sync.OnceValue(func() *s3.Client { return s3client.New(cfg) })}
	}}
}

func (c *Client) classify(operation string, err error) error {
	var api smithy.APIError
	if !errors.As(err, &api) {
		return err
	}
	for _, r := range c.errorRules {
		if r.Code == api.ErrorCode() && strings.HasPrefix(operation, r.Of) && strings.Contains(strings.ToLower(api.ErrorMessage()), strings.ToLower(r.Saying)) {
			return apierror.Classify(err, map[string]provider.Kind{r.Code: r.Is})
		}
	}
	return err
}

// largestObject is the size limit for an S3 object that Fetch reads. It exceeds the size of any definition file that the services accept.
const largestObject = 16 << 20

// Fetch returns the text of an S3 object. The `at` argument has the object's Bucket and Key, and optionally its Version and ETag.
func Fetch(ctx context.Context, c *Call, at Doc) (string, error) {
	var in s3.GetObjectInput
	if err := sdk.Into(at, &in, sdk.Renames{"Version": "VersionId", "ETag": "IfMatch"}); err != nil {
		return "", err
	}
	out, err := c.Client.objects().GetObject(ctx, &in)
	if err != nil {
		return "", err
	}
	defer out.Body.Close()
	raw, err := io.ReadAll(io.LimitReader(out.Body, largestObject+1))
	if len(raw) > largestObject {
		return "", sdk.Invalid("the object in S3 has more than 16 MiB")
	}
	return string(raw), err
}

// Unless returns nil if err has the given kind, and err otherwise.
func Unless(err error, kind provider.Kind) error { return sdk.Errors{}.Unless(err, kind) }

// Absent returns nil if err is KindNotFound, and err otherwise.
func Absent(err error) error { return Unless(err, provider.KindNotFound) }

// Failed returns the error for a resource that has reached a terminal failure state.
func Failed(state, why string) error {
	return &provider.Error{Kind: provider.KindFailed, Code: state, Message: cmp.Or(why, "the service gives no reason")}
}
