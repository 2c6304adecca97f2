package storage

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

const (
	// overwrittenRule is the ID of a lifecycle rule that releases up to 0.3.0 created. That rule expires old object versions in the whole
	// bucket, including those of other tools.
	overwrittenRule = "slipway-overwritten"
	runsRule        = "slipway-runs"
	uploadsRule     = "slipway-incomplete-uploads"
	// AbortDays is the number of days after which S3 removes the parts of an incomplete upload.
	AbortDays = 7
)

// lifecycle returns the change that the bucket's lifecycle configuration needs.
//   - If the bucket has overwrittenRule and nobody has edited it, the rule is narrowed to Slipway's key prefixes.
//   - Slipway's rules are added, one for each key prefix. A rule is left out where the user has already set an expiration, because S3
//     applies the shortest expiration.
//
// All other rules are kept.
func (c bucketClient) lifecycle(ctx context.Context) (*Change, error) {
	if len(c.Expires) == 0 {
		return nil, nil
	}
	current, err := c.GetBucketLifecycleConfiguration(ctx, &s3.GetBucketLifecycleConfigurationInput{Bucket: &c.Name, ExpectedBucketOwner: &c.Account})
	if unset(err) {
		current = &s3.GetBucketLifecycleConfigurationOutput{}
	} else if err != nil {
		return unreadable("its lifecycle", "s3:GetLifecycleConfiguration", err)
	}
	rules := collections.Map(current.Rules, withFilter)
	var problems, actions []string
	if i := slices.IndexFunc(rules, c.isUneditedOverwrittenRule); i >= 0 {
		rules = slices.Replace(rules, i, i+1, c.versionRules(true)...)
		problems = append(problems, "the lifecycle rule "+overwrittenRule+" deletes old versions in the whole bucket, also those of other tools")
		actions = append(actions, "narrow the lifecycle rule "+overwrittenRule+" to Slipway's prefixes")
	}
	for i := range rules {
		if c.extendRunExpiration(&rules[i]) {
			problems = append(problems, "the documents of runs expire before JournalDays")
			actions = append(actions, describe(rules[i]))
		}
	}
	// Add Slipway's lifecycle rules only if the bucket has none of them. If only some are missing, the user has removed them on purpose.
	if !slices.ContainsFunc(rules, func(r types.LifecycleRule) bool { return strings.HasPrefix(aws.ToString(r.ID), "slipway-") }) {
		// Expire noncurrent versions of state files only in a new bucket. An existing bucket may be shared with cdkd (another deploy tool),
		// which uses those versions as its state history.
		for _, rule := range append(c.versionRules(c.isNew), c.runRules()...) {
			if !slices.ContainsFunc(rules, func(r types.LifecycleRule) bool { return rulesOverlap(r, rule) }) {
				c.extendRunExpiration(&rule)
				rules = append(rules, rule)
				problems = []string{"no lifecycle rule expires Slipway's old files"}
				actions = append(actions, describe(rule))
			}
		}
	}
	if len(actions) == 0 {
		return nil, nil
	}
	write := func(ctx context.Context) error {
		_, err := c.PutBucketLifecycleConfiguration(ctx, &s3.PutBucketLifecycleConfigurationInput{
			Bucket: &c.Name, ExpectedBucketOwner: &c.Account, LifecycleConfiguration: &types.BucketLifecycleConfiguration{Rules: rules},
			TransitionDefaultMinimumObjectSize: current.TransitionDefaultMinimumObjectSize,
		})
		return err
	}
	return &Change{Problem: strings.Join(problems, "; "), Action: strings.Join(actions, "; "), write: write}, nil
}

// incompleteUploads returns the change that makes S3 remove the parts of interrupted uploads from a new bucket. An existing bucket gets
// no such rule, because it would cover the uploads of other tools.
func (c bucketClient) incompleteUploads(ctx context.Context) (*Change, error) {
	if !c.AbortsUploads || !c.isNew {
		return nil, nil
	}
	rule := prefixRule(uploadsRule, "")
	rule.AbortIncompleteMultipartUpload = &types.AbortIncompleteMultipartUpload{DaysAfterInitiation: aws.Int32(AbortDays)}
	change := &Change{
		Problem: "no lifecycle rule removes the parts of interrupted uploads",
		Action:  fmt.Sprintf("add a lifecycle rule that aborts incomplete multipart uploads after %d days", AbortDays),
	}
	switch _, err := c.GetBucketLifecycleConfiguration(ctx, &s3.GetBucketLifecycleConfigurationInput{Bucket: &c.Name, ExpectedBucketOwner: &c.Account}); {
	case awscall.Denied(err):
		change.Problem += ", because s3:GetLifecycleConfiguration is denied"
		return change, nil
	case !unset(err):
		return nil, err // Without an error, an earlier attempt or somebody else has written the rules.
	}
	change.write = func(ctx context.Context) error {
		_, err := c.PutBucketLifecycleConfiguration(ctx, &s3.PutBucketLifecycleConfigurationInput{
			Bucket: &c.Name, ExpectedBucketOwner: &c.Account, LifecycleConfiguration: &types.BucketLifecycleConfiguration{Rules: []types.LifecycleRule{rule}},
		})
		return err
	}
	return change, nil
}

