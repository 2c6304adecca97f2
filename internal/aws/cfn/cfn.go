// Package cfn works on stacks of CloudFormation, for those who take one over or hand one back: it reads them, changes them by change
// sets that may not remove or replace anything, and retires them with all their resources left standing. Nothing here waits: every
// function looks at what stands, takes one step, and may be called again by another process.
package cfn

import (
	"context"
	"strings"
)

// NestedType is the resource type of nested stacks, and MetadataType that of the CDK's statistics, which stand for nothing in AWS.
const (
	NestedType   = "AWS::CloudFormation::Stack"
	MetadataType = "AWS::CDK::Metadata"
)

// Service is CloudFormation in one account and region. What it refuses is a diag.Diagnostics; any other error may pass.
type Service interface {
	// Stack describes a stack by its name or ID; nil when there is none, or it is deleted.
	Stack(ctx context.Context, name string) (*Stack, error)
	// Template is the stack's template after its macros, as JSON.
	Template(ctx context.Context, stack string) ([]byte, error)
	// Resources are the physical IDs of those that stand, by logical ID.
	Resources(ctx context.Context, stack string) (map[string]string, error)
	// Importers names the stacks that import an export.
	Importers(ctx context.Context, export string) ([]string, error)
	// Owner names the stack that has a resource, "" for none.
	Owner(ctx context.Context, typeName, physicalID string) (string, error)
	// Failure tells why the stack's last operation has failed.
	Failure(ctx context.Context, stack string) (logicalID, reason string, err error)

	// Propose makes a change set, unless there is one of its name, and returns its ID.
	Propose(ctx context.Context, name string, c Change) (string, error)
	Proposal(ctx context.Context, id string) (Proposal, error)
	Execute(ctx context.Context, id string) error
	Delete(ctx context.Context, stack string) error
	Protect(ctx context.Context, stack string) error
	// Publish puts the template of a nested stack into a bucket of the account.
	Publish(ctx context.Context, bucket, key string, body []byte) error
}

// Connector is what a plane has that can reach CloudFormation.
type Connector interface {
	// CloudFormation is that of the stack which the context acts for. keep stores a template that is too large for a call.
	CloudFormation(ctx context.Context, keep func(ctx context.Context, body []byte) (key string, err error)) Service
}

// Stack is a stack as CloudFormation describes it.
type Stack struct {
	ID, Name, Status string
	// Parent is the ID of the stack around a nested one.
	Parent    string
	Protected bool
	// Parameters are the values that were given, and Resolved what those came to that name SSM parameters.
	Parameters, Resolved map[string]string
	Tags                 map[string]string
	Topics, Exports      []string
}

// Busy reports whether an operation is under way.
func (s *Stack) Busy() bool {
	return s != nil && strings.HasSuffix(s.Status, "_IN_PROGRESS") && s.Status != "REVIEW_IN_PROGRESS"
}

// Steady reports whether the stack is as its template says, and can be changed.
func (s *Stack) Steady() bool {
	return s != nil && strings.HasSuffix(s.Status, "_COMPLETE") && s.Status != "ROLLBACK_COMPLETE"
}

// Empty reports whether the stack has never come to have a resource.
func (s *Stack) Empty() bool {
	return s.Status == "REVIEW_IN_PROGRESS" || s.Status == "ROLLBACK_COMPLETE"
}

// Change is what a stack is to become.
type Change struct {
	Stack    string
	Template []byte
	// Imports make it an import; New the creation of the stack. With neither it is an update.
	Imports []Import
	New     bool
	// Parameters are values in clear, and Kept the parameters whose values stay.
	Parameters map[string]string
	Kept       []string
	// Tags and Topics stay as they are where there are none.
	Tags   map[string]string
	Topics []string
	// PoliciesOnly: no property may change.
	PoliciesOnly bool
}

// Import is a resource that a stack is to adopt.
type Import struct {
	LogicalID, Type string
	Identifier      map[string]string
}

// Proposal is a change set.
type Proposal struct {
	// Status and Execution are its Status and ExecutionStatus; both are empty where it is gone.
	Status, Execution, Reason string
	// Lost are the resources that it removes or replaces, and Edited those whose properties the template changes.
	Lost, Edited []string
}
