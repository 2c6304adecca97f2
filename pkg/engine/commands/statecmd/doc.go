// Package statecmd implements `slipway state`, `drift`, `scrub` and the commands for past events. Each runs as a task of package task,
// which provides the locks, the turns and the atomic saves.
//
// The files state_*.go have one command each, drift*.go have the drift commands, and history.go and events_prune.go have those for events.
//
// The tests run the commands on the whole engine, and so test package task too.
package statecmd
