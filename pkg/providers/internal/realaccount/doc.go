// Package realaccount runs the conformance cases and the comparison with CloudFormation on an AWS account, for `make test-aws`. It confirms
// the account ID, prints the estimated cost, records each resource before it is created, deletes leftover resources, and writes a report.
// Its files carry the build tag "emulators", as the suites that use it do.
package realaccount
