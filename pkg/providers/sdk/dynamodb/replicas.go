package dynamodb

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// Replicas are added and removed one at a time. The provider waits for them even with --no-wait, because a replica's settings can be
// applied only once it exists. https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/V2globaltables.tutorial.html

// otherRegions returns the regions of the replicas, except the stack's own.
func otherRegions(c *call, global map[string]any) []string {
	return sdk.Without(sdk.Texts(sdk.Dig(global, "Replicas/*/Region")), []string{c.Region})
}

// idleTable returns the table and the status of each replica by region. It returns ErrWait while any of them is changing.
func idleTable(ctx context.Context, c *call) (*types.TableDescription, map[string]types.ReplicaStatus, error) {
	t, err := describe(ctx, c)
	if err != nil {
		return nil, nil, err
	}
	states := map[string]types.ReplicaStatus{}
	busy := t.TableStatus == types.TableStatusUpdating
	for _, r := range t.Replicas {
		states[aws.ToString(r.RegionName)] = cmp.Or(r.ReplicaStatus, types.ReplicaStatusActive)
		busy = busy || strings.HasSuffix(string(r.ReplicaStatus), "ING")
	}
	if busy {
		err = sdk.ErrWait
	}
	return t, states, err
}

// changeReplica sends an UpdateTable request that changes a replica, and returns ErrWait so that the provider is polled again. It remembers
// under the key "note" that the request was sent, and does not send it again, because DescribeTable may not show the change immediately.
func changeReplica(ctx context.Context, c *call, t *types.TableDescription, note string, change types.ReplicationGroupUpdate) error {
	if c.Noted(note) == "" {
		if awaitIndexes(c, t) != nil {
			return sdk.ErrWait
		}
		_, err := c.Client.UpdateTable(ctx, &dynamodb.UpdateTableInput{TableName: &c.PhysicalID, ReplicaUpdates: []types.ReplicationGroupUpdate{change}})
		if change.Create != nil && tooEarly(err) && c.Since("refused "+note) < 3*time.Minute {
			return sdk.ErrWait
		}
		if err != nil {
			return err
		}
		c.Note(note, "sent")
	}
	return sdk.ErrWait
}

// tooEarly reports whether an error from adding a replica may be temporary. That is so if the table is too new. It is also so if the region
// already has a replica that DescribeTable does not list, because that replica is being deleted or was just created by a call whose
// response was lost.
func tooEarly(err error) bool {
	switch awscall.Code(err) {
	case "AccessDeniedException":
		return sdk.Says(err, "security token")
	case "ValidationException":
		return sdk.Says(err, "Failed to create")
	}
	return false
}

// dropReplicas deletes the replicas that were removed from the template. When the whole table is being deleted, it deletes all replicas,
// unless deletion protection will prevent the table's deletion.
func dropReplicas(ctx context.Context, c *call) error {
	gone := sdk.Without(otherRegions(c, c.Previous), otherRegions(c, c.Properties))
	if len(gone) == 0 {
		return nil
	}
	t, states, err := idleTable(ctx, c)
	if err != nil || !c.Has("Replicas") && aws.ToBool(t.DeletionProtectionEnabled) {
		return err
	}
	for _, region := range gone {
		if states[region] != "" {
			return changeReplica(ctx, c, t, "delete "+region, types.ReplicationGroupUpdate{Delete: &types.DeleteReplicationGroupMemberAction{RegionName: &region}})
		}
	}
	return nil
}

func putReplicas(ctx context.Context, c *call) error {
	for _, region := range otherRegions(c, c.Properties) {
		if c.Noted(region) != "" {
			continue
		}
		if err := putReplica(ctx, c, region); err != nil {
			return err
		}
		c.Note(region, "done")
	}
	return nil
}

// regionalPart returns the call for one facet of a replica. It lacks the settings that all regions share, which DynamoDB replicates itself.
func regionalPart(c *call, region string, f sdk.Facet[*dynamodb.Client]) *call {
	shared := []string{"TimeToLiveSpecification"}
	if slices.Equal(f.Properties, tableSettings) {
		shared = sdk.Without(tableSettings, []string{"DeletionProtectionEnabled", "TableClass"})
	}
	t := tableIn(c, region)
	t.Properties = collections.Omit(t.Properties, shared...)
	t.Previous = collections.Omit(t.Previous, shared...)
	return t
}

