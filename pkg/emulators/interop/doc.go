// Package interop has the tests of Slipway beside other tools on one emulator: cdkd on the same records, and CloudFormation, which
// stacks are taken from and given back to. They run the built command line: make test-interop CDKD=FILE.
package interop
