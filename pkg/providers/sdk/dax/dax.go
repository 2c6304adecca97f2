// Package dax provisions clusters of DynamoDB Accelerator. Subnet groups and parameter groups are provisioned through Cloud Control.
package dax

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dax"
	"github.com/aws/aws-sdk-go-v2/service/dax/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type (
	call  = sdk.Call[*dax.Client]
	facet = sdk.Facet[*dax.Client]
)

// Service returns the service's resource types.
func Service() sdk.Set { return sdk.NewService("dax", dax.NewFromConfig, errorKinds, cluster()) }

var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindNotFound:      "ClusterNotFoundFault TagNotFoundFault",
	provider.KindAlreadyExists: "ClusterAlreadyExistsFault",
	provider.KindConflict:      "InvalidClusterStateFault",
	provider.KindInvalid:       "InvalidParameterCombinationException",
})

var settings = strings.Fields("Description NotificationTopicARN ParameterGroupName PreferredMaintenanceWindow SecurityGroupIds")

func cluster() sdk.Kind[*dax.Client] {
	fixed := strings.Fields("ClusterEndpointEncryptionType ClusterName IAMRoleARN NetworkType NodeType SSESpecification SubnetGroupName")
	nodes := []string{"AvailabilityZones", "ReplicationFactor"}
	return sdk.Kind[*dax.Client]{
		Type: "AWS::DAX::Cluster", Identity: sdk.ByName, CreateOnly: fixed, Deadline: 2 * time.Hour,
		Create: func(ctx context.Context, c *call) (string, error) {
			values := c.Given(slices.Concat(fixed, settings, nodes)...)
			values["Tags"] = sdk.TagModel(c.Tags())
			renames := sdk.Renames{"SSESpecification/SSEEnabled": "Enabled"}
			return name(c), sdk.Err(sdk.Submit(ctx, c.Client.CreateCluster, &dax.CreateClusterInput{}, values, renames))
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			// Wait until the cluster is idle, because the tags of a busy cluster can't be read.
			at := *c
			at.PhysicalID = name(c)
			if _, err := idle(ctx, &at); err != nil {
				return sdk.Found{}, err
			}
			return sdk.FoundAt(ctx, c, name(c), read)
		},
		// The endpoint and the tags can be read only when the cluster is available, so the provider waits until then even with --no-wait.
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			_, err := idle(ctx, c)
			if errors.Is(err, sdk.ErrBusy) {
				return sdk.NotYet, nil
			}
			return sdk.Settled, err
		},
		Facets: []facet{
			{Properties: nodes, Created: true, Settle: true, Put: scale},
			// Description normally keeps its value when it is removed from the template (provider.KeptWhenRemoved). The default is sent only in a
			// rollback, if the cluster had no Description before.
			{Properties: settings, Created: true, Settle: true, Put: put, Defaults: map[string]any{"Description": ""}},
			sdk.TagsBy((*dax.Client).TagResource, (*dax.Client).UntagResource, "ResourceName", func(c *call) *string {
				return new(strings.Join([]string{"arn", sdk.Partition(c.Region), "dax", c.Region, c.Account, "cache/" + c.PhysicalID}, ":"))
			}),
		},
		Read: read, Gone: sdk.UntilNotFound(get),
		Delete: func(ctx context.Context, c *call) error {
			switch live, err := get(ctx, c); {
			case err != nil || aws.ToString(live.Status) == "deleting":
				return err
			case busy(live):
				return sdk.ErrWait
			}
			return sdk.Err(c.Client.DeleteCluster(ctx, &dax.DeleteClusterInput{ClusterName: &c.PhysicalID}))
		},
	}
}

// name is the cluster's name as DAX stores it.
func name(c *call) string { return strings.ToLower(c.Text("ClusterName")) }

func get(ctx context.Context, c *call) (*types.Cluster, error) {
	out, err := c.Client.DescribeClusters(ctx, &dax.DescribeClustersInput{ClusterNames: []string{c.PhysicalID}})
	if err != nil {
		return nil, err
	}
	return sdk.Sole(out.Clusters, "DAX cluster", c.PhysicalID)
}

func busy(live *types.Cluster) bool {
	return slices.Contains([]string{"creating", "modifying", "deleting"}, aws.ToString(live.Status))
}

// idle returns an available cluster, or sdk.ErrBusy while it is busy.
func idle(ctx context.Context, c *call) (*types.Cluster, error) {
	live, err := get(ctx, c)
	switch {
	case err != nil || busy(live):
		return nil, cmp.Or(err, sdk.ErrBusy)
	case aws.ToString(live.Status) != "available":
		return nil, sdk.Broken("the DAX cluster is " + aws.ToString(live.Status))
	}
	return live, nil
}

