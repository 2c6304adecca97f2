package dynamo

import (
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Index and attribute names that both the table definition and the table's readers use.
const (
	// RunsIndex lists the headers of runs by the moment of their creation.
	RunsIndex = "runs"
	// OpenIndex lists the headers of runs that are not CLOSED. It is a sparse index: closed headers lack its key attribute.
	OpenIndex = "open"
	// ExpiryAttribute is the TTL attribute, in Unix seconds.
	ExpiryAttribute = "expires"

	// listingRun is the partition key that all runs have in the index RunsIndex, so that one query can list them all.
	listingRun = "run"

	headerSort = "header"
	headSort   = "head"
	eventSort  = "event#"
	opSort     = "op#"
)

// The upper bounds for the sort keys with each prefix. '$' sorts right after '#'.
const (
	eventSortEnd = "event$"
	opSortEnd    = "op$"
)

// The partition key prefixes that anyone who watches runs may read. RunPartitions holds headers and events. StackPartitions holds each
// stack's current run.
const (
	RunPartitions   = "run#"
	StackPartitions = "stack#"
	// RunsPartition is the partition key that all runs have in the index RunsIndex.
	RunsPartition = listingRun
)

func runKey(runID string) string { return RunPartitions + runID }

func opsKey(runID string) string { return "ops#" + runID }

func stackKey(s addrs.StackRef) string {
	return StackPartitions + s.Account + "#" + s.Region + "#" + s.Name
}

// createdSort returns a header's sort key in the indexes. The time has a fixed width, so keys sort chronologically.
func createdSort(h runlog.Header) string {
	return timeSort(h.CreatedAt) + "#" + h.RunID
}

// timeSort returns a bound for a range query on the indexes' sort keys (see createdSort). The bound sorts before all runs created at time
// t, and never equals a real key.
func timeSort(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000000000Z") }

// These bounds sort before and after every key that createdSort builds.
const (
	firstSort = "0"
	lastSort  = "~"
)

// isNew is the condition that an item does not exist.
const isNew = "attribute_not_exists(pk)"

func key(pk, sk string) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"pk": text(pk), "sk": text(sk)}
}

// Table defines an on-demand table with two indexes. The indexes project only the attributes that filters need, which don't change while a
// run is open, so header updates cause no index writes. Headers are read from the table itself.
func Table(name string) *dynamodb.CreateTableInput {
	index := func(name, attribute string) types.GlobalSecondaryIndex {
		return types.GlobalSecondaryIndex{
			IndexName: aws.String(name),
			KeySchema: []types.KeySchemaElement{
				{AttributeName: aws.String(attribute), KeyType: types.KeyTypeHash},
				{AttributeName: aws.String("created"), KeyType: types.KeyTypeRange},
			},
			Projection: &types.Projection{
				ProjectionType: types.ProjectionTypeInclude, NonKeyAttributes: []string{"root", "account", "region", "stack"},
			},
		}
	}
	return &dynamodb.CreateTableInput{
		TableName:   &name,
		BillingMode: types.BillingModePayPerRequest,
		AttributeDefinitions: []types.AttributeDefinition{
			{AttributeName: aws.String("pk"), AttributeType: types.ScalarAttributeTypeS},
			{AttributeName: aws.String("sk"), AttributeType: types.ScalarAttributeTypeS},
			{AttributeName: aws.String("listing"), AttributeType: types.ScalarAttributeTypeS},
			{AttributeName: aws.String("created"), AttributeType: types.ScalarAttributeTypeS},
			{AttributeName: aws.String("unclosed"), AttributeType: types.ScalarAttributeTypeS},
		},
		KeySchema: []types.KeySchemaElement{
			{AttributeName: aws.String("pk"), KeyType: types.KeyTypeHash},
			{AttributeName: aws.String("sk"), KeyType: types.KeyTypeRange},
		},
		GlobalSecondaryIndexes: []types.GlobalSecondaryIndex{index(RunsIndex, "listing"), index(OpenIndex, "unclosed")},
	}
}

// TimeToLive returns the request that enables TTL on the table, so that DynamoDB deletes the items that Expire has marked.
func TimeToLive(name string) *dynamodb.UpdateTimeToLiveInput {
	return &dynamodb.UpdateTimeToLiveInput{
		TableName: &name,
		TimeToLiveSpecification: &types.TimeToLiveSpecification{
			AttributeName: aws.String(ExpiryAttribute), Enabled: aws.Bool(true),
		},
	}
}
