// Package layout has the table of the files in the state bucket, the uploads bucket and the asset bucket. The table gives each file's
// key, its place in the order of writes, its retention and who may access it. No other product code hard-codes a key.
//
// An entry is a file or a folder. A folder's Access and Expires apply to everything below the folder. Its other fields apply only to keys
// that match no file entry. Examples of such keys are the prefix of a list request, and a file written by a later release.
//
// To add a file, add its entry to table.go and build its key with Entry.Key. The IAM policies, the lifecycle rules, gc and the caches all
// use the new entry automatically. Then regenerate the list of files in the manual. If the entry sets Access, also regenerate the
// checked-in copy of the policies:
//
//	SLIPWAY_TEST_UPDATE=1 go test ./pkg/store/layout ./infra
package layout

import (
	"slices"
	"strings"
)

// Entry describes one kind of file, or a folder. Entries are compared by pointer, and must not be modified.
type Entry struct {
	Bucket Bucket
	// Pattern is the object key with variables in braces, such as "{prefix...}/{stack}/{region}/state.json". A variable's value can contain
	// slashes only if its name ends in "...". A folder's pattern ends with a slash, or is empty for the whole bucket.
	Pattern string
	// Contents is the file's description in the user manual, in Markdown.
	Contents string

	Order Order
	// DeletedAfterLog is true if the file may be deleted only after all background writes to the run log have been stored. It applies to
	// files whose Order is Guarded.
	DeletedAfterLog bool
	// UnneededOnceEnded is true if the file serves only to continue or recover a run. The run's result can then be written without waiting
	// for this file to be stored.
	UnneededOnceEnded bool
	// Optional is true if no other file refers to the file, and recovery does not read it. A run goes on if its write has failed.
	Optional bool
	// Trails is true if no later write has to wait for the file.
	Trails bool
	// Immutable files never change until they are deleted, and every process caches them.
	Immutable bool

	Retention Retention
	Keeps     Keeps
	// Expires is true for a folder whose old files are deleted by an S3 lifecycle rule.
	Expires bool

	// Access lists the permissions for this entry. The permissions of the enclosing folders apply too.
	Access Access

	pattern pattern
}

// IsFolder reports whether the entry is a folder.
func (e *Entry) IsFolder() bool { return e.Pattern == "" || strings.HasSuffix(e.Pattern, "/") }

// Bucket is one of Slipway's buckets.
type Bucket int

// Slipway always uses a state bucket. An uploads bucket exists only with a control plane (the service that deploys for a team).
const (
	StateBucket Bucket = iota
	UploadsBucket
	// AssetBucket is the bucket of Slipway's own asset storage. The table does not list its assets.
	AssetBucket
)

// Order says when a file is written relative to other writes, and whether the writer waits for it. It matters with --direct, which writes
// some files in the background. Package objectstore/behind does those background writes, and exports these values too.
type Order int

const (
	// Shared is the write order for files that other processes write too. The process first waits for its own background writes of files
	// whose Order is Head or Document. It then writes the shared file synchronously. This order is safe for any file.
	Shared Order = iota
	// Note is the write order for files that are written in the background, whether or not they already exist.
	Note
	// Document is for files that are written once, in the background, and only by the process that executes their run.
	Document
	// Own is the write order for files that one process writes twice. The first write creates the file in the background. The second write
	// waits until all earlier writes have finished.
	Own
	// Head is the write order for a run's header, the file through which readers find the run's other files. It is written only after all
	// earlier writes have finished.
	Head
	// Last is the write order for the file that holds a run's final event. The file is written after all earlier writes have finished.
	Last
	// Private is for files that only their own run reads. The writer waits until the run itself has been stored, and then writes the file
	// synchronously.
	Private
	// Sign is the write order for files that any process can write to send a signal to a run. If a read finds no such file, that result is
	// cached briefly.
	Sign
	// Lock is the write order for a stack's lock file. The lock is acquired only after the run has been stored. It is released only after
	// all earlier writes have finished.
	Lock
	// Guarded is for files that a stack's lock protects. They are written immediately. They stay cached while the process holds the lock.
	// Without the lock, they are cached only briefly.
	Guarded
	// Listed is the write order for files that are written immediately, and that nothing else depends on.
	Listed
)

// Retention says when Slipway deletes a file.
type Retention int

const (
	// Permanent files are not deleted.
	Permanent Retention = iota
	// WhileNeeded files are deleted by the code that uses them, and gc leaves them alone.
	WhileNeeded
	// WithRun files have a run ID in their key. When gc deletes that run, it deletes these files before it removes the run from the run log.
	WithRun
	// WithLog files are part of the run log, which deletes them together with their run.
	WithLog
	// AfterLog is for files that the run log (the store of each run's status and events) needs while it still lists their run. `slipway gc`
	// therefore removes the run from the run log first, and deletes these files afterwards.
	AfterLog
	// WhileReferenced is for files that are named after their digest. gc deletes such a file once it is old and nothing refers to it. Only
	// references from files with the flag KeepsTemplates or KeepsRuns count.
	WhileReferenced
)

// Keeps is a set of flags for one kind of file. The flags say which of the things that such a file refers to (runs, templates or assets)
// `slipway gc` must not delete.
type Keeps uint8

const (
	// KeepsRuns stops `slipway gc` from deleting the runs and templates that a file refers to.
	KeepsRuns Keeps = 1 << iota
	// KeepsTemplates stops `slipway gc` from deleting the templates that a file mentions. It has no effect if gc is deleting the file
	// itself, together with its run.
	KeepsTemplates
	// KeepsAssets stops `slipway gc` from deleting the assets that a file refers to. If the file refers to a run, that run's assets are
	// kept too.
	KeepsAssets
	// KeepsAssetsWhileOpen acts like KeepsAssets, but only until the file's rollout ends. The file's key contains the rollout ID.
	KeepsAssetsWhileOpen
	// KeepsAssetsOfRun protects the assets that a run's file refers to, if any of these is true:
	//   - The run is recent.
	//   - Another file refers to the run.
	//   - The run is a saved plan that can still be deployed.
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

// HistoryFolders returns the folders that grow with every run. A listing of the stacks' files skips them.
func HistoryFolders() []string {
	return []string{RunFolder.Prefix(), LogPrefix, Template.Prefix(), Audit.Prefix(), AuditOfRead.Prefix()}
}
