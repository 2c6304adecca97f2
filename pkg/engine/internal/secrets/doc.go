// Package secrets keeps secret values out of everything that a run stores or reports, and gives them in clear text only to providers.
// The primitives for encryption, vault references and redaction are in pkg/store/secret. This package decides when the engine uses them.
// docs/reference/secrets.md describes what users see.
//
// # Terms
//
//   - A secret is the value of a NoEcho parameter, a secret attribute, or an output of another stack that derives from either. A secret
//     attribute is a custom resource's NoEcho response, a secret that a custom resource of the CDK has read, a credential such as an
//     access key, or a secret output of a nested stack.
//   - The run vault stores encrypted values for one root run and the runs below it. Each entry has an ID, and a vault reference
//     takes the place of a secret in an operation's stored input.
//   - A place is a position in a resource's properties or in an output whose value derives from a secret.
//   - A digest is a keyed hash. It shows whether a value has changed, and does not reveal the value.
//   - A secret is kept if an earlier deploy had its value and this run does not. Its places keep the values that they have in AWS.
//   - To redact, or mask, a value is to replace it with "***".
//
// # The life of a secret
//
//  1. Submission. Before a request and its template are stored, [SealParameters] and [SealDefaults] move the NoEcho values into the
//     vault. The request has only their vault entry IDs.
//  2. Planning. Package resolver reads the values into memory and computes their digests ([NoEcho]). [Places] compares the digest of
//     each place with the one in the sidecar to find out what has changed. If a change must write a kept secret that is not sealed
//     at its place ([Places.OpenKept]), [Places.Missing] rejects the plan and names the secret.
//  3. Scheduling. When an operation is ready, [Places.Conceal] marks the secret values in its properties, and [Vault.Seal] replaces them
//     with vault references. The wave's input can then be stored.
//  4. Execution. [Vault.Reveal] puts the values into the provider's request, and wraps the provider so that its responses and errors
//     are redacted. [RedactQuoted] also removes ordinary property values from the errors that all callers of a control plane can read.
//  5. Results. [Vault.ConcealAttributes] moves the secret attributes of a response into the vault, and [Places.RevealAttributes] reads
//     them back for later operations. The state gets "***" for each place and secret attribute, and the sidecar gets its digest.
//     The sidecar also gets the values of the places and the attributes of a custom resource, encrypted. Later runs use the values as the
//     previous properties of an update or a delete, and redact them. [Places.OpenSealed] reads the attributes.
//  6. Other stacks. [Relay] passes secret outputs through the vault to the other stacks of the deployment.
//  7. Rollback. [Vault.RestoreValues] sends the sealed values from before the run. For a place without one, [RestoreForRollback] reuses
//     what the forward operation was sent, and [Places.RestoreAttributes] uses the sealed attributes. A Secrets Manager secret returns to
//     its earlier version. [NoteUnrestored] and [Vault.OtherThanEarlier] report the secrets that a revert does not restore.
//  8. The end. When the root run ends, the engine purges its vault and calls [Resolvers.Forget]. Only "***", the digests and the
//     sealed values and attributes remain.
//  9. Later reads. Commands such as drift have no vault entry, so a [Redactor] redacts a live resource at the positions where its state
//     has secrets.
//
// A dynamic reference ({{resolve:…}}) takes a shorter path. The operation's input and the state have the text of the reference.
// [Vault.Reveal] resolves it when the operation begins, and a secret value in the response is replaced with the reference again. An
// operation that outlasts its invocation keeps the values, encrypted, until it ends ([Vault.KeptReferences]). Only the values of SSM
// parameters that are not secret may be stored in clear text ([Vault.Plain]). A reference inside a secret is redacted like that secret.
//
// # Files
//
//   - parameters.go: NoEcho parameters and their Defaults.
//   - vault.go: digests, and sealing an operation's input and attributes.
//   - reveal.go, redact_provider.go, redact_quotes.go: the provider's request in clear text, and the redaction of what it returns.
//   - redact_public.go: the text that is never redacted, and the repair of attributes in which it was.
//   - places.go: whether a place has changed. The places_*.go files cover attributes, outputs, missing secrets, rollbacks, moved
//     and migrated resources, two checks of a plan, and a diff without the key.
//   - places_plaintext.go: the conversion of a state that has secret attributes in clear text.
//   - redact_kept.go, redact_handler.go: errors that may quote a secret of an earlier deploy.
//   - sealed.go: the encrypted attributes in the sidecar.
//   - values*.go: the encrypted values of the places in the sidecar, and the search for an unknown value by its digest.
//   - relay.go: secret outputs between stacks.
//   - references*.go, resolvers.go: dynamic references, their previous values and their caches.
//   - placeholders.go: deletes and removals whose previous values stay unknown.
//   - redactor.go, redactor_reveal.go: reading and updating a live resource outside of a deploy.
package secrets
