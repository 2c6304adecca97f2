package controlplane

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

// This file re-exports identifiers that are shared with the CLI. They are defined in internal packages so that the CLI does not import the
// Lambda runtime. The runtime's RPC server would make the linker keep every method of every AWS client.

type (
	// Accounts creates and caches the AWS clients that work in a stack's account and region, under the stack's role.
	Accounts = accounts.Accounts
	// RoleError reports that a stack's role is missing or can't be assumed.
	RoleError = accounts.RoleError
	// Descriptor lists the AWS resources that make up a control plane. It is stored in an SSM parameter.
	Descriptor = descriptor.Descriptor
	// ParameterReader is the part of the SSM client that ReadDescriptor calls.
	ParameterReader = descriptor.ParameterReader
	// CallerScope names the control plane's resources to which CallerPolicy grants access.
	CallerScope = descriptor.CallerScope
)

const (
	// StackTag is the session tag that holds the stack's name when a role is assumed.
	StackTag = accounts.StackTag
	// RunTag is the session tag that holds the run's ID when a role is assumed.
	RunTag = accounts.RunTag
	// DescriptorVersion is the format version of the descriptor, the JSON document that lists a control plane's AWS resources. This release
	// writes that version, and can't read a newer one.
	DescriptorVersion = descriptor.Version
	// DefaultName is the default name of a control plane.
	DefaultName = descriptor.DefaultName
	// UploadsPrefix is the key prefix for uploaded assemblies. Each caller uploads to a folder named after the caller's ID.
	UploadsPrefix = descriptor.UploadsPrefix
	// InboxPrefix is the key prefix for inboxes, each of which has its own folder. An assembly that is uploaded to an inbox is deployed
	// automatically.
	InboxPrefix = descriptor.InboxPrefix
	// UploadsKeyStatement is the Sid of the statement that lets callers use the uploads bucket's customer managed key.
	UploadsKeyStatement = descriptor.UploadsKeyStatement
	// TableKeyStatement is the Sid of the statement that lets callers use the DynamoDB table's customer managed key.
	TableKeyStatement = descriptor.TableKeyStatement
)

// ErrNoPlane reports that an account has no control plane of a given name in a region.
var ErrNoPlane = descriptor.ErrNoPlane

// DescriptorParameter returns the name of the SSM parameter that holds the descriptor of a control plane.
func DescriptorParameter(plane string) string { return descriptor.Parameter(plane) }

// ReadDescriptor reads the list of a control plane's AWS resources from SSM, in the client's account and region. An empty name means
// DefaultName. If there is no such control plane, the error wraps ErrNoPlane.
func ReadDescriptor(ctx context.Context, client ParameterReader, plane string) (Descriptor, error) {
	return descriptor.Read(ctx, client, plane)
}

// ParseDescriptor parses and checks a descriptor. It refuses a newer version.
func ParseDescriptor(b []byte) (Descriptor, error) { return descriptor.Parse(b) }

// CallerPolicy returns the IAM policy that callers need to deploy through a control plane.
func CallerPolicy(s CallerScope) iampolicy.Document { return descriptor.CallerPolicy(s) }
