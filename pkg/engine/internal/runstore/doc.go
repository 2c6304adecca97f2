// Package runstore reads and writes what the engine stores about a run: its documents in the object store, and its header, operations and
// events in the run log. The other packages of the engine build on it.
//
// A document is a JSON object with a version, below slipway/runs/{id}/. Most documents are written once, with a conditional write, and
// never change. That is how a step becomes idempotent: a retry calls [PutOnce] again, and continues with the document that the first
// attempt has stored. For the same reason the IDs of child runs, the names of executions and the idempotency tokens are derived from the
// run's ID, and are never random.
//
// # Files
//
//   - documents.go reads and writes documents, keys.go has their keys, and diagnostics.go separates permanent errors from transient ones.
//   - documents_cache.go caches the documents of a deployment that the runs of all its stacks read.
//   - names.go derives IDs, names and tokens.
//   - runs.go reads headers and operations, and runs_executions.go decides which executions belong to a run.
//   - wave_operation.go has the input of an operation, wave_reader.go caches the inputs of a wave, and wave_codes.go classifies failures.
//   - events.go writes events, events_outline.go adds a plan's outline to them, and events_export.go copies them in cdkd's format.
//   - templates.go stores templates under their digests, and planviews.go has the result of a plan run.
//   - inbox.go orders the uploads to an inbox, and paces.go shares the request rates of throttled services.
package runstore
