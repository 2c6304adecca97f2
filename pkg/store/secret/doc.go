// Package secret keeps secrets out of stored files and output. Secrets are the values of NoEcho parameters and the values that dynamic
// references resolve to. To seal a value means to encrypt it.
//
//   - Vault stores the secrets of a run, sealed by a Sealer. The run's files contain a placeholder (see Handle) instead of each secret.
//   - Redactor searches text for known secrets and redacts them.
//   - Replace puts another value, such as Mask ("***"), at a known position in a JSON value.
//   - Resolver resolves {{resolve:…}} references from a Source.
//
// The engine decides when to use each part of this package.
package secret
