// Package ec2 provisions the resource types of Amazon EC2 through its own API.
package ec2

import (
	"context"
	"net/netip"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*ec2.Client]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("ec2", ec2.NewFromConfig, errorKinds,
		instance(), launchTemplate(), vpcEndpoint(), networkACL(), networkACLEntry(), volume(),
		vpc(), subnet(), internetGateway(), gatewayAttachment(), routeTable(), routeTableAssociation(), route(), flowLog(),
		elasticIP(), natGateway(), securityGroup(), securityGroupIngress(), securityGroupEgress(),
		routePropagation(), clientVPNEndpoint(), clientVPNAssociation(), interfacePermission(),
	)
}

// errorKinds classifies the service's own codes. Package direct already recognizes those that end in ".NotFound".
// https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html
var errorKinds = sdk.Codes(map[provider.Kind]string{
	// InvalidSubnet.Conflict means that the CIDR range is already in use.
	provider.KindAlreadyExists: "InvalidSubnet.Conflict FlowLogAlreadyExists Resource.AlreadyAssociated RouteAlreadyExists InvalidGroup.Duplicate " +
		"InvalidPermission.Duplicate InvalidLaunchTemplateName.AlreadyExistsException NetworkAclEntryAlreadyExists",
	provider.KindConflict:            "IncorrectState InvalidState InvalidVPCNetworkStateFault ConcurrentTagAccess IncorrectInstanceState IncorrectModificationState",
	provider.KindInvalid:             "InvalidSubnet.Range InvalidVpc.Range InvalidParameter OperationNotPermitted InvalidPermission.Malformed",
	provider.KindFailed:              "InsufficientInstanceCapacity", // This error has HTTP status 500, but is not transient.
	provider.KindPropagation:         "InvalidLaunchTemplateId.VersionNotFound",
	provider.KindThrottled:           "RequestResourceCountExceeded",
	provider.KindNotFound:            "InvalidNetworkAclEntry.Unknown Gateway.NotAttached NatGatewayNotFound InvalidLaunchTemplateName.NotFoundException InvalidLaunchTemplateId.NotFoundException",
	provider.KindDependencyViolation: "InvalidGroup.InUse InvalidIPAddress.InUse VolumeInUse",
})

// canonical normalizes a CIDR block as EC2 does. It returns any other string unchanged.
func canonical(text string) string {
	if p, err := netip.ParsePrefix(text); err == nil {
		return p.Masked().String()
	}
	return text
}

// mark returns an EC2 filter that selects the resources that this operation has created. It matches the tag that holds the operation's ID.
func mark(c *call) []types.Filter {
	return []types.Filter{filter("tag:"+sdk.MarkKey, c.Mark())}
}

// listing describes how to look up one type of EC2 resource with its Describe call. T is the SDK's struct for the resource.
type listing[T any] struct {
	// name is the noun for the resource in NotFound errors.
	name string
	// list returns the resources that have the IDs or match the filters.
	list func(ctx context.Context, c *call, ids []string, filters []types.Filter) ([]T, error)
	// known extracts the physical ID and the tags from an item of the Describe response.
	known func(T) (id string, tags []types.Tag)
}

// listed builds a listing, which describes how to look up one type of EC2 resource with its Describe call. fill puts IDs and filters into
// the call's input. The function "of" extracts the resources from the response, and "known" returns the physical ID and the tags of one
// resource.
func listed[In, Out, T any](name string, describe sdk.Operation[*ec2.Client, In, Out, ec2.Options], fill func(in *In, ids []string, filters []types.Filter), of func(*Out) []T, known func(T) (string, []types.Tag)) listing[T] {
	return listing[T]{name: name, known: known, list: func(ctx context.Context, c *call, ids []string, filters []types.Filter) ([]T, error) {
		in := new(In)
		fill(in, ids, filters)
		out, err := describe(c.Client, ctx, in)
		if err != nil {
			return nil, err
		}
		return of(out), nil
	}}
}

