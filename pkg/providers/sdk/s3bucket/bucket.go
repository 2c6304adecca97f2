package s3bucket

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/s3client"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// bucket returns the provider for buckets. It checks that the name is unused before a create. In us-east-1, CreateBucket succeeds for a
// bucket that the account already owns, and resets its ACLs.
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateBucket.html#API_CreateBucket_Errors
func bucket() sdk.Kind[*s3.Client] {
	return sdk.Kind[*s3.Client]{
		Type: "AWS::S3::Bucket", Identity: sdk.ByName, LookFirst: true,
		CreateOnly: []string{"BucketName"},
		Create:     createBucket, Find: findBucket, Read: readBucket, Delete: deleteBucket,
		Facets: facets(), CheckUpdate: checkRules,
		Unhandled: map[string]string{
			"DefaultStorageClass":              "newer than the provider",
			"AbacStatus":                       "rare, and no default to go back to while policies rely on it",
			"AnalyticsConfigurations":          "rare",
			"BucketNamePrefix":                 "the service generates the name",
			"BucketNamespace":                  "names with a suffix of the account's own",
			"IntelligentTieringConfigurations": "rare",
			"MetadataConfiguration":            "tables in another service",
			"MetadataTableConfiguration":       "tables in another service",
			"MetricsConfigurations":            "rare",
		},
	}
}

func createBucket(ctx context.Context, c *call) (string, error) {
	if err := checkRules(c); err != nil {
		return "", err
	}
	in := s3.CreateBucketInput{Bucket: aws.String(c.Text("BucketName")), ObjectOwnership: types.ObjectOwnership(ownership(c))}
	if c.Text("ObjectLockEnabled") == "true" {
		in.ObjectLockEnabledForBucket = aws.Bool(true)
	}
	return *in.Bucket, s3client.CreateBucket(ctx, c.Client, in, sdk.TagList(c.Tags(), tag))
}

// findBucket looks a bucket up by name. A bucket in another region, or one that the account can't read, counts as somebody else's.
func findBucket(ctx context.Context, c *call) (sdk.Found, error) {
	name := c.Text("BucketName")
	tags, err := bucketTags(ctx, c, name)
	switch awscall.Code(err) {
	case "":
		if err != nil {
			return sdk.Found{}, err
		}
		return sdk.Found{ID: name, Tags: tags}, nil
	case "AccessDenied":
		// If HeadBucket is denied too, the bucket belongs to another account. If only reading the tags is denied, the owner is unknown, so the
		// error is returned.
		if _, headErr := c.Client.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &name}); errorKinds.IsKind(headErr, provider.KindAccessDenied) {
			return sdk.Found{ID: name, Tags: map[string]string{}}, nil
		}
	case "PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException":
		return sdk.Found{ID: name, Tags: map[string]string{}}, nil
	}
	return sdk.Found{}, err
}

// bucketTags returns all tags of a bucket, including the tags that AWS adds.
func bucketTags(ctx context.Context, c *call, name string) (map[string]string, error) {
	out, err := c.Client.GetBucketTagging(ctx, &s3.GetBucketTaggingInput{Bucket: &name})
	if err != nil {
		return map[string]string{}, absent(err, "NoSuchTagSet")
	}
	return sdk.TagMap(out.TagSet, pair), nil
}

// putTags updates a bucket's tags. PutBucketTagging replaces all tags, so the request also includes the tags that were added outside the
// template.
func putTags(ctx context.Context, c *call) error {
	tags, err := bucketTags(ctx, c, c.PhysicalID)
	if err != nil {
		return err
	}
	before := sdk.TagsOf(c.Previous["Tags"])
	now := sdk.TagsOf(c.Properties["Tags"])
	for k := range before {
		if !strings.HasPrefix(k, "aws:") {
			delete(tags, k)
		}
	}
	for k, v := range now {
		if !strings.HasPrefix(k, "aws:") {
			tags[k] = v
		}
	}
	if len(tags) == 0 {
		_, err = c.Client.DeleteBucketTagging(ctx, &s3.DeleteBucketTaggingInput{Bucket: &c.PhysicalID})
		return err
	}
	_, err = c.Client.PutBucketTagging(ctx, &s3.PutBucketTaggingInput{Bucket: &c.PhysicalID, Tagging: &types.Tagging{TagSet: sdk.TagList(tags, tag)}})
	return err
}

const (
	// autoDelete is the tag that the CDK sets on a bucket with autoDeleteObjects.
	// https://docs.aws.amazon.com/cdk/api/v2/docs/aws-cdk-lib.aws_s3.Bucket.html#autodeleteobjects
	autoDelete = "aws-cdk:auto-delete-objects"
	// maxPages limits how many pages of 1,000 objects are deleted in one call to the provider while it empties a bucket.
	maxPages = 10
)

// deleteBucket deletes a bucket. It empties the bucket first only if one of these is true:
//   - The bucket was created for a preview environment.
//   - The template gives it the tag aws-cdk:auto-delete-objects. The CDK's custom resource has then already emptied the bucket, but objects
//     may have been written since.
func deleteBucket(ctx context.Context, c *call) error {
	in := s3.DeleteBucketInput{Bucket: &c.PhysicalID}
	_, err := c.Client.DeleteBucket(ctx, &in)
	if awscall.Code(err) != "BucketNotEmpty" || !c.DeleteContents && sdk.TagsOf(c.Previous["Tags"])[autoDelete] != "true" {
		return err
	}
	// Users remove the tag aws-cdk:auto-delete-objects from a deployed bucket to stop the CDK's custom resource from deleting its objects.
	// If the tag is gone, don't delete the objects here either.
	if tags, tagsErr := bucketTags(ctx, c, c.PhysicalID); tagsErr != nil || !c.DeleteContents && tags[autoDelete] != "true" {
		return cmp.Or(tagsErr, err)
	}
	for range maxPages {
		if more, err := deletePage(ctx, c); err != nil || !more {
			if err != nil {
				return err
			}
			break
		}
	}
	if _, err = c.Client.DeleteBucket(ctx, &in); awscall.Code(err) == "BucketNotEmpty" {
		return &provider.Error{Kind: provider.KindConflict, Code: "BucketNotEmpty", Message: "the bucket is being emptied", Err: err}
	}
	return err
}

// deletePage deletes one page of a bucket's object versions and delete markers.
func deletePage(ctx context.Context, c *call) (more bool, err error) {
	page, err := c.Client.ListObjectVersions(ctx, &s3.ListObjectVersionsInput{Bucket: &c.PhysicalID})
	if err != nil {
		return false, err
	}
	var objects []types.ObjectIdentifier
	for _, v := range page.Versions {
		objects = append(objects, types.ObjectIdentifier{Key: v.Key, VersionId: v.VersionId})
	}
	for _, m := range page.DeleteMarkers {
		objects = append(objects, types.ObjectIdentifier{Key: m.Key, VersionId: m.VersionId})
	}
	if len(objects) == 0 {
		return false, nil
	}
	out, err := c.Client.DeleteObjects(ctx, &s3.DeleteObjectsInput{Bucket: &c.PhysicalID, Delete: &types.Delete{Objects: objects, Quiet: aws.Bool(true)}})
	if err != nil {
		return false, err
	}
	if len(out.Errors) > 0 { // An object can fail to be deleted because it is locked, or because a permission is missing.
		return false, &provider.Error{Kind: provider.KindDependencyViolation, Code: aws.ToString(out.Errors[0].Code), Message: "the bucket can't be emptied: " + aws.ToString(out.Errors[0].Message)}
	}
	return aws.ToBool(page.IsTruncated), nil
}
