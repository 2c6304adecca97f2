package runlog

import "sync"

// Entry is the state entry of an operation's resource. The zero value means that the resource has none.
//
// An Entry keeps the JSON that it was made from, and is stored as exactly that, with unknown keys and the spelling of numbers. The run log
// never decodes it, so a command that only shows or cancels a run neither pays for that nor fails on a damaged entry.
//
// An Entry never changes, and is safe for concurrent use.
type Entry struct{ shared *sharedEntry }

type sharedEntry struct {
	text string

	once    sync.Once
	decoded any
	err     error
}

// EntryOf returns the entry with a JSON text, or the zero value if the text is empty.
func EntryOf(text string) Entry {
	if text == "" {
		return Entry{}
	}
	return Entry{&sharedEntry{text: text}}
}

// IsZero reports whether there is no entry.
func (e Entry) IsZero() bool { return e.shared == nil }

// String returns the entry's JSON, or "" if there is no entry.
func (e Entry) String() string {
	if e.IsZero() {
		return ""
	}
	return e.shared.text
}

// Equal reports whether two entries have the same JSON text.
func (e Entry) Equal(other Entry) bool { return e.String() == other.String() }

// Decoded returns the result of decode, which it calls only once for an entry and all its copies. They share that result, so nobody may
// change it. It returns the zero value if there is no entry.
//
// T is always *state.Resource, whose package lies above this one.
func (e Entry) Decoded[T any](decode func([]byte) (T, error)) (T, error) {
	if e.IsZero() {
		var none T
		return none, nil
	}

	s := e.shared
	s.once.Do(func() { s.decoded, s.err = decode([]byte(s.text)) })
	return s.decoded.(T), s.err
}

// MarshalJSON implements json.Marshaler.
func (e Entry) MarshalJSON() ([]byte, error) {
	if e.IsZero() {
		return []byte("null"), nil
	}
	return []byte(e.shared.text), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (e *Entry) UnmarshalJSON(text []byte) error {
	*e = EntryOf(string(text))
	return nil
}
