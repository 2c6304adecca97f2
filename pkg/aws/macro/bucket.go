package macro

import (
	"context"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/s3client"
)

// urlValidity is how long a template's presigned URL is valid. CloudFormation reads the template when the change set is created.
const urlValidity = 15 * time.Minute

// Bucket provides templates to CloudFormation from the bucket that already stores them. The client must be configured for the bucket's
// region. That region may differ from the stack's region, because CloudFormation accepts a template URL in any region
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/cfn-using-console-create-stack-template.html).
//
// CloudFormation reads a template with the permissions of its caller, which is the stack's role. That role must not have access to this
// bucket, because the bucket holds the state of all stacks. A role in another account has no access anyway. The URL is therefore presigned
// with the client's credentials, and grants access to one object for a few minutes.
type Bucket struct {
	Client *s3.Client
	Name   string
}

var _ Templates = Bucket{}

// URL implements Templates. With a session token, the URL has about 1,500 characters. CloudFormation allows 5,120.
func (b Bucket) URL(ctx context.Context, key string) (string, error) {
	presign := s3client.Presigner(b.Client, urlValidity, func(o *s3.Options) {
		// With the default checksum setting, the presigned URL would require a header that CloudFormation does not send.
		o.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired
	})
	out, err := presign.PresignGetObject(ctx, &s3.GetObjectInput{Bucket: aws.String(b.Name), Key: aws.String(key)})
	if err != nil {
		return "", fmt.Errorf("signing the address of %s: %w", key, err)
	}
	return out.URL, nil
}
