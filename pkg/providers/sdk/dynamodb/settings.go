package dynamodb

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// checkTimeToLive rejects a change of the TTL attribute while the TTL stays enabled. The change would take one request to disable the TTL
// and another to enable it. DynamoDB rejects the second request for half an hour or more, and no item would expire
// meanwhile. https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_UpdateTimeToLive.html
func checkTimeToLive(c *call) error {
	if was, is := expiresBy(c.Previous), expiresBy(c.Properties); was != "" && is != "" && was != is {
		return sdk.Invalid("the TTL attribute can't be changed while the TTL is enabled: deploy with the TTL disabled, wait an hour, " +
			"and then enable it with the new attribute")
	}
	return nil
}

// expiresBy returns the TTL attribute of a table's properties, or "" if the TTL is disabled.
func expiresBy(properties map[string]any) string {
	if spec := object(properties["TimeToLiveSpecification"]); sdk.Text(spec["Enabled"]) == "true" {
		return sdk.Text(spec["AttributeName"])
	}
	return ""
}

func putTimeToLive(ctx context.Context, c *call) error {
	if sdk.Text(object(c.Properties["TimeToLiveSpecification"])["Enabled"]) == "true" {
		return setTimeToLive(ctx, c, expiresBy(c.Properties), true)
	}
	if was := expiresBy(c.Previous); was != "" {
		return setTimeToLive(ctx, c, was, false)
	}
	return nil
}

// ttlCooldown is how long DynamoDB may reject a change of the TTL after the previous one. AWS documents an hour, and 31 minutes were
// measured. CloudFormation repeats the request until it is accepted.
// https://github.com/aws-controllers-k8s/dynamodb-controller/blob/15f1f14a/docs/api-quirks/table-subresources.md, DDB-TABLE-143
const ttlCooldown = time.Hour

// setTimeToLive enables or disables the TTL. DynamoDB rejects a request that changes nothing, so after an error it checks whether the TTL
// is already as desired.
func setTimeToLive(ctx context.Context, c *call, attribute string, enabled bool) error {
	_, err := c.Client.UpdateTimeToLive(ctx, &dynamodb.UpdateTimeToLiveInput{
		TableName: &c.PhysicalID, TimeToLiveSpecification: &types.TimeToLiveSpecification{AttributeName: &attribute, Enabled: &enabled},
	})
	if awscall.Code(err) != "ValidationException" {
		return err
	}

	if sdk.Says(err, "modified multiple times") && c.Since("TTL rejected") <= ttlCooldown {
		c.Prolong()
		c.Waiting("DynamoDB rejects a change of the TTL for up to an hour after the previous one")
		return sdk.ErrBusy
	}

	live, liveErr := timeToLive(ctx, c)
	if liveErr != nil {
		return liveErr
	}
	if (live == attribute) == enabled {
		return nil
	}
	return err
}

// timeToLive returns the table's live TTL attribute, or "" if the TTL is disabled.
func timeToLive(ctx context.Context, c *call) (string, error) {
	out, err := c.Client.DescribeTimeToLive(ctx, &dynamodb.DescribeTimeToLiveInput{TableName: &c.PhysicalID})
	if err != nil {
		return "", err
	}
	if d := out.TimeToLiveDescription; d != nil && (d.TimeToLiveStatus == types.TimeToLiveStatusEnabled || d.TimeToLiveStatus == types.TimeToLiveStatusEnabling) {
		return aws.ToString(d.AttributeName), nil
	}
	return "", nil
}

const defaultRecoveryDays = 35

func putRecovery(ctx context.Context, c *call) error {
	spec := types.PointInTimeRecoverySpecification{PointInTimeRecoveryEnabled: aws.Bool(false)}
	if given := object(c.Properties["PointInTimeRecoverySpecification"]); sdk.Text(given["PointInTimeRecoveryEnabled"]) == "true" {
		spec.PointInTimeRecoveryEnabled = nil
		if sdk.Dig(c.Previous, "PointInTimeRecoverySpecification/RecoveryPeriodInDays") != nil {
			spec.RecoveryPeriodInDays = aws.Int32(defaultRecoveryDays) // DynamoDB keeps a period that a request lacks.
		}
		if err := sdk.Into(given, &spec, nil); err != nil {
			return err
		}
	} else if c.Previous == nil {
		return nil // Point-in-time recovery is already disabled on a new table.
	}
	_, err := c.Client.UpdateContinuousBackups(ctx, &dynamodb.UpdateContinuousBackupsInput{TableName: &c.PhysicalID, PointInTimeRecoverySpecification: &spec})
	return err
}

