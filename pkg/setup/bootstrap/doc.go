// Package bootstrap installs a control plane in an account. It creates the buckets through the S3 API, because they must exist before any
// deploy and outlive every stack. It also provides the cloud assembly of the control plane's own stack, which is deployed with --direct
// like any other. The CDK's bootstrap stack is not needed.
//
// Every step is idempotent. Running bootstrap again completes an interrupted installation, and running it with a newer assembly upgrades
// in place.
package bootstrap
