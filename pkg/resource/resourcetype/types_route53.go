package resourcetype

import "github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"

var route53Types = []Facts{
	{Type: "AWS::Route53::DNSSEC", Slots: []Slot{{On: "HostedZoneId", Global: true}}},
	{
		Type:         hostedZone,
		SharesID:     true,
		IDAttributes: []string{"Id"},
		ComparedWith: []Source{
			recorded("4df2823b", "route53/overly_permissive_hosted_zone_caller_reference_replay").about("the error for a repeated caller reference"),
			compared("route53", 1583).about("removed tags"),
		},
		Removals:         []Removal{{Source: comparedAt("adf20cba", "src/provisioning/providers/route53/shared.ts"), Kept: "VPCs"}},
		JoinedAttributes: []string{"NameServers"},
		Console:          ConsolePage{Path: "route53/v2/hostedzones#ListRecordSets/{id}"},
	},
	{Type: "AWS::Route53::QueryLoggingConfig", Slots: []Slot{{On: "HostedZoneId", Global: true}}},
	{
		Type:             "AWS::Route53::RecordSet",
		ParentByID:       "HostedZoneId",
		ParentByName:     "HostedZoneName",
		IDFrom:           []string{"HostedZoneId", "Name", "Type"},
		ReplacedOnChange: []string{"Name"},
		ComparedWith: []Source{
			recorded("abd08117", "route53/ns_record_set_create_at_apex_rejected_as_already_existing").about(nameTakenError),
		},
		Ref:      recordSetRef,
		Identity: Identity{Discriminator: "SetIdentifier"},
		// cdkd measured in August 2026 that CloudFormation rejects the type. The schema's identifier also needs a SetIdentifier, which an
		// ordinary record lacks.
		NotImportable: true,
	},
	{Type: recordSetGroup, ParentByID: "HostedZoneId", ParentByName: "HostedZoneName"},
}

const (
	hostedZone     = "AWS::Route53::HostedZone"
	recordSetGroup = "AWS::Route53::RecordSetGroup"
)

// ParentProbe returns a resource whose read reports the ID of the parent that it names (see Facts.ParentByName). That is the given
// resource itself, or the first record of a group of records. The properties of the result are nil if there is none.
func ParentProbe(typeName string, properties map[string]any) (probeType string, probe map[string]any) {
	if typeName != recordSetGroup {
		return typeName, properties
	}
	if records := jsonvalue.Objects(properties["RecordSets"]); len(records) > 0 {
		probe = records[0]
	}
	return "AWS::Route53::RecordSet", probe
}
