// Package dms provisions replication instances of AWS Database Migration Service. The service's other types are provisioned through Cloud
// Control.
package dms

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	dms "github.com/aws/aws-sdk-go-v2/service/databasemigrationservice"
	"github.com/aws/aws-sdk-go-v2/service/databasemigrationservice/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*dms.Client]

const (
	identifier = "ReplicationInstanceIdentifier"
	// modified is the key under which an operation remembers, between polls, that it has requested a modification of the instance (see
	// Call.Note).
	modified = "modified"
)

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("dms", dms.NewFromConfig, errorKinds, replicationInstance())
}

var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindNotFound:      "ResourceNotFoundFault",
	provider.KindAlreadyExists: "ResourceAlreadyExistsFault",
	provider.KindConflict:      "InvalidResourceStateFault",
	provider.KindAccessDenied:  "AccessDeniedFault",
})

var settings = strings.Fields(`AllocatedStorage AutoMinorVersionUpgrade EngineVersion MultiAZ NetworkType PreferredMaintenanceWindow
	ReplicationInstanceClass ReplicationInstanceIdentifier VpcSecurityGroupIds`)

// replicationInstance returns the provider for replication instances. The physical ID is the ARN, because an update can rename the
// instance.
func replicationInstance() sdk.Kind[*dms.Client] {
	fixed := strings.Fields("AvailabilityZone DnsNameServers KmsKeyId PubliclyAccessible ReplicationSubnetGroupIdentifier ResourceIdentifier")
	return sdk.Kind[*dms.Client]{
		Type: "AWS::DMS::ReplicationInstance", Identity: sdk.ByName, CreateOnly: fixed, Deadline: 4 * time.Hour,
		Create: func(ctx context.Context, c *call) (string, error) {
			values := c.Given(slices.Concat(fixed, settings)...)
			values["Tags"] = sdk.TagModel(c.Tags())
			out, err := sdk.Submit(ctx, c.Client.CreateReplicationInstance, &dms.CreateReplicationInstanceInput{}, values, nil)
			return sdk.Text(sdk.Dig(sdk.Tree(out), "ReplicationInstance/ReplicationInstanceArn")), err
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			live, err := describe(ctx, c, "replication-instance-id", strings.ToLower(c.Text(identifier)))
			if err != nil {
				return sdk.Found{}, err
			}
			return sdk.FoundAt(ctx, c, aws.ToString(live.ReplicationInstanceArn), read)
		},
		Stable: stable, Read: read, Gone: sdk.UntilNotFound(get),
		Facets: []sdk.Facet[*dms.Client]{
			{Properties: append([]string{"AllowMajorVersionUpgrade"}, settings...), Created: true, Put: put},
			sdk.TagsBy((*dms.Client).AddTagsToResource, (*dms.Client).RemoveTagsFromResource, "ResourceArn", sdk.ID),
		},
		Delete: func(ctx context.Context, c *call) error {
			switch live, err := get(ctx, c); {
			case err != nil || status(live) == "deleting":
				return err
			case busy(live):
				return sdk.ErrWait
			}
			return sdk.Err(c.Client.DeleteReplicationInstance(ctx, &dms.DeleteReplicationInstanceInput{ReplicationInstanceArn: &c.PhysicalID}))
		},
	}
}

func get(ctx context.Context, c *call) (*types.ReplicationInstance, error) {
	return describe(ctx, c, "replication-instance-arn", c.PhysicalID)
}

func describe(ctx context.Context, c *call, filter, value string) (*types.ReplicationInstance, error) {
	out, err := c.Client.DescribeReplicationInstances(ctx, &dms.DescribeReplicationInstancesInput{Filters: []types.Filter{{Name: &filter, Values: []string{value}}}})
	if err != nil {
		return nil, err
	}
	deleted := func(live types.ReplicationInstance) bool { return status(&live) == "deleted" }
	return sdk.Sole(slices.DeleteFunc(out.ReplicationInstances, deleted), "replication instance", value)
}

func status(live *types.ReplicationInstance) string {
	return aws.ToString(live.ReplicationInstanceStatus)
}

func failed(live *types.ReplicationInstance) bool {
	return status(live) == "failed" || strings.HasPrefix(status(live), "incompatible-")
}

// busy reports whether the instance is in a transitional status.
func busy(live *types.ReplicationInstance) bool {
	return !failed(live) && status(live) != "available" && status(live) != "storage-full"
}

func stable(ctx context.Context, c *call) (sdk.Level, error) {
	live, err := get(ctx, c)
	switch {
	case err != nil || busy(live):
		return sdk.Usable, err
	case failed(live):
		return sdk.NotYet, sdk.Broken("the replication instance is " + status(live))
	case (c.Noted(modified) != "" || c.Unfinished != nil) && len(sdk.Filled(sdk.Tree(live.PendingModifiedValues), nil)) > 0:
		return sdk.Usable, nil
	}
	return sdk.Settled, nil
}

func put(ctx context.Context, c *call) error {
	values := c.Changes(settings...)
	if len(values) == 0 {
		return nil
	}
	live, err := get(ctx, c)
	if err != nil || busy(live) {
		return cmp.Or(err, sdk.ErrBusy)
	}
	// Storage can't shrink and the engine version can't be downgraded, so a rollback leaves both unchanged.
	if size, _ := strconv.Atoi(c.Text("AllocatedStorage")); c.Undoing && size < int(live.AllocatedStorage) {
		delete(values, "AllocatedStorage")
		c.Irreversible("AllocatedStorage")
	}
	if c.Undoing {
		delete(values, "EngineVersion")
		c.Irreversible("EngineVersion")
	}
	if len(values) == 0 {
		return nil
	}
	if values["EngineVersion"] != nil {
		maps.Copy(values, c.Given("AllowMajorVersionUpgrade"))
	}
	c.Note(modified, "yes")
	in := dms.ModifyReplicationInstanceInput{ReplicationInstanceArn: &c.PhysicalID, ApplyImmediately: true}
	return sdk.Err(sdk.Submit(ctx, c.Client.ModifyReplicationInstance, &in, values, nil))
}

func read(ctx context.Context, c *call) (sdk.Live, error) {
	live, err := get(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	model := sdk.View{Properties: map[string]string{
		"ReplicationSubnetGroupIdentifier": "ReplicationSubnetGroup/ReplicationSubnetGroupIdentifier", "VpcSecurityGroupIds": "VpcSecurityGroups/*/VpcSecurityGroupId",
	}}.Of(c.Type, live)
	if strings.EqualFold(sdk.Text(c.Known(identifier)), aws.ToString(live.ReplicationInstanceIdentifier)) {
		model.Properties[identifier] = c.Known(identifier)
	}
	// The IP addresses are joined with commas, because the schema declares both attributes as strings, not as lists.
	model.Attributes = map[string]any{
		"Id":                                    c.PhysicalID,
		"ReplicationInstanceArn":                c.PhysicalID,
		"ReplicationInstancePrivateIpAddresses": strings.Join(live.ReplicationInstancePrivateIpAddresses, ","),
		"ReplicationInstancePublicIpAddresses":  strings.Join(live.ReplicationInstancePublicIpAddresses, ","),
	}
	out, err := c.Client.ListTagsForResource(ctx, &dms.ListTagsForResourceInput{ResourceArn: &c.PhysicalID})
	model.Properties["Tags"] = sdk.TagModel(sdk.TagsOf(sdk.Tree(out)["TagList"]))
	return model, err
}
