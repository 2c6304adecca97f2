// Package limits defines the size limits for user input. Each limit is higher than real apps need, and is checked before the work that
// it bounds. docs/reference/limits.md lists those that users may reach.
package limits

const (
	// Template is the largest template, in bytes. CloudFormation accepts 1 MB.
	Template = 16 << 20
	// Document is the maximum size in bytes of any other cloud assembly file that is read into memory at once. The limit is high because a
	// manifest holds the metadata of every construct.
	Document = 64 << 20
	// Settings is the maximum size in bytes of a configuration file for Slipway or the CDK: cdk.json, cdk.context.json, a parameters file, a
	// policy or slipway.json.
	Settings = 8 << 20
	// Depth is the maximum nesting depth of the objects and lists in a document. Real templates stay under 40. The limit keeps recursive
	// functions from overflowing the call stack.
	Depth = 512
	// Nested is the maximum depth of nested stacks. The S3 keys of a nested stack's files include its logical ID and those of all enclosing
	// nested stacks, and S3 limits a key to 1,024 bytes.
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
	// NestedValues is the maximum combined size of the properties and outputs of all stacks nested in one stack. The size is in bytes, counted
	// in the same way as for the Value limit. CloudFormation accepts 2,500 resources in such a hierarchy.
	NestedValues = 64 << 20
)
