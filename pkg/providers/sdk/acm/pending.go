package acm

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
)

// pending says what ACM needs before it issues a certificate, or "" if ACM has not said so yet. Like CloudFormation's events, it has each
// DNS record that the user has to create. A domain and its wildcard share one record.
func pending(c *mapped.Call, described mapped.Doc) string {
	inRoute53 := map[string]bool{}
	for _, option := range mapped.List(c.Properties, "DomainValidationOptions") {
		if mapped.Text(option, "HostedZoneId") != "" {
			inRoute53[strings.ToLower(mapped.Text(option, "DomainName"))] = true
		}
	}
	var missing, written []string
	byEmail := false
	for _, v := range mapped.List(described, "DomainValidationOptions") {
		record := mapped.Text(v, "ResourceRecord/Name") + " CNAME " + mapped.Text(v, "ResourceRecord/Value")
		switch {
		case mapped.Text(v, "ValidationStatus") == "SUCCESS":
		case mapped.Text(v, "ValidationMethod") == "EMAIL":
			byEmail = true
		case mapped.Text(v, "ResourceRecord/Name") == "":
		case inRoute53[strings.ToLower(mapped.Text(v, "DomainName"))]:
			written = append(written, record)
		default:
			missing = append(missing, record)
		}
	}
	missing = slices.DeleteFunc(collections.SortUnique(missing), func(record string) bool { return slices.Contains(written, record) })
	switch {
	case len(missing) == 1:
		return "ACM issues the certificate once you have created this DNS record: " + missing[0]
	case len(missing) > 1:
		return "ACM issues the certificate once you have created these DNS records: " + strings.Join(missing, ", ")
	case byEmail:
		return "ACM issues the certificate once the domain's owner has approved its validation email"
	case len(written) > 0:
		return "ACM has not found the validation records in Route 53 yet; the hosted zone must be public, and serve the domain"
	}
	return ""
}
