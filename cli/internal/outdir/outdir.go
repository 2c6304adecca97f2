// Package outdir keeps concurrent commands from overwriting each other's cloud assembly.
//
// It uses the lock files of the CDK CLI. synth.lock has the PID of the process that writes the directory, and each process that reads it has
// a file read.PID.N.lock. The file of a process that has ended does not count. A process creates its own file before it looks for the others,
// so that one of two always sees the other.
package outdir

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/dirlock"
)

const pollInterval = 100 * time.Millisecond

// Lease is a command's lock on the directory of an assembly. The zero value holds none.
type Lease struct {
	// Dir is the absolute path of the directory.
	Dir string
	// shared is the directory that was asked for. It contains Dir if it was in use.
	shared string
	file   string
}

// Notice gets a message for the user.
type Notice func(string)

// Write locks dir for a synthesis, and waits until no other command uses it.
func (l *Lease) Write(ctx context.Context, dir string, notice Notice) error {
	l.Release()
	return await(ctx, notice, func() (*holder, error) { return l.tryWrite(dir, dir) })
}

// WriteAnywhere locks dir for a synthesis. If another command uses it, it locks a temporary directory inside it, which everything ignores
// that ignores dir.
func (l *Lease) WriteAnywhere(dir string, notice Notice) error {
	l.Release()
	first, err := l.tryWrite(dir, dir)
	other := first
	for n := 1; other != nil && err == nil; n++ {
		other, err = l.tryWrite(dir, filepath.Join(dir, ".slipway-"+strconv.Itoa(n)))
	}
	if first != nil && err == nil {
		notice(fmt.Sprintf("Process %d is using %s, so this command synthesizes into a directory of its own.", first.pid, dir))
	}
	return err
}

func (l *Lease) tryWrite(shared, dir string) (*holder, error) {
	if err := os.MkdirAll(shared, 0o777); err != nil {
		return nil, fmt.Errorf("creating the directory of the cloud assembly: %w", err)
	}
	defer dirlock.Lock(shared)()
	// Look for readers first too, because cdk would refuse to start while the file exists.
	if other := anyHolder(dir); other != nil {
		return other, nil
	}
	file := filepath.Join(dir, writerFile)
	if err := errors.Join(os.MkdirAll(dir, 0o777), create(file, os.Getpid())); err != nil {
		return nil, fmt.Errorf("locking the directory of the cloud assembly: %w", err)
	}
	if other := reader(dir); other != nil {
		remove(file)
		return other, nil
	}
	*l = Lease{Dir: dir, shared: shared, file: file}
	return nil, nil
}

// Written ends the synthesis, so that others may read the assembly too. It fails if cdk has begun to write at the same moment, because cdk
// replaces the lock file without a condition.
func (l *Lease) Written() error {
	defer dirlock.Lock(l.shared)()
	written := l.file
	if other := writer(l.Dir); other != nil && other.pid != os.Getpid() {
		own.Delete(written)
		l.file = ""
		return fmt.Errorf("process %d has written to %s at the same time: run the command again", other.pid, l.Dir)
	}
	defer remove(written)
	l.file = readerFile(l.Dir, os.Getpid())
	return create(l.file, os.Getpid())
}

// Read locks an existing assembly, and waits until no other command writes it. A directory that can't be written needs no lock.
func (l *Lease) Read(ctx context.Context, dir string, notice Notice) error {
	l.Release()
	return await(ctx, notice, func() (*holder, error) {
		defer dirlock.Lock(dir)()
		file := readerFile(dir, os.Getpid())
		_ = create(file, os.Getpid())
		if other := writer(dir); other != nil {
			remove(file)
			return other, nil
		}
		*l = Lease{Dir: dir, shared: dir, file: file}
		return nil, nil
	})
}

// Share lets another process read the assembly for as long as that process lives. l may be nil.
func (l *Lease) Share(pid int) {
	if l != nil && l.file != "" {
		_ = create(readerFile(l.Dir, pid), pid) // See Read.
	}
}

// Release gives the lock up, and removes a temporary directory. It is idempotent.
func (l *Lease) Release() {
	if l.file == "" {
		return
	}
	defer dirlock.Lock(l.shared)()
	remove(l.file)
	if l.Dir != l.shared && anyHolder(l.Dir) == nil {
		_ = os.RemoveAll(l.Dir) // The next command that needs such a directory uses it again.
	}
	*l = Lease{}
}

func await(ctx context.Context, notice Notice, try func() (*holder, error)) error {
	for attempt := 0; ; attempt++ {
		other, err := try()
		if other == nil || err != nil {
			return err
		}
		if attempt == 0 {
			notice(fmt.Sprintf("Waiting for process %d, which has locked the cloud assembly with %s.", other.pid, other.file))
		}
		if err := (clock.Real{}).Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}
