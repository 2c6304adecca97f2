package resourcetype

var route53Types = []Facts{
	{Type: "AWS::Route53::DNSSEC", Slots: []Slot{{On: "HostedZoneId", Global: true}}},
	{
		Type:         "AWS::Route53::HostedZone",
		SharesID:     true,
		IDAttributes: []string{"Id"},
		ComparedWith: []Source{
			recorded("4df2823b", "route53/overly_permissive_hosted_zone_caller_reference_replay").about("the error for a repeated caller reference"),
			compared("route53", 1583).about("removed tags"),
		},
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
	},
}
