package needs

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema/permissions"
)

// dependentActions returns the actions that services check on the caller during the calls of a resource's SDK provider.
func dependentActions(r Resource) (actions []string) {
	prefixes := []string{"iam:CreateServiceLinkedRole"}
	if slices.ContainsFunc([]string{"VpcConfig", "VpcId", "Subnets", "SubnetId", "SubnetIds"}, func(name string) bool { return r.Properties[name] != nil }) {
		prefixes = append(prefixes, "ec2:Describe", "ec2:GetSecurityGroupsForVpc")
	}
	for _, d := range resourcetype.DependentsOf(r.Type) {
		if value, _ := jsonvalue.At(r.Properties, strings.Split(d.If, ".")); d.If == "" || (value != nil && value != false) {
			prefixes = append(prefixes, strings.Fields(d.FromHandlers)...)
			actions = append(actions, strings.Fields(d.Actions)...)
		}
	}
	for _, action := range permissions.Handlers(r.Type) {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(action, prefix) }) {
			actions = append(actions, action)
		}
	}
	return actions
}
