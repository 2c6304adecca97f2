package sim

// Shrink minimizes the faults of a failing simulation, and uses the callback to run each trial. It first finds the shortest prefix of the
// faults that still fails, and then tries to omit each of those faults.
func Shrink(failing Result, play func(seed uint64, opts Options) Result) (Result, Options) {
	best := failing
	opts := Options{Faults: failing.Faults}
	for n := 0; n < failing.Faults; n++ {
		bound := n
		if n == 0 {
			bound = -1
		}
		if r := play(failing.Seed, Options{Faults: bound}); r.Violation != "" {
			best = r
			opts = Options{Faults: bound}
			break
		}
	}
	skip := map[int]bool{}
	for n := 1; n < opts.Faults; n++ {
		skip[n] = true
		r := play(failing.Seed, Options{Faults: opts.Faults, Skip: skip})
		if r.Violation == "" {
			delete(skip, n)
			continue
		}
		best = r
	}
	opts.Skip = skip
	return best, opts
}
