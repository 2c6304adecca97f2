// Package everyday deploys, updates and destroys the CDK apps of examples/everyday with --direct, on an emulator behind package slow. The
// tests have the build tag "emulators". `make test-everyday` runs them, and docs/testing.md describes them. The package also has the
// other tests that need the installed CDK: comparisons with its CLI and with its cloud assembly schema.
package everyday
