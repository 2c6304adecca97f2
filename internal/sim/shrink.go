package sim

// Shrink reduces a failing simulation to as few injected faults as possible. It uses the callback to rerun the simulation. It first finds
// the smallest n for which the first n faults still cause a failure, and then tries to omit each of those faults.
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