// createsLast reports whether the create of a new replica is the last write of putReplicas.
func createsLast(c *call, region string) bool {
	for _, other := range otherRegions(c, c.Properties) {
		if other != region && c.Noted(other) == "" {
			return false
		}
	}
	hasSettings := slices.ContainsFunc(table().Facets, func(f sdk.Facet[*dynamodb.Client]) bool { return changes(regionalPart(c, region, f), f) })
	return replicaIn(c.Previous, region) == nil && !hasSettings
}

// replicasLevel checks the replicas that an unfinished operation may have added.
func replicasLevel(c *call, t *types.TableDescription) (sdk.Level, error) {
	for _, r := range t.Replicas {
		switch region := aws.ToString(r.RegionName); r.ReplicaStatus {
		case types.ReplicaStatusCreating:
			c.Waiting("DynamoDB is creating the replica in " + region)
			return sdk.NotYet, nil
		case types.ReplicaStatusCreationFailed:
			return sdk.NotYet, sdk.Broken("the replica in " + region + " is " + string(r.ReplicaStatus))
		}
	}
	return sdk.Settled, nil
}

func putReplica(ctx context.Context, c *call, region string) error {
	t, states, err := idleTable(ctx, c)
	if states[region] == types.ReplicaStatusCreating {
		c.Waiting("DynamoDB is creating the replica in " + region)
		if createsLast(c, region) {
			c.Sent()
		}
	}
	if err != nil {
		return err
	}
	before := replicaIn(c.Previous, region)
	now := replicaIn(c.Properties, region)
	if states[region] == "" {
		before = nil
	}
	action := types.CreateReplicationGroupMemberAction{RegionName: &region}
	differing := overrides(before, now)
	switch err := sdk.Into(differing, &action, nil); {
	case err != nil:
		return err
	case states[region] == "" && c.Noted("create "+region) != "" && c.Since("missing "+region) > 2*time.Minute:
		return sdk.Broken("the replica in " + region + " was not created")
	case states[region] == "":
		return changeReplica(ctx, c, t, "create "+region, types.ReplicationGroupUpdate{Create: &action})
	case states[region] != types.ReplicaStatusActive:
		return sdk.Broken("the replica in " + region + " is " + string(states[region]))
	case before != nil && len(differing) > 0 && c.Noted("update "+region) == "":
		return changeReplica(ctx, c, t, "update "+region, types.ReplicationGroupUpdate{Update: (*types.UpdateReplicationGroupMemberAction)(&action)})
	}
	// Apply the remaining settings by calling DynamoDB in the replica's region.
	for _, f := range table().Facets {
		if err := putChanged(ctx, regionalPart(c, region, f), f); errors.Is(err, sdk.ErrAgain) {
			return sdk.ErrWait
		} else if err != nil {
			return err
		}
	}
	return nil
}

// overrides returns those changed settings of a replica that can't be updated in the replica's own region. They must be sent in
// ReplicaUpdates to the table in the stack's region.
func overrides(before, now map[string]any) map[string]any {
	limit := func(before, now map[string]any) any {
		if sdk.Text(before[reads]) == sdk.Text(now[reads]) {
			return nil
		}
		return sdk.Filled(now[reads], map[string]any{"MaxReadRequestUnits": unlimited})
	}
	out := map[string]any{}
	if to := limit(before, now); to != nil {
		out["OnDemandThroughputOverride"] = to
	}
	const key, list = "SSESpecification/KMSMasterKeyId", "GlobalSecondaryIndexes"
	if to := sdk.Text(sdk.Dig(now, key)); to != "" && to != sdk.Text(sdk.Dig(before, key)) {
		out["KMSMasterKeyId"] = to
	}
	var changed []any
	for _, index := range jsonvalue.Objects(now[list]) {
		if to := limit(itemWith(before[list], "IndexName", index["IndexName"]), index); to != nil {
			changed = append(changed, map[string]any{"IndexName": index["IndexName"], "OnDemandThroughputOverride": to})
			out[list] = changed
		}
	}
	return out
}
