// Package objectstore defines the interface of the store for state, locks, plans and rollback journals: small JSON objects with conditional
// writes, as in S3. The implementations are S3 (control plane and --direct) and a SQLite file (--local). Both pass the conformance suite in
// objectstoretest.
//
// These files build on the interface:
//
//   - fresh.go sets a flag in a context to request strongly consistent reads, which see all completed writes. The caches in front of the
//     store check this flag.
//   - listing.go lists a subset of the keys that have a given prefix. The bounds are passed in the context, which carries them through
//     store wrappers. The S3 store uses them to request fewer pages. A store may ignore them, because the function List also filters the result.
//   - update.go changes an object that several processes write, without losing any of their changes.
//   - erase.go permanently deletes objects that contain secrets. In a versioned bucket, an ordinary delete only hides an object.
package objectstore
