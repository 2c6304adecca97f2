// Package cloudformation is a fake of CloudFormation that stores its resources in a scripted.Cloud. It supports change sets, imports,
// nested stacks and deletion policies. Every operation completes immediately, and properties are stored without being resolved.
package cloudformation

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/scripted"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// StandIn is a fake CloudFormation that implements both cfn.Service and cfn.Connector. Only its read methods are safe for concurrent use.
type StandIn struct {
	// Stacks has all stacks in the order of their creation, including the deleted ones.
	Stacks []*Stack
	// ImportedBy has the names of the stacks that import each export.
	ImportedBy map[string][]string
	// Refuses, if set, makes the next change set execution or stack deletion fail, with this text as the reason. A change that only sets
	// DeletionPolicy still succeeds.
	Refuses string
	// Replaces, if set, makes every property change replace the resource. If it is "True", the change set shows the replacement. If it is
	// "Conditional", the replacement becomes apparent only when the change set is executed.
	Replaces string
	// Intercept is called for every request that changes something, so that a test can observe it or make it fail. Calling do performs the
	// request.
	Intercept func(c intercept.Call, do func() error) error

	cloud      *scripted.Cloud
	changeSets map[string]*changeSet
	published  map[string][]byte // the published files, keyed by S3 object key
}

// Stack is a stack in the fake CloudFormation.
type Stack struct {
	cfn.Stack
	Body []byte
	// IDs has the physical IDs by logical ID.
	IDs map[string]string
	// Policy is the stack policy. The fake treats any policy as one that forbids replacements.
	Policy string

	// failure is the reason for which the last operation failed.
	failure string
}

const deleted = "DELETE_COMPLETE"

// New returns a fake CloudFormation that has no stacks. It creates its resources in cloud.
func New(cloud *scripted.Cloud) *StandIn {
	return &StandIn{
		Intercept:  func(_ intercept.Call, do func() error) error { return do() },
		cloud:      cloud,
		changeSets: map[string]*changeSet{},
		published:  map[string][]byte{},
	}
}

// Existing returns the stacks that are not deleted.
func (f *StandIn) Existing() []*Stack {
	return slices.DeleteFunc(slices.Clone(f.Stacks), func(s *Stack) bool { return s.Status == deleted })
}

// Find returns a stack by ID or by name, or nil if there is none. A deleted stack can be found only by ID.
func (f *StandIn) Find(name string) *Stack {
	for _, s := range f.Stacks {
		if s.ID == name || s.Name == name && s.Status != deleted {
			return s
		}
	}
	return nil
}

// CloudFormation implements cfn.Connector.
func (f *StandIn) CloudFormation(context.Context, func(context.Context, []byte) (string, error)) cfn.Service {
	return f
}

// Stack implements cfn.Service.
func (f *StandIn) Stack(_ context.Context, name string) (*cfn.Stack, error) {
	s := f.Find(name)
	if s == nil || s.Status == deleted {
		return nil, nil
	}
	return new(s.Stack), nil
}

// Template implements cfn.Service.
func (f *StandIn) Template(_ context.Context, name string) ([]byte, error) {
	return f.Find(name).Body, nil
}

// Resources implements cfn.Service.
func (f *StandIn) Resources(_ context.Context, name string) (map[string]string, error) {
	return maps.Clone(f.Find(name).IDs), nil
}

// Importers implements cfn.Service.
func (f *StandIn) Importers(_ context.Context, export string) ([]string, error) {
	return f.ImportedBy[export], nil
}

// Owner implements cfn.Service.
func (f *StandIn) Owner(_ context.Context, _, physicalID string) (string, error) {
	return f.ownerOf(physicalID), nil
}

func (f *StandIn) ownerOf(physicalID string) string {
	for _, s := range f.Existing() {
		for _, id := range s.IDs {
			if id == physicalID {
				return s.Name
			}
		}
	}
	return ""
}

// Failure implements cfn.Service. It always returns the logical ID "Resource".
func (f *StandIn) Failure(_ context.Context, name string) (logicalID, reason string, err error) {
	return "Resource", f.Find(name).failure, nil
}

// Hooks implements cfn.Service. The account has none.
func (*StandIn) Hooks(context.Context) ([]string, error) { return nil, nil }

// StackPolicy implements cfn.Service.
func (f *StandIn) StackPolicy(_ context.Context, name string) (string, error) {
	return f.Find(name).Policy, nil
}

// ForbidReplacement gives the stack a stack policy that denies Update:Replace.
func (f *StandIn) ForbidReplacement(_ context.Context, name string) error {
	return f.write("SetStackPolicy", name, func() { f.Find(name).Policy = "deny Update:Replace" })
}

// Protect implements cfn.Service.
func (f *StandIn) Protect(_ context.Context, name string) error {
	return f.write("UpdateTerminationProtection", name, func() { f.Find(name).Protected = true })
}

// Publish implements cfn.Service.
func (f *StandIn) Publish(_ context.Context, _, key string, body []byte) error {
	return f.write("PutObject", key, func() { f.published[key] = body })
}

// Delete implements cfn.Service.
func (f *StandIn) Delete(_ context.Context, name string) error {
	return f.write("DeleteStack", name, func() { f.deleteStack(f.Find(name)) })
}

func (f *StandIn) deleteStack(s *Stack) {
	if f.Refuses != "" {
		s.Status = "DELETE_FAILED"
		s.failure = f.Refuses
		f.Refuses = ""
		return
	}
	s.Status = deleted
	f.removeResources(s)
}

// removeResources deletes the resources of a stack that it does not retain.
func (f *StandIn) removeResources(s *Stack) {
	for id, r := range Parse(s.Body).Resources {
		switch {
		case r.DeletionPolicy == "Retain":
		case r.Type == resourcetype.Stack:
			f.deleteStack(f.Find(s.IDs[id]))
		default:
			delete(f.cloud.Live, s.IDs[id])
		}
	}
}

func (f *StandIn) write(operation, subject string, do func()) error {
	return f.Intercept(intercept.Call{Name: operation, Of: subject, Writes: true}, func() error {
		do()
		return nil
	})
}
