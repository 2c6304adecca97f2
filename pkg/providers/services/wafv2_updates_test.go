package services

import "testing"

// UpdateWebACL replaces everything but ApplicationConfig, and rejects an empty Description.
func TestAnUpdateOfAWebACLOmitsWhatWasRemovedAndKeepsItsApplicationConfig(t *testing.T) {
	const (
		required = `"DefaultAction":{"Allow":{}},"VisibilityConfig":{"CloudWatchMetricsEnabled":true,"MetricName":"m","SampledRequestsEnabled":true}`
		kept     = `"ApplicationConfig":{"Attributes":[{"Name":"kind","Values":["shop"]}]}`
		removed  = `"Description":"the shop","TokenDomains":["shop.example"]`
	)
	aclHas := func(fields string) exchange {
		return exchange{"GetWebACL", "", `{"LockToken":"t","WebACL":{` + required + `,` + fields + `}}`}
	}
	before, tags := aclHas(kept+","+removed), exchange{"ListTagsForResource", "", "{}"}
	req := updating("AWS::WAFv2::WebACL", "arn:aws:wafv2:eu-west-1:123456789012:regional/webacl/n/i",
		`{`+required+`,`+kept+`,`+removed+`}`, `{`+required+`}`)

	runScript(t, req, "", before, tags, before, exchange{"UpdateWebACL", kept + " !Description !TokenDomains", "{}"}, aclHas(kept), tags)
}