func put(ctx context.Context, c *call) error {
	values := c.Changes(settings...)
	if c.Changed("NotificationTopicARN") {
		values["NotificationTopicStatus"] = map[bool]string{true: "active", false: "inactive"}[c.Has("NotificationTopicARN")]
	}
	if len(values) == 0 {
		return nil
	}
	if _, err := idle(ctx, c); err != nil {
		return err
	}
	return sdk.Err(sdk.Submit(ctx, c.Client.UpdateCluster, &dax.UpdateClusterInput{ClusterName: &c.PhysicalID}, values, nil))
}

// scale adds or removes nodes. If the update also adds or removes the same number of AvailabilityZones entries, those entries determine the
// zones of the affected nodes. This is the first step of an update, so nothing has changed yet if it rejects the update.
func scale(ctx context.Context, c *call) error {
	want, err := strconv.ParseInt(c.Text("ReplicationFactor"), 10, 32)
	if err != nil {
		return sdk.Invalid("ReplicationFactor is not a whole number")
	}
	live, err := idle(ctx, c)
	if err != nil {
		return err
	}
	switch {
	case c.Changed("ReplicationFactor"):
	case c.Undoing:
		return nil
	default:
		return &provider.Error{
			Kind: provider.KindImmutable, Code: "NotUpdatable", NoEffect: true,
			Message: "the nodes of a DAX cluster can't be moved: AvailabilityZones changes only with ReplicationFactor",
		}
	}
	factor := int32(want)
	before := sdk.Texts(c.Previous["AvailabilityZones"])
	after := sdk.Texts(c.Properties["AvailabilityZones"])
	switch more := factor - aws.ToInt32(live.TotalNodes); {
	case more > 0:
		_, err = c.Client.IncreaseReplicationFactor(ctx, &dax.IncreaseReplicationFactorInput{
			ClusterName: &c.PhysicalID, NewReplicationFactor: factor, AvailabilityZones: extraZones(after, before, more),
		})
	case more < 0:
		_, err = c.Client.DecreaseReplicationFactor(ctx, &dax.DecreaseReplicationFactorInput{
			ClusterName: &c.PhysicalID, NewReplicationFactor: factor, AvailabilityZones: extraZones(before, after, -more),
		})
	}
	return err
}

// extraZones returns the entries of "list" that remain after those of "other" are removed, or nil unless exactly n remain. Duplicates
// count, because a zone appears once for each node in it. For example, [a, a, b] minus [a, b] is [a].
func extraZones(list, other []string, n int32) []string {
	extra := slices.Clone(list)
	for _, zone := range other {
		if i := slices.Index(extra, zone); i >= 0 {
			extra = slices.Delete(extra, i, i+1)
		}
	}
	if len(extra) != int(n) {
		return nil
	}
	return extra
}

func read(ctx context.Context, c *call) (sdk.Live, error) {
	live, err := get(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	more := map[string]any{"SSESpecification": map[string]any{"SSEEnabled": live.SSEDescription != nil && live.SSEDescription.Status == types.SSEStatusEnabled}}
	if topic := live.NotificationConfiguration; topic != nil && aws.ToString(topic.TopicStatus) != "inactive" {
		more["NotificationTopicARN"] = topic.TopicArn
	}
	if e := live.ClusterDiscoveryEndpoint; e != nil {
		more["Address"] = aws.ToString(e.Address) + ":" + strconv.Itoa(int(e.Port))
	}
	if strings.EqualFold(sdk.Text(c.Known("ClusterName")), c.PhysicalID) {
		more["ClusterName"] = c.Known("ClusterName")
	}
	model := sdk.View{
		Properties: map[string]string{
			"ParameterGroupName": "ParameterGroup/ParameterGroupName", "ReplicationFactor": "TotalNodes",
			"SecurityGroupIds": "SecurityGroups/*/SecurityGroupIdentifier", "SubnetGroupName": "SubnetGroup",
		},
		Attributes: map[string]string{"Arn": "ClusterArn", "ClusterDiscoveryEndpoint": "Address", "ClusterDiscoveryEndpointURL": "ClusterDiscoveryEndpoint/URL"},
	}.Of(c.Type, live, more)
	model.Attributes["Id"] = c.PhysicalID
	if busy(live) {
		c.Skips("Tags")
		return model, nil
	}
	tags := map[string]any{}
	for in := (dax.ListTagsInput{ResourceName: live.ClusterArn}); ; {
		out, err := c.Client.ListTags(ctx, &in)
		if err != nil {
			return sdk.Live{}, err
		}
		maps.Copy(tags, sdk.Tree(sdk.TagsOf(sdk.Tree(out)["Tags"])))
		if in.NextToken = out.NextToken; aws.ToString(in.NextToken) == "" {
			model.Properties["Tags"] = tags
			return model, nil
		}
	}
}
