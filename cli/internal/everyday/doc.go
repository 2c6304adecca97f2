// Package everyday deploys, updates and destroys the CDK apps of examples/everyday with --direct, on an emulator behind package slow. The
// tests have the build tag "emulators". `make test-everyday` runs them, and docs/testing.md describes them.
package everyday
