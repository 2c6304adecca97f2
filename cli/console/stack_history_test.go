package console

import (
	"slices"
	"testing"
)

func TestASearchFindsAChangeByEachLaterNameOfItsResource(t *testing.T) {
	diffOf := func(name, former string) runDiff {
		return runDiff{Changes: []pastChange{{change: change{Name: name}, formerName: former}}}
	}

	terms := termsOf([]string{"second rename", "first rename", "update"}, []runDiff{diffOf("Mail", "Inbox"), diffOf("Inbox", "Incoming"), diffOf("Incoming", "")})

	for _, name := range []string{"Incoming", "Inbox", "Mail"} {
		if !slices.Contains(terms["update"], name) {
			t.Errorf("the update is not found by %s, but only by %q", name, terms["update"])
		}
	}
}
