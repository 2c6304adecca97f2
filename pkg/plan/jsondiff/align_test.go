package jsondiff

import (
	"testing"

	"pgregory.net/rapid"
)

func TestCommonFindsALongestCommonSubsequence(t *testing.T) {
	list := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "c", "d"}), 0, 12)
	rapid.Check(t, func(t *rapid.T) {
		old := list.Draw(t, "old")
		is := list.Draw(t, "new")
		var longest [13][13]int // by the textbook's table
		for i := range old {
			for j := range is {
				longest[i+1][j+1] = max(longest[i][j+1], longest[i+1][j])
				if old[i] == is[j] {
					longest[i+1][j+1] = longest[i][j] + 1
				}
			}
		}
		pairs := Common(old, is)
		if want := longest[len(old)][len(is)]; len(pairs) != want {
			t.Fatalf("got %v, want %d pairs", pairs, want)
		}
		last := Pair{None, None}
		for _, p := range pairs {
			if p.Old <= last.Old || p.New <= last.New || old[p.Old] != is[p.New] {
				t.Fatalf("%v is not a common subsequence", pairs)
			}
			last = p
		}
	})
}
