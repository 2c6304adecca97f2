package scheduler

// Mode is where an engine runs. The engine derives one Mode from its fields, and code whose behaviour depends on the mode reads that value.
// The zero value is one process whose operations finish at once, as in the sandbox by default.
type Mode struct {
	// Distributed is true if the steps of a run are taken by different processes, as on a control plane. Runs then wait with task tokens,
	// and the processes share their rate limits through the object store.
	Distributed bool
	// Together is true if one process both chooses the waves and executes them, and its waiting operations are notified in memory. It
	// excludes Distributed.
	Together bool
	// Background is true if the process outlives its steps, so that work can go on between them. Only --direct sets it.
	Background bool
	// Admits is true if the engine turns uploads into runs under an admission policy.
	Admits bool
	// SecretNames is true if callers can start executions, so that the engine must choose names that they can't compute.
	SecretNames bool
}
