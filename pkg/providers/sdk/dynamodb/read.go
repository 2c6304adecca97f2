package dynamodb

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// readTable reads the table. Properties that need extra API calls are read only if the template or the state has them. A drift check also
// reads time to live and point-in-time recovery, because somebody may have changed those settings from their defaults.
func readTable(ctx context.Context, c *call) (sdk.Live, error) {
	t, err := describe(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	properties := tableModel(c, t)
	if c.NeedsTags() {
		tags, err := tableTags(ctx, c)
		if err != nil {
			return sdk.Live{}, err
		}
		properties["Tags"] = sdk.TagModel(tags)
	}
	for _, part := range []struct {
		property string
		drift    bool
		get      func(context.Context, *call) (any, error)
	}{
		{"TimeToLiveSpecification", true, readTimeToLive},
		{"PointInTimeRecoverySpecification", true, readRecovery},
		{"ContributorInsightsSpecification", false, readInsights},
		{"KinesisStreamSpecification", false, readKinesis},
		{"ResourcePolicy", false, readPolicy},
	} {
		if always := part.drift && len(c.Properties) == 0; !always && !c.Asks(part.property) {
			continue
		}
		v, err := part.get(ctx, c)
		if err != nil {
			return sdk.Live{}, err
		}
		if v != nil {
			properties[part.property] = v
		}
	}
	attributes := map[string]any{"Arn": aws.ToString(t.TableArn), "TableId": aws.ToString(t.TableId), "TableName": c.PhysicalID}
	if streamView(t) != "" {
		attributes["StreamArn"] = aws.ToString(t.LatestStreamArn)
	}
	return sdk.Live{Properties: properties, Attributes: attributes}, nil
}

// tableModel converts the response of DescribeTable to CloudFormation properties.
func tableModel(c *call, t *types.TableDescription) map[string]any {
	shown := *t
	provisioned := billingMode(t) == types.BillingModeProvisioned
	if !provisioned {
		shown.ProvisionedThroughput = nil
	}
	shown.OnDemandThroughput = limitsOf(t.OnDemandThroughput)
	shown.GlobalSecondaryIndexes = nil
	for _, i := range reportedIndexes(c, t) {
		if !provisioned {
			i.ProvisionedThroughput = nil
		}
		i.OnDemandThroughput = limitsOf(i.OnDemandThroughput)
		shown.GlobalSecondaryIndexes = append(shown.GlobalSecondaryIndexes, i)
	}
	shown.StreamSpecification = nil
	properties := sdk.From(c.Type, shown, renames)
	properties["BillingMode"] = string(billingMode(t))
	properties["TableClass"] = string(tableClass(t))
	properties["DeletionProtectionEnabled"] = aws.ToBool(t.DeletionProtectionEnabled)
	if view := streamView(t); view != "" {
		properties["StreamSpecification"] = map[string]any{"StreamViewType": string(view)}
	}
	if encrypted(t) {
		sse := map[string]any{"SSEEnabled": true}
		if kind := t.SSEDescription.SSEType; kind != "" {
			sse["SSEType"] = string(kind)
		}
		if key := aws.ToString(t.SSEDescription.KMSMasterKeyArn); key != "" {
			sse["KMSMasterKeyId"] = key
			if id := sdk.Text(object(c.Known("SSESpecification"))["KMSMasterKeyId"]); id != "" && strings.HasSuffix(key, "/"+id) {
				sse["KMSMasterKeyId"] = id // The template gives the key ID, so report the ID instead of the ARN.
			}
		}
		properties["SSESpecification"] = sse
	}
	return properties
}

func readTimeToLive(ctx context.Context, c *call) (any, error) {
	attribute, err := timeToLive(ctx, c)
	if err != nil || attribute == "" {
		return nil, err
	}
	return map[string]any{"Enabled": true, "AttributeName": attribute}, nil
}

func readRecovery(ctx context.Context, c *call) (any, error) {
	out, err := c.Client.DescribeContinuousBackups(ctx, &dynamodb.DescribeContinuousBackupsInput{TableName: &c.PhysicalID})
	if err != nil {
		return nil, err
	}
	model := map[string]any{"PointInTimeRecoveryEnabled": false}
	if out.ContinuousBackupsDescription == nil || out.ContinuousBackupsDescription.PointInTimeRecoveryDescription == nil {
		return model, nil
	}
	if d := out.ContinuousBackupsDescription.PointInTimeRecoveryDescription; d.PointInTimeRecoveryStatus == types.PointInTimeRecoveryStatusEnabled {
		model["PointInTimeRecoveryEnabled"] = true
		if d.RecoveryPeriodInDays != nil {
			model["RecoveryPeriodInDays"] = int(*d.RecoveryPeriodInDays)
		}
	}
	return model, nil
}

func readInsights(ctx context.Context, c *call) (any, error) {
	out, err := c.Client.DescribeContributorInsights(ctx, &dynamodb.DescribeContributorInsightsInput{TableName: &c.PhysicalID})
	if err != nil {
		return nil, err
	}
	status := out.ContributorInsightsStatus
	model := map[string]any{"Enabled": status == types.ContributorInsightsStatusEnabled || status == types.ContributorInsightsStatusEnabling}
	if out.ContributorInsightsMode != "" {
		model["Mode"] = string(out.ContributorInsightsMode)
	}
	return model, nil
}

func readKinesis(ctx context.Context, c *call) (any, error) {
	live, err := destinations(ctx, c)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(live, func(_ string, d types.KinesisDataStreamDestination) bool { return !streaming(d) })
	wanted := sdk.Text(object(c.Known("KinesisStreamSpecification"))["StreamArn"])
	for arn, d := range live {
		if arn != wanted && len(live) > 1 {
			continue
		}
		model := map[string]any{"StreamArn": arn}
		if d.ApproximateCreationDateTimePrecision != "" {
			model["ApproximateCreationDateTimePrecision"] = string(d.ApproximateCreationDateTimePrecision)
		}
		return model, nil
	}
	return nil, nil
}

func readPolicy(ctx context.Context, c *call) (any, error) {
	out, err := c.Client.GetResourcePolicy(ctx, &dynamodb.GetResourcePolicyInput{ResourceArn: aws.String(tableARN(c))})
	if awscall.Code(err) == "PolicyNotFoundException" {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return map[string]any{"PolicyDocument": sdk.ParseDocument(out.Policy)}, nil
}

// reportedIndexes returns the table's global indexes. The takeover of an unfinished update deletes what a read has and the template lacks.
// That update has sent its own deletes, so such an index is somebody else's, and is left out.
func reportedIndexes(c *call, t *types.TableDescription) []types.GlobalSecondaryIndexDescription {
	if c.Unfinished == nil || c.Unfinished.Partial {
		return t.GlobalSecondaryIndexes
	}
	return slices.DeleteFunc(slices.Clone(t.GlobalSecondaryIndexes), func(index types.GlobalSecondaryIndexDescription) bool {
		return previousIndex(c, index.IndexName) == nil && itemWith(c.Properties["GlobalSecondaryIndexes"], "IndexName", *index.IndexName) == nil
	})
}
