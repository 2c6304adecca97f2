package intrinsic

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// ipv6Blocks evaluates the attribute Ipv6CidrBlocks of a VPC or a subnet. The stack's state only has the CIDR blocks that existed when the
// resource was last written. CloudFormation also returns blocks that other resources associated later, and the CDK's dual-stack VPC relies
// on this behavior. ipv6Blocks therefore adds those blocks.
//
// If there is no block yet but one is about to be created, the result is Unknown. In all other cases, ok says whether any block was added.
func (e *evaluation) ipv6Blocks(name string, r Resource) (value any, ok bool) {
	network := resourcetype.Of(r.Type).Network
	t := e.scope.Template
	if network.IPv6From == "" || t == nil {
		return nil, false
	}
	recorded, _ := r.Attributes["Ipv6CidrBlocks"].([]any)
	blocks := slices.Clone(recorded)
	var pending []string
	for _, id := range t.Order {
		declared := t.Resources[id]
		if declared.Type != network.IPv6From || !refersTo(declared.Properties[network.IPv6Target], name) ||
			!requestsIPv6(declared) || !t.Live(id, e.scope.Conditions) {
			continue
		}
		associated, exists := e.scope.Resources[id]
		if !exists || associated.Pending {
			pending = append(pending, id+".Ipv6CidrBlock")
		} else if block := associatedBlock(associated); block != "" && !slices.Contains(blocks, any(block)) {
			blocks = append(blocks, block)
		}
	}
	if len(blocks) == 0 && len(pending) > 0 {
		return unknown(pending), true
	}
	return blocks, len(blocks) > len(recorded)
}

// refersTo reports whether an expression is a Ref or an Fn::GetAtt of a resource.
func refersTo(expression any, name string) bool {
	call, _ := expression.(map[string]any)
	target, _, _ := template.GetAttTarget(call["Fn::GetAtt"])
	return call["Ref"] == name || target == name
}

func requestsIPv6(association *template.Resource) bool {
	return slices.ContainsFunc([]string{"AmazonProvidedIpv6CidrBlock", "Ipv6CidrBlock", "Ipv6IpamPoolId", "Ipv6Pool"}, func(property string) bool {
		v := association.Properties[property]
		return v != nil && v != false && v != "false"
	})
}

func associatedBlock(association Resource) string {
	for _, values := range []map[string]any{association.Attributes, association.Observed, association.Properties} {
		if block, _ := values["Ipv6CidrBlock"].(string); block != "" {
			return block
		}
	}
	return ""
}
