package bootstrap

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/asset"
	store "github.com/slipway-cdk/slipway/pkg/objectstore/s3"
)

// Bucket is the desired configuration of a bucket: private, encrypted, and accessible only over TLS and from its own account.
type Bucket struct {
	Name, Region, Account string
	// Versioned keeps what was overwritten: for records of stacks.
	Versioned bool
	// Expires are prefixes of keys whose objects are expired after Days.
	Expires []string
	Days    int32
}

// keepDays is how long the log and the plans of runs are kept, and what was overwritten.
const keepDays = 90

// StateBucket is the bucket for the records of an account's stacks.
func StateBucket(name, region, account string) Bucket {
	return Bucket{Name: name, Region: region, Account: account, Versioned: true, Expires: layout.StateBucket.ExpiringPrefixes(), Days: keepDays}
}

// AssetBucket is the bucket for the functions of control planes in a region.
func AssetBucket(account, region string) Bucket {
	return Bucket{Name: "slipway-assets-" + account + "-" + region, Region: region, Account: account}
}

// Make makes the bucket, or completes one that is there. What somebody has set otherwise on purpose is left as it is: an
// encryption, a policy, a lifecycle of its own. made tells whether the bucket was not there.
func (b Bucket) Make(ctx context.Context, cfg aws.Config) (made bool, err error) {
	client := store.NewClient(cfg, b.Region)
	made, err = b.create(ctx, client)
	if err != nil {
		return made, fmt.Errorf("creating bucket %s: %w", b.Name, err)
	}
	for _, step := range []struct {
		what string
		do   func(context.Context, *s3.Client) error
	}{
		{"blocking public access", func(ctx context.Context, c *s3.Client) error { return b.blockPublicAccess(ctx, c, made) }},
		{"its policy", b.policy}, {"its encryption", b.encryption}, {"its versioning", b.versioning},
		{"its lifecycle", func(ctx context.Context, c *s3.Client) error { return b.lifecycle(ctx, c, made) }},
	} {
		if err := step.do(ctx, client); err != nil {
			return made, fmt.Errorf("setting up bucket %s: %s: %w", b.Name, step.what, err)
		}
	}
	return made, nil
}

func (b Bucket) create(ctx context.Context, client *s3.Client) (bool, error) {
	_, err := client.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account})
	if err == nil {
		return false, nil
	}
	if c := awscall.Code(err); c != "NotFound" && c != "NoSuchBucket" {
		return false, err
	}
	in := &s3.CreateBucketInput{Bucket: &b.Name, ObjectOwnership: types.ObjectOwnershipBucketOwnerEnforced}
	if b.Region != "us-east-1" { // which is no location constraint
		in.CreateBucketConfiguration = &types.CreateBucketConfiguration{LocationConstraint: types.BucketLocationConstraint(b.Region)}
	}
	_, err = client.CreateBucket(ctx, in)
	if awscall.Code(err) == "BucketAlreadyOwnedByYou" { // an earlier attempt, whose answer was lost
		err = nil
	}
	return err == nil, err
}

// blockPublicAccess accepts a denial if the bucket blocks all public access already, as every new bucket does. Organizations often lock that setting.
func (b Bucket) blockPublicAccess(ctx context.Context, client *s3.Client, created bool) error {
	_, err := client.PutPublicAccessBlock(ctx, &s3.PutPublicAccessBlockInput{
		Bucket: &b.Name, ExpectedBucketOwner: &b.Account, PublicAccessBlockConfiguration: &types.PublicAccessBlockConfiguration{
			BlockPublicAcls: aws.Bool(true), BlockPublicPolicy: aws.Bool(true), IgnorePublicAcls: aws.Bool(true), RestrictPublicBuckets: aws.Bool(true),
		},
	})
	if awscall.Code(err) != "AccessDenied" {
		return err
	}
	if created {
		return nil
	}
	out, unread := client.GetPublicAccessBlock(ctx, &s3.GetPublicAccessBlockInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account})
	if unread != nil || out.PublicAccessBlockConfiguration == nil {
		return errors.Join(err, unread)
	}
	c := out.PublicAccessBlockConfiguration
	if slices.Contains(aws.ToBoolSlice([]*bool{c.BlockPublicAcls, c.BlockPublicPolicy, c.IgnorePublicAcls, c.RestrictPublicBuckets}), false) {
		return err
	}
	return nil
}

