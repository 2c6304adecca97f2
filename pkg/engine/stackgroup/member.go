package stackgroup

import (
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Membership says which group a stack belongs to.
type Membership struct {
	Name    string `json:"name"`
	Preview bool   `json:"preview,omitempty"`
	// Instance is the random ID that distinguishes this stack from earlier and later stacks with the same name. The file that stores the
	// membership can outlive the stack, and the ID keeps a later stack from inheriting the membership.
	Instance string `json:"instance,omitempty"`
	// Context is the digest of the CDK context values given on the command line when the stack was last deployed with the group.
	Context string `json:"context,omitempty"`
}

// Member holds the group information that is stored in a stack's metadata file (its sidecar). The fields after Membership are set only if
// the group is a preview. A preview expires, and is then destroyed with everything that it created.
type Member struct {
	Membership
	// Created is the set of resources that the stack has created and has not deleted. A key consists of the resource type and physical ID.
	Created map[string]bool `json:"created,omitempty"`
	// Retained holds the resources that the stack created and later removed, but that still exist because of a retention policy. It maps each
	// resource's Key to the resource's last state entry.
	Retained map[string]state.OldHalf `json:"retained,omitempty"`
	// LogGroups has the log groups that AWS creates for the stack's resources, by name.
	LogGroups map[string]LogSource `json:"logGroups,omitempty"`
	// AbsentLogGroups lists the log groups with custom names that did not exist when the latest deploy began. If one of them appears later,
	// it is assumed to belong to this stack. It may then be added to LogGroups, to be deleted with the stack.
	AbsentLogGroups []string `json:"absentLogGroups,omitempty"`
}

// LogSource is the resource that writes to a log group.
type LogSource struct {
	LogicalID string `json:"logicalId"`
	Key       string `json:"key"`
}

// Key identifies a resource within an account and region.
func Key(typeName, physicalID string) string { return typeName + " " + physicalID }

// KeyOf returns the string that identifies a resource within its account and region: its resource type and its physical ID.
func KeyOf(r *state.Resource) string { return Key(r.ResourceType, r.PhysicalID) }

// MemberOf reads a stack's group from the stack's metadata file (its sidecar). It returns the zero value if the stack is in no group. rec
// is the stack's state, or nil if there is none. A stack without state can still be in a group, because its first deploy may not have saved
// any state yet.
func MemberOf(rec *state.Record, sidecar *state.Sidecar) Member {
	if sidecar == nil {
		return Member{}
	}

	// A damaged value counts as no group. That is safe, because it never makes a caller delete anything.
	m := state.Field[Member](sidecar.Extensions.Group).Get()
	if rec != nil && rec.StackInstanceID != m.Instance {
		return Member{}
	}
	return m
}

// Store writes the stack's group information to the stack's metadata file (its sidecar). If m is the zero value, Store removes that
// information instead.
func (m Member) Store(sidecar *state.Sidecar) error {
	if m.Name == "" {
		sidecar.Extensions.Group = ""
		return nil
	}

	text, err := format.Marshal(m)
	sidecar.Extensions.Group = state.Opaque(text)
	return err
}

// PreviewName returns the name of the stack's group if that group is a preview (a group that expires). Otherwise it returns "".
func (m Membership) PreviewName() string {
	if !m.Preview {
		return ""
	}
	return m.Name
}

// Disposable reports whether the resource with the given key may be deleted despite its deletion policy. That is true only if the stack
// belongs to a preview (a temporary group of stacks) and created the resource itself.
func (m Member) Disposable(key string) bool { return m.Preview && m.Created[key] }

// HasLeftovers reports whether the stack may have resources that its state does not list: retained resources, or log groups that AWS
// created.
func (m Member) HasLeftovers() bool { return len(m.Retained)+len(m.LogGroups) > 0 }