// insight is the Contributor Insights setting of a table or an index.
type insight struct {
	enabled bool
	mode    types.ContributorInsightsMode
}

// insights returns the Contributor Insights settings by index name. The setting of the table itself has the key "".
func insights(properties map[string]any) map[string]insight {
	read := func(v any) insight {
		spec := object(v)
		return insight{enabled: sdk.Text(spec["Enabled"]) == "true", mode: types.ContributorInsightsMode(sdk.Text(spec["Mode"]))}
	}
	out := map[string]insight{"": read(properties["ContributorInsightsSpecification"])}
	for _, i := range jsonvalue.Objects(properties["GlobalSecondaryIndexes"]) {
		out[sdk.Text(i["IndexName"])] = read(i["ContributorInsightsSpecification"])
	}
	return out
}

// changesInsights reports whether putInsights has anything to send.
func changesInsights(c *call) bool {
	before := insights(c.Previous)
	for name, want := range insights(c.Properties) {
		if want != before[name] {
			return true
		}
	}
	return false
}

func putInsights(ctx context.Context, c *call) error {
	before := insights(c.Previous)
	for name, want := range insights(c.Properties) {
		if want == before[name] {
			continue
		}
		if name != "" && !c.Creating() {
			if err := readAndAwaitIndexes(ctx, c); err != nil {
				return err
			}
		}
		in := dynamodb.UpdateContributorInsightsInput{TableName: &c.PhysicalID, ContributorInsightsAction: types.ContributorInsightsActionDisable}
		if name != "" {
			in.IndexName = &name
		}
		if want.enabled {
			in.ContributorInsightsAction = types.ContributorInsightsActionEnable
			in.ContributorInsightsMode = want.mode
		}
		if _, err := c.Client.UpdateContributorInsights(ctx, &in); err != nil {
			return err
		}
	}
	return nil
}

// putPolicy sets or deletes the resource policy of a table or its stream.
func putPolicy(ctx context.Context, c *call, arn string, given any) error {
	policy := object(given)
	if policy == nil {
		_, err := c.Client.DeleteResourcePolicy(ctx, &dynamodb.DeleteResourcePolicyInput{ResourceArn: &arn})
		if awscall.Code(err) == "PolicyNotFoundException" {
			return nil
		}
		return err
	}
	text, err := sdk.Document(policy["PolicyDocument"])
	if err != nil {
		return err
	}
	_, err = c.Client.PutResourcePolicy(ctx, &dynamodb.PutResourcePolicyInput{ResourceArn: &arn, Policy: &text})
	return err
}

// changesStreamSettings reports whether putStream may have anything to send.
func changesStreamSettings(c *call) bool {
	settings := collections.Merge(object(c.Previous["StreamSpecification"]), object(c.Properties["StreamSpecification"]))
	return c.Changed("StreamSpecification") && (settings["ResourcePolicy"] != nil || settings["Tags"] != nil)
}

// putStream sets the policy and the tags of the table's stream. When a stream is replaced, the new stream starts without a policy or tags.
func putStream(ctx context.Context, c *call) error {
	before := object(c.Previous["StreamSpecification"])
	now := object(c.Properties["StreamSpecification"])
	if sdk.Text(before["StreamViewType"]) != sdk.Text(now["StreamViewType"]) {
		before = nil
	}
	policy := sdk.Text(before["ResourcePolicy"]) != sdk.Text(now["ResourcePolicy"])
	tags := sdk.TagsOf(now["Tags"])
	var gone []string
	for k, v := range sdk.TagsOf(before["Tags"]) {
		if now, ok := tags[k]; !ok {
			gone = append(gone, k)
		} else if now == v {
			delete(tags, k)
		}
	}
	if !policy && len(tags) == 0 && len(gone) == 0 {
		return nil
	}
	live, err := describe(ctx, c)
	if err != nil {
		return err
	}
	arn := aws.ToString(live.LatestStreamArn)
	if policy {
		if err := putPolicy(ctx, c, arn, now["ResourcePolicy"]); err != nil {
			return err
		}
	}
	if len(gone) > 0 {
		if _, err := c.Client.UntagResource(ctx, &dynamodb.UntagResourceInput{ResourceArn: &arn, TagKeys: gone}); err != nil {
			return err
		}
	}
	if len(tags) > 0 {
		_, err = c.Client.TagResource(ctx, &dynamodb.TagResourceInput{ResourceArn: &arn, Tags: sdk.TagList(tags, tag)})
	}
	return err
}
