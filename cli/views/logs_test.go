package views

import (
	"bytes"
	"errors"
	"os"
	"testing"
	"time"
)

func TestALogEventLosesItsControlCharactersAndLabelsEachLine(t *testing.T) {
	var out, errs bytes.Buffer
	s := &Streams{Out: Stream{Writer: &out}, Err: Stream{Writer: &errs}}
	s.LogEvent("App/\x1b[31mFn", time.Unix(3661, 0), "id\tINFO\x1b[2J\a one\r::error::two\n")
	if want := "01:01:01  [App/Fn] id    INFO one\n01:01:01  [App/Fn] ::error::two\n"; errs.String() != want || out.Len() > 0 {
		t.Errorf("printed %q and %q, want %q", errs.String(), out.String(), want)
	}
}

func TestALogEndsWhenItsPipeIsClosed(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	s := NewStreams(r, w, w, func(string) string { return "" })
	if err := errors.Join(s.Log(LogEntry{}, false), r.Close()); err != nil {
		t.Fatal(err)
	}
	if err := s.Log(LogEntry{}, true); !errors.Is(err, ErrPipeClosed) {
		t.Errorf("got %v, want ErrPipeClosed", err)
	}
}
