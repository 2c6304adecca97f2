package dynamodb

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// A global table consists of one table in each of its regions, so its provider reuses the steps of AWS::DynamoDB::Table. Those steps run
// for the table in the stack's region first, and then for each replica.

var (
	// sharedProperties are the properties that are the same in all regions.
	sharedProperties = strings.Fields("AttributeDefinitions BillingMode GlobalSecondaryIndexes SSESpecification StreamSpecification TimeToLiveSpecification WarmThroughput")
	// regional lists the fields of an item of Replicas that are also properties of AWS::DynamoDB::Table. Each applies only to the table in
	// that replica's region.
	regional = strings.Fields("ContributorInsightsSpecification DeletionProtectionEnabled KinesisStreamSpecification PointInTimeRecoverySpecification " +
		"ResourcePolicy TableClass Tags")
)

const reads, writes = "ReadOnDemandThroughputSettings", "WriteOnDemandThroughputSettings"

func globalTable() sdk.Kind[*dynamodb.Client] {
	one := table()
	mutable := slices.Concat(sharedProperties, []string{"Replicas", writes})
	k := sdk.Kind[*dynamodb.Client]{
		Type: "AWS::DynamoDB::GlobalTable", Identity: sdk.ByName, CreateOnly: one.CreateOnly, Deadline: 12 * time.Hour, WritableAt: writableAt,
		CheckUpdate: func(c *call) error { return cmp.Or(one.CheckUpdate(c), checkReplicaKeys(c), checkReplicaClasses(c)) },
		Create: func(ctx context.Context, c *call) (string, error) {
			if err := checkReplicas(c); err != nil {
				return "", err
			}
			return createTable(ctx, tableIn(c, c.Region))
		},
		Find: findTable, Stable: stableTable, Read: readGlobal, Prepare: dropReplicas, Delete: one.Delete, Gone: one.Gone,
		Facets: []sdk.Facet[*dynamodb.Client]{{Properties: mutable, Created: true, Put: func(_ context.Context, c *call) error { return checkReplicas(c) }}},
		Unhandled: sdk.Because(map[string]string{
			"provisioned capacity is scaled by another service": "ReadProvisionedThroughputSettings WriteProvisionedThroughputSettings",
			"replicas in other accounts":                        "GlobalTableSourceArn " + reads,
			"rare":                                              "GlobalTableWitnesses MultiRegionConsistency TableType VectorIndexes",
		}),
	}
	// Remove replicas before any other change. Replicas need the table's stream, which the same update may remove.
	k.Facets = append(k.Facets, sdk.Facet[*dynamodb.Client]{Properties: []string{"Replicas"}, Created: true, Put: dropReplicas})
	for _, f := range one.Facets {
		k.Facets = append(k.Facets, sdk.Facet[*dynamodb.Client]{
			Properties: mutable, Created: f.Created, Settle: f.Settle,
			Due: func(c *call) bool { return (!c.Creating() || !f.Created) && changes(tableIn(c, c.Region), f) },
			Put: func(ctx context.Context, c *call) error { return putChanged(ctx, tableIn(c, c.Region), f) },
		})
	}
	k.Facets = append(k.Facets, sdk.Facet[*dynamodb.Client]{
		Properties: []string{"Replicas"}, Put: putReplicas,
		Due: func(c *call) bool { return c.Changed("Replicas") && len(otherRegions(c, c.Properties)) > 0 },
	})
	return k
}

// changes reports whether a facet of a table has anything to send.
func changes(t *call, f sdk.Facet[*dynamodb.Client]) bool {
	if f.Due != nil {
		return f.Due(t)
	}
	return slices.ContainsFunc(f.Properties, t.Changed)
}

// putChanged updates a group of table properties that share an API call, if any property in the group has changed.
func putChanged(ctx context.Context, t *call, f sdk.Facet[*dynamodb.Client]) error {
	if !changes(t, f) {
		return nil
	}
	for name, v := range f.Defaults {
		if t.Removed(name) {
			t.Properties[name] = v
		}
	}
	return f.Put(ctx, t)
}

// remainingRegions returns the regions, except the stack's own, that have a replica both before and after an update.
func remainingRegions(c *call) []string {
	return slices.DeleteFunc(otherRegions(c, c.Properties), func(region string) bool { return replicaIn(c.Previous, region) == nil })
}

// checkReplicaKeys delegates the update to Cloud Control if a KMS key changes while the table is replicated. DynamoDB rejects the key of a
// single replica in ReplicaUpdates, and the key of the stack's own region in SSESpecification.
// https://github.com/aws-controllers-k8s/dynamodb-controller, docs/api-quirks, DDB-TABLE-309
// https://github.com/go-to-k/cdkd/blob/6577f84d/src/provisioning/providers/dynamodb-globaltable/update-table.ts
func checkReplicaKeys(c *call) error {
	others := remainingRegions(c)
	if len(others) == 0 {
		return nil
	}

	for _, region := range append(others, c.Region) {
		if overrides(replicaIn(c.Previous, region), replicaIn(c.Properties, region))["KMSMasterKeyId"] != nil {
			return sdk.HandOver("the key of the replica in " + region + " can be changed through Cloud Control only")
		}
	}
	return nil
}

