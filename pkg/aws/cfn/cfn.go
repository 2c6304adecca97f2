// Package cfn operates on CloudFormation stacks. It is used to migrate stacks between CloudFormation and Slipway, and by the fallback
// provider (package lastresort). It can read a stack, update a stack with a change set that must not remove or replace any resource, and
// delete a stack while retaining the resources.
//
// Nothing in this package waits. Each method of Driver reads the current state, takes one step and returns. The caller repeats the call,
// possibly from another process, until the method reports that it is done.
package cfn

import (
	"context"
	"strings"
)

// Service is the CloudFormation API in one account and region. Its methods return an error of type diag.Diagnostics if a retry can't help.
// Any other error may be transient.
type Service interface {
	// Stack describes a stack by its name or ID. It returns nil if the stack does not exist or is deleted.
	Stack(ctx context.Context, name string) (*Stack, error)
	// Template returns the stack's template as JSON, with its macros expanded.
	Template(ctx context.Context, stack string) ([]byte, error)
	// Resources returns the physical IDs of the stack's existing resources, by logical ID.
	Resources(ctx context.Context, stack string) (map[string]string, error)
	// Importers returns the names of the stacks that import an export.
	Importers(ctx context.Context, export string) ([]string, error)
	// Owner returns the name of the stack that manages a resource, or "" if none does.
	Owner(ctx context.Context, typeName, physicalID string) (string, error)
	// Failure returns why the stack's last operation failed.
	Failure(ctx context.Context, stack string) (logicalID, reason string, err error)
	// StackPolicy returns the policy that protects the stack's resources from updates, or "" if it has none.
	StackPolicy(ctx context.Context, stack string) (string, error)
	HookReader

	// Propose creates a change set, unless one with that name exists, and returns its ID.
	Propose(ctx context.Context, name string, c Change) (string, error)
	Proposal(ctx context.Context, id string) (Proposal, error)
	Execute(ctx context.Context, id string) error
	Delete(ctx context.Context, stack string) error
	Protect(ctx context.Context, stack string) error
	// Publish puts the template of a nested stack into a bucket of the account.
	Publish(ctx context.Context, bucket, key string, body []byte) error
}

// Connector creates CloudFormation clients. It is implemented only where Slipway runs with access to CloudFormation.
type Connector interface {
	// CloudFormation returns the service for the account and region of the stack in ctx. The keep callback stores a template that is too large
	// to send inline.
	CloudFormation(ctx context.Context, keep func(ctx context.Context, body []byte) (key string, err error)) Service
}

// Stack is a stack as CloudFormation describes it.
type Stack struct {
	ID, Name, Status string
	// Reason explains the status.
	Reason string
	// Parent is the ID of a nested stack's parent.
	Parent    string
	Protected bool
	// Parameters has the parameter values as they were passed. Resolved has the resolved value of each parameter that refers to an SSM
	// parameter.
	Parameters, Resolved map[string]string
	Tags                 map[string]string
	Outputs              map[string]string
	Topics, Exports      []string
	// Role is the stack's service role.
	Role string
	// Alarms are the CloudWatch alarms that are the stack's rollback triggers.
	Alarms []string
}

// Busy reports whether an operation is in progress.
func (s *Stack) Busy() bool {
	return s != nil && strings.HasSuffix(s.Status, "_IN_PROGRESS") && s.Status != "REVIEW_IN_PROGRESS"
}

// Steady reports whether the stack's last operation is complete and the stack can be updated.
func (s *Stack) Steady() bool {
	return s != nil && strings.HasSuffix(s.Status, "_COMPLETE") && s.Status != "ROLLBACK_COMPLETE"
}

// Empty reports whether the stack has no resources because it was never created successfully.
func (s *Stack) Empty() bool {
	return s.Status == "REVIEW_IN_PROGRESS" || s.Status == "ROLLBACK_COMPLETE"
}

// Change describes a change set to create.
type Change struct {
	Stack    string
	Template []byte
	// Imports lists the existing resources to import. If it is set, the change set is an import, and New is ignored.
	Imports []Import
	// New is true if the change set creates the stack, and false if it updates the stack.
	New bool
	// Parameters has the new parameter values, in plain text.
	Parameters map[string]string
	// Kept lists the parameters that keep their previous values.
	Kept []string
	// Tags are the stack's new tags. If the map is empty, the stack keeps its current tags.
	Tags map[string]string
	// Topics are the stack's new SNS notification topics. If the list is empty, the stack keeps its current topics.
	Topics []string
	// PoliciesOnly marks a change that should only set DeletionPolicy. The change fails if it would also change a resource property.
	PoliciesOnly bool
	// Releases allows the change to remove resources. The caller must have made the stack retain them.
	Releases bool
}

// Import is an existing resource to import into a stack.
type Import struct {
	LogicalID, Type string
	Identifier      map[string]string
}

// Proposal describes a CloudFormation change set that has been created: its status, and the resources that it affects.
type Proposal struct {
	// Status and Execution are the change set's Status and ExecutionStatus. Both are empty if it no longer exists.
	Status, Execution, Reason string
	// Lost lists the resources that the change set removes or replaces. Edited lists the resources whose properties change in the template.
	Lost, Edited []string
}

// HookReader is the part of Service that lists CloudFormation Hooks.
type HookReader interface {
	// Hooks returns the sorted names of the Hooks that check the stack operations of the account and region.
	Hooks(ctx context.Context) ([]string, error)
}

// HookAdvice says how to keep the check of a Hook for a stack that Slipway deploys.
const HookAdvice = "Write the rules as a plan policy. A Hook that targets CLOUD_CONTROL still checks the types that context.slipway.cloudControl in cdk.json lists."
