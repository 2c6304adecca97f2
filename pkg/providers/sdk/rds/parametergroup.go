package rds

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/rds/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// groupCalls holds the API calls that differ between instance parameter groups and cluster parameter groups.
type groupCalls struct {
	typeName, name, resource string
	attributes               map[string]string

	create   func(ctx context.Context, c *call, values map[string]any) error
	describe func(ctx context.Context, c *call) (group any, err error)
	// list returns the group's parameters that have the given Source in the RDS API, such as "user". It returns all parameters if source is
	// nil.
	list          func(ctx context.Context, c *call, source *string) ([]types.Parameter, error)
	modify, reset func(ctx context.Context, c *call, some []types.Parameter) error
	remove        func(ctx context.Context, c *call) error
}

var familyName = sdk.Renames{"Family": "DBParameterGroupFamily"}

func parameterGroup() kind {
	return groupCalls{
		typeName: "AWS::RDS::DBParameterGroup", name: "DBParameterGroupName", resource: "pg",
		attributes: map[string]string{"DBParameterGroupArn": "DBParameterGroupArn", "DBParameterGroupName": "DBParameterGroupName"},
		create: func(ctx context.Context, c *call, values map[string]any) error {
			return sdk.Err(sdk.Submit(ctx, c.Client.CreateDBParameterGroup, &rds.CreateDBParameterGroupInput{}, values, familyName))
		},
		describe: func(ctx context.Context, c *call) (any, error) {
			out, err := c.Client.DescribeDBParameterGroups(ctx, &rds.DescribeDBParameterGroupsInput{DBParameterGroupName: &c.PhysicalID})
			return sdk.Dig(sdk.Tree(out), "DBParameterGroups/0"), err
		},
		list: func(ctx context.Context, c *call, source *string) ([]types.Parameter, error) {
			return awscall.All(ctx, rds.NewDescribeDBParametersPaginator(c.Client, &rds.DescribeDBParametersInput{DBParameterGroupName: &c.PhysicalID, Source: source}),
				func(out *rds.DescribeDBParametersOutput) []types.Parameter { return out.Parameters })
		},
		modify: func(ctx context.Context, c *call, some []types.Parameter) error {
			return sdk.Err(c.Client.ModifyDBParameterGroup(ctx, &rds.ModifyDBParameterGroupInput{DBParameterGroupName: &c.PhysicalID, Parameters: some}))
		},
		reset: func(ctx context.Context, c *call, some []types.Parameter) error {
			return sdk.Err(c.Client.ResetDBParameterGroup(ctx, &rds.ResetDBParameterGroupInput{DBParameterGroupName: &c.PhysicalID, Parameters: some, ResetAllParameters: new(false)}))
		},
		remove: sdk.CallByID((*rds.Client).DeleteDBParameterGroup, "DBParameterGroupName"),
	}.kind()
}

func clusterParameterGroup() kind {
	return groupCalls{
		typeName: "AWS::RDS::DBClusterParameterGroup", name: "DBClusterParameterGroupName", resource: "cluster-pg",
		create: func(ctx context.Context, c *call, values map[string]any) error {
			return sdk.Err(sdk.Submit(ctx, c.Client.CreateDBClusterParameterGroup, &rds.CreateDBClusterParameterGroupInput{}, values, familyName))
		},
		describe: func(ctx context.Context, c *call) (any, error) {
			out, err := c.Client.DescribeDBClusterParameterGroups(ctx, &rds.DescribeDBClusterParameterGroupsInput{DBClusterParameterGroupName: &c.PhysicalID})
			return sdk.Dig(sdk.Tree(out), "DBClusterParameterGroups/0"), err
		},
		list: func(ctx context.Context, c *call, source *string) ([]types.Parameter, error) {
			in := rds.DescribeDBClusterParametersInput{DBClusterParameterGroupName: &c.PhysicalID, Source: source}
			return awscall.All(ctx, rds.NewDescribeDBClusterParametersPaginator(c.Client, &in), func(out *rds.DescribeDBClusterParametersOutput) []types.Parameter { return out.Parameters })
		},
		modify: func(ctx context.Context, c *call, some []types.Parameter) error {
			return sdk.Err(c.Client.ModifyDBClusterParameterGroup(ctx, &rds.ModifyDBClusterParameterGroupInput{DBClusterParameterGroupName: &c.PhysicalID, Parameters: some}))
		},
		reset: func(ctx context.Context, c *call, some []types.Parameter) error {
			return sdk.Err(c.Client.ResetDBClusterParameterGroup(ctx, &rds.ResetDBClusterParameterGroupInput{DBClusterParameterGroupName: &c.PhysicalID, Parameters: some}))
		},
		remove: sdk.CallByID((*rds.Client).DeleteDBClusterParameterGroup, "DBClusterParameterGroupName"),
	}.kind()
}

