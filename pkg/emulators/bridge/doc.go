// Package bridge runs Lambda functions the way Lambda does, for AWS emulators that run them differently or not at all. It serves the
// Runtime API to the same bootstrap binaries that are uploaded to Lambda, and keeps a pool of processes for each function. A process
// handles one invocation at a time, is reused, and is killed on a timeout.
//
// An emulator reaches the bridge over HTTP (Front). launch_ministack.py replaces MiniStack's own executor. moto's Step Functions use
// the bridge's address in place of moto's, and the bridge forwards the requests that it does not serve. The functions' own requests
// reach the emulator through a Gateway, which records them.
//
// Layers, extensions, container images and response streaming are not supported.
package bridge
