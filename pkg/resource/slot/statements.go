package slot

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// busPolicy is the property of an event bus whose statements are inline slots.
const busPolicy = "Policy"

// statementLinks returns the slots that the statements of an event bus's policy fill.
func statementLinks(region, physicalID string, properties map[string]any) (links []Link) {
	for i, statement := range listOf(properties, busPolicy) {
		sid, _ := jsonvalue.Field(statement, "Sid")
		for _, s := range Of(region, resourcetype.BusStatement, map[string]any{"StatementId": sid, "EventBusName": physicalID}) {
			links = append(links, Link{Slot: s, Item: statement, property: busPolicy, index: i})
		}
	}
	return links
}

// listOf returns the items of a property that declares links.
func listOf(properties map[string]any, property string) []any {
	if property == busPolicy {
		return jsonvalue.Items(policyOf(properties)["Statement"])
	}
	return itemsOf(properties[property])
}

// policyOf returns the policy of an event bus, which may be in JSON text. It is nil if that text is not valid.
func policyOf(properties map[string]any) map[string]any {
	policy, _ := properties[busPolicy].(map[string]any)
	encoded, _ := properties[busPolicy].(string)
	if strings.TrimSpace(encoded) != "" && format.Unmarshal([]byte(encoded), &policy) != nil {
		return nil
	}
	return policy
}

// withStatements returns the policy of an event bus with other statements.
func withStatements(properties map[string]any, statements []any) map[string]any {
	return collections.Merge(map[string]any{"Version": "2012-10-17"}, policyOf(properties), map[string]any{"Statement": statements})
}
