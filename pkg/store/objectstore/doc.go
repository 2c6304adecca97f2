// Package objectstore defines the interface of the store for state, locks, plans and rollback journals: small JSON objects with conditional
// writes, as in S3. The implementations are S3 (control plane and --direct) and a SQLite file (--local). Both pass the conformance suite in
// objectstoretest.
//
// These files build on the interface:
//
//   - fresh.go sets a flag in a context to request strongly consistent reads, which see all completed writes. The caches in front of the
//     store check this flag.
//   - listing.go has the bounds of a listing. The S3 store uses them to request fewer pages.
//   - update.go changes an object that several processes write, without losing any of their changes.
//   - erase.go permanently deletes objects that contain secrets. In a versioned bucket, an ordinary delete only hides an object.
package objectstore
