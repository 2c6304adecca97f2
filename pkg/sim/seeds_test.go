package sim

import (
	"strconv"
	"testing"
)

// bugSeeds lists the seeds that have found a bug in the product or in the simulation. Add every seed that finds a new bug. A seed always
// produces the same mode, app and fault rates. However, the sequence of events changes whenever the engine's calls change, so the seed may
// stop triggering its bug. A fixed bug therefore also needs its own regression test.
var bugSeeds = []uint64{
	29, 266, 378, 1193, 1584, 6480, 500018,
	1798280372, 1798305922, 1798307360, 1798312943, 1798382814, 1798402584, 1798408572, 1798415622, 1798417455,
	1798500047, 1798500291, 1798501336,
	565,        // With --direct, a destroy deleted a nested stack's state before the destroy's own progress had been written to S3.
	1798600059, // A recovery wrote a rollback journal for a nested stack that had been rolled back and deleted.
	1798603551,
	// After a force-unlock, the recovery of an interrupted deploy noted that a replaced resource still had to be deleted. Another write
	// then overwrote that note.
	1798700862,
	1798711159, // A create was invoked twice. AWS rejected the second request and then accepted the first.
	// An earlier background write failed with a conflict. The code that stores secrets took that error for its own, and lost a secret.
	1798712726,
	// A deploy took over the state of another account's nested stack, which had no parent and did not record its account.
	1798555059,
	1798558000,
	1798558940, // With --direct, a state file that was read during its deletion stayed in the cache.
	1798600025, // A create was sent with the ID of a resource that a recovery had added to the state, and lost what it left behind.
	2026127502, // A recovery took the state of a later run's nested stack for what its own failed create had left.
	2026129187, // A nested stack that had failed before its first resource left a rollback journal that nothing deleted.
	2026130198, // The simulation attributed a recovered state to the wrong account, because its run shared the deployment's execution.
	2026132433, // The simulation did not let a run release the lock of a closed run whose claim was in its way.
	2026137383, // A delayed recovery wrote a rollback journal after another process had recovered the run and rolled it back.
	2026137951, // The simulation took a late vault entry for an early one, because --direct had not stored the run's result yet.
}

func TestSeedsThatHaveFoundABug(t *testing.T) {
	for _, seed := range bugSeeds {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			if r := play(t, seed, Options{}); r.Violation != "" {
				explain(t, r)
			}
		})
	}
}
