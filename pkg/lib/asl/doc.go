// Package asl runs Amazon States Language state machines in this process. It supports only the constructs that Slipway's own definitions
// use, with the semantics of Step Functions. The loader rejects anything else, so a definition that runs here runs the same way in Step
// Functions.
//
// The package contains the strict loader, payload templates, reference paths, the interpreter with its retries, timeouts and limits,
// execution histories, and an in-memory Store. The caller supplies the functions that tasks invoke and a durable Store, and recovers the
// executions of processes that have died.
//
// Sources: the Amazon States Language specification (https://states-language.net) and the Step Functions
// developer guide (https://docs.aws.amazon.com/step-functions/latest/dg/).
package asl
