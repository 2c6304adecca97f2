package s3bucket

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// bucketPolicy provisions a bucket's policy. A bucket has only one policy, so the physical ID is the bucket name. As in CloudFormation,
// the create fails if the bucket already has a policy. https://github.com/aws-cloudformation/cloudformation-coverage-roadmap/issues/1068
func bucketPolicy() sdk.Kind[*s3.Client] {
	return sdk.Kind[*s3.Client]{
		Type: "AWS::S3::BucketPolicy", Identity: sdk.ByName, Unmarkable: true,
		CreateOnly: []string{"Bucket"},
		Create: func(ctx context.Context, c *call) (string, error) {
			return c.Text("Bucket"), putPolicy(ctx, c, c.Text("Bucket"))
		},
		Facets: []sdk.Facet[*s3.Client]{{
			Properties: []string{"PolicyDocument"}, Created: true,
			Put: busy(func(ctx context.Context, c *call) error { return putPolicy(ctx, c, c.PhysicalID) }),
		}},
		Find: findPolicy, Read: readPolicy,
		Delete: busy(func(ctx context.Context, c *call) error {
			_, err := c.Client.DeleteBucketPolicy(ctx, &s3.DeleteBucketPolicyInput{Bucket: &c.PhysicalID})
			if awscall.Code(err) == "NoSuchBucketPolicy" {
				return sdk.NotFound("policy on bucket", c.PhysicalID)
			}
			return err
		}),
	}
}

func putPolicy(ctx context.Context, c *call, name string) error {
	document, err := sdk.Document(c.Properties["PolicyDocument"])
	if err != nil {
		return err
	}
	_, err = c.Client.PutBucketPolicy(ctx, &s3.PutBucketPolicyInput{Bucket: &name, Policy: &document})
	return err
}

func readPolicy(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.GetBucketPolicy(ctx, &s3.GetBucketPolicyInput{Bucket: &c.PhysicalID})
	if awscall.Code(err) == "NoSuchBucketPolicy" || err == nil && aws.ToString(out.Policy) == "" {
		return sdk.Live{}, sdk.NotFound("policy on bucket", c.PhysicalID)
	}
	if err != nil {
		return sdk.Live{}, err
	}
	return sdk.Live{Properties: map[string]any{"Bucket": c.PhysicalID, "PolicyDocument": sdk.ParseDocument(out.Policy)}}, nil
}

// findPolicy checks whether the bucket already has a policy. An existing policy is an error, unless an earlier attempt of this create may
// have set it. If the policy is equivalent to the template's, it is returned as the template writes it.
func findPolicy(ctx context.Context, c *call) (sdk.Found, error) {
	found, err := sdk.LikeAt(ctx, c, c.Text("Bucket"), readPolicy)
	switch {
	case err != nil:
		return found, err
	case !c.Doubt:
		message := diag.Say("the bucket already has a policy: import it with ", diag.Slipway("import"), ", or delete it")
		return sdk.Found{}, &provider.Error{Kind: provider.KindAlreadyExists, Code: "AlreadyExists", Message: message.Plain, Advised: message.Advised}
	case sdk.Text(stored(found.Properties["PolicyDocument"])) == sdk.Text(stored(sdk.Parsed(c.Properties["PolicyDocument"]))):
		found.Properties["PolicyDocument"] = c.Properties["PolicyDocument"]
	}
	return found, nil
}

// stored normalizes a policy's statements so that S3's rewrites don't affect a comparison. S3 reorders lists, unwraps single-item lists,
// and expands an account ID to the ARN of its root user.
func stored(v any) any {
	switch v := v.(type) {
	case map[string]any:
		var fields []string
		for name, field := range v {
			if name != "Version" && field != "" {
				fields = append(fields, name+"="+sdk.Text(stored(field)))
			}
		}
		slices.Sort(fields)
		return "{" + strings.Join(fields, ",") + "}"
	case []any:
		items := make([]string, len(v))
		for i, item := range v {
			items[i] = sdk.Text(stored(item))
		}
		return strings.Join(collections.SortUnique(items), ",")
	}
	if _, account, isIAM := strings.Cut(sdk.Text(v), ":iam::"); isIAM && strings.HasSuffix(account, ":root") {
		return strings.TrimSuffix(account, ":root")
	}
	return v
}
