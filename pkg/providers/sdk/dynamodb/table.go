package dynamodb

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// renames lists the fields that the API names differently from CloudFormation.
var renames = sdk.Renames{"SSESpecification/SSEEnabled": "Enabled"}

// tableSettings are the properties that CreateTable sets and UpdateTable changes. UpdateTable accepts only one kind of change at a time.
var tableSettings = []string{
	"AttributeDefinitions", "BillingMode", "DeletionProtectionEnabled", "GlobalSecondaryIndexes", "OnDemandThroughput", "ProvisionedThroughput",
	"SSESpecification", "StreamSpecification", "TableClass", "WarmThroughput",
}

func table() sdk.Kind[*dynamodb.Client] {
	return sdk.Kind[*dynamodb.Client]{
		Type: "AWS::DynamoDB::Table", Identity: sdk.ByName,
		CreateOnly: []string{"TableName", "KeySchema", "LocalSecondaryIndexes"},
		Create:     createTable, Find: findTable, Stable: stableTable, Read: readTable, CheckUpdate: checkTimeToLive, WritableAt: writableAt,
		Facets: []sdk.Facet[*dynamodb.Client]{
			{
				Properties: tableSettings, Created: true, Put: putTable, Settle: true,
				// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-dynamodb-table.html
				Defaults: map[string]any{"BillingMode": "PROVISIONED", "DeletionProtectionEnabled": false, "TableClass": "STANDARD"},
			},
			{Properties: []string{"StreamSpecification"}, Put: putStream, Due: changesStreamSettings},
			{Properties: []string{"TimeToLiveSpecification"}, Put: putTimeToLive},
			{Properties: []string{"PointInTimeRecoverySpecification"}, Put: putRecovery},
			{Properties: []string{"ContributorInsightsSpecification", "GlobalSecondaryIndexes"}, Put: putInsights, Due: changesInsights},
			{Properties: []string{"KinesisStreamSpecification"}, Put: putKinesis},
			{Properties: []string{"ResourcePolicy"}, Created: true, Put: func(ctx context.Context, c *call) error {
				return putPolicy(ctx, c, tableARN(c), c.Properties["ResourcePolicy"])
			}},
			sdk.TagsBy((*dynamodb.Client).TagResource, (*dynamodb.Client).UntagResource, "ResourceArn", func(c *call) *string { return aws.String(tableARN(c)) }),
		},
		Unhandled: map[string]string{
			"ImportSourceSpecification": "a table that is imported from data is created by another call",
			"VectorIndexes":             "rare",
		},
		Delete: deleteTable,
		Gone: func(ctx context.Context, c *call) (bool, error) {
			_, err := describe(ctx, c)
			return false, err
		},
	}
}

func tableARN(c *call) string {
	return fmt.Sprintf("arn:%s:dynamodb:%s:%s:table/%s", sdk.Partition(c.Region), c.Region, c.Account, c.PhysicalID)
}

func createTable(ctx context.Context, c *call) (string, error) {
	in := dynamodb.CreateTableInput{Tags: sdk.TagList(c.Tags(), tag)}
	properties := maps.Clone(c.Properties)
	var indexes []any
	for _, index := range jsonvalue.Objects(c.Properties["GlobalSecondaryIndexes"]) {
		indexes = append(indexes, collections.Omit(index, "ContributorInsightsSpecification"))
	}
	properties["GlobalSecondaryIndexes"] = nil
	if len(indexes) > 0 {
		properties["GlobalSecondaryIndexes"] = indexes
	}
	if len(jsonvalue.Objects(properties["LocalSecondaryIndexes"])) == 0 { // DynamoDB rejects an empty list.
		properties["LocalSecondaryIndexes"] = nil
	}
	if stream := object(c.Properties["StreamSpecification"]); stream != nil {
		stream = collections.Omit(stream, "ResourcePolicy", "Tags")
		stream["StreamEnabled"] = true
		properties["StreamSpecification"] = stream
	}
	if err := sdk.Into(properties, &in, renames, append([]string{"TableName", "KeySchema", "LocalSecondaryIndexes"}, tableSettings...)...); err != nil {
		return "", err
	}
	if policy := object(c.Properties["ResourcePolicy"]); policy != nil {
		text, err := sdk.Document(policy["PolicyDocument"])
		if err != nil {
			return "", err
		}
		in.ResourcePolicy = &text
	}
	_, err := c.Client.CreateTable(ctx, &in)
	return aws.ToString(in.TableName), taken(err)
}

func findTable(ctx context.Context, c *call) (sdk.Found, error) {
	c.PhysicalID = c.Text("TableName")
	if _, err := describe(ctx, c); err != nil { // Call DescribeTable first, because it is the most reliable way to detect a missing table.
		return sdk.Found{}, err
	}
	tags, err := tableTags(ctx, c)
	if err != nil {
		return sdk.Found{}, err
	}
	return sdk.Found{ID: c.PhysicalID, Tags: tags}, nil
}

func tableTags(ctx context.Context, c *call) (map[string]string, error) {
	tags := map[string]string{}
	pages := dynamodb.ListTagsOfResourceInput{ResourceArn: aws.String(tableARN(c))}
	for {
		out, err := c.Client.ListTagsOfResource(ctx, &pages)
		if err != nil {
			return nil, err
		}
		maps.Copy(tags, sdk.TagMap(out.Tags, pair))
		if out.NextToken == nil {
			return tags, nil
		}
		pages.NextToken = out.NextToken
	}
}

// describe returns the table, or NotFound if it does not exist.
func describe(ctx context.Context, c *call) (*types.TableDescription, error) {
	out, err := c.Client.DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: &c.PhysicalID})
	if err != nil {
		return nil, err
	}
	return out.Table, nil
}

// stableTable waits for a table and its indexes. A table whose index backfills is usable, but that index can't be queried. It also waits for the
// encryption, which has no key yet while it changes, although the table is active (DDB-TABLE-065 in
// aws-controllers-k8s/dynamodb-controller). Time spent on a backfill or on the encryption doesn't count toward the deadline. It depends on
// the table's size, and a timeout would make the rollback delete the index.
func stableTable(ctx context.Context, c *call) (sdk.Level, error) {
	t, err := describe(ctx, c)
	if err != nil {
		return sdk.NotYet, err
	}
	if slices.ContainsFunc(t.GlobalSecondaryIndexes, func(i types.GlobalSecondaryIndexDescription) bool { return aws.ToBool(i.Backfilling) }) {
		c.Prolong()
	}
	switch t.TableStatus {
	case types.TableStatusActive:
	case types.TableStatusInaccessibleEncryptionCredentials, types.TableStatusArchived, types.TableStatusArchiving:
		return sdk.NotYet, &provider.Error{Kind: provider.KindFailed, Code: string(t.TableStatus), Message: "the key of the table can't be used"}
	default:
		return sdk.NotYet, nil
	}
	changing := []types.SSEStatus{types.SSEStatusEnabling, types.SSEStatusUpdating, types.SSEStatusDisabling}
	if t.SSEDescription != nil && slices.Contains(changing, t.SSEDescription.Status) {
		c.Prolong()
		return sdk.NotYet, nil
	}
	if c.Unfinished != nil {
		if level, err := replicasLevel(c, t); level < sdk.Settled {
			return level, err
		}
	}
	return indexesLevel(c, t), nil
}

func object(v any) map[string]any {
	m, _ := v.(map[string]any)
	return m
}
