// Package route53 provisions hosted zones and their records through the API of Amazon Route 53.
package route53

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/route53/types"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("route53", route53.NewFromConfig, errorKinds, hostedZone(), recordSet(), recordSetGroup())
}

type (
	call  = sdk.Call[*route53.Client]
	kind  = sdk.Kind[*route53.Client]
	facet = sdk.Facet[*route53.Client]
)

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/Route53/latest/APIReference/API_CreateHostedZone.html#API_CreateHostedZone_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindNotFound:            "NoSuchHostedZone",
	provider.KindAlreadyExists:       "ConflictingDomainExists",
	provider.KindDependencyViolation: "HostedZoneNotEmpty",
	provider.KindInvalid:             "InvalidChangeBatch InvalidDomainName InvalidVPCId LastVPCAssociation PublicZoneVPCAssociation",
	// HostedZoneAlreadyExists means that a zone has the same CallerReference. That reference is unique to this attempt, so this attempt
	// created the zone. Treat the error like a lost response, so that the provider looks the zone up.
	provider.KindUnavailable: "HostedZoneAlreadyExists",
})

// trackChange saves the ID of a Route 53 change that has not reached all name servers yet. The function inSync later waits for that change.
func trackChange(c *call, change *types.ChangeInfo) {
	if change != nil && change.Status != types.ChangeStatusInsync {
		c.Note("change", aws.ToString(change.Id))
	}
}

// inSync waits until the change has reached all name servers. A DNS query before then could get a negative response, which is cached for a
// long time. If the response to the change request was lost, the change ID is unknown and inSync does not wait.
func inSync(ctx context.Context, c *call) (sdk.Level, error) {
	if c.Noted("change") == "" {
		return sdk.Settled, nil
	}
	out, err := c.Client.GetChange(ctx, &route53.GetChangeInput{Id: new(c.Noted("change"))})
	if err != nil || out.ChangeInfo.Status != types.ChangeStatusInsync {
		return sdk.Usable, err
	}
	return sdk.Settled, nil
}

var escaped = lazy.Regexp(`\\[0-3][0-7]{2}`)

// canonical returns a domain name in lowercase, with a trailing dot and without Route 53's octal escapes.
// https://docs.aws.amazon.com/Route53/latest/DeveloperGuide/DomainNameFormat.html
func canonical(name string) string {
	name = escaped().ReplaceAllStringFunc(name, func(code string) string {
		return string([]byte{(code[1]-'0')<<6 | (code[2]-'0')<<3 | (code[3] - '0')})
	})
	return strings.ToLower(strings.TrimSuffix(name, ".")) + "."
}

// templateSpelling chooses how to report a domain name. If the name in Route 53 (live) and the template's name (known) differ only in
// spelling, such as a trailing dot, it returns the template's. Otherwise it returns the name in Route 53.
func templateSpelling(live *string, known any) *string {
	if canonical(aws.ToString(live)) == canonical(sdk.Text(known)) {
		return new(sdk.Text(known))
	}
	return live
}

// zonesNamed lists the zones of a domain.
func zonesNamed(ctx context.Context, c *call, name string) (zones []types.HostedZone, err error) {
	name = canonical(name)
	for in := (route53.ListHostedZonesByNameInput{DNSName: &name}); ; {
		out, err := c.Client.ListHostedZonesByName(ctx, &in)
		if err != nil {
			return nil, err
		}
		zones = append(zones, slices.DeleteFunc(out.HostedZones, func(z types.HostedZone) bool { return canonical(*z.Name) != name })...)
		if !out.IsTruncated || canonical(aws.ToString(out.NextDNSName)) != name {
			return zones, nil
		}
		in.HostedZoneId = out.NextHostedZoneId
	}
}
