package state

import "testing"

func TestWhichFormatsANewStackMayHave(t *testing.T) {
	for text, want := range map[string]int{"": 0, " 8 ": 8, "16": 16, "7": -1, "17": -1, "new": -1} {
		if got, err := ParseFormat(text); (err != nil) != (want < 0) || err == nil && got != want {
			t.Errorf("%q: %d, %v", text, got, err)
		}
	}
}

func TestAMemberIsWrittenFromItsVersionOn(t *testing.T) {
	for _, c := range []struct {
		has  func(int) bool
		from int
	}{{NamesExports, versionExportNames}, {MarksNoEcho, versionNoEchoLeaves}, {HasInstance, versionInstance}, {HasInstanceStackID, versionStackID}} {
		if c.has(c.from-1) || !c.has(c.from) {
			t.Errorf("that of version %d is not", c.from)
		}
	}
}
