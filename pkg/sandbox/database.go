package sandbox

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"sync"

	_ "modernc.org/sqlite" // the database/sql driver "sqlite"

	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/localdir"
)

// DatabaseName is the file that Open creates in its directory.
const DatabaseName = "sandbox.db"

// tables is the database schema. A change needs a new version in layout.go. Times are Unix milliseconds.
//
// A resource exists from the time in its `born` column until the time in its `gone` column. An update becomes visible at the time in the
// `changed` column. Until then, readers see the old properties, which are in the `prior` column.
//
// The `cascades` table lists the resources that are being deleted together with the resource that owns them. The `news` table lists recent
// writes, to simulate eventual consistency (eventual.go). The `versions` table has the versions of parameters and secrets (versions.go).
// The `claims` table has the names that resources reserve, and the contents of stores (contents.go).
const tables = `
CREATE TABLE IF NOT EXISTS resources (
	id INTEGER PRIMARY KEY, account TEXT NOT NULL, region TEXT NOT NULL, type TEXT NOT NULL, identifier TEXT NOT NULL,
	route TEXT NOT NULL, direct TEXT NOT NULL DEFAULT '', answers TEXT NOT NULL DEFAULT '', model TEXT NOT NULL, prior TEXT NOT NULL DEFAULT '', filled TEXT NOT NULL DEFAULT '',
	born INTEGER NOT NULL, changed INTEGER NOT NULL DEFAULT 0, gone INTEGER, UNIQUE (type, account, region, identifier));
CREATE INDEX IF NOT EXISTS resources_direct ON resources (type, account, region, direct);
CREATE INDEX IF NOT EXISTS resources_gone ON resources (gone) WHERE gone IS NOT NULL;
CREATE TABLE IF NOT EXISTS claims (space TEXT NOT NULL, name TEXT NOT NULL, resource INTEGER NOT NULL, PRIMARY KEY (space, name)) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS claims_resource ON claims (resource);
CREATE TABLE IF NOT EXISTS identities (value TEXT PRIMARY KEY, type TEXT NOT NULL, resource INTEGER) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS identities_resource ON identities (resource) WHERE resource IS NOT NULL;
CREATE TABLE IF NOT EXISTS refs (value TEXT NOT NULL, resource INTEGER NOT NULL, path TEXT NOT NULL, relation TEXT NOT NULL,
	required INTEGER NOT NULL, PRIMARY KEY (value, resource, path)) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS refs_resource ON refs (resource);
CREATE TABLE IF NOT EXISTS cascades (resource INTEGER PRIMARY KEY, owner INTEGER NOT NULL);
CREATE TABLE IF NOT EXISTS sequences (name TEXT PRIMARY KEY, last INTEGER NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS requests (
	token TEXT PRIMARY KEY, account TEXT NOT NULL, region TEXT NOT NULL, route TEXT NOT NULL, client_token TEXT, digest TEXT NOT NULL,
	operation TEXT NOT NULL, type TEXT NOT NULL, identifier TEXT NOT NULL, status TEXT NOT NULL, code TEXT NOT NULL, message TEXT NOT NULL,
	model TEXT NOT NULL, resource INTEGER, started INTEGER NOT NULL, due INTEGER NOT NULL) WITHOUT ROWID;
CREATE UNIQUE INDEX IF NOT EXISTS requests_client ON requests (account, region, client_token) WHERE client_token IS NOT NULL;
CREATE INDEX IF NOT EXISTS requests_started ON requests (started);
CREATE TABLE IF NOT EXISTS snapshots (account TEXT NOT NULL, region TEXT NOT NULL, name TEXT NOT NULL, type TEXT NOT NULL,
	identifier TEXT NOT NULL, model TEXT NOT NULL, PRIMARY KEY (account, region, name)) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS news (account TEXT NOT NULL, region TEXT NOT NULL, type TEXT NOT NULL, name TEXT NOT NULL, event TEXT NOT NULL,
	at INTEGER NOT NULL, PRIMARY KEY (account, region, type, name, event)) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS versions (resource INTEGER NOT NULL, version INTEGER NOT NULL, model TEXT NOT NULL, since INTEGER NOT NULL,
	PRIMARY KEY (resource, version)) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS responses (request TEXT PRIMARY KEY, digest TEXT NOT NULL, response TEXT NOT NULL, started INTEGER NOT NULL) WITHOUT ROWID;
`

