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
