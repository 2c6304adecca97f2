package dynamodb

import (
	"cmp"
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// A backfill can outlast the deploy that has added its index, so each write that DynamoDB rejects meanwhile waits by itself. The rules are
// the measurements DDB-TABLE-149, 150 and 159 in aws-controllers-k8s/dynamodb-controller.

func backfills(index types.GlobalSecondaryIndexDescription) bool {
	return index.IndexStatus == types.IndexStatusCreating && aws.ToBool(index.Backfilling)
}

// indexesLevel returns the level of an active table.
func indexesLevel(c *call, t *types.TableDescription) sdk.Level {
	level := sdk.Settled
	for _, index := range t.GlobalSecondaryIndexes {
		switch {
		case backfills(index):
			sentence := "DynamoDB is backfilling the index " + aws.ToString(index.IndexName)
			if len(c.Properties) > 0 && !c.Undoing {
				sentence += "; a deploy with --no-wait does not wait for that"
			}
			c.Waiting(sentence)
			level = sdk.Usable
		case index.IndexStatus != "" && index.IndexStatus != types.IndexStatusActive:
			return sdk.NotYet
		}
	}
	return level
}

func writableAt(_ *call, deleting bool) sdk.Level {
	if deleting {
		return sdk.Settled
	}
	return sdk.Usable
}

// awaitIndexes returns sdk.ErrBusy while an index is being created or deleted.
func awaitIndexes(c *call, t *types.TableDescription) error {
	for _, index := range t.GlobalSecondaryIndexes {
		if backfills(index) {
			c.Prolong()
		}
		if index.IndexStatus == types.IndexStatusCreating || index.IndexStatus == types.IndexStatusDeleting {
			c.Waiting("the table does not accept its next change while the index " + aws.ToString(index.IndexName) + " has the status " + string(index.IndexStatus))
			return sdk.ErrBusy
		}
	}
	return nil
}

// nextUpdate returns the request to send now. During a backfill, DynamoDB accepts the delete of that index, and changes of the table's
// provisioned throughput and deletion protection.
func nextUpdate(c *call, t *types.TableDescription, pending []*dynamodb.UpdateTableInput) (*dynamodb.UpdateTableInput, error) {
	for _, in := range pending {
		for _, update := range in.GlobalSecondaryIndexUpdates {
			if update.Delete != nil && backfills(*built(t, *update.Delete.IndexName)) {
				return in, nil
			}
		}
	}

	in := pending[0]
	onlyThroughput := in.ProvisionedThroughput != nil && in.BillingMode == "" && len(in.GlobalSecondaryIndexUpdates) == 0
	if (onlyThroughput || in.DeletionProtectionEnabled != nil) && slices.ContainsFunc(t.GlobalSecondaryIndexes, backfills) {
		return in, nil
	}
	return in, awaitIndexes(c, t)
}

// readAndAwaitIndexes is awaitIndexes for a step that has not described the table.
func readAndAwaitIndexes(ctx context.Context, c *call) error {
	t, err := describe(ctx, c)
	if err != nil {
		return err
	}
	return awaitIndexes(c, t)
}

func deleteTable(ctx context.Context, c *call) error {
	_, err := c.Client.DeleteTable(ctx, &dynamodb.DeleteTableInput{TableName: &c.PhysicalID})
	if sdk.Says(err, "while indexes are being") {
		return cmp.Or(readAndAwaitIndexes(ctx, c), err)
	}
	return err
}
