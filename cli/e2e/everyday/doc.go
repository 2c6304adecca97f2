// Package everyday deploys, updates and destroys the CDK apps in examples/everyday with --direct. It uses an AWS emulator, to which
// package slow adds realistic delays. The tests have the build tag "emulators". `make test-everyday` runs them, and docs/maintainers/testing.md
// describes them. The package also contains the other tests that need an installed CDK: comparisons with the CDK CLI and with the cloud
// assembly schema.
package everyday