// database is the SQLite file. Writes within a process are batched: requests queue up while one transaction commits, and the next
// transaction runs them together. SQLite's lock excludes other processes.
type database struct {
	dir   string
	read  *sql.DB
	write *sql.DB
	conn  *sql.Conn
	stmts map[string]*sql.Stmt // prepared on conn, and used only by the writer
	// readers caches the statements prepared on the `read` connection pool, keyed by SQL text.
	readers sync.Map

	queue  chan *unit
	closed chan struct{}
	done   chan struct{}
	once   sync.Once
}

// unit is the database work of one request. The work of several requests is committed in one transaction.
type unit struct {
	work func(*tx) error
	err  chan error
}

// errClosed is returned for a request that arrives while the sandbox is closing.
var errClosed = errors.New("the sandbox is closed")

func openDatabase(ctx context.Context, dir string) (*database, error) {
	if err := CheckDatabase(ctx, dir); err != nil {
		return nil, err
	}
	file, err := filepath.Abs(filepath.Join(dir, DatabaseName))
	if err != nil {
		return nil, fmt.Errorf("opening the sandbox database: %w", err)
	}
	// The file contains deployed secrets.
	if err := localdb.Private(file); err != nil {
		return nil, fmt.Errorf("creating the sandbox database: %w", err)
	}
	const pragmas = "?_pragma=busy_timeout(20000)&_pragma=journal_mode(WAL)&_pragma=synchronous(NORMAL)&_pragma=temp_store(MEMORY)"
	name := localdb.FileURL(file) + pragmas
	// Only the writing connection gets a large cache, because every write invalidates the readers' caches. WAL checkpoints are also made
	// less frequent. Random keys spread the writes across many index pages, and frequent checkpoints would copy the same page many times.
	write, err := sql.Open("sqlite", name+"&_pragma=cache_size(-12000)&_pragma=wal_autocheckpoint(8000)")
	if err != nil {
		return nil, fmt.Errorf("opening the sandbox database: %w", err)
	}
	write.SetMaxOpenConns(1)
	conn, err := connectAndPrepare(ctx, write)
	if err != nil {
		_ = write.Close()
		return nil, fmt.Errorf("preparing the sandbox database in %s: %w", dir, err)
	}
	read, err := sql.Open("sqlite", name+"&_pragma=cache_size(-256)")
	if err != nil {
		_ = write.Close()
		return nil, fmt.Errorf("opening the sandbox database: %w", err)
	}
	read.SetMaxOpenConns(8)
	read.SetMaxIdleConns(8)
	d := &database{dir: dir, read: read, write: write, conn: conn, stmts: map[string]*sql.Stmt{},
		queue: make(chan *unit, 256), closed: make(chan struct{}), done: make(chan struct{})}
	go d.loop()
	return d, nil
}

// close waits for the current transaction and closes the file.
func (d *database) close() error {
	d.once.Do(func() { close(d.closed) })
	<-d.done
	for _, s := range d.stmts {
		_ = s.Close()
	}
	return errors.Join(d.conn.Close(), d.write.Close(), d.read.Close())
}

// reader returns the prepared form of a frequent query. Parsing such a query takes longer than running it.
func (d *database) reader(ctx context.Context, query string) (*sql.Stmt, error) {
	if s, ok := d.readers.Load(query); ok {
		return s.(*sql.Stmt), nil
	}
	s, err := d.read.PrepareContext(ctx, query)
	if err != nil {
		return nil, fmt.Errorf("reading from the sandbox: %w", err)
	}
	d.readers.Store(query, s) // Overwriting an entry leaks nothing, because closing d.read closes all its statements.
	return s, nil
}

