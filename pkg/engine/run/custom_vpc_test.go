package run_test

import (
	"context"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// otherRegion is an account in which every handler has to respond to another region.
type otherRegion struct{}

func (otherRegion) CheckRegion(ctx context.Context) *diag.Diagnostic {
	return &diag.Diagnostic{Severity: diag.Warning, Summary: "no response bucket in " + acting.Of(ctx).Stack.Region}
}

func TestAPlanWarnsOfAHandlerInAVPCThatRespondsToAnotherRegion(t *testing.T) {
	for _, inVPC := range []bool{true, false} {
		w := newWorld(t, "in a VPC: ", inVPC)
		w.engine.Lookups.Responses = otherRegion{}
		function := object{"Role": "arn:aws:iam::111111111111:role/r", "Code": object{"ZipFile": "0"}}
		if inVPC {
			function["VpcConfig"] = object{"SubnetIds": []any{"subnet-1"}, "SecurityGroupIds": []any{"sg-1"}}
		}
		warned := func(version string) bool {
			h := w.deploy(resources(object{"Fn": typed("Lambda::Function", function), "C": handled(att("Fn", "Arn"), version)}))
			w.succeeded(h)
			return slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool {
				return d.LogicalID == "C" && d.Summary == "no response bucket in "+region
			})
		}
		same(w, "the warning for a create", inVPC, warned("1"))
		same(w, "the warning without a change", false, warned("1"))
		same(w, "the warning for an update", inVPC, warned("2"))
	}
}
