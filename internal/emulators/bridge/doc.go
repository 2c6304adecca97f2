// Package bridge runs Lambda functions the way Lambda does, for AWS emulators that run them differently or not at all. It serves the
// Runtime API to the same bootstrap binaries that are uploaded to Lambda, and keeps a pool of processes for each function. A process
// handles one invocation at a time, is reused, and is killed on a timeout.
//
// An emulator reaches the bridge over HTTP (see Front). For MiniStack, launch_ministack.py replaces the emulator's own Lambda executor.
// For moto, Step Functions sends its requests to the bridge instead of to moto, and the bridge forwards any request that it does not
// serve. The functions' own AWS requests reach the emulator through a Gateway, which records them.
//
// Layers, extensions, container images and response streaming are not supported.
package bridge
