package activity

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestOutputIsReportedInRedactedLines(t *testing.T) {
	var b Board
	out := Output(With(t.Context(), &b), "Image", func(s string) string { return strings.ReplaceAll(s, "sesame", "***") })
	long := strings.Repeat("x", maxShown-3)
	for _, text := range []string{"open ses", "ame\r\n\n 10%\r 20%\n", long + "sesame and more\n", "no line break"} {
		fmt.Fprint(out, text)
	}
	out.Close()
	want := []Line{{"Image", "open ***"}, {"Image", " 10%"}, {"Image", " 20%"}, {"Image", long + "***…"}, {"Image", "no line break"}}
	if _, got := b.Take(); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	if _, again := b.Take(); len(again) > 0 {
		t.Errorf("got %q again", again)
	}
}

func TestABoardKeepsOnlyTheLatestLines(t *testing.T) {
	var b Board
	fmt.Fprint(Output(With(t.Context(), &b), "Image", nil), strings.Repeat("early\n", 2*maxLines)+"last\n")
	if _, got := b.Take(); len(got) != maxLines || got[maxLines-1].Text != "last" {
		t.Errorf("got %d lines", len(got))
	}
}

func TestAnUploadIsListedUntilItsTaskEnds(t *testing.T) {
	var b Board
	task := Task{Run: "r", Name: "Code"}
	ctx, end := Begin(With(t.Context(), &b), task)
	Sent(ctx)(1, 2)
	if got, _ := b.Take(); got[task] != (Transfer{Done: 1, Total: 2}) {
		t.Errorf("got %v", got)
	}
	end()
	Sent(ctx)(2, 2)
	if got, _ := b.Take(); len(got) > 0 {
		t.Errorf("got %v after the end", got)
	}
}
