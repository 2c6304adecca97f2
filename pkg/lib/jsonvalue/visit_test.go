package jsonvalue

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const visited = `{"b": [1, {"d": null, "c": "x"}, []], "a": {"c": true}}`

func TestNodesYieldsEachValueBeforeItsContentsAndSortsKeys(t *testing.T) {
	var got []string
	for key, node := range Nodes(decode(t, visited)) {
		got = append(got, key+"="+Kind(node))
	}
	const want = "=an object, a=an object, c=a boolean, b=a list, =a number, =an object, c=a string, d=null, =a list"
	if got := strings.Join(got, ", "); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestKeysAndLeavesReachEveryDepth(t *testing.T) {
	v := decode(t, visited)
	if got, want := slices.Sorted(Keys(v)), []string{"a", "b", "c", "c", "d"}; !slices.Equal(got, want) {
		t.Errorf("got the keys %q, want %q", got, want)
	}
	var leaves []string
	for leaf := range Leaves(v) {
		leaves = append(leaves, fmt.Sprint(leaf))
	}
	slices.Sort(leaves)
	if want := []string{"1", "<nil>", "true", "x"}; !slices.Equal(leaves, want) {
		t.Errorf("got the leaves %q, want %q", leaves, want)
	}
}

func TestAVisitorStopsAtAnyPoint(t *testing.T) {
	v := decode(t, visited)
	for _, c := range []struct {
		name  string
		total int
		visit func(more func() bool)
	}{
		{"Nodes", 9, func(more func() bool) { Nodes(v)(func(string, any) bool { return more() }) }},
		{"Keys", 5, func(more func() bool) { Keys(v)(func(string) bool { return more() }) }},
		{"Leaves", 4, func(more func() bool) { Leaves(v)(func(any) bool { return more() }) }},
	} {
		for want := 1; want <= c.total; want++ {
			got := 0
			c.visit(func() bool {
				got++
				return got < want
			})
			if got != want {
				t.Errorf("%s yields %d times, want %d", c.name, got, want)
			}
		}
	}
}
