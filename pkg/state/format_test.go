package state

import (
	"strconv"
	"testing"
)

func TestWhichFormatsANewStackMayHave(t *testing.T) {
	for text, want := range map[string]int{"": 0, " 8 ": 8, "16": 16, "7": -1, "17": -1, "new": -1} {
		if got, err := ParseFormat(text); (err != nil) != (want < 0) || err == nil && got != want {
			t.Errorf("ParseFormat(%q) = %d, %v, want %d (negative means an error)", text, got, err, want)
		}
	}
}

func TestAFieldIsWrittenFromItsVersionOn(t *testing.T) {
	for _, c := range []struct {
		has  func(int) bool
		from int
	}{{NamesExports, versionExportNames}, {MarksNoEcho, versionNoEchoLeaves}, {HasInstance, versionInstance}, {HasInstanceStackID, versionStackID}} {
		if c.has(c.from-1) || !c.has(c.from) {
			t.Errorf("that of version %d is not", c.from)
		}
	}
}

func TestTheVersionInWhichStateIsSaved(t *testing.T) {
	macs := []string{"noEchoValueMacs", `{"P":"mac"}`}
	sent := []string{"referenceProvenance", `{"P":{"versionsSent":[1]}}`}
	for _, c := range []struct {
		name        string
		fields      []string
		read, saved int
	}{
		{"an old version is raised", nil, 5, 8},
		{"a supported version is kept", nil, 16, 16},
		{"version 17 is kept with its field", macs, 17, 17},
		{"version 17 is lowered without its field", nil, 17, 16},
		{"version 18 is kept with its field", sent, 18, 18},
		{"version 18 is lowered to the version of the remaining field", macs, 18, 17},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := decoded(t, stateWith("version", strconv.Itoa(c.read)))
			r.Resources = decoded(t, resourceWith(c.fields...)).Resources
			wantEqual(t, "the version", c.saved, reloaded(t, r).Version)
		})
	}
}

func TestOnlyAHigherNumberIsANewerVersion(t *testing.T) {
	for version, want := range map[string]bool{"19": true, "18": false, "0": false, "19.5": false, `"19"`: false} {
		wantEqual(t, "Newer of "+version, want, (&VersionError{Version: version, Known: 18}).Newer())
	}
}
