package bootstrap

import (
	"context"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const (
	// overwrittenRule is the ID of the rule with which releases up to 0.3.0 expired the old versions in the whole bucket.
	overwrittenRule = "slipway-overwritten"
	abortDays       = 7
)

// lifecycle gives a bucket without lifecycle rules those of Slipway, and narrows overwrittenRule if nobody has edited it. Other tools may
// share the bucket, so each rule covers one of Slipway's prefixes. created is true if the bucket is new.
func (b Bucket) lifecycle(ctx context.Context, client *s3.Client, created bool) error {
	if len(b.Expires) == 0 {
		return nil
	}
	in := &s3.PutBucketLifecycleConfigurationInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account}
	var rules []types.LifecycleRule
	switch current, err := client.GetBucketLifecycleConfiguration(ctx, &s3.GetBucketLifecycleConfigurationInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account}); {
	case awscall.Code(err) == "NoSuchLifecycleConfiguration":
		// In an existing bucket, the old versions of the state may be cdkd's history.
		rules = append(b.versionRules(created), b.runRules()...)
	case err != nil:
		return err
	default:
		i := slices.IndexFunc(current.Rules, b.isUneditedOverwrittenRule)
		if i < 0 {
			return nil
		}
		rules = slices.Replace(current.Rules, i, i+1, b.versionRules(true)...)
		in.TransitionDefaultMinimumObjectSize = current.TransitionDefaultMinimumObjectSize
	}
	in.LifecycleConfiguration = &types.BucketLifecycleConfiguration{Rules: rules}
	_, err := client.PutBucketLifecycleConfiguration(ctx, in)
	return err
}

// versionRules expire the old versions of Slipway's own files, and optionally those of the state.
func (b Bucket) versionRules(ofState bool) (rules []types.LifecycleRule) {
	prefixes := []string{layout.SlipwayPrefix, layout.ResponsesPrefix}
	if ofState {
		prefixes = append(prefixes, state.DefaultPrefix+"/")
	}
	for i, prefix := range prefixes {
		rule := prefixRule(fmt.Sprintf("%s-%d", overwrittenRule, i+1), prefix)
		rule.NoncurrentVersionExpiration = &types.NoncurrentVersionExpiration{NoncurrentDays: &b.Days}
		rule.AbortIncompleteMultipartUpload = &types.AbortIncompleteMultipartUpload{DaysAfterInitiation: aws.Int32(abortDays)}
		rules = append(rules, rule)
	}
	return rules
}

func (b Bucket) runRules() (rules []types.LifecycleRule) {
	for i, prefix := range b.Expires {
		rule := prefixRule(fmt.Sprintf("slipway-runs-%d", i+1), prefix)
		rule.Expiration = &types.LifecycleExpiration{Days: &b.Days}
		rules = append(rules, rule)
	}
	return rules
}

func prefixRule(id, prefix string) types.LifecycleRule {
	return types.LifecycleRule{ID: &id, Status: types.ExpirationStatusEnabled, Filter: &types.LifecycleRuleFilter{Prefix: &prefix}}
}

func (b Bucket) isUneditedOverwrittenRule(r types.LifecycleRule) bool {
	f, versions, uploads := r.Filter, r.NoncurrentVersionExpiration, r.AbortIncompleteMultipartUpload
	return aws.ToString(r.ID) == overwrittenRule && r.Status == types.ExpirationStatusEnabled &&
		f != nil && aws.ToString(f.Prefix) == "" && f.And == nil && f.Tag == nil && f.ObjectSizeGreaterThan == nil && f.ObjectSizeLessThan == nil &&
		versions != nil && aws.ToInt32(versions.NoncurrentDays) == b.Days && versions.NewerNoncurrentVersions == nil &&
		uploads != nil && aws.ToInt32(uploads.DaysAfterInitiation) == abortDays &&
		r.Expiration == nil && len(r.Transitions)+len(r.NoncurrentVersionTransitions) == 0
}
