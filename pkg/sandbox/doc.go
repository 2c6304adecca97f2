// Package sandbox simulates AWS for `--local`, tests and rehearsals. It serves the real Cloud Control and STS protocols on a loopback
// port, so unmodified AWS clients work against it. It also has its own direct API, which takes the place of the services' APIs. It is
// meant to behave like AWS and never to be more permissive.
//
// The files:
//
//   - Resource semantics, without I/O: model.go (paths, patches, create-only and read-only rules), scope.go (partitions, global
//     services), shapes.go and shapes.txt (identifiers and attributes in AWS's formats), physical.go (physical IDs that differ from
//     Cloud Control's identifiers), fallback.go (formats for types that are not in the table), pattern.go (strings that match a
//     pattern), references.go and relations.txt (references between resources, and what they keep from being deleted), and latency.go.
//   - The lifecycle of a request: engine.go (acceptance), lifecycle.go (create, update, cancel), deletion.go (delete and cascading
//     deletes), requests.go (operations and client tokens), custom.go (custom resource handlers), eventual.go (eventual consistency, by
//     the rules of package eventual).
//   - Data: contents.go (the keys that tests put into a store), emptying.go (the CDK's handlers that remove them).
//   - Storage: database.go, resources.go, inventory.go.
//   - Wire protocols: http.go, cloudcontrol.go, direct.go, sts.go.
//   - The Go API: sandbox.go, client.go.
//
// The sandbox does not simulate the S3 API, policy evaluation, networks or running code.
package sandbox
