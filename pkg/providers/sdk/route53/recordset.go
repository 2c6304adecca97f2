package route53

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/route53/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

var (
	routings       = strings.Fields("CidrRoutingConfig Failover GeoLocation GeoProximityLocation MultiValueAnswer Region Weight")
	recordSettings = append(strings.Fields("AliasTarget HealthCheckId ResourceRecords SetIdentifier TTL Type"), routings...)
)

func recordSet() kind {
	return kind{
		Type: "AWS::Route53::RecordSet", Identity: sdk.ByName, Unmarkable: true, CreateOnly: []string{"HostedZoneId", "HostedZoneName", "Name"},
		Unhandled: map[string]string{"AZAffinity": "newer than the provider"},
		Create: func(ctx context.Context, c *call) (string, error) {
			k, err := keyOf(ctx, c, c.Properties)
			set, wrong := desiredRecord(c)
			if err = cmp.Or(err, wrong); err != nil {
				return "", err
			}
			return k.id(), changeRecords(ctx, c, k, types.Change{Action: types.ChangeActionCreate, ResourceRecordSet: set})
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			k, err := keyOf(ctx, c, c.Properties)
			if err != nil {
				return sdk.Found{}, err
			}
			return sdk.LikeAt(ctx, c, k.id(), readRecord)
		},
		Stable: inSync, Read: readRecord,
		Facets: []facet{{Properties: append([]string{"Comment"}, recordSettings...), Created: true, Put: putRecord}},
		// A delete must match the live record exactly, so the record is read first.
		Delete: func(ctx context.Context, c *call) error {
			k, set, err := getRecord(ctx, c, c.Previous)
			if err != nil {
				return err
			}
			return changeRecords(ctx, c, k, types.Change{Action: types.ChangeActionDelete, ResourceRecordSet: set})
		},
	}
}

// key identifies a DNS record set by its hosted zone, name, record type (kind) and SetIdentifier (set).
type key struct{ zone, name, kind, set string }

// id returns the record's physical ID. The format is "zone|name|type", as in cdkd, whose state format Slipway uses. A record with a set
// identifier uses Cloud Control's format "name|zone|type|set" instead.
func (k key) id() string {
	if k.set != "" {
		return strings.Join([]string{k.name, k.zone, k.kind, k.set}, "|")
	}
	return strings.Join([]string{k.zone, k.name, k.kind}, "|")
}

// keyOf returns the key of a record set. It takes the type and the set identifier from the properties, because an update can change both
// without changing the physical ID.
func keyOf(ctx context.Context, c *call, properties map[string]any) (k key, err error) {
	if c.Creating() && c.Text("HostedZoneId") != "" && c.Text("HostedZoneName") != "" {
		return k, sdk.Invalid("a record has HostedZoneId or HostedZoneName, not both")
	}
	switch p := strings.SplitN(c.PhysicalID, "|", 4); len(p) {
	case 1:
		k.name = p[0] // CloudFormation uses the record name alone as the physical ID.
	case 3:
		k = key{p[0], p[1], p[2], ""}
	case 4:
		k = key{p[1], p[0], p[2], p[3]}
	}
	text := func(name string) string { return sdk.Text(properties[name]) }
	if text("Type") != "" {
		k = key{cmp.Or(k.zone, strings.TrimPrefix(text("HostedZoneId"), "/hostedzone/")), cmp.Or(k.name, text("Name")), text("Type"), text("SetIdentifier")}
	}
	if k.zone != "" {
		return k, nil
	}
	if text("HostedZoneName") == "" {
		return k, sdk.Invalid("a record needs HostedZoneId or HostedZoneName")
	}
	switch zones, err := zonesNamed(ctx, c, text("HostedZoneName")); {
	case err != nil || len(zones) == 0:
		return k, cmp.Or(err, sdk.NotFound("hosted zone", "with this HostedZoneName"))
	case len(zones) > 1:
		return k, sdk.Invalid("several zones have this HostedZoneName: give HostedZoneId")
	default:
		k.zone = path.Base(*zones[0].Id)
		return k, nil
	}
}

func desiredRecord(c *call) (*types.ResourceRecordSet, error) {
	values := sdk.Rewrite(c.Given(recordSettings...), "ResourceRecords/*", func(v any) any { return map[string]any{"Value": v} })
	if sdk.Dig(values, "ResourceRecords/0") == nil {
		delete(values, "ResourceRecords")
	}
	set := &types.ResourceRecordSet{Name: new(c.Text("Name"))}
	return set, sdk.Into(values, set, nil)
}

