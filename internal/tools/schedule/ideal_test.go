package schedule

import (
	"testing"
	"time"
)

func TestIdealStartsReadyResourcesWithinTheConcurrencyLimit(t *testing.T) {
	const s = time.Second
	takes := map[string]time.Duration{"a": 3 * s, "b": s, "c": 5 * s, "d": 2 * s}
	for name, test := range map[string]struct {
		g     graph
		width int
		want  time.Duration
	}{
		"nothing":                      {graph{}, 40, 0},
		"without an order":             {graph{"a": nil, "b": nil, "c": nil, "d": nil}, 40, 5 * s},
		"one at a time":                {graph{"a": nil, "b": nil, "c": nil, "d": nil}, 1, 11 * s},
		"c waits for b alone":          {graph{"a": nil, "b": nil, "c": {"b"}, "d": {"a"}}, 40, 6 * s},
		"the longest way goes first":   {graph{"a": nil, "b": nil, "c": {"b"}, "d": nil}, 2, 6 * s},
		"a diamond waits for its last": {graph{"a": {"b"}, "b": nil, "c": {"b"}, "d": {"a", "c"}}, 40, 8 * s},
	} {
		if got := ideal(test.g, takes, test.width); got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}
