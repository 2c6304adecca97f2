// Package endtoend tests the lifecycle of a control plane on an AWS emulator. The command line installs the control plane with `slipway
// bootstrap`. Package bridge runs the functions' binaries, which deploy stacks through Step Functions. Every request of the functions
// is checked against the policies of their roles, because the emulator does not enforce them. The package has only tests, with the
// build tag "emulators"; run.sh builds what they need.
package endtoend
