package cloudfront

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

type object = map[string]any

// tenantOnly is the ConnectionMode in which CloudFront rejects several settings, even if they have their default values.
const tenantOnly = "tenant-only"

// configOf converts a template's DistributionConfig to the API's fields. It fills in all defaults, because an update requires
// nearly every field.
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-properties-cloudfront-distribution-distributionconfig.html
func configOf(given any, reference string) object {
	config := direct.Filled(given, object{
		"CallerReference": reference, "Comment": "", "DefaultRootObject": "", "HttpVersion": "http1.1", "WebACLId": "",
		"CacheBehaviors": []any{}, "CustomErrorResponses": []any{}, "OriginGroups": []any{},
		"Restrictions":      object{"GeoRestriction": object{"RestrictionType": "none"}},
		"ViewerCertificate": object{"CloudFrontDefaultCertificate": true},
	})
	rename(config, "IPV6Enabled", "IsIPV6Enabled")
	modernize(config)
	standard := config["ConnectionMode"] != tenantOnly
	if standard {
		config = direct.Filled(config, object{"Aliases": []any{}, "PriceClass": "PriceClass_All"})
		config["Logging"] = direct.Filled(config["Logging"], object{
			"Enabled": direct.Text(direct.Dig(config, "Logging/Bucket")) != "", "Bucket": "", "Prefix": "", "IncludeCookies": false,
		})
	}
	for _, path := range []string{"DefaultCacheBehavior", "CacheBehaviors/*"} {
		config = direct.Rewrite(config, path, func(v any) any { return behavior(v, standard) })
	}
	config = direct.Rewrite(config, "Origins/*", origin)
	config = direct.Rewrite(config, "Restrictions/GeoRestriction", func(v any) any { return rename(direct.Filled(v, nil), "Locations", "Items") })
	config = fill(config, "ViewerCertificate", object{"MinimumProtocolVersion": "TLSv1"})
	return fill(config, "CustomErrorResponses/*", object{"ErrorCachingMinTTL": 300, "ResponseCode": "", "ResponsePagePath": ""})
}

// modernize converts the legacy fields CNAMEs, CustomOrigin and S3Origin to Aliases and Origins.
func modernize(config object) {
	if names := direct.Texts(config["CNAMEs"]); len(names) > 0 {
		config["Aliases"] = direct.Models(append(direct.Texts(config["Aliases"]), names...))
	}
	delete(config, "CNAMEs")
	for _, name := range []string{"CustomOrigin", "S3Origin"} {
		if config[name] == nil {
			continue
		}
		legacy := direct.Filled(config[name], nil)
		origins, _ := config["Origins"].([]any)
		config["Origins"] = append(slices.Clone(origins), object{
			"Id": direct.Dig(config, "DefaultCacheBehavior/TargetOriginId"), "DomainName": legacy["DNSName"], name + "Config": legacy,
		})
		delete(legacy, "DNSName")
		delete(config, name)
	}
}

func behavior(given any, standard bool) any {
	reading := []any{"GET", "HEAD"}
	b := direct.Filled(given, object{
		"AllowedMethods": reading, "CachedMethods": reading, "Compress": false, "FieldLevelEncryptionId": "",
		"FunctionAssociations": []any{}, "LambdaFunctionAssociations": []any{}, "TrustedKeyGroups": []any{},
	})
	b["AllowedMethods"] = object{"Items": b["AllowedMethods"], "CachedMethods": b["CachedMethods"]}
	delete(b, "CachedMethods")
	if standard {
		b = direct.Filled(b, object{"SmoothStreaming": false, "TrustedSigners": []any{}})
	}
	if direct.Text(b["CachePolicyId"]) != "" {
		// A cache policy supersedes these fields. CloudFormation accepts both together, but the API does not.
		for _, name := range []string{"ForwardedValues", "MinTTL", "DefaultTTL", "MaxTTL"} {
			delete(b, name)
		}
		return b
	}
	b = direct.Filled(b, object{"MinTTL": 0, "DefaultTTL": 86400, "MaxTTL": 31536000})
	return fill(b, "ForwardedValues", object{"Cookies": object{"Forward": "none"}, "Headers": []any{}, "QueryStringCacheKeys": []any{}})
}

func origin(given any) any {
	o := rename(direct.Filled(given, object{"OriginPath": "", "OriginCustomHeaders": []any{}}), "OriginCustomHeaders", "CustomHeaders")
	o = fill(o, "S3OriginConfig", object{"OriginAccessIdentity": ""})
	o = fill(o, "OriginShield", object{"Enabled": false})
	return fill(o, "CustomOriginConfig", object{
		"HTTPPort": 80, "HTTPSPort": 443, "OriginKeepaliveTimeout": 5, "OriginReadTimeout": 30, "OriginSSLProtocols": []any{"TLSv1", "SSLv3"},
	})
}

func fill(o object, path string, defaults object) object {
	return direct.Rewrite(o, path, func(v any) any { return direct.Filled(v, defaults) })
}

func rename(o object, from, to string) object {
	o[to] = o[from]
	delete(o, from)
	return o
}
