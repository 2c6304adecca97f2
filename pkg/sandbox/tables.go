package sandbox

import (
	"maps"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// DynamoDB has one kind of table, which two resource types describe. They share their names, and either can read and change a table that
// the other has created.

const (
	tableType       = "AWS::DynamoDB::Table"
	globalTableType = "AWS::DynamoDB::GlobalTable"
)

// regionalProperties are the properties of a table that a global table has in each replica.
var regionalProperties = []string{
	"ContributorInsightsSpecification", "DeletionProtectionEnabled", "KinesisStreamSpecification", "PointInTimeRecoverySpecification", "ResourcePolicy",
	"TableClass", "Tags",
}

// otherTableType returns the other type that describes a table, and typeName itself for any other type.
func otherTableType(typeName string) string {
	switch typeName {
	case tableType:
		return globalTableType
	case globalTableType:
		return tableType
	}
	return typeName
}

// describedAs returns the resource as the given type describes it.
func (r resourceRow) describedAs(typeName string) resourceRow {
	if r.typeName == typeName {
		return r
	}
	r.typeName = typeName
	r.model = r.tableModel(r.model)
	if r.prior != nil {
		r.prior = r.tableModel(r.prior)
	}
	return r
}

// tableModel converts the model of a table from the other type to r's.
func (r resourceRow) tableModel(other map[string]any) map[string]any {
	model := maps.Clone(other)
	if r.typeName == globalTableType {
		replica := map[string]any{"Region": r.region}
		copyRegional(replica, other)
		model["Replicas"] = []any{replica}
		if id, known := r.attributes["TableId"]; known {
			model["TableId"] = id
		}
	}
	for _, item := range jsonvalue.Items(other["Replicas"]) {
		if replica, _ := item.(map[string]any); replica["Region"] == r.region {
			copyRegional(model, replica)
		}
	}
	t, _ := schema.Lookup(r.typeName)
	maps.DeleteFunc(model, func(name string, _ any) bool { return t.Properties[name] == nil })
	return model
}

func copyRegional(to, from map[string]any) {
	for _, name := range regionalProperties {
		if value, set := from[name]; set {
			to[name] = value
		}
	}
}
