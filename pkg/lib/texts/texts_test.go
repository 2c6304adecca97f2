package texts

import "testing"

func TestTexts(t *testing.T) {
	for name, c := range map[string]struct{ got, want any }{
		"Clip keeps a string at the limit":   {Clip("abc", 3), "abc"},
		"Clip does not split a character":    {Clip("aäb", 2), "a…"},
		"Fit counts characters":              {Fit("äöü", 3), "äöü"},
		"Fit counts the ellipsis":            {Fit("äöüß", 3), "äö…"},
		"empty parts have no separator":      {JoinNonEmpty(", ", "", "a", "", "b"), "a, b"},
		"a tilde is escaped before a slash":  {EscapePointer("a/~1"), "a~1~01"},
		"digits are digits":                  {IsDigits("007"), true},
		"an empty string is not digits":      {IsDigits(""), false},
		"a letter between digits is noticed": {IsDigits("1a1"), false},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %v, want %v", name, c.got, c.want)
		}
	}
}

func TestWildcardsMatchWholeTexts(t *testing.T) {
	for _, c := range []struct {
		pattern, key string
		want         bool
	}{
		{"Scan", "Scan", true},
		{"Scan", "scan", false},
		{"Scan", "Scanned", false},
		{"kubernetes.io/*", "kubernetes.io/cluster/a", true},
		{"*:at", "scan:at", true},
		{"*:at", "scan:ate", false},
		{"a*b*c", "a-b-c", true},
		{"a*b*c", "a-c", false},
		{"ab*ba", "aba", false},
		{"a?", "ab", false},
	} {
		if got := MatchesWildcards(c.pattern, c.key); got != c.want {
			t.Errorf("%q matches %q: %t, want %t", c.pattern, c.key, got, c.want)
		}
	}
}
