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

	"github.com/slipway-cdk/slipway/pkg/diag"
)

// Unwritable is a failure to write to the directory. It is also a diagnostic that tells the user what to do.
type Unwritable struct {
	diag.Diagnostic
	cause error
}

// Error says what happened, where, why, and what to do.
func (u *Unwritable) Error() string { return u.Diagnostic.Error() + ". " + u.Next }

// Unwrap leads to the diagnostic and to the cause.
func (u *Unwritable) Unwrap() []error { return []error{u.Diagnostic, u.cause} }

// Explain turns an error that comes from a full disk, a quota that is used up, or a folder that must not be written to,
// into an *Unwritable. Any other error, and one about a file elsewhere, is returned as it is.
func Explain(dir string, err error) error {
	var told *Unwritable
	if err == nil || errors.As(err, &told) {
		return err
	}
	file := fileOf(err)
	if file != "" && !concerns(dir, file) {
		return err
	}
	const another = "name another folder with --local-dir; it begins empty."
	d := diag.Diagnostic{Severity: diag.Error, Detail: err.Error()}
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

// full: there is no room for what was to be written.
func full(err error) bool {
	switch sqliteCode(err) {
	// The second is a file that SQLite's processes share and could not make as large as it has to be.
	case sqlite3.SQLITE_FULL, sqlite3.SQLITE_IOERR_SHMSIZE:
		return true
	}
	return slices.ContainsFunc(noRoom(), func(e error) bool { return errors.Is(err, e) })
}

// damaged: SQLite could not write, and does not say why. That is a quota or a limit as often as a broken disk.
func damaged(err error) bool { return sqliteCode(err)&0xff == sqlite3.SQLITE_IOERR }

// forbidden: the folder, or a file in it, is not for this user to write. Much else than files can be forbidden, so an error
// that names none does not count, unless it is SQLite's.
func forbidden(err error, file bool) bool {
	switch sqliteCode(err) & 0xff {
	case sqlite3.SQLITE_READONLY, sqlite3.SQLITE_PERM, sqlite3.SQLITE_CANTOPEN:
		return true
	}
	return file && (errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS))
}

// sqliteCode is the extended result code of an error of SQLite, 0 for any other error.
func sqliteCode(err error) int {
	var e *sqlite.Error
	if !errors.As(err, &e) {
		return sqlite3.SQLITE_OK
	}
	return e.Code()
}

// fileOf is the file that an error names, "" for none.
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

// concerns reports whether a file is in the folder, or is a directory that the folder is in.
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
