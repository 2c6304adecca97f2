// Package leastprivilege records every AWS request that a control plane's functions, its trigger and its callers send during whole runs
// on an emulator. The recording is infra/testdata/calls.jsonl. Package infra checks that the synthesized policies allow every recorded
// request and nothing unnecessary.
//
// The suite has the build tag "emulators". It fails on a request that is not in the recording. `SLIPWAY_RECORD_CALLS=1
// internal/emulators/run.sh ministack` rewrites the recording.
package leastprivilege
