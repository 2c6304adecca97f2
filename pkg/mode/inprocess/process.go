package inprocess

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gofrs/flock"
)

// Process implements Holder with file locks: it gives this process a name, and detects whether other processes have died. Each process
// holds an exclusive lock on its own file. The operating system releases the lock when the process ends for any reason. A process is
// therefore dead if another process can acquire its lock.
type Process struct {
	// KeepsFiles makes Look leave the file of a dead process, so that other processes also find it dead.
	KeepsFiles bool

	name string
	dir  string
	lock *flock.Flock
}

var _ Holder = (*Process)(nil)

// Liveness says whether a process is alive, as far as this machine can tell.
type Liveness int

// The values of Liveness. Unknown means that the process has no lock file on this machine: it has exited cleanly, or runs on another
// machine.
const (
	Unknown Liveness = iota
	Alive
	Dead
)

// OpenProcess registers this process in dir. Processes that use the same directory can check each other's liveness. suffix is appended to
// the process's name, and may be empty.
func OpenProcess(dir, suffix string) (*Process, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("registering this process: %w", err)
	}
	var b [6]byte
	_, _ = rand.Read(b[:]) // never fails
	p := &Process{name: fmt.Sprintf("%d-%s%s", os.Getpid(), hex.EncodeToString(b[:]), suffix), dir: dir}
	p.lock = flock.New(p.path(p.name))
	ok, err := p.lock.TryLock()
	if err != nil {
		return nil, fmt.Errorf("registering this process: %w", err)
	}
	if !ok {
		return nil, errors.New("registering this process: another process has taken its file")
	}
	return p, nil
}

func (p *Process) path(name string) string { return filepath.Join(p.dir, name+".lock") }

// Name implements Holder.
func (p *Process) Name() string { return p.name }

// Alive implements Holder. It reports whether the named process is still running. The result is correct only if all processes have passed
// the same directory to OpenProcess.
func (p *Process) Alive(_ context.Context, name string) bool { return p.Look(name) == Alive }

// Look checks whether the named process is alive, by trying to lock that process's file. If the check itself fails, Look returns Alive.
func (p *Process) Look(name string) Liveness {
	if name == p.name {
		return Alive
	}
	if name == "" || filepath.Base(name) != name {
		return Unknown
	}
	path := p.path(name)
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		return Unknown
	} else if err != nil {
		return Alive
	}
	l := flock.New(path)
	ok, err := l.TryLock()
	if err != nil || !ok {
		return Alive
	}
	if p.KeepsFiles {
		_ = l.Unlock() // The lock ends with this process at the latest.
		return Dead
	}
	// The process is dead, so its file is no longer needed.
	_ = removeAndUnlock(l, os.Remove)
	return Dead
}

// Close deletes this process's lock file and releases the lock. Other processes then no longer see this one as alive.
func (p *Process) Close() error { return removeAndUnlock(p.lock, os.Remove) }

// removeAndUnlock deletes a lock's file before it releases the lock, so that a clean exit never looks like a death. Windows can't delete
// an open file, so the deletion is repeated afterwards. A file that stays is not an error: it only says that its process has ended.
func removeAndUnlock(lock *flock.Flock, remove func(string) error) error {
	stays := remove(lock.Path()) != nil
	err := lock.Unlock()
	if stays {
		_ = remove(lock.Path())
	}
	return err
}

// Abandon releases the lock and leaves the file, as a killed process does. Look then returns Dead instead of Unknown.
func (p *Process) Abandon() error { return p.lock.Unlock() }
