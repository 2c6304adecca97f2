package resourcetype

var route53Types = []Facts{
	{Type: "AWS::Route53::DNSSEC", Slots: []Slot{{On: "HostedZoneId", Global: true}}},
	{
		Type:         "AWS::Route53::HostedZone",
		SharesID:     true,
		IDAttributes: []string{"Id"},
		ComparedWith: []Source{compared("route53"), recordings},
	},
	{Type: "AWS::Route53::QueryLoggingConfig", Slots: []Slot{{On: "HostedZoneId", Global: true}}},
	{
		Type:             "AWS::Route53::RecordSet",
		IDFrom:           []string{"HostedZoneId", "Name", "Type"},
		ReplacedOnChange: []string{"Name"},
		ComparedWith:     []Source{recordings},
	},
}
