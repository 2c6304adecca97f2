package resourcetype

var cloudfrontTypes = []Facts{
	{
		Type:         "AWS::CloudFront::CachePolicy",
		IDAttributes: []string{"Id"},
		ComparedWith: []Source{
			recorded("4df2823b", "cloudfront/cache_policy_update_stale_etag_fails").about("the error for an outdated ETag"),
		},
		DeletedAfter: []string{"AWS::CloudFront::Distribution"},
	},
	{
		Type:         "AWS::CloudFront::CloudFrontOriginAccessIdentity",
		IDAttributes: []string{"Id"},
		SharesID:     true,
		DeletedAfter: []string{"AWS::CloudFront::Distribution"},
	},
	{
		Type:         "AWS::CloudFront::Distribution",
		Unsent:       []string{"DistributionConfig.Origins.CustomOriginConfig.OriginHttpVersion", "DistributionConfig.Origins.VpcOriginConfig.OriginHttpVersion"},
		IDAttributes: []string{"Id"},
		ComparedWith: []Source{
			recorded("4df2823b", "cloudformation__cloudfront/deploy_cloudfront_distribution_and_monitoring_subscription_round_trip_and_delete").
				about(notFoundError),
		},
		StabilizesLate:         everyWrite,
		LateOnlyForViewers:     true,
		OnlyAddress:            "DomainName",
		ServesOldConfiguration: true,
		GrantsFirst:            true,
		InitiallyUnset:         []string{"Tags"},
		UnorderedLists:         []string{"DistributionConfig.Restrictions.GeoRestriction.Locations"},
		Console:                ConsolePage{Path: "cloudfront/v4/home#/distributions/{id}"},
	},
	{
		Type:     "AWS::CloudFront::Function",
		SharesID: true,
		ComparedWith: []Source{
			recorded("4df2823b", "cloudfront/delete_function_stale_etag_rejected").about("the error for an outdated ETag"),
		},
		Quota: 100,
	},
	{Type: "AWS::CloudFront::MonitoringSubscription", Slots: []Slot{{On: "DistributionId", Global: true}}},
	{
		Type:         "AWS::CloudFront::OriginAccessControl",
		IDAttributes: []string{"Id"},
		ComparedWith: []Source{
			recorded("4df2823b", "cloudformation__cloudfront/cfn_cloudfront_origin_access_control_create_update_in_place_stale_etag_refused_then_delete").
				about(notFoundError),
		},
		DeletedAfter: []string{"AWS::CloudFront::Distribution"},
		Quota:        100,
	},
	{Type: "AWS::CloudFront::OriginRequestPolicy", IDAttributes: []string{"Id"}},
	{Type: "AWS::CloudFront::ResponseHeadersPolicy", IDAttributes: []string{"Id"}, DeletedAfter: []string{"AWS::CloudFront::Distribution"}},
}
