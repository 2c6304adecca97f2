package operation

import "strings"

// The suffixes of IDs are stored, in plans, run logs and events.
const (
	oldSuffix      = ".old"
	undoSuffix     = ".undo"
	firstSuffix    = ".first"
	followUpSuffix = ".again" + undoSuffix
)

// Role says what an operation is for. It is a part of the operation's ID, because events store only the ID. The zero value means an
// ordinary change. It has nothing to do with IAM roles.
type Role struct {
	// Old is true if the operation removes a resource that was replaced, or that an earlier run left behind.
	Old bool
	// Undo is true if the operation belongs to a rollback.
	Undo bool
	// First is true if the operation deletes a resource in the forward phase, because another change has to wait for that. If the template
	// still has the resource, a create follows. A rollback creates the deleted resource again.
	First bool
	// FollowUp is true for an operation of a rollback that reverts nothing. It writes a resource again, after the rollback has recreated
	// something that the resource refers to, or has changed an attribute that it reads. Undo is then true too.
	FollowUp bool
}

// RoleOf returns the role of the operation with an ID.
func RoleOf(id string) Role {
	rest, old := CutOld(id)
	return Role{
		Old:      old,
		Undo:     strings.HasSuffix(rest, undoSuffix),
		First:    strings.HasSuffix(id, firstSuffix),
		FollowUp: strings.HasSuffix(id, followUpSuffix),
	}
}

// Applies reports whether the operation applies a change of the template to the resource that its logical ID has or gets.
func (r Role) Applies() bool { return !r.Old && !r.Undo }

// CleansUp reports whether the operation removes an old resource outside a rollback.
func (r Role) CleansUp() bool { return r.Old && !r.Undo }

// Reverts reports whether the operation belongs to a rollback, and works on the resource that its logical ID has or gets.
func (r Role) Reverts() bool { return r.Undo && !r.Old }

// RemovesReplacement reports whether the operation belongs to a rollback, and removes a resource that its logical ID no longer has.
func (r Role) RemovesReplacement() bool { return r.Undo && r.Old }

// OldID returns the ID of the operation that removes the resource which another operation has replaced, such as "Queue.old".
func OldID(id string) string { return id + oldSuffix }

// UndoID returns the ID of the operation that reverts another one, such as "Queue.undo".
func UndoID(id string) string { return id + undoSuffix }

// FirstID returns the ID of the operation that deletes a resource early, such as "Queue.first".
func FirstID(logicalID string) string { return logicalID + firstSuffix }

// FollowUpID returns the ID of a resource's follow-up, such as "Queue.again.undo".
func FollowUpID(logicalID string) string { return logicalID + followUpSuffix }

// CutOld is the reverse of OldID. It returns any other ID unchanged, and false.
func CutOld(id string) (of string, ok bool) { return strings.CutSuffix(id, oldSuffix) }

// CutUndo is the reverse of UndoID. It returns any other ID unchanged, and false.
func CutUndo(id string) (of string, ok bool) { return strings.CutSuffix(id, undoSuffix) }
