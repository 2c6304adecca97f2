package functionlogs

import (
	"slices"
	"testing"
	"time"
)

func TestAPlainWordOrPhraseNeedsNoQuotes(t *testing.T) {
	for _, plain := range []string{"ERROR", "timed out", "[ERROR]", "order-1042", "/orders?id=1", "50% done", "exit -1"} {
		if got := PatternOf(plain); got != `"`+plain+`"` {
			t.Errorf("%s becomes %s, want it in quotes", plain, got)
		}
	}

	for _, pattern := range []string{"", `"a b" c`, `{ $.level = "ERROR" }`, "{$.code > 499}", "?ERROR ?WARN", "ERROR -timeout", "%ERR.*%", "[ip, ..., code=5*]"} {
		if got := PatternOf(pattern); got != pattern {
			t.Errorf("the pattern %s becomes %s", pattern, got)
		}
	}
}

func TestAnInvocationIsShownFromItsStartToItsReport(t *testing.T) {
	const (
		jsonStart  = `{"time":"…","type":"platform.start","record":{"requestId":"b"}}`
		jsonReport = `{"time":"…","type":"platform.report","record":{"requestId":"b"}}`
	)

	for name, c := range map[string]struct {
		invocation, later []string
		ended             bool
	}{
		"text":    {[]string{"START RequestId: b", "1", "2", "3", "4", "END RequestId: b", "REPORT RequestId: b"}, []string{"later"}, true},
		"JSON":    {[]string{jsonStart, "1", jsonReport}, []string{"later"}, true},
		"a crash": {[]string{"START RequestId: b", "1"}, []string{"START RequestId: c", "2"}, true},
		"running": {[]string{"START RequestId: b", "1"}, nil, false},
	} {
		w := newWatcher()
		for i, message := range slices.Concat([]string{"REPORT RequestId: a"}, c.invocation, c.later) {
			w.events["g"] = append(w.events["g"], Event{Time: time.UnixMilli(int64(i / 2)), Message: message})
		}

		var shown []string
		ended, err := ShowInvocation(t.Context(), w.read, Line{Event: w.events["g"][1], Group: Group{Name: "g"}}, func(l Line) error {
			shown = append(shown, l.Message)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}

		if !slices.Equal(shown, c.invocation) {
			t.Errorf("%s: got %q, want %q", name, shown, c.invocation)
		}

		if ended != c.ended {
			t.Errorf("%s: ended is %t", name, ended)
		}
	}
}
