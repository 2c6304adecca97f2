package sandbox

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// itemLists has the lists whose SDK provider adds and removes single items, by type. A list's value is the key that identifies an item, or
// "" if the whole item does.
var itemLists = map[string]map[string]string{
	"AWS::EC2::SecurityGroup": {"SecurityGroupIngress": "", "SecurityGroupEgress": ""},
	"AWS::IAM::Group":         {"ManagedPolicyArns": "", "Policies": "PolicyName"},
	"AWS::IAM::Role":          {"ManagedPolicyArns": "", "Policies": "PolicyName"},
	"AWS::IAM::User":          {"ManagedPolicyArns": "", "Policies": "PolicyName", "Groups": ""},
}

// keepOtherItems adds to each changed list of itemLists the live items that the caller has never declared.
func (o *operation) keepOtherItems(desired, model map[string]any) {
	for name, key := range itemLists[o.typeName] {
		if o.known == nil || jsonvalue.Equal(o.known[name], o.desired[name]) {
			continue
		}

		declared := slices.Concat(jsonvalue.Items(o.known[name]), jsonvalue.Items(desired[name]))
		for _, item := range jsonvalue.Items(model[name]) {
			if !slices.ContainsFunc(declared, func(other any) bool { return isSameItem(item, other, key) }) {
				desired[name] = append(jsonvalue.Items(desired[name]), format.Clone(item))
			}
		}
	}
}

func isSameItem(a, b any, key string) bool {
	if key != "" {
		a, _ = jsonvalue.Field(a, key)
		b, _ = jsonvalue.Field(b, key)
	}

	return jsonvalue.Equal(withoutNulls(a), withoutNulls(b))
}
