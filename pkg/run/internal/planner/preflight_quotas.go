package planner

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// quotas are how many resources of a type AWS allows unless it was asked for more: those that apps run into
// (https://docs.aws.amazon.com/general/latest/gr/aws-service-information.html).
var quotas = map[string]int{
	"AWS::EC2::VPC":                        5,
	"AWS::EC2::InternetGateway":            5,
	"AWS::EC2::EgressOnlyInternetGateway":  5,
	"AWS::EC2::EIP":                        5,
	"AWS::EC2::VPNGateway":                 5,
	"AWS::EC2::TransitGateway":             5,
	"AWS::CloudTrail::Trail":               5,
	"AWS::Logs::ResourcePolicy":            10,
	"AWS::RDS::DBInstance":                 40,
	"AWS::RDS::DBCluster":                  40,
	"AWS::RDS::DBSubnetGroup":              50,
	"AWS::Events::EventBus":                100,
	"AWS::CloudFront::Function":            100,
	"AWS::CloudFront::OriginAccessControl": 100,
	"AWS::IAM::Group":                      300,
	"AWS::IAM::Role":                       1000,
	"AWS::IAM::InstanceProfile":            1000,
	"AWS::DynamoDB::Table":                 2500,
}

// beyondQuotas warns of the types of which there would be too many. What a stack deletes goes after all that it makes.
func (s *Preflight) beyondQuotas(ctx context.Context, v plan.StackView) diag.Diagnostics {
	added := map[string][]string{}
	for _, c := range v.Changes {
		if quotas[c.Type] > 0 && adds(c) {
			added[c.Type] = append(added[c.Type], c.LogicalID)
		}
	}
	var diags diag.Diagnostics
	for _, typeName := range slices.Sorted(maps.Keys(added)) {
		ids, err := s.list(ctx, v, typeName)
		there, more := len(ids)+s.grown[kindOf(v, typeName)], added[typeName]
		d := diag.Diagnostic{Severity: diag.Warning, LogicalID: more[len(more)-1]}
		switch {
		case there+len(more) > quotas[typeName]:
			d.Summary = fmt.Sprintf("the default quota of %d %s would be passed", quotas[typeName], typeName)
			d.Detail = fmt.Sprintf("the account has %d, and the stack creates %d more", there, len(more))
			d.Next = "See in Service Quotas whether that of account " + v.Account + " is higher."
		case err != nil:
			d.Summary, d.Detail = "it is not known how much is left of the quota of "+typeName, err.Error()
		default:
			continue
		}
		diags = append(diags, d)
	}
	for _, c := range v.Changes {
		switch {
		case adds(c) && (c.Action == diff.ActionCreate || c.Retain):
			s.grown[kindOf(v, c.Type)]++
		case c.Action == diff.ActionDelete && !c.Retain:
			s.grown[kindOf(v, c.Type)]--
		}
	}
	return diags
}
