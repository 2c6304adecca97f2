package route53

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/route53/types"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/attachments"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// recordSetGroup changes several records of one zone in one batch, which Route 53 applies completely or not at all.
func recordSetGroup() kind {
	return kind{
		Type: "AWS::Route53::RecordSetGroup", Identity: sdk.ByName, Unmarkable: true, CreateOnly: []string{"HostedZoneId", "HostedZoneName"},
		Create: createGroup, Find: findGroup, Stable: inSync, Read: readGroup, Delete: deleteGroup,
		Facets: []facet{{Properties: []string{"Comment", "RecordSets"}, Created: true, Put: putGroup}},
	}
}

// member is one DNS record of an AWS::Route53::RecordSetGroup.
type member struct {
	key key
	// given is the record's item in the RecordSets property.
	given map[string]any
	// call is a request that describes this DNS record as a separate AWS::Route53::RecordSet, so that the code for that resource type can
	// be reused.
	call *call
}

// membersOf returns the records that a group's properties describe. The hosted zone may be specified on a record instead of on the group.
func membersOf(ctx context.Context, c *call, properties map[string]any) (members []member, err error) {
	list, _ := properties["RecordSets"].([]any)
	zones := map[[2]string]string{}
	for _, item := range list {
		given := sdk.Filled(item, nil)
		one := *c
		one.Type = "AWS::Route53::RecordSet"
		one.PhysicalID = ""
		one.Previous = nil
		one.Properties = maps.Clone(given)
		if !one.Has("HostedZoneId") && !one.Has("HostedZoneName") {
			one.Properties["HostedZoneId"] = properties["HostedZoneId"]
			one.Properties["HostedZoneName"] = properties["HostedZoneName"]
		}
		named := [2]string{one.Text("HostedZoneId"), one.Text("HostedZoneName")}
		if zones[named] == "" {
			k, err := keyOf(ctx, &one, one.Properties)
			if err != nil {
				return nil, err
			}
			zones[named] = k.zone
		}
		one.Properties["HostedZoneId"] = zones[named]
		one.Properties["HostedZoneName"] = nil
		k := key{zones[named], canonical(one.Text("Name")), one.Text("Type"), one.Text("SetIdentifier")}
		if len(members) > 0 && members[0].key.zone != k.zone {
			return nil, sdk.Invalid("the RecordSets of a group must all be in one hosted zone")
		}
		members = append(members, member{k, given, &one})
	}
	return members, nil
}

// live returns the record as Route 53 has it, or nil.
func (m member) live(ctx context.Context) (*types.ResourceRecordSet, error) {
	_, set, err := getRecord(ctx, m.call, m.call.Properties)
	return set, errorKinds.Unless(err, provider.KindNotFound)
}

// model converts a live record to properties. If a value differs from the template only in spelling or order, the template's form is used.
func (m member) model(set types.ResourceRecordSet) map[string]any {
	if set.AliasTarget != nil {
		alias := *set.AliasTarget
		alias.DNSName = templateSpelling(alias.DNSName, sdk.Dig(m.given, "AliasTarget/DNSName"))
		set.AliasTarget = &alias
	}
	model := sdk.View{Properties: map[string]string{"ResourceRecords": "ResourceRecords/*/Value"}}.Of(m.call.Type, set).Properties
	if set.TTL != nil {
		model["TTL"] = sdk.Text(*set.TTL)
	}
	sorted := func(v any) []string { return slices.Sorted(slices.Values(sdk.Texts(v))) }
	same := []string{"HostedZoneId", "HostedZoneName", "Name"}
	if slices.Equal(sorted(model["ResourceRecords"]), sorted(m.given["ResourceRecords"])) {
		same = append(same, "ResourceRecords")
	}
	for _, name := range same {
		if m.given[name] != nil {
			model[name] = m.given[name]
		}
	}
	return model
}

// matches reports whether a live record has the values that the template gives.
func (m member) matches(set *types.ResourceRecordSet) bool {
	return set != nil && sdk.Covers(m.call.Type, "", m.model(*set), m.given)
}

func (m member) exists() error {
	return attachments.Exists("the " + m.key.kind + " record " + m.key.name + " already exists")
}

func createGroup(ctx context.Context, c *call) (string, error) {
	members, err := membersOf(ctx, c, c.Properties)
	if err != nil {
		return "", err
	}
	var b batch
	for _, m := range members {
		if err := b.create(m); err != nil {
			return "", err
		}
	}
	return attachments.GeneratedID(c), b.send(ctx, c)
}

// findGroup checks whether an earlier attempt has already created the record set group. That attempt would have created all DNS records in
// one atomic batch. The group therefore counts as created only if every record exists with its desired values.
func findGroup(ctx context.Context, c *call) (sdk.Found, error) {
	members, err := membersOf(ctx, c, c.Properties)
	if err != nil {
		return sdk.Found{}, err
	}
	existing, complete, err := existingMembers(ctx, members)
	if err == nil && c.Doubt && len(existing) > 0 && !complete {
		// Read the records again. An earlier request, whose response was lost, may have created them all while they were being read one by
		// one.
		existing, complete, err = existingMembers(ctx, members)
	}
	switch {
	case err != nil || len(existing) == 0:
		return sdk.Found{}, err
	case !complete || !c.Doubt:
		return sdk.Found{}, existing[0].exists()
	}
	return sdk.Found{ID: attachments.GeneratedID(c), Properties: c.Properties}, nil
}

