package deployed

import "github.com/slipway-cdk/slipway/pkg/resource/addrs"

// Mark says why a stack may run something else than Record.Has. Views print it as it is. It is empty if there is no such reason.
type Mark string

// The marks, in the order in which Describe tests them.
const (
	// Locked means that a run holds the stack's lock.
	Locked Mark = "locked"
	// Incomplete means that a run has left the stack between Record.Has and Record.Partly.
	Incomplete Mark = "incomplete"
	// ChangedSince means that the state has been written without the record, as by cdkd, a move or a state command.
	ChangedSince Mark = "changed since"
)

// Observed is what the bucket has of a stack now.
type Observed struct {
	addrs.StateAddress
	// StateETag is empty if the stack has no state.
	StateETag string
	Locked    bool
}

// Stack is what is known of what a stack runs.
type Stack struct {
	addrs.StateAddress
	// HasState is false if the stack is not deployed, or if its first deploy has saved nothing yet.
	HasState bool
	// Record is nil if the stack has no state, or no record that this release can read. Views then show no commit.
	Record *Record
	Mark   Mark
}

// Has returns the source of the stack's last successful deploy, or nil if none is recorded.
func (s Stack) Has() *Source {
	if s.Record == nil {
		return nil
	}
	return s.Record.Has
}

// Describe compares a stack's record, which may be nil, with what the bucket has now. It ignores a record without a state.
func Describe(record *Record, now Observed) Stack {
	s := Stack{StateAddress: now.StateAddress, HasState: now.StateETag != ""}
	if s.HasState {
		s.Record = record
	}

	switch {
	case now.Locked:
		s.Mark = Locked
	case s.Record == nil:
	case record.Partly != nil:
		s.Mark = Incomplete
	case record.StateETag != now.StateETag:
		s.Mark = ChangedSince
	}
	return s
}
