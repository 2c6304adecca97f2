package direct

import (
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/ssm/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// keysClient is the SSM client for the parameter that KeysParameter names. It satisfies a policy that demands tags with those of the
// state bucket, because the parameter belongs to that bucket and not to the stack whose deploy happens to create it.
type keysClient struct {
	secret.SSMKeysAPI
	s3            *s3.Client
	bucket, owner string
}

// PutParameter implements secret.SSMKeysAPI. It sends tags only after a denial, because they need permissions that most roles lack.
func (c keysClient) PutParameter(ctx context.Context, in *ssm.PutParameterInput, options ...func(*ssm.Options)) (*ssm.PutParameterOutput, error) {
	out, denied := c.SSMKeysAPI.PutParameter(ctx, in, options...)
	if !awscall.Denied(denied) {
		return out, denied
	}
	tagging, err := c.s3.GetBucketTagging(ctx, &s3.GetBucketTaggingInput{Bucket: &c.bucket, ExpectedBucketOwner: &c.owner})
	tagged := *in
	if err == nil {
		for _, tag := range tagging.TagSet {
			if !strings.HasPrefix(aws.ToString(tag.Key), "aws:") {
				tagged.Tags = append(tagged.Tags, types.Tag{Key: tag.Key, Value: tag.Value})
			}
		}
	}
	if len(tagged.Tags) > 0 {
		if out, denied = c.SSMKeysAPI.PutParameter(ctx, &tagged, options...); !awscall.Denied(denied) {
			return out, denied
		}
	}
	return nil, fmt.Errorf("%w; if a policy demands tags, put them on bucket %s, and allow s3:GetBucketTagging and ssm:AddTagsToResource", denied, c.bucket)
}