// update runs the callback in a write transaction, and returns once the transaction is on disk. If the callback fails, only its own
// changes are rolled back.
func (d *database) update(ctx context.Context, work func(*tx) error) error {
	u := &unit{work: work, err: make(chan error, 1)}
	select {
	case d.queue <- u:
	case <-d.closed:
		return errClosed
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case err := <-u.err:
		return err
	case <-d.done:
		// The goroutine that runs the transactions may have sent the result just before it ended.
		select {
		case err := <-u.err:
			return err
		default:
			return errClosed
		}
	}
}

func (d *database) loop() {
	defer close(d.done)
	for {
		var units []*unit
		select {
		case u := <-d.queue:
			units = append(units, u)
		case <-d.closed:
			return
		}
	gather:
		for len(units) < 128 {
			select {
			case u := <-d.queue:
				units = append(units, u)
			default:
				break gather
			}
		}
		d.transact(units)
	}
}

// transact runs the work of several requests in one transaction. Each request gets its own savepoint.
func (d *database) transact(units []*unit) {
	t := &tx{ctx: context.Background(), d: d}
	results := make([]error, len(units))
	err := t.exec("BEGIN IMMEDIATE")
	if err == nil {
		for i, u := range units {
			results[i] = t.unit(u.work)
		}
		if err = t.exec("COMMIT"); err != nil {
			_ = t.exec("ROLLBACK")
		}
	}
	for i, u := range units {
		if err != nil {
			results[i] = fmt.Errorf("writing to the sandbox database: %w", err)
		}
		u.err <- localdir.Explain(d.dir, results[i])
	}
}

// tx is a transaction on the database's one writing connection. Each SQL statement is prepared once, and then reused.
type tx struct {
	ctx context.Context
	d   *database
}

func (t *tx) unit(work func(*tx) error) error {
	if err := t.exec("SAVEPOINT unit"); err != nil {
		return err
	}
	err := work(t)
	if err != nil {
		if rollbackErr := t.exec("ROLLBACK TO unit"); rollbackErr != nil {
			return errors.Join(err, rollbackErr)
		}
	}
	return errors.Join(err, t.exec("RELEASE unit"))
}

func (t *tx) prepare(query string) (*sql.Stmt, error) {
	if s := t.d.stmts[query]; s != nil {
		return s, nil
	}
	s, err := t.d.conn.PrepareContext(t.ctx, query)
	if err != nil {
		return nil, err
	}
	t.d.stmts[query] = s
	return s, nil
}

func (t *tx) exec(query string, args ...any) error {
	_, err := t.insert(query, args...)
	return err
}

// insert is like exec, and returns the new row's ID.
func (t *tx) insert(query string, args ...any) (int64, error) {
	s, err := t.prepare(query)
	if err != nil {
		return 0, err
	}
	r, err := s.ExecContext(t.ctx, args...)
	if err != nil {
		return 0, err
	}
	return r.LastInsertId()
}

// row scans one row, and returns false if there is none.
func (t *tx) row(query string, args []any, into ...any) (bool, error) {
	s, err := t.prepare(query)
	if err != nil {
		return false, err
	}
	err = s.QueryRowContext(t.ctx, args...).Scan(into...)
	if errors.Is(err, sql.ErrNoRows) {
		return false, nil
	}
	return err == nil, err
}

// rows calls scan for every row.
func (t *tx) rows(query string, args []any, scan func(*sql.Rows) error) error {
	s, err := t.prepare(query)
	if err != nil {
		return err
	}
	rows, err := s.QueryContext(t.ctx, args...)
	if err != nil {
		return err
	}
	return eachRow(rows, scan)
}

func eachRow(rows *sql.Rows, scan func(*sql.Rows) error) error {
	defer rows.Close() //nolint:errcheck // a failed read is reported by Err
	for rows.Next() {
		if err := scan(rows); err != nil {
			return err
		}
	}
	return rows.Err()
}
