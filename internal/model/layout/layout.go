// Package layout has the table of the files in the state bucket and the uploads bucket. The table gives each file's
// key, its place in the order of writes, its retention and who may access it. No other product code hard-codes a key.
//
// An entry is a file or a folder. A folder's Access and Expires apply to everything below it. Its other fields apply only to the keys
// that match no file, such as the prefix of a listing or a file of a later release.
//
// To add a file, add its entry to table.go and build its key with Entry.Key. The IAM policies, the lifecycle rules, gc and the caches
// then follow the entry. Regenerate the manual's list, and the copy of the policies if the entry has Access:
//
//	SLIPWAY_TEST_UPDATE=1 go test ./internal/model/layout ./infra
package layout

import (
	"slices"
	"strings"
)

// Entry describes one kind of file, or a folder. Entries are compared by their address, and must not be changed.
type Entry struct {
	Bucket Bucket
	// Pattern is the key, with variables in braces. The value of {name} has no slash, and that of {name...} may have some. A folder's
	// pattern ends with a slash, or is empty for the whole bucket.
	Pattern string
	// Contents describes a file for the manual, in Markdown.
	Contents string

	Order Order
	// Immutable files never change until they are deleted, and every process caches them.
	Immutable bool

	Retention Retention
	Keeps     Keeps
	// Expires gives a folder a lifecycle rule, which deletes its files by age.
	Expires bool

	// Access is granted in addition to that of the enclosing folders.
	Access Access

	pattern pattern
}

// IsFolder reports whether the entry is a folder.
func (e *Entry) IsFolder() bool { return e.Pattern == "" || strings.HasSuffix(e.Pattern, "/") }

// Bucket is one of Slipway's buckets.
type Bucket int

// Every mode has a state bucket. Only a control plane has an uploads bucket.
const (
	StateBucket Bucket = iota
	UploadsBucket
)

// Order is a file's place in the order of writes with --direct, which writes some files in the background. Package behind implements
// it, and exports these values.
type Order int

const (
	// Shared files are also written by other processes. The writer waits for the pending Head and Document files, and
	// then for the file. This order is safe for any file.
	Shared Order = iota
	// Note files are written in the background. It doesn't matter whether one exists already.
	Note
	// Document files are written once, in the background, and only by the process that executes their run.
	Document
	// Own files are created in the background, and the same process writes them once more after all earlier writes.
	Own
	// Head is the file through which readers find a run's other files. It is written after all earlier writes.
	Head
	// Last is a run's final event. It is written after all earlier writes.
	Last
	// Private files are read only by their run. The writer waits until the run is stored, and then for the file.
	Private
	// Sign files are signals to a run from any process. Their absence is cached briefly.
	Sign
	// Lock is a stack's lock. It is acquired after the run is stored, and released after all earlier writes.
	Lock
	// Guarded files are written at once. They are cached while the process has their stack's lock, and briefly without it.
	Guarded
	// Listed files are written at once, and nothing depends on them.
	Listed
)

// Retention says when Slipway deletes a file.
type Retention int

const (
	// Permanent files are not deleted.
	Permanent Retention = iota
	// WhileNeeded files are deleted by the code that uses them, and gc leaves them alone.
	WhileNeeded
	// WithRun files are deleted by gc with the run whose ID is in their key, before that run is removed from the run
	// log.
	WithRun
	// WithLog files are part of the run log, which deletes them together with their run.
	WithLog
	// AfterLog files are deleted by gc after their run is removed from the run log, because the run log reads them
	// until then.
	AfterLog
	// WhileReferenced files are named after their digest. gc deletes an old one unless a file with KeepsTemplates or KeepsRuns has the digest.
	WhileReferenced
)

// Keeps is a set of the things that gc must not delete while a file mentions them.
type Keeps uint8

const (
	// KeepsRuns protects runs and templates.
	KeepsRuns Keeps = 1 << iota
	// KeepsTemplates protects templates, unless the file is deleted with its run.
	KeepsTemplates
	// KeepsAssets protects assets, including those of the runs that the file mentions.
	KeepsAssets
	// KeepsAssetsWhileOpen is KeepsAssets until the file's {rollout} ends.
	KeepsAssetsWhileOpen
	// KeepsAssetsOfRun protects assets while the file's run is recent, is mentioned, or is a saved plan that can be deployed.
	KeepsAssetsOfRun
)

// Has reports whether the set includes other.
func (k Keeps) Has(other Keeps) bool { return k&other == other }

// table has the entries in the order of their declarations. It is complete once the package is initialized.
var table []*Entry

func add(e Entry) *Entry {
	e.pattern = parse(e.Pattern, e.IsFolder())
	table = append(table, &e)
	return &e
}

// ExpiringPrefixes returns the sorted prefixes that the bucket's lifecycle rules expire.
func (b Bucket) ExpiringPrefixes() []string {
	var prefixes []string
	for _, e := range table {
		if e.Bucket == b && e.Expires {
			prefixes = append(prefixes, e.Prefix())
		}
	}
	slices.Sort(prefixes)
	return prefixes
}