func changeRecords(ctx context.Context, c *call, k key, changes ...types.Change) error {
	batch := types.ChangeBatch{Changes: changes}
	if c.Has("Comment") {
		batch.Comment = new(c.Text("Comment"))
	}
	out, err := c.Client.ChangeResourceRecordSets(ctx, &route53.ChangeResourceRecordSetsInput{HostedZoneId: &k.zone, ChangeBatch: &batch})
	if invalid, ok := errors.AsType[*types.InvalidChangeBatch](err); ok {
		failure := &provider.Error{Kind: provider.KindInvalid, Code: invalid.ErrorCode(), Message: cmp.Or(strings.Join(invalid.Messages, "; "), invalid.ErrorMessage()), Err: err}
		if strings.Contains(failure.Message, "but it already exists") {
			failure.Kind = provider.KindAlreadyExists
		}
		if strings.Contains(failure.Message, "Tried to delete") {
			failure.Kind = provider.KindConflict // The record has changed since it was read.
		}
		return failure
	}
	if err == nil {
		trackChange(c, out.ChangeInfo)
	}
	return err
}

func getRecord(ctx context.Context, c *call, properties map[string]any) (key, *types.ResourceRecordSet, error) {
	k, err := keyOf(ctx, c, properties)
	if err != nil {
		return k, nil, err
	}
	name := canonical(k.name)
	in := route53.ListResourceRecordSetsInput{HostedZoneId: &k.zone, StartRecordName: &name, StartRecordType: types.RRType(k.kind), MaxItems: aws.Int32(20)}
	for {
		out, err := c.Client.ListResourceRecordSets(ctx, &in)
		if err != nil {
			return k, nil, err
		}
		for _, set := range out.ResourceRecordSets {
			if canonical(*set.Name) == name && string(set.Type) == k.kind && aws.ToString(set.SetIdentifier) == k.set {
				return k, &set, nil
			}
		}
		if !out.IsTruncated || canonical(aws.ToString(out.NextRecordName)) != name {
			return k, nil, sdk.NotFound("record", k.id())
		}
		in.StartRecordType = out.NextRecordType
		in.StartRecordIdentifier = out.NextRecordIdentifier
	}
}

// putRecord updates a DNS record. If the record type (such as A) or the routing policy changes, it deletes and creates the record in one
// atomic batch. An UPSERT can change neither of them. An UPSERT would also overwrite a record of the new type that belongs to somebody
// else.
func putRecord(ctx context.Context, c *call) error {
	set, err := desiredRecord(c)
	if err != nil {
		return err
	}
	k, old, err := getRecord(ctx, c, c.Previous)
	swaps := c.Changed("Type") || c.Changed("SetIdentifier")
	if swaps {
		// If the desired record already exists, there is nothing to do. Either an earlier attempt has made the change, or this is the
		// rollback of a change that never happened. Either way, a record that still has the previous record type belongs to somebody else
		// and must not be deleted.
		switch live, err := readRecord(ctx, c); {
		case err == nil && sdk.Covers(c.Type, "", sortedRecords(live.Properties), sortedRecords(c.Given(recordSettings...))):
			return nil
		case errorKinds.Unless(err, provider.KindNotFound) != nil:
			return err
		}
	}
	if err != nil {
		return err
	}
	if !swaps && !slices.ContainsFunc(routings, c.Removed) {
		return changeRecords(ctx, c, k, types.Change{Action: types.ChangeActionUpsert, ResourceRecordSet: set})
	}
	return changeRecords(ctx, c, k, types.Change{Action: types.ChangeActionDelete, ResourceRecordSet: old}, types.Change{Action: types.ChangeActionCreate, ResourceRecordSet: set})
}

func sortedRecords(properties map[string]any) map[string]any {
	return sdk.Rewrite(properties, "ResourceRecords", func(v any) any { return sdk.Models(slices.Sorted(slices.Values(sdk.Texts(v)))) })
}

func readRecord(ctx context.Context, c *call) (sdk.Live, error) {
	known := c.Properties
	if len(known) == 0 {
		known = c.Previous
	}
	k, set, err := getRecord(ctx, c, known)
	if err != nil {
		return sdk.Live{}, err
	}
	set.Name = &k.name
	if set.AliasTarget != nil {
		set.AliasTarget.DNSName = templateSpelling(set.AliasTarget.DNSName, sdk.Dig(known, "AliasTarget/DNSName"))
	}
	more := map[string]any{"HostedZoneId": cmp.Or(sdk.Text(known["HostedZoneId"]), k.zone)}
	if set.TTL != nil {
		more["TTL"] = fmt.Sprint(*set.TTL)
	}
	return sdk.View{Properties: map[string]string{"ResourceRecords": "ResourceRecords/*/Value"}}.Of(c.Type, set, more), nil
}
