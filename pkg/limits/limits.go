// Package limits defines the size limits for user input. Each limit is higher than real apps need, and is checked before the work that
// it bounds. docs/input.md lists them.
package limits

const (
	// Template is the largest template, in bytes. CloudFormation accepts 1 MB.
	Template = 16 << 20
	// Document is the largest other file of a cloud assembly that is read as a whole, in bytes: a manifest holds the
	// metadata of every construct.
	Document = 64 << 20
	// Settings is the largest file that people write for Slipway and the CDK, in bytes: cdk.json, cdk.context.json, a
	// parameters file, a policy, slipway.json.
	Settings = 8 << 20
	// Depth is how deeply the objects and lists of a document may nest. Real templates stay under 40. It keeps every
	// recursive walk within the stack.
	Depth = 512
	// Nested is the maximum depth of nested stacks. A nested stack's object keys include the logical IDs of all levels, and S3 limits keys
	// to 1,024 bytes.
	Nested = 8
	// Resources is how many resources a template may declare. CloudFormation accepts 500.
	Resources = 12_000
	// Value is the largest value that a template may evaluate to, in bytes: the result of a function, an output, or all
	// properties of one resource. Every string, number, list and object in it counts 32 bytes in addition to its text.
	// CloudFormation accepts 1 MB for a whole template.
	Value = 16 << 20
	// Evaluation is the most work that one pass over a template may do, in bytes. It adds up the sizes of all values that
	// are computed, including intermediate results.
	Evaluation = 128 << 20
	// NestedValues is how large the properties and outputs of all stacks nested in one stack may be together, in bytes and
	// counted like Value. CloudFormation accepts 2,500 resources in such a hierarchy.
	NestedValues = 64 << 20
)
