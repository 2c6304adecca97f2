package state

import (
	"fmt"
	"testing"
)

// codedError is an error of the AWS SDK with a code.
type codedError string

func (e codedError) Error() string     { return string(e) }
func (e codedError) ErrorCode() string { return string(e) }

func TestMovesAreReadFromTheState(t *testing.T) {
	for _, c := range []struct {
		name   string
		fields []string
		want   []Move
	}{
		{"no move", nil, nil},
		{"a move", []string{pendingMoves, `[{"from":"A","toStack":"Other","toRegion":"eu-west-1","to":"B"}]`}, []Move{{"A", "Other", "eu-west-1", "B"}}},
		{"an unreadable move still counts", []string{pendingMoves, `[{"from":"A","to":7}]`}, []Move{{}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			wantEqual(t, "the moves", c.want, decoded(t, stateWith(c.fields...)).Moves())
		})
	}
}

func TestPendingMovesNamesBothStacksOfAMove(t *testing.T) {
	const file = `{"moves":[{"fromStack":"A","fromRegion":"EU-west-1","toStack":"B","toRegion":"us-west-2"}]}`
	for _, c := range []struct {
		name, file string
		err        error
		want       map[Ref]bool
	}{
		{name: "a move", file: file, want: map[Ref]bool{{"A", "eu-west-1"}: true, {"B", "us-west-2"}: true}},
		{name: "no file"},
		{name: "an invalid file", file: "{", want: map[Ref]bool{}},
		{name: "access is denied", file: file, err: fmt.Errorf("GetObject: %w", codedError("AccessDenied"))},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, _, _ := newStore(t)
			if c.file != "" {
				put(t, s, "cdkd/_refactor/pending.json", c.file)
			}
			if c.err != nil {
				s = failing(s, "get", "", c.err)
			}
			got, err := s.PendingMoves(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			wantEqual(t, "the stacks", c.want, got)
		})
	}
}