func (b Bucket) policy(ctx context.Context, client *s3.Client) error {
	_, err := client.GetBucketPolicy(ctx, &s3.GetBucketPolicyInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account})
	if awscall.Code(err) != "NoSuchBucketPolicy" {
		return err
	}
	document, err := b.policyDocument()
	if err == nil {
		_, err = client.PutBucketPolicy(ctx, &s3.PutBucketPolicyInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account, Policy: &document})
	}
	return err
}

// policyDocument refuses other accounts, as cdkd's does (docs/state-format.md#keys), and everything that is not encrypted
// on its way.
func (b Bucket) policyDocument() (string, error) {
	arn := "arn:" + asset.PartitionOf(b.Region) + ":s3:::" + b.Name
	all := []string{arn, arn + "/*"}
	body, err := json.Marshal(map[string]any{"Version": "2012-10-17", "Statement": []any{
		map[string]any{
			"Sid": "DenyExternalAccess", "Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": all,
			"Condition": map[string]any{"StringNotEquals": map[string]any{"aws:PrincipalAccount": b.Account}},
		},
		map[string]any{
			"Sid": tlsOnly, "Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": all,
			"Condition": map[string]any{"Bool": map[string]any{"aws:SecureTransport": "false"}},
		},
	}})
	return string(body), err
}

const tlsOnly = "DenyInsecureTransport"

func (b Bucket) encryption(ctx context.Context, client *s3.Client) error {
	out, err := client.GetBucketEncryption(ctx, &s3.GetBucketEncryptionInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account})
	if err == nil && out.ServerSideEncryptionConfiguration != nil && len(out.ServerSideEncryptionConfiguration.Rules) > 0 {
		return nil
	}
	if err != nil && awscall.Code(err) != "ServerSideEncryptionConfigurationNotFoundError" {
		return err
	}
	_, err = client.PutBucketEncryption(ctx, &s3.PutBucketEncryptionInput{
		Bucket: &b.Name, ExpectedBucketOwner: &b.Account,
		ServerSideEncryptionConfiguration: &types.ServerSideEncryptionConfiguration{Rules: []types.ServerSideEncryptionRule{{
			ApplyServerSideEncryptionByDefault: &types.ServerSideEncryptionByDefault{SSEAlgorithm: types.ServerSideEncryptionAes256},
		}}},
	})
	return err
}

func (b Bucket) versioning(ctx context.Context, client *s3.Client) error {
	if !b.Versioned {
		return nil
	}
	_, err := client.PutBucketVersioning(ctx, &s3.PutBucketVersioningInput{
		Bucket: &b.Name, ExpectedBucketOwner: &b.Account,
		VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusEnabled},
	})
	return err
}

// Remove deletes the bucket with all that is in it. Nothing there is success. It is for buckets that are not versioned.
func (b Bucket) Remove(ctx context.Context, cfg aws.Config) error {
	client := store.NewClient(cfg, b.Region)
	s := &store.Store{Client: client, Bucket: b.Name, Owner: b.Account}
	_, err := client.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account})
	if c := awscall.Code(err); c == "NotFound" || c == "NoSuchBucket" {
		return nil
	}
	if err == nil {
		infos, listErr := s.List(ctx, "")
		err = listErr
		for _, info := range infos {
			if err == nil {
				_, err = client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &b.Name, Key: &info.Key, ExpectedBucketOwner: &b.Account})
			}
		}
	}
	if err == nil {
		_, err = client.DeleteBucket(ctx, &s3.DeleteBucketInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account})
	}
	if err != nil {
		return fmt.Errorf("deleting bucket %s: %w", b.Name, err)
	}
	return nil
}
