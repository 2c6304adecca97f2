package sim

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"
)

// History formats the simulation's log, with one numbered line per step: the virtual time, the process, the call and its outcome.
func (r Result) History() string {
	var b strings.Builder
	for i, s := range r.history {
		fmt.Fprintf(&b, "%5d %10.3fs  %-28s %s %s", i, s.at.Sub(r.start).Seconds(), s.who, s.method, s.detail)
		if s.fault != None {
			fmt.Fprintf(&b, "  !! %s", strings.ToUpper(s.fault.String()))
		}
		if s.outcome != "" {
			fmt.Fprintf(&b, "  -> %s", s.outcome)
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// Report sums up the results of several simulations.
type Report struct {
	Seeds, Steps int
	Elapsed      time.Duration
	Counts       [numFaults]int
	Scenarios    map[string]int
}

// Add adds the result of one simulation to the report.
func (r *Report) Add(h Result) {
	r.Seeds++
	r.Steps += h.Steps
	r.Elapsed += h.Elapsed
	for i, n := range h.Counts {
		r.Counts[i] += n
	}
	if r.Scenarios == nil {
		r.Scenarios = map[string]int{}
	}
	for name := range h.Scenarios {
		r.Scenarios[name]++
	}
}

// Write prints the totals, the faults, the scenarios and the call sites.
func (r *Report) Write(w io.Writer, sites []Site) {
	fmt.Fprintf(w, "seeds         %d\nsteps         %d\nvirtual time  %s\n\nfaults\n", r.Seeds, r.Steps, r.Elapsed.Round(time.Hour))
	for f := None + 1; f < numFaults; f++ {
		fmt.Fprintf(w, "  %-20s %9d\n", f, r.Counts[f])
	}
	fmt.Fprintln(w, "\nhistories with")
	for _, name := range slices.Sorted(maps.Keys(r.Scenarios)) {
		fmt.Fprintf(w, "  %-42s %9d\n", name, r.Scenarios[name])
	}
	if len(sites) == 0 {
		return
	}
	slices.SortFunc(sites, func(a, b Site) int { return strings.Compare(a.Name, b.Name) })
	fmt.Fprintln(w, "\ncall sites                                                                      hits    faults")
	for _, s := range sites {
		fmt.Fprintf(w, "  %-72s %9d %9d\n", s.Name, s.Hits, s.Faults)
	}
}

// A test is considered thorough if it runs at least 20,000 simulations. Each scenario (a situation that the test must cover) must then
// occur at least 100 times.
const (
	thorough = 20000
	often    = 100
)

// Shortfalls lists the coverage targets that the simulations have missed, such as a scenario that occurred too rarely.
// It returns nil if too few simulations have run for the targets to apply (see thorough).
func (r *Report) Shortfalls(sites []Site) []string {
	if r.Seeds < thorough {
		return nil
	}
	var out []string
	for _, name := range []string{
		ZombieAfterAbort, DuplicateNext, OtherTool, StaleIndex, LostLock, NewAndUnheardOf,
		SeveralAccounts, LegacyUpdated, LegacyDestroyed, StateMoved, ShownDelete, FailedDelete,
		handlerTimeout, handlerReplaces, handlerSecret, handlerChange,
		exactUpdate, sentSecret, quotedSecret, approvedChange, rejectedRun, selfApproval, ignoredRequest, queuedRun, inboxChange, lateUpload, supersededUpload,
	} {
		if r.Scenarios[name] < often {
			out = append(out, fmt.Sprintf("only %d histories with: %s", r.Scenarios[name], name))
		}
	}
	for _, s := range sites {
		if s.Hits < often {
			out = append(out, fmt.Sprintf("only %d calls of %s", s.Hits, s.Name))
		}
	}
	return out
}
