package rds

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/rds/types"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

const (
	connectionPool  = "ConnectionPoolConfigurationInfo"
	targetClusters  = "DBClusterIdentifiers"
	targetInstances = "DBInstanceIdentifiers"
	// targetTimeout is how long a registered database may be unavailable to its proxy.
	targetTimeout = 30 * time.Minute
)

// proxyTargetGroup provisions the target group that RDS creates and deletes with each proxy. A create registers the databases and
// configures the connection pool, and a delete deregisters the databases. The physical ID is the group's ARN. The API does not accept that
// ARN, so requests use the proxy name from the properties.
func proxyTargetGroup() kind {
	groupTags := sdk.TagsBy((*rds.Client).AddTagsToResource, (*rds.Client).RemoveTagsFromResource, "ResourceName", sdk.ID)
	groupTags.Created = false
	return kind{
		Type: "AWS::RDS::DBProxyTargetGroup", Identity: sdk.ByName, LookFirst: true, Unmarkable: true, Deadline: time.Hour,
		CreateOnly: []string{"DBProxyName", "TargetGroupName"},
		Create: func(ctx context.Context, c *call) (string, error) {
			group, err := getTargetGroup(ctx, c)
			if err != nil {
				return "", err
			}
			return aws.ToString(group.TargetGroupArn), register(ctx, c, declaredTargets(c.Properties))
		},
		Find: findTargetGroup, Stable: targetHealth, Read: readTargetGroup,
		Facets: []facet{
			{Properties: []string{connectionPool}, Put: putConnectionPool},
			{Properties: []string{targetClusters, targetInstances}, Created: true, Put: putTargets},
			groupTags,
		},
		Delete: func(ctx context.Context, c *call) error {
			_, live, err := describeTargetGroup(ctx, c)
			if err == nil {
				err = deregister(ctx, c, live.among(declaredTargets(c.Previous)))
			}
			if sdk.Says(err, "DELETING") {
				return sdk.ErrWait // The proxy is being deleted, which also deletes the target group.
			}
			return err
		},
		Gone: func(ctx context.Context, c *call) (bool, error) {
			_, live, err := describeTargetGroup(ctx, c)
			return err == nil && live.among(declaredTargets(c.Previous)).empty(), err
		},
	}
}

// proxyTargets are the identifiers of databases, in lower case as RDS keeps them.
type proxyTargets struct{ clusters, instances []string }

func declaredTargets(properties map[string]any) proxyTargets {
	return proxyTargets{
		clusters:  collections.Map(sdk.Texts(properties[targetClusters]), strings.ToLower),
		instances: collections.Map(sdk.Texts(properties[targetInstances]), strings.ToLower),
	}
}

func (t proxyTargets) empty() bool { return len(t.clusters)+len(t.instances) == 0 }

func (t proxyTargets) without(other proxyTargets) proxyTargets {
	return proxyTargets{sdk.Without(t.clusters, other.clusters), sdk.Without(t.instances, other.instances)}
}

func (t proxyTargets) among(other proxyTargets) proxyTargets { return t.without(t.without(other)) }

// properties converts the targets to template properties, and omits an empty list.
func (t proxyTargets) properties() map[string]any {
	lists := map[string]any{}
	if len(t.clusters) > 0 {
		lists[targetClusters] = sdk.Models(t.clusters)
	}
	if len(t.instances) > 0 {
		lists[targetInstances] = sdk.Models(t.instances)
	}
	return lists
}

func proxyName(c *call) *string { return new(sdk.Text(c.Known("DBProxyName"))) }

func targetGroupName(c *call) *string {
	return new(cmp.Or(sdk.Text(c.Known("TargetGroupName")), "default"))
}

func getTargetGroup(ctx context.Context, c *call) (*types.DBProxyTargetGroup, error) {
	if *proxyName(c) == "" {
		return nil, sdk.Invalid("a target group can't be read without its DBProxyName")
	}
	out, err := c.Client.DescribeDBProxyTargetGroups(ctx, &rds.DescribeDBProxyTargetGroupsInput{DBProxyName: proxyName(c), TargetGroupName: targetGroupName(c)})
	if err != nil {
		return nil, err
	}
	// A group with a different ARN belongs to a newer proxy with the same name.
	groups := slices.DeleteFunc(out.TargetGroups, func(g types.DBProxyTargetGroup) bool {
		return !c.Creating() && aws.ToString(g.TargetGroupArn) != c.PhysicalID
	})
	return sdk.Sole(groups, "target group", c.PhysicalID)
}

// listTargets reads only one page, because a proxy targets either one instance or one cluster and its instances.
func listTargets(ctx context.Context, c *call) ([]types.DBProxyTarget, error) {
	out, err := c.Client.DescribeDBProxyTargets(ctx, &rds.DescribeDBProxyTargetsInput{DBProxyName: proxyName(c), TargetGroupName: targetGroupName(c)})
	if err != nil {
		return nil, err
	}
	return out.Targets, nil
}

