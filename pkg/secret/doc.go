// Package secret keeps secrets out of stored files and output. Secrets are the values of NoEcho parameters and the values that dynamic
// references resolve to. To seal a value means to encrypt it.
//
//   - Vault stores the secrets of a run, sealed by a Sealer. The run's files contain a reference (see Handle) in place of each secret.
//   - Redactor redacts secrets by value. Replace puts Mask in place of a secret by position.
//   - Resolver resolves {{resolve:…}} references from a Source.
//
// The engine decides when to use each part of this package.
package secret
