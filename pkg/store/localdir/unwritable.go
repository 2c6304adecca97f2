package localdir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Unwritable is a failure to write to the directory. It is also a diagnostic that tells the user what to do.
type Unwritable struct {
	diag.Diagnostic
	cause error
}

// Error says what happened, where, why, and what to do.
func (u *Unwritable) Error() string { return u.Diagnostic.Error() + ". " + u.Next }

// Unwrap returns the diagnostic and the cause.
func (u *Unwritable) Unwrap() []error { return []error{u.Diagnostic, u.cause} }

// Explain converts an error from a full disk, an exceeded quota or a read-only folder to an *Unwritable. It returns other errors, and
// errors about files outside the folder, unchanged.
func Explain(dir string, err error) error {
	var explained *Unwritable
	if err == nil || errors.As(err, &explained) {
		return err
	}
	file := fileOf(err)
	if file != "" && !concerns(dir, file) {
		return err
	}
	const another = "name another folder with --local-dir; it begins empty."
	d := diag.Diagnostic{Severity: diag.Error, Code: "local_folder_unwritable", Detail: err.Error()}
	switch {
	case full(err):
		d.Summary = "no space is left for the local folder " + dir
		d.Next = "Free some space on its disk and repeat the command: it continues from the saved state. Or " + another
	case damaged(err):
		d.Summary = "the disk of the local folder " + dir + " can't be written to"
		d.Next = "See whether it is full, has a quota or is damaged, then repeat the command: it continues from the saved state. Or " + another
	case forbidden(err, file != ""):
		d.Summary = "the local folder " + dir + " is read-only"
		d.Next = "Make it writable for you and repeat the command. Or " + another
	default:
		return err
	}
	return &Unwritable{Diagnostic: d, cause: err}
}

// full reports whether a write failed for lack of space.
func full(err error) bool {
	switch sqliteCode(err) {
	// SQLITE_IOERR_SHMSIZE means that SQLite could not grow its shared-memory file.
	case sqlite3.SQLITE_FULL, sqlite3.SQLITE_IOERR_SHMSIZE:
		return true
	}
	return slices.ContainsFunc(noRoom(), func(e error) bool { return errors.Is(err, e) })
}

// damaged reports whether err is a generic I/O error from SQLite. Despite this function's name, the cause is just as likely to be a disk
// quota or a limit as a broken disk.
func damaged(err error) bool { return sqliteCode(err)&0xff == sqlite3.SQLITE_IOERR }

// forbidden reports whether err means that the user may not write to the --local directory or a file in it. Not every permission error
// concerns that directory. The error must therefore either come from SQLite, or name a file. The argument "file" says whether it names one.
func forbidden(err error, file bool) bool {
	switch sqliteCode(err) & 0xff {
	case sqlite3.SQLITE_READONLY, sqlite3.SQLITE_PERM, sqlite3.SQLITE_CANTOPEN:
		return true
	}
	return file && (errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS))
}

// sqliteCode returns the extended result code of an SQLite error, or 0 for any other error.
func sqliteCode(err error) int {
	var e *sqlite.Error
	if !errors.As(err, &e) {
		return sqlite3.SQLITE_OK
	}
	return e.Code()
}

// fileOf returns the file path in an error, or "" if there is none.
func fileOf(err error) string {
	var path *fs.PathError
	var link *os.LinkError
	switch {
	case errors.As(err, &path):
		return path.Path
	case errors.As(err, &link):
		return link.New
	}
	return ""
}

// concerns reports whether the path "file" is inside dir, or is one of dir's parent directories.
func concerns(dir, file string) bool {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return false
	}
	if file, err = filepath.Abs(file); err != nil {
		return false
	}
	return within(dir, file) || within(file, dir)
}

func within(dir, file string) bool {
	rel, err := filepath.Rel(dir, file)
	return err == nil && rel != ".." && !strings.HasPrefix(rel, ".."+string(filepath.Separator))
}
