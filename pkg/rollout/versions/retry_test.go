package versions

import "testing"

func TestAVersionThatIsDeployedAgainStartsFromTheStackAsItIs(t *testing.T) {
	// again begins the newest version once more, on a stack with the given content. That deploy fails without a change.
	again := func(o Observed, rank, content string, hotfix bool) Version {
		id := o.Versions[0].ID
		for range 2 { // A claim may be repeated.
			o.Push(Version{ID: id, Rank: rank, Before: content, Fingerprint: content, Overwrote: hotfix})
		}
		o.Failed(id, Result{Fingerprint: content, Content: content})
		return o.Versions[0]
	}
	refused := func() Observed { return then(history("web", "a"), "b!") }
	const sameRank, allowStale = "", "newer"

	for name, c := range map[string]struct {
		got                    Version
		leftNothing, overwrote bool
	}{
		"a hotfix has followed its refused deploy":         {again(refused(), allowStale, "hotfix", true), true, true},
		"a hotfix has followed its half-deployed attempt":  {again(history("web", "a", "b!"), allowStale, "hotfix", true), false, true},
		"a hotfix has followed its complete deploy":        {again(history("web", "a", "b?"), allowStale, "hotfix", true), false, true},
		"its rollback has left another digest":             {again(refused(), sameRank, "a with an orphan", false), true, false},
		"it is half deployed":                              {again(history("web", "a", "b!"), sameRank, "b", false), false, false},
		"it is half deployed, and the retry may overwrite": {again(history("web", "a", "b!"), allowStale, "b", false), false, false},
		"it is complete":                                   {again(history("web", "a", "b?"), sameRank, "b", false), false, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := c.got.LeftNothing(); got != c.leftNothing {
				t.Errorf("LeftNothing is %t, want %t", got, c.leftNothing)
			}
			if c.got.Overwrote != c.overwrote {
				t.Errorf("Overwrote is %t, want %t", c.got.Overwrote, c.overwrote)
			}
		})
	}
}
