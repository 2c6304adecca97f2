package outdir

import (
	"os"
	"strconv"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestOnlyTheLockOfALiveProcessCounts(t *testing.T) {
	const dead = "2147483000"
	live := strconv.Itoa(os.Getppid())
	for _, c := range []struct {
		file, body string
		counts     bool
	}{
		{"synth.lock", live, true},
		{"read." + live + ".1.lock", live, true},
		{"synth.lock", dead, false},
		{"synth.lock", "", false},
		{"synth.lock", strconv.Itoa(os.Getpid()), false},
		{"read." + dead + ".1.lock", dead, false},
	} {
		dir := testfiles.Dir(t, map[string]string{c.file: c.body})
		var l Lease
		said := false
		must(t, l.WriteAnywhere(dir, func(string) { said = true }))
		if (l.Dir != dir) != c.counts || said != c.counts {
			t.Errorf("beside %s with %q, the directory is %s, and the notice is %v", c.file, c.body, l.Dir, said)
		}
		must(t, l.Written())
		l.Release()
		if left, _ := os.ReadDir(dir); len(left) > 1 || (len(left) == 1) != c.counts {
			t.Errorf("beside %s, the files %v are left", c.file, left)
		}
	}
}

func TestReadersAndWritersWaitForEachOther(t *testing.T) {
	dir := t.TempDir()
	var first, second, third Lease
	waits := 0
	must(t, first.Write(t.Context(), dir, nil))
	must(t, second.Read(t.Context(), dir, func(string) {
		waits++
		must(t, first.Written())
	}))
	first.Release()
	must(t, third.Write(t.Context(), dir, func(string) {
		waits++
		second.Release()
	}))
	if waits != 2 || third.Dir != dir {
		t.Errorf("there were %d waits, and the directory is %s", waits, third.Dir)
	}
}

func TestADetachedRunKeepsItsTemporaryDirectory(t *testing.T) {
	dir := t.TempDir()
	var first, second Lease
	must(t, first.Write(t.Context(), dir, nil))
	must(t, second.WriteAnywhere(dir, func(string) {}))
	must(t, second.Written())
	kept := second.Dir
	second.Share(os.Getppid())
	must(t, second.WriteAnywhere(dir, func(string) {}))
	if _, err := os.Stat(kept); err != nil || second.Dir == kept {
		t.Errorf("the next command has %s, and %s is %v", second.Dir, kept, err)
	}
}
