// Package realaccount runs the conformance cases and the comparison with CloudFormation on an AWS account, for `make test-aws`.
// It confirms the account, states the cost, records each resource before it is created, removes what is left, and writes a report.
// Its files carry the build tag "emulators", as the suites that use it do.
package realaccount