// existingMembers returns the group's records that exist. The `complete` result is true if every record exists with its desired values.
func existingMembers(ctx context.Context, members []member) (existing []member, complete bool, err error) {
	complete = true
	for _, m := range members {
		set, err := m.live(ctx)
		if err != nil {
			return nil, false, err
		}
		complete = complete && m.matches(set)
		if set != nil {
			existing = append(existing, m)
		}
	}
	return existing, complete, nil
}

// putGroup updates an AWS::Route53::RecordSetGroup. It sends only the DNS records that the template adds, changes or removes.
func putGroup(ctx context.Context, c *call) error {
	after, err := membersOf(ctx, c, c.Properties)
	before, unread := membersOf(ctx, c, c.Previous)
	if err = cmp.Or(err, unread); err != nil {
		return err
	}
	if len(before) > 0 && len(after) > 0 && before[0].key.zone != after[0].key.zone {
		return &provider.Error{Kind: provider.KindImmutable, Code: "NotUpdatable", NoEffect: true, Message: "the RecordSets of a group can't move to another hosted zone"}
	}
	var b batch
	removed := slices.DeleteFunc(slices.Clone(before), func(m member) bool { return indexOf(after, m.key) >= 0 })
	for _, m := range removed {
		set, err := m.live(ctx)
		if err != nil {
			return err
		}
		// A rollback removes only the records that the failed update may have created.
		if set != nil && (!c.Undoing || m.matches(set)) {
			b.remove(m, set)
		}
	}
	// An earlier attempt may already have applied this change batch. That is possible if the batch was sent before, or if the records that
	// it removes are already gone.
	applied := c.Repeat || c.Noted(batchSent) != "" || len(removed) > 0 && len(b.deletes) == 0
	for _, m := range after {
		i := indexOf(before, m.key)
		if i >= 0 && sdk.Same(m.call.Type, "", before[i].call.Properties, m.call.Properties) {
			continue
		}
		set, err := m.live(ctx)
		switch {
		case err != nil:
			return err
		case set == nil:
		case i >= 0 && m.matches(set) && !before[i].matches(set):
			continue
		case i >= 0:
			b.remove(m, set) // Delete the record and create it again, because an UPSERT can't change its routing policy.
		case (applied || c.Undoing) && m.matches(set):
			continue
		default:
			return m.exists()
		}
		c.Note(m.key.id(), "written")
		if err := b.create(m); err != nil {
			return err
		}
	}
	c.Note(batchSent, "yes")
	return b.send(ctx, c)
}

// batchSent is the key of a flag that an update saves between polls, with Call.Note. The flag is set once the update has sent its change
// batch to Route 53.
const batchSent = "batch sent"

func indexOf(members []member, k key) int {
	return slices.IndexFunc(members, func(m member) bool { return m.key == k })
}

func deleteGroup(ctx context.Context, c *call) error {
	members, err := membersOf(ctx, c, c.Previous)
	if err != nil {
		return err
	}
	var b batch
	for _, m := range members {
		set, err := m.live(ctx)
		if err != nil {
			return err
		}
		if set != nil {
			b.remove(m, set)
		}
	}
	return b.send(ctx, c)
}

func readGroup(ctx context.Context, c *call) (sdk.Live, error) {
	known := c.Properties
	if len(known) == 0 {
		known = c.Previous
	}
	members, err := membersOf(ctx, c, known)
	if err != nil {
		return sdk.Live{}, err
	}
	var records []any
	for _, m := range members {
		set, err := m.live(ctx)
		if err != nil {
			return sdk.Live{}, err
		}
		if set != nil {
			records = append(records, m.model(*set))
		} else if c.Noted(m.key.id()) != "" {
			return sdk.Live{}, sdk.Broken("Route 53 accepted the " + m.key.kind + " record " + m.key.name + " but does not list it")
		}
	}
	if len(records) == 0 && len(members) > 0 {
		return sdk.Live{}, sdk.NotFound("record set group", c.PhysicalID)
	}
	properties := sdk.Filled(map[string]any{"HostedZoneId": known["HostedZoneId"], "HostedZoneName": known["HostedZoneName"]}, nil)
	if known["RecordSets"] != nil {
		properties["RecordSets"] = append([]any{}, records...)
	}
	return sdk.Live{Properties: properties, Attributes: map[string]any{"Id": c.PhysicalID}}, nil
}

// batch collects the DNS record changes for one ChangeResourceRecordSets request.
type batch struct {
	zone             key
	deletes, creates []types.Change
}

func (b *batch) create(m member) error {
	set, err := desiredRecord(m.call)
	b.zone = m.key
	b.creates = append(b.creates, types.Change{Action: types.ChangeActionCreate, ResourceRecordSet: set})
	return err
}

func (b *batch) remove(m member, live *types.ResourceRecordSet) {
	b.zone = m.key
	b.deletes = append(b.deletes, types.Change{Action: types.ChangeActionDelete, ResourceRecordSet: live})
}

func (b *batch) send(ctx context.Context, c *call) error {
	if len(b.deletes)+len(b.creates) == 0 {
		return nil
	}
	return changeRecords(ctx, c, b.zone, slices.Concat(b.deletes, b.creates)...)
}