func (g groupCalls) kind() kind {
	fixed := []string{g.name, "Description", "Family"}
	return kind{
		Type: g.typeName, Identity: sdk.ByName, CreateOnly: fixed,
		Create: func(ctx context.Context, c *call) (string, error) {
			return nameOf(c, g.name), g.create(ctx, c, tagged(c, fixed...))
		},
		Find: findBy(g.name, g.read), Read: g.read, Delete: g.remove,
		Facets: []facet{{Properties: []string{"Parameters"}, Put: g.put}, tags(g.resource)},
	}
}

// put sends the parameters that differ from the live group, twenty per call. A static parameter takes effect at the next reboot.
func (g groupCalls) put(ctx context.Context, c *call) error {
	all, err := g.list(ctx, c, nil)
	if err != nil {
		return err
	}
	live := map[string]types.Parameter{}
	for _, p := range all {
		live[aws.ToString(p.ParameterName)] = p
	}
	want := sdk.Filled(sdk.Parsed(c.Properties["Parameters"]), nil)
	var set, gone []types.Parameter
	for _, name := range slices.Sorted(maps.Keys(sdk.Filled(sdk.Parsed(c.Previous["Parameters"]), want))) {
		p := types.Parameter{ParameterName: &name, ApplyMethod: types.ApplyMethodImmediate}
		now := live[name]
		if aws.ToString(now.ApplyType) == "static" {
			p.ApplyMethod = types.ApplyMethodPendingReboot
		}
		switch value := sdk.Text(want[name]); {
		case want[name] == nil && now.ParameterValue != nil && aws.ToString(now.Source) != "engine-default" && aws.ToString(now.Source) != "system":
			gone = append(gone, p)
		case want[name] != nil && value != aws.ToString(now.ParameterValue):
			p.ParameterValue = &value
			set = append(set, p)
		}
	}
	send := func(list []types.Parameter, by func(context.Context, *call, []types.Parameter) error) {
		for _, some := range batches(list) {
			if err == nil {
				err = by(ctx, c, some)
			}
		}
	}
	// The resets come first, as in CloudFormation's handlers. A removed parameter may not fit the new value of one that it depends on.
	send(gone, g.reset)
	send(set, g.modify)
	if awscall.Code(err) == "InvalidDBParameterGroupState" {
		return sdk.ErrWait // The previous change is still being applied.
	}
	return err
}

// dependentParameters are sets of parameters that RDS validates against each other. CloudFormation's handlers send each set in one request.
// https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-rds
var dependentParameters = []string{
	"aurora_enhanced_binlog", "binlog_backup", "binlog_replication_globaldb",
	"binlog_format", "rds.change_data_capture_streaming",
	"character_set_server", "collation_server",
	"enforce_gtid_consistency", "gtid-mode",
	"password_encryption", "rds.accepted_password_auth_method",
	"ssl_max_protocol_version", "ssl_min_protocol_version",
}

// batches divides parameters into batches of at most twenty, one per request. The parameters that RDS validates against each other
// (dependentParameters) all go into the first batch.
func batches(parameters []types.Parameter) [][]types.Parameter {
	var first, rest []types.Parameter
	for _, p := range parameters {
		if slices.Contains(dependentParameters, aws.ToString(p.ParameterName)) {
			first = append(first, p)
		} else {
			rest = append(rest, p)
		}
	}
	return slices.Collect(slices.Chunk(append(first, rest...), 20))
}

func (g groupCalls) read(ctx context.Context, c *call) (sdk.Live, error) {
	group, err := g.describe(ctx, c)
	if err != nil || group == nil {
		return sdk.Live{}, cmp.Or(err, sdk.NotFound("parameter group", c.PhysicalID))
	}
	own, err := g.list(ctx, c, new("user"))
	if err != nil {
		return sdk.Live{}, err
	}
	parameters := sdk.TagMap(own, func(p types.Parameter) (k, v *string) { return p.ParameterName, p.ParameterValue })
	if err := g.addDeclaredDefaults(ctx, c, parameters); err != nil {
		return sdk.Live{}, err
	}
	arn := sdk.Text(sdk.Dig(group, strings.TrimSuffix(g.name, "Name")+"Arn"))
	return withTags(ctx, c, &arn, sdk.View{Renames: familyName, Attributes: g.attributes}.Of(c.Type, group, map[string]any{"Parameters": parameters}))
}

// addDeclaredDefaults adds to the user's parameters those that the template sets to their default values. Neither put nor CloudFormation
// sends such a parameter, so RDS does not list it as the user's.
func (g groupCalls) addDeclaredDefaults(ctx context.Context, c *call, parameters map[string]string) error {
	missing := sdk.Filled(sdk.Parsed(c.Known("Parameters")), nil)
	for name := range parameters {
		delete(missing, name)
	}
	if len(missing) == 0 {
		return nil
	}

	all, err := g.list(ctx, c, nil)
	if err != nil {
		return err
	}

	for _, p := range all {
		name := aws.ToString(p.ParameterName)
		if missing[name] != nil && sdk.Text(missing[name]) == aws.ToString(p.ParameterValue) {
			parameters[name] = aws.ToString(p.ParameterValue)
		}
	}
	return nil
}
