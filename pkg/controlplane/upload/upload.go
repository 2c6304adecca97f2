// Package upload transfers a cloud assembly to a control plane, as one zip archive with the files that a deploy needs and an index of
// their SHA-256 digests. The archive is named after the digest of its index, so a reader can verify any file without reading the rest.
// A file asset is in that archive, or in an archive of its own that has the same format.
//
// Packing is deterministic: equal files give equal archives. The reader treats an archive as untrusted. It checks names, counts, sizes
// and the zip structure against limits before it unpacks anything, and every error names the entry. If another tool zipped a cdk.out, the
// archive has no index, and the reader computes one.
//
// Package admission decides what each caller may upload and deploy.
package upload

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io/fs"
)

const (
	// IndexFile is the name of the file in the zip archive that lists all other files and their digests. Package.WriteTo writes it first.
	IndexFile = "slipway-index.json"
	// OptionsFile is the archive entry that holds the deploy options. It is used if the upload of the archive itself starts the deploy, so
	// that no separate request carries the options.
	OptionsFile = "slipway.json"
	// indexVersion is the version of the index that is written and read.
	indexVersion = 1
)

// Entry is one file of an archive.
type Entry struct {
	Path   string `json:"path"`
	Size   int64  `json:"size"` // the uncompressed size in bytes
	SHA256 string `json:"sha256"`
	// Mode holds the file's permission bits, which are preserved in assets.
	Mode fs.FileMode `json:"mode"`
}

// Index lists the files of an archive in the order of their paths.
type Index struct {
	Version int     `json:"version"`
	Files   []Entry `json:"files"`
}

// encode serializes the index. The same files always produce the same bytes.
func (x Index) encode() ([]byte, error) {
	b, err := json.Marshal(x)
	if err != nil {
		return nil, fmt.Errorf("encoding the index: %w", err)
	}
	return b, nil
}

// digestOf returns the SHA-256 of an archive's index, the JSON list of its files and their digests. The archive is named after this hash.
func digestOf(index []byte) string {
	sum := sha256.Sum256(index)
	return hex.EncodeToString(sum[:])
}

func isDigest(s string) bool {
	b, err := hex.DecodeString(s)
	return err == nil && len(b) == sha256.Size
}

// Limits restrict the number and size of the files in an uploaded zip archive, which is not trusted.
type Limits struct {
	// Entries is the maximum number of entries.
	Entries int
	// Directory is the maximum size in bytes of the central directory, which is a zip archive's list of entries.
	Directory int64
	// File is the maximum uncompressed size of one file, in bytes.
	File int64
	// Total is the maximum uncompressed size of all files together.
	Total int64
	// Document is the maximum size of one file that is read into memory.
	Document int64
	// Documents is the maximum total size of the files that one Reader reads into memory.
	Documents int64
	// Ratio limits zip bombs. A file larger than 16 MiB may be at most this many times as large as its compressed form.
	Ratio int64
	// Name is the maximum length of a path, in bytes.
	Name int
}

// DefaultLimits returns the limits that a control plane enforces. They leave room for the largest apps: Lambda allows 250 MB of code, and
// CloudFormation allows 2,500 resources in nested stacks.
func DefaultLimits() Limits {
	return Limits{
		Entries: 100_000, Directory: 32 << 20, File: 2 << 30, Total: 8 << 30, Document: 64 << 20, Documents: 256 << 20, Ratio: 200, Name: 1024,
	}
}

// Refusal is the error for an archive that is not accepted.
type Refusal struct {
	// Entry is the name of the rejected entry. It is "" if the problem concerns the whole archive.
	Entry  string
	Reason string
}

// Error implements error.
func (r *Refusal) Error() string { return "the upload is refused: " + r.Detail() }

// Detail says what is wrong. It quotes the entry's name, because the name may contain any characters.
func (r *Refusal) Detail() string {
	if r.Entry == "" {
		return r.Reason
	}
	name := r.Entry
	if len(name) > 200 {
		name = name[:200] + "…"
	}
	return fmt.Sprintf("entry %q %s", name, r.Reason)
}

func refuse(entry, format string, args ...any) error {
	return &Refusal{Entry: entry, Reason: fmt.Sprintf(format, args...)}
}
