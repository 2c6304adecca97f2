package sandbox

import (
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

func TestAnUpdateOfRulesOrPoliciesRemovesOnlyThoseThatWereDeclared(t *testing.T) {
	port := func(n string) any { return map[string]any{"IpProtocol": "tcp", "FromPort": n, "ToPort": n} }
	policy := func(name, document string) any { return map[string]any{"PolicyName": name, "PolicyDocument": document} }

	for _, c := range []struct {
		typeName, list             string
		known, desired, live, want []any
	}{
		{
			"AWS::EC2::SecurityGroup", "SecurityGroupIngress",
			[]any{port("80")}, []any{port("443")}, []any{port("80"), port("22")}, []any{port("443"), port("22")},
		},
		{
			"AWS::IAM::Role", "ManagedPolicyArns",
			[]any{"ReadOnlyAccess"}, nil, []any{"ReadOnlyAccess", "AdministratorAccess"}, []any{"AdministratorAccess"},
		},
		{
			"AWS::IAM::Role", "Policies",
			[]any{policy("app", "1")}, []any{policy("app", "2")}, []any{policy("app", "edited"), policy("hand", "1")},
			[]any{policy("app", "2"), policy("hand", "1")},
		},
	} {
		var o operation
		o.typeName = c.typeName
		o.known = map[string]any{c.list: c.known}
		o.desired = map[string]any{c.list: c.desired}
		updated := format.Clone(o.desired)

		o.keepOtherItems(updated, map[string]any{c.list: c.live})

		if !reflect.DeepEqual(updated[c.list], c.want) {
			t.Errorf("%s is %v, want %v", c.list, updated[c.list], c.want)
		}
	}
}
