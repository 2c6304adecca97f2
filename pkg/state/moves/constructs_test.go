package moves

import (
	"fmt"
	"strings"
	"testing"
)

func TestConstructs(t *testing.T) {
	address := func(text string) Address {
		if stack, path, found := strings.Cut(text, "/"); found {
			return Address{Stack: stack, Path: path}
		}
		return Named(text).Address()
	}
	for name, c := range map[string]struct{ pairs, want string }{
		"a wrapped stack":     {"S/A=S/W/A S/B/C=S/W/B/C", "S=S/W:2"},
		"a wrapped construct": {"S/A=S/W/A S/A/Role=S/W/A/Role", "S/A=S/W/A:2"},
		"a single resource":   {"S/A/T=S/B/T", "S/A/T=S/B/T:1"},
		"another stack":       {"S/A/T=R/A/T S/A/Q=R/A/Q S/B=R/B", "S/A=R/A:2 S/B=R/B:1"},
		"a rename in a wrap":  {"S/A=S/W/A S/B=S/W/B S/C=S/W/D", "S=S/W:2 S/C=S/W/D:1"},
		"a derived name":      {"S/A/AllowSA0123ABCD=S/B/AllowSB4567ABCD S/A=S/B", "S/A=S/B:2"},
		"logical IDs":         {"S.A=R.A S.B=R.B", "S.A=R.A:1 S.B=R.B:1"},
	} {
		var pairs []Span
		for _, pair := range strings.Fields(c.pairs) {
			from, to, _ := strings.Cut(pair, "=")
			pairs = append(pairs, Span{address(from), address(to)})
		}
		var got []string
		for _, moved := range Constructs(pairs) {
			got = append(got, fmt.Sprintf("%s=%s:%d", moved.From, moved.To, len(moved.Members)))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