// describeTargetGroup returns an RDS proxy's target group and the databases that are registered with it. RDS also lists each instance of a
// registered cluster as a target, and those instances are left out.
func describeTargetGroup(ctx context.Context, c *call) (*types.DBProxyTargetGroup, proxyTargets, error) {
	group, err := getTargetGroup(ctx, c)
	if err != nil {
		return nil, proxyTargets{}, err
	}
	targets, err := listTargets(ctx, c)
	var live proxyTargets
	for _, target := range targets {
		switch id := strings.ToLower(aws.ToString(target.RdsResourceId)); {
		case target.Type == types.TargetTypeTrackedCluster:
			live.clusters = append(live.clusters, id)
		case aws.ToString(target.TrackedClusterId) == "":
			live.instances = append(live.instances, id)
		}
	}
	return group, live, err
}

// findTargetGroup checks whether an earlier attempt has already performed the create. The target group itself exists as long as its proxy
// does. It therefore counts as created only if one of the template's databases is registered with it.
func findTargetGroup(ctx context.Context, c *call) (sdk.Found, error) {
	group, live, err := describeTargetGroup(ctx, c)
	if err != nil || live.among(declaredTargets(c.Properties)).empty() {
		return sdk.Found{}, err
	}
	// Return empty properties, so that nothing is compared with the template. The create only registers the databases, and the other
	// properties are set afterwards.
	return sdk.Found{ID: aws.ToString(group.TargetGroupArn), Properties: map[string]any{}}, nil
}

func readTargetGroup(ctx context.Context, c *call) (sdk.Live, error) {
	group, targets, err := describeTargetGroup(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	live := sdk.View{
		Properties: map[string]string{connectionPool: "ConnectionPoolConfig"},
		Attributes: map[string]string{"TargetGroupArn": "TargetGroupArn"},
	}.Of(c.Type, group, targets.properties())
	if !c.Asks("Tags") {
		return live, nil
	}
	return withTags(ctx, c, group.TargetGroupArn, live)
}

func register(ctx context.Context, c *call, targets proxyTargets) error {
	if targets.empty() {
		return nil
	}
	in := rds.RegisterDBProxyTargetsInput{DBProxyName: proxyName(c), TargetGroupName: targetGroupName(c)}
	return sdk.Err(sdk.Submit(ctx, c.Client.RegisterDBProxyTargets, &in, targets.properties(), nil))
}

func deregister(ctx context.Context, c *call, targets proxyTargets) error {
	if targets.empty() {
		return nil
	}
	in := rds.DeregisterDBProxyTargetsInput{DBProxyName: proxyName(c), TargetGroupName: targetGroupName(c)}
	return sdk.Err(sdk.Submit(ctx, c.Client.DeregisterDBProxyTargets, &in, targets.properties(), nil))
}

// putTargets updates the proxy's databases. It deregisters the old ones before it registers the new ones, as CloudFormation's resource
// handler does, because a proxy can have only one database.
func putTargets(ctx context.Context, c *call) error {
	_, live, err := describeTargetGroup(ctx, c)
	if err != nil {
		return err
	}
	desired := declaredTargets(c.Properties)
	if removed := live.among(declaredTargets(c.Previous)).without(desired); !removed.empty() {
		return cmp.Or(errorKinds.Unless(deregister(ctx, c, removed), provider.KindNotFound), sdk.ErrWait)
	}
	return errorKinds.Unless(register(ctx, c, desired.without(live)), provider.KindAlreadyExists)
}

func putConnectionPool(ctx context.Context, c *call) error {
	pool := sdk.Filled(c.Properties[connectionPool], nil)
	// RDS keeps the value of an omitted field, so a rollback must explicitly clear the fields that were unset before the update.
	for name, none := range map[string]any{"InitQuery": "", "SessionPinningFilters": []any{}} {
		if c.Undoing && pool[name] == nil && sdk.Dig(c.Previous[connectionPool], name) != nil {
			pool[name] = none
		}
	}
	if len(pool) == 0 {
		return nil
	}
	in := rds.ModifyDBProxyTargetGroupInput{DBProxyName: proxyName(c), TargetGroupName: targetGroupName(c)}
	return sdk.Err(sdk.Submit(ctx, c.Client.ModifyDBProxyTargetGroup, &in, map[string]any{"ConnectionPoolConfig": pool}, nil))
}

// targetHealth waits until the proxy can connect to newly registered databases. It does not wait for a cluster itself, for which RDS
// reports no health. Nor does it wait for a reader instance that no proxy endpoint uses, which RDS reports as UNUSED.
func targetHealth(ctx context.Context, c *call) (sdk.Level, error) {
	if !c.Changed(targetClusters) && !c.Changed(targetInstances) && c.Unfinished == nil {
		return sdk.Settled, nil
	}
	targets, err := listTargets(ctx, c)
	if err != nil {
		return sdk.NotYet, err
	}
	for _, target := range targets {
		switch health := cmp.Or(target.TargetHealth, &types.TargetHealth{}); {
		case health.State == types.TargetStateAvailable, health.State == types.TargetStateUnused:
		case health.State == "" && target.Type == types.TargetTypeTrackedCluster:
		case c.Since("unavailable") < targetTimeout:
			return sdk.Usable, nil
		default:
			return sdk.NotYet, sdk.Broken("the proxy can't connect to "+aws.ToString(target.RdsResourceId), new(string(health.Reason)), health.Description)
		}
	}
	return sdk.Settled, nil
}
