// Package everyday takes the CDK apps of examples/everyday through their lives with --direct, on an emulator behind package slow.
// The tests carry the build tag "emulators"; `make test-everyday` runs them, and docs/testing.md describes them.
package everyday
