package sim

import (
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

var (
	digestsFile = flag.String("digests", "", "write the digest of each seed's calls into this file")
	beforeFiles = flag.String("before", "", "compare the calls with the digests in these files, which are separated by commas")
)

// digests has the digest of each seed's sequence of calls.
type digests map[uint64]string

// TestTheCallsAreTheSameAsBefore shows that a refactoring has not changed the calls to the stores and to AWS. See the README.
func TestTheCallsAreTheSameAsBefore(t *testing.T) {
	if *digestsFile == "" && *beforeFiles == "" {
		t.Skip("it needs -digests or -before")
	}
	if *seeds == 0 || *seed == 0 {
		t.Fatal("-seeds and -seed have to say which histories to play")
	}
	var earlier []digests
	for name := range strings.FieldsFuncSeq(*beforeFiles, func(r rune) bool { return r == ',' }) {
		earlier = append(earlier, readDigests(t, name))
	}
	now := playDigests(t, *seed, *seeds)
	if *digestsFile != "" {
		body, err := json.MarshalIndent(now, "", " ")
		if err == nil {
			err = os.WriteFile(*digestsFile, body, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if len(earlier) > 0 {
		compareDigests(t, earlier, now)
	}
}

// compareDigests leaves out the seeds whose earlier digests differ from each other. A seed that does not always repeat its history may
// still have done so in the earlier runs, so a seed that differs is played again.
func compareDigests(t *testing.T, earlier []digests, now digests) {
	const repeats = 2
	var leftOut, repeated, different []uint64
	for i := range uint64(len(now)) {
		s := *seed + i
		was := earlier[0][s]
		switch {
		case slices.ContainsFunc(earlier, func(d digests) bool { return d[s] == "" }):
			t.Fatalf("a file of -before lacks seed %d", s)
		case slices.ContainsFunc(earlier, func(d digests) bool { return d[s] != was }):
			leftOut = append(leftOut, s)
		case now[s] == was:
		case len(different) < 10 && playsAs(t, s, was, repeats):
			repeated = append(repeated, s)
		default:
			different = append(different, s)
		}
	}
	t.Logf("%d of %d histories have the same calls; left out: %v; the same only when played again: %v",
		len(now)-len(leftOut)-len(different), len(now), leftOut, repeated)
	if len(different) > 0 {
		t.Errorf("the calls of these seeds have changed: %v", different)
	}
}

func playsAs(t *testing.T, seed uint64, digest string, attempts int) bool {
	for range attempts {
		if digestOfCalls(play(t, seed, Options{})) == digest {
			return true
		}
	}
	return false
}

func playDigests(t *testing.T, first uint64, n int) digests {
	list := make([]string, n)
	var next atomic.Int64
	t.Run("histories", func(t *testing.T) {
		for range runtime.GOMAXPROCS(0) {
			t.Run("worker", func(t *testing.T) {
				t.Parallel()
				for i := next.Add(1) - 1; i < int64(n); i = next.Add(1) - 1 {
					list[i] = digestOfCalls(play(t, first+uint64(i), Options{}))
				}
			})
		}
	})
	bySeed := digests{}
	for i, digest := range list {
		bySeed[first+uint64(i)] = digest
	}
	return bySeed
}

// digestOfCalls covers the time, the caller, the target, the fault and the outcome of every call. It leaves out the responses of the
// functions, which are not calls and may get new fields.
func digestOfCalls(r Result) string {
	r.history = slices.DeleteFunc(r.history, func(s step) bool { return s.method == "answers" })
	return fmt.Sprintf("%.12x", sha256.Sum256([]byte(r.History())))
}

func readDigests(t *testing.T, name string) (d digests) {
	body, err := os.ReadFile(name)
	if err == nil {
		err = json.Unmarshal(body, &d)
	}
	if err != nil {
		t.Fatalf("reading the digests in %s: %v", name, err)
	}
	return d
}
