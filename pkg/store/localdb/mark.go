package localdb

import (
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// Mark describes how to recognize one of Slipway's SQLite databases: by the application ID and the schema version (user_version) in the
// file's header (https://www.sqlite.org/fileformat.html#application_id).
type Mark struct {
	Application int32
	// Newest is the schema version that this program writes. It is also the highest version that this program can read.
	Newest int
	// Tables is used to recognize files from early releases, which have no application ID. A file is of this kind only if it contains all of
	// the listed tables. No other kind of file contains them all.
	Tables []string
}

// Conn is a *sql.DB, *sql.Conn or *sql.Tx.
type Conn interface {
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// Check returns a *format.DamagedError if the file belongs to another program or is incomplete, and a *format.NewerError if a newer Slipway
// wrote it. It writes nothing. A missing or empty file is accepted.
func (m Mark) Check(ctx context.Context, path string) error {
	// Retry, because the file can look damaged if another process has just checkpointed its write-ahead log.
	retries := backoff.Policy{First: time.Millisecond, Factor: 4, Attempts: 5}
	return retries.Retry(context.WithoutCancel(ctx), clock.Real{}, isDamaged, func() error { return m.check(ctx, path) })
}

func isDamaged(err error) bool {
	var damaged *format.DamagedError
	return errors.As(err, &damaged)
}

func (m Mark) check(ctx context.Context, path string) error {
	head, size, err := readHead(path)
	if err != nil || size == 0 {
		return err
	}
	if head == nil {
		return &format.DamagedError{File: path, Reason: "it is not an SQLite database"}
	}
	if head.number(applicationAt) == m.Application && size >= head.size() {
		version := int(head.number(userVersionAt))
		return m.checkVersion(path, version)
	}
	short := size < head.size()
	if err = m.checkWithSQLite(ctx, path, short); short && isDamaged(err) {
		return &format.DamagedError{File: path, Reason: fmt.Sprintf("it ends after %d of its %d bytes", size, head.size())}
	}
	return err
}

// checkWithSQLite checks the file's application ID and version by querying SQLite. Reading the file's header directly is not enough,
// because newer values may still be in the write-ahead log. The slow integrity check runs only if "short" says that the file looks
// truncated.
func (m Mark) checkWithSQLite(ctx context.Context, path string, short bool) error {
	db, err := openToRead(path)
	if err != nil {
		return err
	}
	defer func() { _ = db.Close() }()
	var application int32
	var version, tables, ours int
	check := "SELECT 'ok'"
	if short {
		check = "PRAGMA quick_check(1)"
	}
	var whole string
	in := `SELECT count(*), count(*) FILTER (WHERE name IN ('` + strings.Join(m.Tables, `','`) + `')) FROM sqlite_schema WHERE type = 'table'`
	for _, q := range []struct {
		query string
		into  []any
	}{
		{"PRAGMA application_id", []any{&application}}, {"PRAGMA user_version", []any{&version}}, {in, []any{&tables, &ours}}, {check, []any{&whole}},
	} {
		if err = Retry(ctx, func() error { return db.QueryRowContext(ctx, q.query).Scan(q.into...) }); err != nil {
			break
		}
	}
	switch {
	case isCorrupt(err):
		return &format.DamagedError{File: path, Reason: err.Error()}
	case err != nil:
		return fmt.Errorf("reading %s: %w", path, err)
	case application != m.Application && application != 0, application == 0 && tables > 0 && ours < len(m.Tables):
		return &format.DamagedError{File: path, Reason: "it is the database of another program"}
	case whole != "ok":
		return &format.DamagedError{File: path, Version: version, Reason: strings.TrimSpace(whole)}
	}
	return m.checkVersion(path, version)
}

func (m Mark) checkVersion(path string, version int) error {
	if version > m.Newest {
		return &format.NewerError{File: path, Version: version, Reads: m.Newest}
	}
	return nil
}

// Version returns the schema version (user_version) of an open database, or 0 if it has none. The result "marked" is true if the database
// already has both m.Application and m.Newest in its header.
func (m Mark) Version(ctx context.Context, path string, c Conn) (version int, marked bool, err error) {
	var application int32
	if err := errors.Join(
		c.QueryRowContext(ctx, "PRAGMA user_version").Scan(&version),
		c.QueryRowContext(ctx, "PRAGMA application_id").Scan(&application),
	); err != nil {
		return 0, false, fmt.Errorf("reading the version of the file: %w", err)
	}
	return version, version == m.Newest && application == m.Application, m.checkVersion(path, version)
}

// Set writes m.Application and the schema version m.Newest to the header of an SQLite database.
func (m Mark) Set(ctx context.Context, c Conn) error {
	for name, value := range map[string]int{"user_version": m.Newest, "application_id": int(m.Application)} {
		if _, err := c.ExecContext(ctx, fmt.Sprintf("PRAGMA %s = %d", name, value)); err != nil {
			return fmt.Errorf("recording the version of the file: %w", err)
		}
	}
	return nil
}

// head is the header of an SQLite file.
type head [100]byte

// Byte offsets in the header.
const (
	pageSizeAt    = 16
	pagesAt       = 28
	userVersionAt = 60
	applicationAt = 68
)

func (h *head) number(at int) int32 { return int32(binary.BigEndian.Uint32(h[at:])) }

// size returns how many bytes the SQLite file must at least have, from the page size and page count in its header.
func (h *head) size() int64 {
	page := int64(binary.BigEndian.Uint16(h[pageSizeAt:]))
	if page == 1 {
		page = 65536
	}
	return page * int64(h.number(pagesAt))
}

// readHead returns a file's header and size. The header is nil if the file is not an SQLite database.
func readHead(path string) (*head, int64, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, nil
	}
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	var h head
	n, err := io.ReadFull(f, h[:])
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, 0, err
	}
	if n < len(h) || !strings.HasPrefix(string(h[:]), "SQLite format 3\x00") {
		return nil, int64(n), nil
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, err
	}
	return &h, info.Size(), nil
}

// openToRead opens a database without changing it or its directory. Unless the write-ahead log has content, it opens the file as immutable,
// so that SQLite does not create its -wal and -shm files.
func openToRead(path string) (*sql.DB, error) {
	abs, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	q := url.Values{"mode": {"ro"}, "_pragma": {fmt.Sprintf("busy_timeout(%d)", BusyTimeout.Milliseconds())}}
	if log, err := os.Stat(abs + "-wal"); err != nil || log.Size() == 0 {
		q.Set("immutable", "1")
	}
	return sql.Open("sqlite", fileURL(abs, q))
}
