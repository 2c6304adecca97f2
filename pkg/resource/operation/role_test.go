package operation

import "testing"

func TestTheRoleOfAnOperationDerivesFromItsID(t *testing.T) {
	for id, want := range map[string]Role{
		"A":             {},
		"A.old":         {Old: true},
		"A.2.old":       {Old: true},
		"A.remnant.old": {Old: true},
		"A.undo":        {Undo: true},
		"A.2.undo":      {Undo: true},
		"A.undo.old":    {Old: true, Undo: true},
		"A.first":       {First: true},
		"A.first.undo":  {Undo: true},
		"A.again.undo":  {Undo: true, FollowUp: true},
		"asset.old.zip": {},
		"undo":          {},
	} {
		if got := RoleOf(id); got != want {
			t.Errorf("%s is %+v, want %+v", id, got, want)
		}
	}
}

func TestIDsKeepTheirStoredSpelling(t *testing.T) {
	for want, got := range map[string]string{
		"A.old":        OldID("A"),
		"A.undo":       UndoID("A"),
		"A.undo.old":   OldID(UndoID("A")),
		"A.first":      FirstID("A"),
		"A.again.undo": FollowUpID("A"),
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestEachRoleHasOnePurpose(t *testing.T) {
	for id, want := range map[string][4]bool{
		"A":          {0: true},
		"A.first":    {0: true},
		"A.old":      {1: true},
		"A.undo":     {2: true},
		"A.undo.old": {3: true},
	} {
		r := RoleOf(id)
		if got := [4]bool{r.Applies(), r.CleansUp(), r.Reverts(), r.RemovesReplacement()}; got != want {
			t.Errorf("%s: applies, cleans up, reverts, removes a replacement: got %v, want %v", id, got, want)
		}
	}
}
