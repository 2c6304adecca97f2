package cloud

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/route53/types"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
)

// hostedZone implements the hosted-zone lookup (HostedZone.fromLookup). It returns {Id, Name} of the domain's only matching zone. The
// values keep Route 53's /hostedzone/ prefix and trailing dot, which the construct removes.
func hostedZone(ctx context.Context, in *environment, q lookup.Query) (any, error) {
	var query hostedZoneQuery
	if err := decode(q, &query); err != nil {
		return nil, err
	}
	client := route53.NewFromConfig(in.cfg)
	zones, err := zonesNamed(ctx, client, query.DomainName)
	if err != nil {
		return nil, err
	}
	zones = slices.DeleteFunc(zones, func(z types.HostedZone) bool {
		return (z.Config != nil && z.Config.PrivateZone) != query.PrivateZone
	})
	if query.VpcID != "" {
		if zones, err = associated(ctx, client, zones, query.VpcID); err != nil {
			return nil, err
		}
	}
	what := "public hosted zone of " + query.DomainName
	if query.PrivateZone {
		what = "private hosted zone of " + query.DomainName
	}
	if query.VpcID != "" {
		what += " associated with " + query.VpcID
	}
	one, err := only(zones, what)
	if err != nil {
		return nil, err
	}
	return map[string]any{"Id": aws.ToString(one.Id), "Name": aws.ToString(one.Name)}, nil
}

type hostedZoneQuery struct {
	DomainName  string `json:"domainName"`
	PrivateZone bool   `json:"privateZone"`
	VpcID       string `json:"vpcId"`
}

// zonesNamed lists the zones with the given name. Route 53 lists zones in name order from the requested name, so exact matches come first:
// https://docs.aws.amazon.com/Route53/latest/APIReference/API_ListHostedZonesByName.html
func zonesNamed(ctx context.Context, client *route53.Client, domain string) ([]types.HostedZone, error) {
	name := strings.ToLower(strings.TrimSuffix(domain, ".")) + "."
	var found []types.HostedZone
	query := &route53.ListHostedZonesByNameInput{DNSName: &domain}
	for {
		page, err := client.ListHostedZonesByName(ctx, query)
		if err != nil {
			return nil, wrapCallError("route53:ListHostedZonesByName", err)
		}
		for _, z := range page.HostedZones {
			if aws.ToString(z.Name) == name {
				found = append(found, z)
			}
		}
		if !page.IsTruncated || aws.ToString(page.NextDNSName) != name {
			return found, nil
		}
		query = &route53.ListHostedZonesByNameInput{DNSName: page.NextDNSName, HostedZoneId: page.NextHostedZoneId}
	}
}

// associated returns only the zones that are associated with the VPC.
func associated(ctx context.Context, client *route53.Client, zones []types.HostedZone, vpc string) ([]types.HostedZone, error) {
	var kept []types.HostedZone
	for _, z := range zones {
		out, err := client.GetHostedZone(ctx, &route53.GetHostedZoneInput{Id: z.Id})
		if err != nil {
			return nil, fmt.Errorf("looking at hosted zone %s: %w", aws.ToString(z.Id), wrapCallError("route53:GetHostedZone", err))
		}
		if slices.ContainsFunc(out.VPCs, func(v types.VPC) bool { return aws.ToString(v.VPCId) == vpc }) {
			kept = append(kept, z)
		}
	}
	return kept, nil
}
