// Package efs provisions file systems, their mount targets and access points through the API of Amazon Elastic File System.
package efs

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Service returns the service's resource types.
func Service() sdk.Set {
	return mapped.Service("efs", []mapped.Refusal{
		{Code: "FileSystemNotFound", Is: provider.KindNotFound},
		{Code: "MountTargetNotFound", Is: provider.KindNotFound},
		{Code: "AccessPointNotFound", Is: provider.KindNotFound},
		{Code: "PolicyNotFound", Is: provider.KindNotFound},
		{Code: "MountTargetConflict", Is: provider.KindAlreadyExists},
		{Code: "FileSystemInUse", Is: provider.KindDependencyViolation},
		{Code: "IncorrectFileSystemLifeCycleState", Is: provider.KindConflict},
		{Code: "IncorrectMountTargetState", Is: provider.KindConflict},
		// EFS returns this error for a creation token that was used before. KindUnavailable makes the provider look up the resource that the
		// token created, as it does after a lost response.
		{Code: "FileSystemAlreadyExists", Is: provider.KindUnavailable},
		{Code: "AccessPointAlreadyExists", Is: provider.KindUnavailable},
	}, fileSystem(), mountTarget(), accessPoint())
}

// withLifecycle builds a provider that waits until the resource's LifeCycleState is "available". All three EFS resource types have that
// field. Until then, the provider reports the stability level given in "before", such as sdk.NotYet.
func withLifecycle(r *mapped.Resource, before sdk.Level, facets ...mapped.Facet) mapped.Kind {
	k := r.Kind(facets...)
	k.Stable = func(ctx context.Context, c *mapped.Call) (sdk.Level, error) {
		described, err := r.Describe(ctx, c)
		switch state := mapped.Text(described, "LifeCycleState"); state {
		case "available":
			return sdk.Settled, nil
		case "error", "deleting", "deleted":
			return sdk.NotYet, sdk.Broken("its state is " + state)
		}
		return before, err
	}
	k.Gone = func(ctx context.Context, c *mapped.Call) (bool, error) {
		described, err := r.Describe(ctx, c)
		return mapped.Text(described, "LifeCycleState") == "deleted", err
	}
	return k
}

// item returns the first item of a list whose field has the given value, or nil.
func item(list []any, field, value string) any {
	if i := slices.IndexFunc(list, func(e any) bool { return mapped.Text(e, field) == value }); i >= 0 {
		return list[i]
	}
	return nil
}

// unlessDeleting is called when an existing resource has the create's idempotency token. It normally returns that resource (found). If the
// resource is being deleted, it makes the create wait instead, because the token can be reused once the delete has finished.
func unlessDeleting(described any, found sdk.Found) (sdk.Found, error) {
	switch mapped.Text(described, "LifeCycleState") {
	case "deleting":
		return sdk.Found{}, sdk.ErrWait
	case "deleted":
		return sdk.Found{}, nil
	}
	return found, nil
}

func tagging(property string) mapped.Tagging {
	return mapped.Tagging{Property: property, At: "Tags", Add: "TagResource", Remove: "UntagResource"}
}

// mountTarget returns the provider for mount targets, which it looks up by subnet. It waits until the target is available, because the
// file system can't be mounted earlier.
func mountTarget() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::EFS::MountTarget", Fixed: "FileSystemId IpAddress IpAddressType Ipv6Address SubnetId",
		Create: "CreateMountTarget", Get: "DescribeMountTargets", At: "MountTargets/0", Delete: "DeleteMountTarget",
		ID: "{.MountTargetId}", Key: mapped.Templates{"MountTargetId": "{id}"}, Attributes: mapped.Templates{"Id": "{id}", "IpAddress": "{.IpAddress}"},
	}
	r.Reading = func(ctx context.Context, c *mapped.Call, described mapped.Doc) error {
		return r.Also(ctx, c, described, "SecurityGroups", "DescribeMountTargetSecurityGroups", "SecurityGroups")
	}
	k := withLifecycle(r, sdk.Usable, r.Update("ModifyMountTargetSecurityGroups", "SecurityGroups", nil))
	k.LookFirst = true
	k.Find = func(ctx context.Context, c *mapped.Call) (sdk.Found, error) {
		out, err := r.Ask(ctx, c, r.Get, c.Given("FileSystemId"))
		if id := mapped.Text(item(mapped.List(out, "MountTargets"), "SubnetId", c.Text("SubnetId")), "MountTargetId"); id != "" {
			return sdk.LikeAt(ctx, c, id, r.Read)
		}
		return sdk.Found{}, err
	}
	return k
}

func accessPoint() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::EFS::AccessPoint", Identity: sdk.ByToken, Fixed: "ClientToken FileSystemId PosixUser RootDirectory",
		Create: "CreateAccessPoint", Get: "DescribeAccessPoints", At: "AccessPoints/0", Delete: "DeleteAccessPoint",
		ID: "{.AccessPointId}", Key: mapped.Templates{"AccessPointId": "{id}", "ResourceId": "{id}"},
		Attributes: mapped.Templates{"AccessPointId": "{id}", "Arn": "{.AccessPointArn}"}, Tags: tagging("AccessPointTags"),
		Sending: func(_ context.Context, c *mapped.Call, in mapped.Doc) error {
			mapped.Move(in, "AccessPointTags", "Tags")
			mapped.Default(in, "ClientToken", *c.AttemptToken())
			if len(mapped.Object(in, "RootDirectory")) == 0 { // The CDK writes an empty object by default.
				delete(in, "RootDirectory")
			}
			return nil
		},
	}
	k := withLifecycle(r, sdk.NotYet)
	// DescribeAccessPoints accepts the ID of the file system or of the access point, but not both.
	listing := *r
	listing.List = r.Get
	listing.Items = "AccessPoints"
	listing.Key = mapped.Templates{"FileSystemId": "{FileSystemId}"}
	k.NeedsMark = true
	k.Find = func(ctx context.Context, c *mapped.Call) (sdk.Found, error) {
		all, err := listing.Listed(ctx, c)
		for _, point := range all {
			// Look for an access point whose tag shows that this operation created it. If the template sets a ClientToken, also look for an
			// access point with that token. Somebody else's access point may already use the token, just as it might use a custom name.
			if tags := sdk.TagsOf(point["Tags"]); tags[sdk.MarkKey] == c.Mark() || c.Has("ClientToken") && point["ClientToken"] == c.Text("ClientToken") {
				return unlessDeleting(point, sdk.Found{ID: mapped.Text(point, "AccessPointId"), Tags: tags})
			}
		}
		return sdk.Found{}, err
	}
	return k
}
