// Package awssuite runs the program on AWS Emulator: with --aws-emulator, on the exact route, with real apps, and through a control plane.
// `make test-aws-emulator` runs it.
package awssuite