// find implements Kind.Find. It filters by the tag that identifies this operation, and then verifies the tag on each result.
func (l listing[T]) find(ctx context.Context, c *call) (sdk.Found, error) {
	list, err := l.list(ctx, c, nil, mark(c))
	if err != nil {
		return sdk.Found{}, err
	}
	for _, e := range list {
		if id, tags := l.known(e); sdk.TagMap(tags, pair)[sdk.MarkKey] == c.Mark() {
			return sdk.Found{ID: id}, nil
		}
	}
	return sdk.Found{}, nil
}

// get returns the resource with an ID.
func (l listing[T]) get(ctx context.Context, c *call, id string) (*T, error) {
	list, err := l.list(ctx, c, []string{id}, nil)
	if err != nil {
		return nil, err
	}
	if len(list) == 0 {
		return nil, sdk.NotFound(l.name, id)
	}
	return &list[0], nil
}

// stableWhen builds a stability check (Kind.Stable). The check describes the resource, and reports it as stable once the function
// "available" returns true.
func (l listing[T]) stableWhen(available func(*T) bool) func(context.Context, *call) (sdk.Level, error) {
	return func(ctx context.Context, c *call) (sdk.Level, error) {
		one, err := l.get(ctx, c, c.PhysicalID)
		if err != nil || !available(one) {
			return sdk.NotYet, err
		}
		return sdk.Settled, nil
	}
}

// read is like get, but also returns the resource's properties, including its tags.
func (l listing[T]) read(ctx context.Context, c *call, id string) (*T, map[string]any, error) {
	one, err := l.get(ctx, c, id)
	if err != nil {
		return nil, nil, err
	}
	properties := sdk.From(c.Type, one, nil)
	_, tags := l.known(*one)
	properties["Tags"] = model(tags)
	return one, properties, nil
}

func filter(name, value string) types.Filter {
	return types.Filter{Name: &name, Values: []string{value}}
}

// tagged returns the tag specification for a create. It returns nil if there are no tags, because EC2 rejects an empty specification.
func tagged(c *call, kind types.ResourceType) []types.TagSpecification {
	tags := sdk.TagList(c.Tags(), tag)
	if len(tags) == 0 {
		return nil
	}
	return []types.TagSpecification{{ResourceType: kind, Tags: tags}}
}

func tag(k, v *string) types.Tag      { return types.Tag{Key: k, Value: v} }
func pair(t types.Tag) (k, v *string) { return t.Key, t.Value }

// model converts tags from an EC2 response to the value of a CloudFormation Tags property.
func model(tags []types.Tag) any { return sdk.TagModel(sdk.TagMap(tags, pair)) }

// tags returns the step that updates a resource's tags. All EC2 types share it.
func tags() sdk.Facet[*ec2.Client] {
	return tagsOf(func(c *call) string { return c.PhysicalID })
}

// tagsOf returns the update step for the Tags property of an EC2 resource. The function "id" returns the ID to pass to CreateTags and
// DeleteTags, which may differ from the physical ID.
func tagsOf(id func(*call) string) sdk.Facet[*ec2.Client] {
	return sdk.Tags("Tags",
		func(ctx context.Context, c *call, tags map[string]string) error {
			_, err := c.Client.CreateTags(ctx, &ec2.CreateTagsInput{Resources: []string{id(c)}, Tags: sdk.TagList(tags, tag)})
			return err
		},
		func(ctx context.Context, c *call, keys []string) error {
			in := ec2.DeleteTagsInput{Resources: []string{id(c)}}
			for _, k := range keys {
				in.Tags = append(in.Tags, types.Tag{Key: &k})
			}
			_, err := c.Client.DeleteTags(ctx, &in)
			return err
		})
}

// toggle converts a boolean property to an EC2 attribute value.
func toggle(c *call, property string) *types.AttributeBooleanValue {
	return &types.AttributeBooleanValue{Value: aws.Bool(c.Text(property) == "true")}
}
