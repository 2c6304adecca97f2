package runstore

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// An entry of an operation is decoded once, when it is first read, and every reader gets a copy that it may change.
//
// Damage is reported where an operation enters the engine's decisions: before it is executed, and before its result is applied to the
// state, journaled or rolled back. The run goes no further then, so the other readers need no error path.

// EncodeEntry returns a resource's entry as an operation stores it. r may be nil.
func EncodeEntry(r *state.Resource) (runlog.Entry, error) {
	if r == nil {
		return runlog.Entry{}, nil
	}

	text, err := format.Marshal(r)
	return runlog.EntryOf(string(text)), err
}

// CheckEntry returns an error if an entry is damaged.
func CheckEntry(e runlog.Entry) error {
	_, err := e.Decoded(state.DecodeResource)
	return err
}

// CheckEntries returns an error if one of an operation's entries is damaged.
func CheckEntries(op runlog.Op) error {
	for _, e := range []runlog.Entry{op.Before, op.After} {
		if err := CheckEntry(e); err != nil {
			return fmt.Errorf("reading the state of %s in operation %s: %w", op.LogicalID, op.OpID, err)
		}
	}
	return nil
}

// Resource returns a copy of an entry. It returns nil if there is no entry, or if CheckEntry fails.
func Resource(e runlog.Entry) *state.Resource {
	r, _ := e.Decoded(state.DecodeResource)
	return r.Clone()
}