// checkReplicaClasses delegates the update to Cloud Control if the table in the stack's region gets a class that another replica must not
// get. DynamoDB applies that change to every replica, and allows each only two changes in 30 days.
// https://github.com/aws-controllers-k8s/dynamodb-controller/blob/8ebf2a64/docs/api-quirks/details/DDB-TABLE-294.md
func checkReplicaClasses(c *call) error {
	classIn := func(global map[string]any, region string) string {
		return cmp.Or(sdk.Text(replicaIn(global, region)["TableClass"]), "STANDARD")
	}
	class := classIn(c.Properties, c.Region)
	if class == classIn(c.Previous, c.Region) {
		return nil
	}

	for _, region := range remainingRegions(c) {
		if classIn(c.Properties, region) != class {
			return sdk.HandOver("the replicas in " + c.Region + " and " + region + " can get different classes through Cloud Control only")
		}
	}
	return nil
}

func checkReplicas(c *call) error {
	if replicaIn(c.Properties, c.Region) == nil {
		return sdk.Invalid("Replicas has none in the stack's region")
	}
	for _, r := range jsonvalue.Objects(c.Properties["Replicas"]) {
		rest := collections.Omit(collections.Omit(r, regional...), "Region", "GlobalSecondaryIndexes", "ReplicaStreamSpecification", "SSESpecification", reads)
		if len(rest) == 0 {
			continue
		}
		return sdk.HandOver(strings.Join(slices.Sorted(maps.Keys(rest)), ", ") + " of a replica can be set through Cloud Control only")
	}
	return nil
}

// itemWith returns the object in a list whose field has the given value, or nil.
func itemWith(list any, field string, value any) map[string]any {
	for _, item := range jsonvalue.Objects(list) {
		if sdk.Text(item[field]) == sdk.Text(value) {
			return item
		}
	}
	return nil
}

func replicaIn(global map[string]any, region string) map[string]any {
	return itemWith(global["Replicas"], "Region", region)
}

// tableIn returns a copy of c in which the global table's replica in one region appears as an AWS::DynamoDB::Table. The copy has a client
// for that region.
func tableIn(c *call, region string) *call {
	t := *c
	t.Type = "AWS::DynamoDB::Table"
	t.Region = region
	t.Properties = asTable(c.Properties, region)
	t.Previous = asTable(c.Previous, region)
	if region != c.Region {
		t.Client = dynamodb.New(c.Client.Options(), func(o *dynamodb.Options) { o.Region = region })
	}
	return &t
}

// merged returns an object with the fields of both a and b, or nil if neither has any. If both have a field, the value in a is used.
func merged(a, b any) any {
	if both := sdk.Filled(a, object(b)); len(both) > 0 {
		return both
	}
	return nil
}

// asTable returns the AWS::DynamoDB::Table properties of the replica in a region, or nil if there is no such replica.
func asTable(global map[string]any, region string) map[string]any {
	replica := replicaIn(global, region)
	if replica == nil {
		return nil
	}
	t := collections.Omit(global, "Replicas", writes)
	for _, name := range regional {
		t[name] = replica[name]
	}
	t["OnDemandThroughput"] = merged(global[writes], replica[reads])
	t["SSESpecification"] = merged(global["SSESpecification"], replica["SSESpecification"])
	t["StreamSpecification"] = merged(global["StreamSpecification"], replica["ReplicaStreamSpecification"])
	return sdk.Rewrite(t, "GlobalSecondaryIndexes/*", func(v any) any {
		index := sdk.Filled(v, itemWith(replica["GlobalSecondaryIndexes"], "IndexName", object(v)["IndexName"]))
		index["OnDemandThroughput"] = merged(index[writes], index[reads])
		return collections.Omit(index, reads, writes)
	})
}

// readGlobal reads a global table's replica in each region. It uses the AWS::DynamoDB::GlobalTable schema to decide which of the properties
// belong at the top level, and which belong in an item of Replicas.
func readGlobal(ctx context.Context, c *call) (sdk.Live, error) {
	t, err := describe(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	regions := []string{c.Region}
	for _, r := range t.Replicas {
		regions = append(regions, aws.ToString(r.RegionName))
	}
	slices.Sort(regions)
	var whole sdk.Live
	var replicas []any
	for _, region := range slices.Compact(regions) {
		live, err := readTable(ctx, tableIn(c, region))
		if region != c.Region && errorKinds.IsKind(err, provider.KindNotFound) {
			continue
		}
		if err != nil {
			return sdk.Live{}, err
		}
		p := live.Properties
		tags := sdk.TagsOf(live.Properties["Tags"])
		maps.DeleteFunc(tags, func(k, _ string) bool { return k == sdk.MarkKey || strings.HasPrefix(k, "aws:") })
		p["Region"] = region
		p["Tags"] = sdk.TagModel(tags)
		for _, part := range append(jsonvalue.Objects(p["GlobalSecondaryIndexes"]), p) {
			limits := object(part["OnDemandThroughput"])
			part[reads] = limits
			part[writes] = limits
		}
		replicas = append(replicas, maps.Clone(p))
		if region == c.Region {
			whole = live
		}
	}
	whole.Properties["Replicas"] = replicas
	return sdk.Live{Properties: sdk.From(c.Type, collections.Omit(whole.Properties, reads), nil), Attributes: collections.Omit(whole.Attributes, "TableName")}, nil
}
