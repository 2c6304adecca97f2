package resourcetype

var cloudfrontTypes = []Facts{
	{
		Type:         "AWS::CloudFront::CachePolicy",
		IDAttributes: []string{"Id"},
		ComparedWith: []Source{recordings},
		DeletedAfter: []string{"AWS::CloudFront::Distribution"},
	},
	{Type: "AWS::CloudFront::CloudFrontOriginAccessIdentity", IDAttributes: []string{"Id"}},
	{
		Type:                   "AWS::CloudFront::Distribution",
		Unsent:                 []string{"DistributionConfig.Origins.CustomOriginConfig.OriginHttpVersion", "DistributionConfig.Origins.VpcOriginConfig.OriginHttpVersion"},
		IDAttributes:           []string{"Id"},
		Stateful:               true,
		ComparedWith:           []Source{recordings},
		ServesOldConfiguration: true,
		GrantsFirst:            true,
		InitiallyUnset:         []string{"Tags"},
	},
	{Type: "AWS::CloudFront::Function", SharesID: true, ComparedWith: []Source{recordings}, Quota: 100},
	{Type: "AWS::CloudFront::MonitoringSubscription", Slots: []Slot{{On: "DistributionId", Global: true}}},
	{
		Type:         "AWS::CloudFront::OriginAccessControl",
		IDAttributes: []string{"Id"},
		ComparedWith: []Source{recordings},
		DeletedAfter: []string{"AWS::CloudFront::Distribution"},
		Quota:        100,
	},
	{Type: "AWS::CloudFront::OriginRequestPolicy", IDAttributes: []string{"Id"}},
	{Type: "AWS::CloudFront::ResponseHeadersPolicy", IDAttributes: []string{"Id"}, DeletedAfter: []string{"AWS::CloudFront::Distribution"}},
}
