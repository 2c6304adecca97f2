package asset

// emptyZipSize is the size in bytes of a zip archive without entries. No other archive is as small.
const emptyZipSize = 22

// IsEmptyZip reports whether an object is a zip archive without entries. An interrupted bundling leaves an empty directory under the hash of
// the real content, so such an archive never counts as published (https://github.com/aws/aws-cdk/issues/18459).
func IsEmptyZip(contentType string, size int64) bool {
	return contentType == ZipContentType && size == emptyZipSize
}
