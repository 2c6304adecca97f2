// Package direct implements the --direct mode, which deploys real resources from this machine with the caller's credentials. All
// persistent data is stored in the state bucket. This mode does not need a control plane, and is also used to install the control plane
// itself.
//
// Package inprocess executes the runs, accounts.Accounts creates the clients, and package runlog/objects stores the run log. This
// package adds the parts that are needed to work without a server:
//
//   - Liveness (heartbeat.go): a process that executes runs writes a heartbeat to the bucket every few seconds. When the heartbeat stops,
//     a process on any machine can recover those runs.
//   - Executions (executions.go): the executions of the state machines are stored as objects too.
//   - Write-behind (kinds.go): the process continues while its run log is being written to the bucket.
//   - Encryption (keys.go): a run's secrets are encrypted with the control plane's KMS key if there is one, and otherwise with keys from
//     an SSM SecureString.
//   - Reading only (readonly.go): a diff keeps its writes in memory, so that its role needs no permission to write.
package direct
