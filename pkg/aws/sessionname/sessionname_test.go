package sessionname

import (
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestANameIsValidAndBelongsToOneIdentity(t *testing.T) {
	valid := regexp.MustCompile(`^[\w+=,.@-]{2,64}$`)
	rapid.Check(t, func(t *rapid.T) {
		name := strings.Repeat(rapid.String().Draw(t, "name"), rapid.IntRange(1, 9).Draw(t, "times"))
		first, second := For(name, "a", "bc"), For(name, "ab", "c")
		if !valid.MatchString(first) || first == second {
			t.Fatalf("the names are %q and %q, want two valid ones", first, second)
		}
		if chained := For(first, "role"); DifferentPeople(first, second) || DifferentPeople(first, chained) {
			t.Fatalf("%q, %q and %q are different people, want one", first, second, chained)
		}
	})
}

func TestDifferentPeople(t *testing.T) {
	long := strings.Repeat("a", 60)
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"ann", "bob", true},
		{For("ann", "1"), For("bob", "2"), true},
		{long + "1", long + "2", true},
		{"ann", "Ann", false},
		{"ann", For("ann", "1"), false},
		{long, For(long, "1"), false},
		{"aws-go-sdk-1798641919000000000", For("ann", "1"), false},
		{"ann", "1798641919000000000", false},
		{"ann", For("botocore-session-1798641919", "1"), false},
	} {
		if got := DifferentPeople(c.a, c.b); got != c.want {
			t.Errorf("DifferentPeople(%q, %q) = %t, want %t", c.a, c.b, got, c.want)
		}
	}
}
