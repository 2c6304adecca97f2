package direct

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

var histories = flag.Int("histories", 40, "play this many histories of two machines")

// These histories run the real process of --direct, which internal/sim replaces with a model. A seed decides the commands and the faults, but
// not the order of concurrent requests.
func TestHistoriesOfTwoMachines(t *testing.T) {
	sample.Slow(t)
	for i := range *histories {
		if !sample.Has(t, i, *histories) {
			continue
		}
		seed := sample.Seed(t) + uint64(i)
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			rng := rand.New(rand.NewPCG(seed, 0))
			first, _ := randomVersion(rng)
			onLaptop(t, first, func(l *laptop) {
				if rng.IntN(2) == 0 {
					playAlone(l, rng)
				} else {
					playOvertaken(l, rng)
				}
				time.Sleep(time.Hour)
				l.fault = nil
				last, want := randomVersion(rng)
				l.must(l.deploy("App", last...))
				l.want(0, want...)
			})
		})
	}
}

// randomVersion returns the streams of a template, and those that are live after its deploy.
func randomVersion(rng *rand.Rand) (streams, live []string) {
	for _, id := range []string{"a", "b", "c", "d"} {
		if id != "a" && rng.IntN(3) == 0 {
			continue
		}
		stream := fmt.Sprintf("%s%d %d", id, rng.IntN(2), rng.IntN(2))
		live = append(live, stream)
		if id != "a" && rng.IntN(2) == 0 {
			stream += " a"
		}
		streams = append(streams, id+" "+stream)
	}
	return streams, live
}

// playAlone disturbs a deploy several times, also while it recovers from an earlier disturbance. It has to succeed.
func playAlone(l *laptop, rng *rand.Rand) {
	streams, want := randomVersion(rng)
	left := 4
	l.fault = func(n int, r *http.Request) answer {
		if n == 1 || left == 0 || time.Now().Before(l.offlineUntil) || time.Now().Before(l.asleepUntil) || rng.IntN(40) != 0 {
			return nil
		}
		left--
		kinds := map[string]disturbance{"outage": outage, "suspension": suspension, "silence": silence, "delay": delay}
		kind := slices.Sorted(maps.Keys(kinds))[rng.IntN(len(kinds))]
		d := time.Duration(1+rng.IntN(1+rng.IntN(300))) * time.Second
		l.Log(time.Now().Format(time.TimeOnly), kind, d, r.Method, r.URL, r.Header.Get("X-Amz-Target"))
		return kinds[kind](l, d)
	}
	l.must(l.deploy("App", streams...))
	l.want(0, want...)
}

// playOvertaken lets a colleague deploy while a machine is away. If that has changed anything, the machine changes nothing more.
func playOvertaken(l *laptop, rng *rand.Rand) {
	mine, wantMine := randomVersion(rng)
	theirs, wantTheirs := randomVersion(rng)
	at := 30 + rng.IntN(90)
	leave := []disturbance{outage, suspension}[rng.IntN(2)]
	l.fault = func(n int, r *http.Request) answer {
		if n != at {
			return nil
		}
		l.Log(r.Method, r.URL, r.Header.Get("X-Amz-Target"))
		return leave(l, 20*time.Minute)
	}
	result := make(chan error, 1)
	go func() { result <- l.deploy("App", mine...) }()
	time.Sleep(time.Minute)
	other := l.colleague()
	if rng.IntN(2) == 0 {
		l.Log("force-unlock")
		l.must(other.forceUnlock())
	} else {
		time.Sleep(heartbeatTimeout)
	}
	before, locks := l.live()
	l.must(other.diff("App", theirs...))
	l.want(len(locks), before...)
	l.must(other.deploy("App", theirs...))
	l.want(0, wantTheirs...)
	err := <-result
	if err != nil {
		l.wantError(err, "is not resumed")
	}
	live, _ := l.live()
	if unchanged := slices.Equal(before, wantTheirs); err != nil || !unchanged || !slices.Equal(live, wantMine) {
		l.want(0, wantTheirs...)
	}
}