// withFilter converts a rule to the current syntax, because S3 rejects a configuration that mixes the legacy and the current syntax.
//
//nolint:staticcheck // Existing rules may have the deprecated field Prefix.
func withFilter(r types.LifecycleRule) types.LifecycleRule {
	if r.Filter == nil {
		r.Filter = &types.LifecycleRuleFilter{Prefix: new(aws.ToString(r.Prefix))}
		r.Prefix = nil
	}
	return r
}

func prefixOf(r types.LifecycleRule) string {
	if r.Filter.And != nil {
		return aws.ToString(r.Filter.And.Prefix)
	}
	return aws.ToString(r.Filter.Prefix)
}

// rulesOverlap reports whether two rules may expire the same objects or versions.
func rulesOverlap(a, b types.LifecycleRule) bool {
	overlap := strings.HasPrefix(prefixOf(a), prefixOf(b)) || strings.HasPrefix(prefixOf(b), prefixOf(a))
	return overlap && (a.Expiration != nil && b.Expiration != nil || a.NoncurrentVersionExpiration != nil && b.NoncurrentVersionExpiration != nil)
}

// extendRunExpiration makes the lifecycle rule r keep the files of runs for RunDays, and reports whether it changed r. It changes only
// Slipway's own rule for those files. It never shortens the expiration, because another control plane may share the bucket.
func (b Bucket) extendRunExpiration(r *types.LifecycleRule) bool {
	ours := strings.HasPrefix(aws.ToString(r.ID), runsRule) && prefixOf(*r) == layout.RunFolder.Prefix()
	switch {
	case !ours || r.Status != types.ExpirationStatusEnabled || r.Expiration == nil || r.Expiration.Days == nil:
		return false
	case b.RunDays == Forever:
		r.Status = types.ExpirationStatusDisabled
	case b.RunDays > max(b.Days, *r.Expiration.Days):
		r.Expiration = &types.LifecycleExpiration{Days: &b.RunDays}
	default:
		return false
	}
	return true
}

// describe says what one of Slipway's rules does.
func describe(r types.LifecycleRule) string {
	switch {
	case r.Status != types.ExpirationStatusEnabled:
		return "keep " + prefixOf(r) + " forever"
	case r.Expiration != nil:
		return fmt.Sprintf("expire %s after %d days", prefixOf(r), *r.Expiration.Days)
	}
	return fmt.Sprintf("expire old versions in %s after %d days", prefixOf(r), *r.NoncurrentVersionExpiration.NoncurrentDays)
}

// versionRules returns the lifecycle rules that expire old versions of Slipway's own files. If ofState is true, the rules also cover state
// files.
func (b Bucket) versionRules(ofState bool) (rules []types.LifecycleRule) {
	if !b.Versioned {
		return nil
	}
	prefixes := []string{layout.SlipwayPrefix, layout.ResponsesPrefix}
	if ofState {
		prefixes = append(prefixes, layout.DefaultPrefix+"/")
	}
	for i, prefix := range prefixes {
		rule := prefixRule(fmt.Sprintf("%s-%d", overwrittenRule, i+1), prefix)
		rule.NoncurrentVersionExpiration = &types.NoncurrentVersionExpiration{NoncurrentDays: &b.Days}
		rule.AbortIncompleteMultipartUpload = &types.AbortIncompleteMultipartUpload{DaysAfterInitiation: aws.Int32(AbortDays)}
		rules = append(rules, rule)
	}
	return rules
}

func (b Bucket) runRules() (rules []types.LifecycleRule) {
	for i, prefix := range b.Expires {
		rule := prefixRule(fmt.Sprintf("%s-%d", runsRule, i+1), prefix)
		rule.Expiration = &types.LifecycleExpiration{Days: &b.Days}
		rules = append(rules, rule)
	}
	return rules
}

func prefixRule(id, prefix string) types.LifecycleRule {
	return types.LifecycleRule{ID: &id, Status: types.ExpirationStatusEnabled, Filter: &types.LifecycleRuleFilter{Prefix: &prefix}}
}

func (b Bucket) isUneditedOverwrittenRule(r types.LifecycleRule) bool {
	f := r.Filter
	versions := r.NoncurrentVersionExpiration
	uploads := r.AbortIncompleteMultipartUpload
	return aws.ToString(r.ID) == overwrittenRule && r.Status == types.ExpirationStatusEnabled &&
		f != nil && aws.ToString(f.Prefix) == "" && f.And == nil && f.Tag == nil && f.ObjectSizeGreaterThan == nil && f.ObjectSizeLessThan == nil &&
		versions != nil && aws.ToInt32(versions.NoncurrentDays) == b.Days && versions.NewerNoncurrentVersions == nil &&
		uploads != nil && aws.ToInt32(uploads.DaysAfterInitiation) == AbortDays &&
		r.Expiration == nil && len(r.Transitions)+len(r.NoncurrentVersionTransitions) == 0
}
