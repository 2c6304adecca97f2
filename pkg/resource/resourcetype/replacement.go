package resourcetype

import (
	"slices"
	"strings"
)

// ValueRule lists top-level properties that require a replacement only for certain old and new values.
type ValueRule struct {
	// Properties is a space-separated list of property names.
	Properties string
	When       Replaced
}

// Replaced says which changes to a property cause the resource to be replaced. The zero value leaves the decision to the resource type's
// schema.
type Replaced int

const (
	// IfRetyped replaces a DynamoDB table if one of its existing attribute definitions gets another type. AWS documents "Replacement if you
	// edit an existing AttributeDefinition"
	// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-dynamodb-table.html).
	IfRetyped Replaced = iota + 1
	// IfChanged replaces the resource on any change. "A local secondary index can only be created when its parent table is created"
	// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-properties-dynamodb-table-localsecondaryindex.html).
	IfChanged
	// UnlessEnabled replaces the resource unless the value changes to true. Object Lock can be enabled on an existing bucket, but never
	// disabled (https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock-configure.html).
	UnlessEnabled
	// IfSet replaces the resource if the property changes to a non-empty value. It is for the source that a database is restored from. A
	// different source produces a different database, so CloudFormation's handler replaces the instance (ImmutabilityHelper in
	// https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-rds).
	IfSet
	// IfAddedOrRemoved replaces the resource if the property is added or removed, but not if its contents change. "You can only enable durable
	// execution when creating a function" (https://docs.aws.amazon.com/lambda/latest/dg/durable-configuration.html).
	IfAddedOrRemoved
)

// ReplacedWhen returns which changes of a top-level property replace the resource, or 0 if the schema decides.
func (f *Facts) ReplacedWhen(property string) Replaced {
	for _, rule := range f.ReplacedByValue {
		if slices.Contains(strings.Fields(rule.Properties), property) {
			return rule.When
		}
	}
	return 0
}
