// Package filewatch detects changes to the content of the files of a CDK app. The caller decides how to react.
//
// A change is a difference between two snapshots of the files. The events of the operating system only say when to take the next snapshot,
// so an event that is late or has an outdated name loses nothing.
package filewatch

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/fsnotify/fsnotify"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

const (
	// quietPeriod is how long files must stay unchanged before a change is reported. Editors and compilers write many files at once.
	quietPeriod = 100 * time.Millisecond
	// maxDelay limits the wait for a quiet period, so that a file that is written all the time does not hide the others.
	maxDelay = 5 * time.Second
)

// Watcher waits for files to change. It also reports changes that happen between two calls of Saves. It follows links, and skips what it
// can't read. Its methods must not be called concurrently.
type Watcher struct {
	files  Files
	events *fsnotify.Watcher
	// listening counts the goroutine that reads events.
	listening sync.WaitGroup
	// wake has a value if a file may have changed.
	wake      chan struct{}
	rewritten []string

	mu   sync.Mutex
	last *snapshot
	// written has the resolved paths that have had an event since the last snapshot.
	written map[string]bool
	// lost is true if the operating system may no longer report the events of a directory.
	lost bool
}

// Open starts watching the files, including those in directories that are created later.
func Open(files Files) (*Watcher, error) {
	if _, err := os.Stat(files.Root); err != nil {
		return nil, fmt.Errorf("watching %s: %w", files.Root, err)
	}
	w := &Watcher{files: files, wake: make(chan struct{}, 1), last: &snapshot{}, lost: true}
	if _, err := w.scan(); err != nil {
		return nil, errors.Join(err, w.Close())
	}
	return w, nil
}

// Saves waits until the content of a file has changed and a short quiet period has passed. It returns the paths of the changed files,
// relative to Root. If ctx ends first, a later call reports the change. If unchanged is true, a file that is written with the same content
// counts too.
func (w *Watcher) Saves(ctx context.Context, unchanged bool) ([]string, error) {
	for {
		if err := w.awaitQuiet(ctx); err != nil {
			return nil, err
		}
		saved, err := w.scan()
		if err != nil {
			return nil, err
		}

		for _, name := range w.rewritten {
			if _, isFile := w.last.files[filepath.Join(w.files.Root, name)]; isFile && unchanged {
				saved = append(saved, name)
			}
		}
		if len(saved) > 0 {
			return saved, nil
		}
	}
}

// Pending returns the paths of the files whose content has changed since the last call of Saves or Pending. It does not wait for a change.
func (w *Watcher) Pending(ctx context.Context) ([]string, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return w.scan()
}

// Rewritten returns the paths that the last call of Pending has found written, but with the same content as before. They may have had
// another content in between. A directory is among them if a file may have come and gone in it.
func (w *Watcher) Rewritten() []string { return w.rewritten }

// awaitQuiet waits for an event, and then for a quiet period.
func (w *Watcher) awaitQuiet(ctx context.Context) error {
	var quiet, limit <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			if quiet != nil {
				w.signal()
			}
			return context.Cause(ctx)
		case <-w.wake:
			quiet = time.After(quietPeriod)
			if limit == nil {
				limit = time.After(maxDelay)
			}
		case <-quiet:
			return nil
		case <-limit:
			return nil
		}
	}
}

func (w *Watcher) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// scan takes a snapshot, and returns the files that differ from the last one.
func (w *Watcher) scan() ([]string, error) {
	w.mu.Lock()
	before := w.last
	written := w.written
	lost := w.lost
	w.written = map[string]bool{}
	w.lost = false
	w.mu.Unlock()

	now := takeSnapshot(w.files, before, written)
	moved := !maps.EqualFunc(before.watched, now.watched, slices.Equal) || !maps.Equal(before.targets, now.targets)
	if lost || moved {
		if err := w.watch(now); err != nil {
			w.mu.Lock()
			w.lost = true
			w.mu.Unlock()
			return nil, fmt.Errorf("watching %s: %w", w.files.Root, err)
		}
	}
	w.mu.Lock()
	w.last = now
	w.mu.Unlock()
	changed, rewritten := now.compare(before)
	w.rewritten = w.names(rewritten)
	return w.names(changed), nil
}

func (w *Watcher) names(paths []string) []string {
	return collections.SortUnique(collections.Map(paths, func(path string) string {
		rel, _ := relative(w.files.Root, path)
		return rel
	}))
}

// watch replaces all watches with those of a snapshot's directories. Single watches can't be repaired, because inotify identifies a directory
// by its inode and fsnotify by its path. On macOS each file of a watched directory costs a file descriptor.
func (w *Watcher) watch(s *snapshot) error {
	if err := w.Close(); err != nil {
		return err
	}
	events, err := fsnotify.NewWatcher()
	if err != nil {
		return err
	}
	w.events = events
	w.listening.Go(func() { w.listen(events, s) })
	for dir := range s.watched {
		err := events.Add(dir)
		skipped := errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.ENOTDIR)
		if err != nil && !skipped {
			return fmt.Errorf("%s: %w", dir, err)
		}
	}
	w.signal() // A file may have changed after the snapshot, and before its directory was watched.
	return nil
}

// listen wakes Saves for each event that concerns the directories of a snapshot, until events is closed.
func (w *Watcher) listen(events *fsnotify.Watcher, s *snapshot) {
	for {
		select {
		case _, open := <-events.Errors:
			if !open {
				return
			}
			w.note("", true) // The usual error is an overflow of the queue of events.
		case event, open := <-events.Events:
			_, isDir := s.watched[event.Name]
			switch {
			case !open:
				return
			case !s.concerns(w.files, event.Name):
			case event.Op == fsnotify.Chmod: // A file may have become readable.
				w.signal()
			default:
				w.note(event.Name, isDir && event.Has(fsnotify.Create|fsnotify.Remove|fsnotify.Rename))
			}
		}
	}
}

func (w *Watcher) note(written string, lost bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.written[written] = true
	w.lost = w.lost || lost
	w.signal()
}

// Close stops watching.
func (w *Watcher) Close() error {
	if w.events == nil {
		return nil
	}
	err := w.events.Close()
	w.listening.Wait()
	w.events = nil
	return err
}
