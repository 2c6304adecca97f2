package stackgroup

import (
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// A stack's sidecar (the metadata file next to its state) stores the stack's group and its CDK app under these keys. Earlier Slipway
// releases preserve the values unchanged.
const (
	memberKey = "group"
	appKey    = "app"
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
	m := read[Member](sidecar, memberKey)
	if m == nil || rec != nil && rec.StackInstanceID != m.Instance {
		return Member{}
	}
	return *m
}

// Store writes the stack's group information to the stack's metadata file (its sidecar). If m is the zero value, Store removes that
// information instead.
func (m Member) Store(sidecar *state.Sidecar) error {
	if m.Name == "" {
		return write[Member](sidecar, memberKey, nil)
	}
	return write(sidecar, memberKey, &m)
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

// read decodes the value under a key in a stack's metadata file. It returns nil if the value is absent or damaged. That is safe, because a
// nil result never makes a caller delete anything.
func read[T any](sidecar *state.Sidecar, key string) *T {
	var value *T
	if sidecar == nil || sidecar.Extra[key] == nil || format.Unmarshal(sidecar.Extra[key], &value) != nil {
		return nil
	}
	return value
}

func write[T any](sidecar *state.Sidecar, key string, value *T) (err error) {
	sidecar.Extra = collections.Merge(sidecar.Extra)
	if value == nil {
		delete(sidecar.Extra, key)
		return nil
	}
	sidecar.Extra[key], err = format.Marshal(value)
	return err
}
