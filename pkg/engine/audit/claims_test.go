package audit_test

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAMessageBecomesOnePrintableLine(t *testing.T) {
	for text, want := range map[string]string{
		"Fix \"it\" <b>now</b>, `a` & *b*":       "Fix \"it\" <b>now</b>, `a` & *b*",
		" first\r\n\n  approved by\tolivia\n":    "first approved by olivia",
		"\x1b[2Jred\x1b]8;;https://x\a \u009b0m": "[2Jred]8;;https://x 0m",
		"a\u202eb\u2028c \x00 \xff d":            "ab c d",
	} {
		if got := audit.Message(text); got != want {
			t.Errorf("%q is kept as %q, want %q", text, got, want)
		}
	}
}

func TestAMessageHasAtMostAThousandBytes(t *testing.T) {
	longest := strings.Repeat("é", 500)
	if err := audit.CheckMessage(longest); err != nil {
		t.Errorf("1,000 bytes are refused: %v", err)
	}
	if got := audit.Message(longest); got != longest {
		t.Errorf("1,000 bytes are kept as %d", len(got))
	}
	if audit.CheckMessage(longest+"x") == nil {
		t.Error("1,001 bytes are accepted")
	}
}

func TestASubjectNeedsItsCommit(t *testing.T) {
	if got := audit.Subject("main", "Fix it"); got != "" {
		t.Errorf("the subject of an invalid commit is %q", got)
	}
}

func FuzzSubject(f *testing.F) {
	f.Add("a\nb\x1b[0m")
	f.Add("x" + strings.Repeat("é", 200))
	f.Fuzz(func(t *testing.T, text string) {
		kept := audit.Subject("1111111", text)
		if !utf8.ValidString(kept) || state.Printable(kept) != kept {
			t.Errorf("%q is not printable", kept)
		}
		if utf8.RuneCountInString(kept) > 201 {
			t.Errorf("it has %d characters", utf8.RuneCountInString(kept))
		}
	})
}
