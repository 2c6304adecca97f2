// Package interop tests Slipway together with other tools on one emulator: with cdkd on the same state, and with CloudFormation for
// moving stacks in both directions. The tests run the built command line: make test-interop CDKD=FILE.
package interop
