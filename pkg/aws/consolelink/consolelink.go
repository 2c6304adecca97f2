// Package consolelink builds links into the AWS Management Console.
//
// AWS does not document these URLs, and may change them. Every link uses the console host of its region's partition, and user-supplied
// text is always escaped. A function returns "" if it can't build a link.
package consolelink

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

var validRegion = lazy.Regexp(`^[a-z]+(-[a-z]+)+-\d+$`)

// page returns the link to a path of a region's console.
func page(region, path string) string {
	host := partition.Of(region).Console
	if host == "" || !validRegion().MatchString(region) {
		return ""
	}
	return "https://" + region + "." + host + "/" + path
}

// escape percent-encodes text for use in a URL. Only letters, digits and "-_.~" stay as they are.
func escape(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

// Resource returns the link to a resource's console page. If no page is known for the type, it returns a link that makes the console look
// the resource up by ARN. resourceARN may be "".
func Resource(region, resourceType, physicalID, resourceARN string) string {
	if known := resourcetype.Of(resourceType).Console; known.Path != "" && strings.Trim(physicalID, ".") != "" {
		id := strings.NewReplacer(known.Recode...).Replace(escape(physicalID))
		return page(region, strings.NewReplacer("{id}", id, "{region}", region).Replace(known.Path))
	}
	for _, candidate := range []string{resourceARN, physicalID} {
		if arn.IsARN(candidate) && resourcetype.ConsoleFindsARN(resourceType) {
			return page(region, "go/view?arn="+escape(candidate))
		}
	}
	return ""
}

// Quotas returns the link to the quotas of a type's service in Service Quotas, or to the list of services if its page is not known.
func Quotas(region, resourceType string) string {
	service := resourcetype.QuotaService(resourceType)
	if service == "" {
		return page(region, "servicequotas/home/services")
	}
	return page(region, "servicequotas/home/services/"+service+"/quotas")
}

// Logs returns a console link that opens a CloudWatch Logs Insights query for the given log groups and time range.
func Logs(region string, groups []string, query string, from, to time.Time) string {
	// The console expects JSURL (https://github.com/Sage/jsurl), which escapes most characters in a string as "*" followed by two hex digits.
	quote := func(text string) string {
		var b strings.Builder
		b.WriteString("~'")
		for _, c := range []byte(text) {
			if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_' || c == '.' {
				b.WriteByte(c)
			} else {
				fmt.Fprintf(&b, "*%02x", c)
			}
		}
		return b.String()
	}
	const layout = "2006-01-02T15:04:05.000Z"
	var sources string
	for _, group := range groups {
		sources += quote(group)
	}
	return page(region, "cloudwatch/home?region="+region+"#logsV2:logs-insights$3FqueryDetail$3D~(end"+quote(to.UTC().Format(layout))+
		"~start"+quote(from.UTC().Format(layout))+"~timeType~'ABSOLUTE~tz~'UTC~editorString"+quote(query)+"~source~("+sources+"))")
}
