package rollout

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/version"
)

// releasedDigests has the SHA-256 digests of engine.star and stacks.star in each release that has changed one of them.
var releasedDigests = map[string][2]string{
	"0.2.0": {
		"bc5decc0179796808c1cd01b6e2e04dee8b685abad45e1ba33e046f6cf07964f",
		"4bc9237739279b9bc85cb2f692d9a77efe178da17bc05aee17266d5372b9ccce",
	},
	"0.3.0": {
		"1c4202ad44313a7b598c13a85889d8027c6f9a2210b53132cc226cd0e57e361f",
		"4e379b86977c86bc19e2bb49d3529592c15f3b684e95b2dca575097fa40325e5",
	},
	"0.4.0": {
		"ebe8b626994a41b8aeefa55e53d5230bda9516921f6a3fd9210514cf20e76e78",
		"a8f2bb0577826851b878547474ae16eb0574aa1233eaed8d0feaf2515f0259b5",
	},
}

func digestsOf(r Release) [2]string {
	digest := func(source string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(source))) }
	return [2]string{digest(r.engine), digest(r.stacks)}
}

func TestReleasedProgramsNeverChange(t *testing.T) {
	for name, want := range releasedDigests {
		copied, hasCopy := ReleaseNamed(name)
		switch {
		case hasCopy && digestsOf(copied) != want:
			t.Errorf("released/%s has the digests %q, want %q. Restore its files, or that release's rollouts can't finish.", name, digestsOf(copied), want)
		case !hasCopy && digestsOf(current) != want:
			t.Errorf("engine.star or stacks.star has changed, and the open rollouts of %[1]s and later replay only with the released files. "+
				"Copy both files, as they were before your change, to released/%[1]s, and add a row for them to releases in release.go.", name)
		}
	}
}

func TestEachReleasedProgramHasDigests(t *testing.T) {
	known := slices.Collect(maps.Values(releasedDigests))
	for _, r := range releases {
		unreleased := r.Name == "" && strings.HasSuffix(version.Number, "-dev")
		if !unreleased && !slices.Contains(known, digestsOf(r)) {
			t.Errorf("add the digests %q to releasedDigests, as those of %s", digestsOf(r), cmp.Or(r.Name, version.Number))
		}
	}
}

func TestEachReleasedProgramHasOneFolder(t *testing.T) {
	var want, got []string
	for _, r := range releases {
		if first, _ := Select(r.Hash(r.Drivers(nil)), nil); r.Name != "" && first.Name == r.Name {
			want = append(want, r.Name)
		}
	}
	entries, err := os.ReadDir("released")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.IsDir() {
			got = append(got, e.Name())
		}
	}
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("released has the folders %q, want %q: each program has one copy, with the name of its first release", got, want)
	}
}

func TestAHashSelectsItsProgram(t *testing.T) {
	drivers := newWorld(t, rolling).drivers
	for _, r := range releases {
		hash := r.Hash(r.Drivers(drivers))
		if got, ok := Select(hash, drivers); !ok || got.engine != r.engine || got.stacks != r.stacks {
			t.Errorf("the hash of release %q selects %q, %t", r.Name, got.Name, ok)
		}
		if got, ok := Select(hash, nil); ok {
			t.Errorf("the hash of release %q selects %q with other drivers", r.Name, got.Name)
		}
	}
	if _, ok := Select(Hash(append([]Driver{Stacks()}, drivers...)), drivers); !ok {
		t.Error("the hash of a new rollout selects no program")
	}
}

func TestAProgramRunsTheEngineOfItsRelease(t *testing.T) {
	other := Release{engine: engineSource + "\nprint(\"another engine\")\n"}
	p, err := other.NewProgram(nil)
	if err != nil {
		t.Fatal(err)
	}
	w := newWorld(t)
	err = p.Run(t.Context(), w, w.with(waits), func(_, line string) { w.log = append(w.log, line) })
	if err != nil || !w.printed("another engine") || p.Hash == Hash(nil) {
		t.Errorf("the program with the hash %s printed %q and ended with %v", p.Hash, w.log, err)
	}
}
