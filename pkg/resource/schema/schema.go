// Package schema describes every CloudFormation resource type: its properties, attributes and identifier, and whether Cloud Control
// supports it. For each property, it gives the data type, whether the property is required, and whether a change causes a replacement.
// Callers decide how to act on this information.
//
// The data is one embedded, compressed file. `make schema` regenerates it from npm @aws-cdk/aws-service-spec (properties, attributes,
// replacement, statefulness) and from the registry schemas that PyPI cfn-lint ships (createOnly, readOnly, writeOnly, handlers, enums,
// identifiers). Each type is decoded on first use.
package schema

// Replacement says what changing a property does to the resource.
type Replacement string

// The possible effects of a property change.
const (
	ReplaceNever  Replacement = ""       // updated in place
	ReplaceAlways Replacement = "always" // create-only: the resource is replaced
	ReplaceMaybe  Replacement = "maybe"  // the AWS service decides whether the change needs a replacement
)

// PropertyKind is the JSON shape of a property.
type PropertyKind string

// The kinds of property.
const (
	KindString  PropertyKind = "string"
	KindInteger PropertyKind = "integer"
	KindNumber  PropertyKind = "number"
	KindBoolean PropertyKind = "boolean"
	KindJSON    PropertyKind = "json" // any JSON value
	KindList    PropertyKind = "list" // a JSON array; Property.Elem is the schema of its items
	KindMap     PropertyKind = "map"  // a JSON object with arbitrary keys; Property.Elem is the schema of its values
	KindObject  PropertyKind = "object"
	KindUnion   PropertyKind = "union" // a value that matches any of the schemas in Property.Alternatives
)

// Property describes one property or nested value.
type Property struct {
	Kind PropertyKind `json:"k"`
	// Ref is set if the property is an object. It is the key under which Type.Definitions describes the object's fields.
	Ref          string      `json:"r,omitempty"`
	Elem         *Property   `json:"e,omitempty"`
	Alternatives []*Property `json:"a,omitempty"`
	Enum         []string    `json:"n,omitempty"`
	Pattern      string      `json:"p,omitempty"`
	MinLength    *int        `json:"ml,omitempty"`
	MaxLength    *int        `json:"xl,omitempty"`
	Minimum      *float64    `json:"mn,omitempty"`
	Maximum      *float64    `json:"mx,omitempty"`
	MinItems     *int        `json:"mi,omitempty"`
	MaxItems     *int        `json:"xi,omitempty"`
	// Unordered is true if the order of a list's items has no meaning (insertionOrder false).
	Unordered bool `json:"u,omitempty"`
	// RelationType is the resource type that the value refers to, such as "AWS::KMS::Key". It is set only if the registry names it.
	RelationType string `json:"rt,omitempty"`
	// RelationProperty says which property of the resource named by RelationType the value holds, such as the "Arn" of a KMS key. It comes
	// from the CloudFormation registry.
	RelationProperty string `json:"rp,omitempty"`
}

// Definition is a named object type: its properties and which of them must be given.
type Definition struct {
	Properties map[string]*Property `json:"p"`
	Required   []string             `json:"q,omitempty"`
	// Open is true if unknown properties are allowed.
	Open bool `json:"o,omitempty"`
}

// Type describes one resource type. Paths are slash-separated without a leading slash and with "*" for list
// items and map values: "Code/S3Bucket", "Tags/*/Key".
type Type struct {
	Name string `json:"t"`
	// Definition holds the properties a template may set.
	Definition
	Definitions map[string]*Definition `json:"d,omitempty"`
	// Added has the top-level properties that refreshes of the index have added, each with the type's revision that first had it.
	Added map[string]int `json:"ad,omitempty"`
	// Attributes holds the attributes that Fn::GetAtt can read, keyed by dotted name.
	Attributes map[string]*Property `json:"at,omitempty"`
	// PropertiesReadable is true if Fn::GetAtt can also read every property.
	PropertiesReadable bool `json:"pr,omitempty"`
	// PrimaryIdentifier lists the paths whose values, joined with "|", are Cloud Control's identifier.
	PrimaryIdentifier []string `json:"pi,omitempty"`
	// AdditionalIdentifiers lists the alternatives to PrimaryIdentifier. Each is a list of property paths whose values identify a resource.
	AdditionalIdentifiers [][]string `json:"ai,omitempty"`
	// RefProperty is the property or attribute whose value Ref returns. If it is "Id" and the type has no such attribute, Ref returns the
	// physical ID. It is empty if Ref returns several values; see RefIdentifier.
	RefProperty string `json:"rf,omitempty"`
	// RefIdentifier is set if Ref returns the values of several properties, joined with "|". It lists those properties.
	RefIdentifier []string `json:"ri,omitempty"`
	// RefTemplate is the format of Ref if its values are not joined with "|", such as "${ClusterName}/${FargateProfileName}".
	RefTemplate string `json:"rx,omitempty"`
	// ChangedBy maps an attribute to the top-level properties that affect its value. "*" means that every update changes the attribute, as
	// with a revision number. A property with the same name as the attribute also affects it, but is not listed.
	ChangedBy  map[string][]string `json:"ch,omitempty"`
	ReadOnly   []string            `json:"ro,omitempty"`
	WriteOnly  []string            `json:"wo,omitempty"`
	CreateOnly []string            `json:"co,omitempty"`
	// ConditionalCreateOnly lists the paths for which the service decides whether a change needs a replacement.
	ConditionalCreateOnly []string `json:"cc,omitempty"`
	// Replacements says, for further property paths, whether a change replaces the resource. The entries come from the CDK's service
	// specification (@aws-cdk/aws-service-spec), except where the CloudFormation registry or AWS's documentation contradicts it.
	Replacements map[string]Replacement `json:"rs,omitempty"`
	// Provisionable is true if Cloud Control can create, read and delete the type.
	Provisionable bool `json:"cp,omitempty"`
	// Updatable is true if the type has an update handler.
	Updatable bool `json:"up,omitempty"`
	Listable  bool `json:"ls,omitempty"`
	// DeleteBeforeCreate is true if a replacement deletes the old resource first, because the two can't coexist (replacementStrategy
	// delete_then_create).
	DeleteBeforeCreate bool `json:"db,omitempty"`
	// Stateful is true if deleting the resource loses data.
	Stateful bool `json:"st,omitempty"`
	// ARN is the service specification's template of the resource's ARN:
	// "arn:${Partition}:sqs:${Region}:${Account}:${QueueName}".
	ARN string `json:"arn,omitempty"`
	// Transform names the macro that expands resources of this type into other resources before a deploy, such as
	// "AWS::Serverless-2016-10-31". A type with a Transform accepts any property and any attribute.
	Transform string `json:"tf,omitempty"`
	// TagProperty is the property that holds the tags, "" when the type can't be tagged.
	TagProperty string `json:"tg,omitempty"`
	// patterns is the Index's cache of compiled regular expressions, or nil if the type does not come from an Index.
	patterns *patternCache
}
