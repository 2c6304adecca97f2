package cloudfront

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

type object = map[string]any

// tenantOnly is the ConnectionMode in which CloudFront rejects several settings, even if they have their default values.
const tenantOnly = "tenant-only"

// configOf converts a template's DistributionConfig to the API's fields. It fills in all defaults, because an update requires
// nearly every field.
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-properties-cloudfront-distribution-distributionconfig.html
func configOf(given any, reference string) object {
	config := sdk.Filled(given, object{
		"CallerReference": reference, "Comment": "", "DefaultRootObject": "", "HttpVersion": "http1.1", "WebACLId": "",
		"CacheBehaviors": []any{}, "CustomErrorResponses": []any{}, "OriginGroups": []any{},
		"Restrictions":      object{"GeoRestriction": object{"RestrictionType": "none"}},
		"ViewerCertificate": object{"CloudFrontDefaultCertificate": true},
	})
	rename(config, "IPV6Enabled", "IsIPV6Enabled")
	modernize(config)
	standard := config["ConnectionMode"] != tenantOnly
	if standard {
		config = sdk.Filled(config, object{"Aliases": []any{}, "PriceClass": "PriceClass_All"})
		config["Logging"] = sdk.Filled(config["Logging"], object{
			"Enabled": sdk.Text(sdk.Dig(config, "Logging/Bucket")) != "", "Bucket": "", "Prefix": "", "IncludeCookies": false,
		})
	}
	for _, path := range []string{"DefaultCacheBehavior", "CacheBehaviors/*"} {
		config = sdk.Rewrite(config, path, func(v any) any { return behavior(v, standard) })
	}
	config = sdk.Rewrite(config, "Origins/*", origin)
	config = sdk.Rewrite(config, "Restrictions/GeoRestriction", func(v any) any { return rename(sdk.Filled(v, nil), "Locations", "Items") })
	config = fill(config, "ViewerCertificate", object{"MinimumProtocolVersion": "TLSv1"})
	return fill(config, "CustomErrorResponses/*", object{"ErrorCachingMinTTL": 300, "ResponseCode": "", "ResponsePagePath": ""})
}

// modernize converts the legacy fields CNAMEs, CustomOrigin and S3Origin to Aliases and Origins.
func modernize(config object) {
	if names := sdk.Texts(config["CNAMEs"]); len(names) > 0 {
		config["Aliases"] = sdk.Models(append(sdk.Texts(config["Aliases"]), names...))
	}
	delete(config, "CNAMEs")
	for _, name := range []string{"CustomOrigin", "S3Origin"} {
		if config[name] == nil {
			continue
		}
		legacy := sdk.Filled(config[name], nil)
		origins, _ := config["Origins"].([]any)
		config["Origins"] = append(slices.Clone(origins), object{
			"Id": sdk.Dig(config, "DefaultCacheBehavior/TargetOriginId"), "DomainName": legacy["DNSName"], name + "Config": legacy,
		})
		delete(legacy, "DNSName")
		delete(config, name)
	}
}

func behavior(given any, standard bool) any {
	reading := []any{"GET", "HEAD"}
	b := sdk.Filled(given, object{
		"AllowedMethods": reading, "CachedMethods": reading, "Compress": false, "FieldLevelEncryptionId": "",
		"FunctionAssociations": []any{}, "LambdaFunctionAssociations": []any{}, "TrustedKeyGroups": []any{},
	})
	b["AllowedMethods"] = object{"Items": b["AllowedMethods"], "CachedMethods": b["CachedMethods"]}
	delete(b, "CachedMethods")
	if standard {
		b = sdk.Filled(b, object{"SmoothStreaming": false, "TrustedSigners": []any{}})
	}
	if sdk.Text(b["CachePolicyId"]) != "" {
		// A cache policy supersedes these fields. CloudFormation accepts both together, but the API does not.
		for _, name := range []string{"ForwardedValues", "MinTTL", "DefaultTTL", "MaxTTL"} {
			delete(b, name)
		}
		return b
	}
	b = sdk.Filled(b, object{"MinTTL": 0, "DefaultTTL": 86400, "MaxTTL": 31536000})
	return fill(b, "ForwardedValues", object{"Cookies": object{"Forward": "none"}, "Headers": []any{}, "QueryStringCacheKeys": []any{}})
}

func origin(given any) any {
	o := rename(sdk.Filled(given, object{"OriginPath": "", "OriginCustomHeaders": []any{}}), "OriginCustomHeaders", "CustomHeaders")
	o = fill(o, "S3OriginConfig", object{"OriginAccessIdentity": ""})
	o = fill(o, "OriginShield", object{"Enabled": false})
	return fill(o, "CustomOriginConfig", object{
		"HTTPPort": 80, "HTTPSPort": 443, "OriginKeepaliveTimeout": 5, "OriginReadTimeout": 30, "OriginSSLProtocols": []any{"TLSv1", "SSLv3"},
	})
}

func fill(o object, path string, defaults object) object {
	return sdk.Rewrite(o, path, func(v any) any { return sdk.Filled(v, defaults) })
}

func rename(o object, from, to string) object {
	o[to] = o[from]
	delete(o, from)
	return o
}
