// This file has what callers of an object store need beyond objectstore.Store, whose methods are released and can't change.
//
//   - fresh.go sets a flag in a context to request strongly consistent reads, which see all completed writes. The caches in front of the
//     object store (S3 or a local directory) check this flag.
//   - listing.go lists a subset of the keys that have a given prefix. The store's List method takes only a prefix, so the bounds are passed
//     in the context, which also carries them through store wrappers. The S3 store uses them to request fewer pages. A store may ignore the
//     bounds, because this package's List function also filters the result.
//   - update.go changes an object that several processes write, without losing any of their changes.
//   - erase.go permanently deletes objects that contain secrets. In a versioned bucket, an ordinary delete only hides an object.

package objectstore
