// Package activity carries the progress of builds and uploads on this machine to the progress display. The run log is not used for that,
// because progress changes many times a second, and a builder's output may contain secrets and must not be stored.
//
// The work finds its Board in the context. Without one, every report is discarded.
package activity

import (
	"context"
	"io"
	"maps"
	"sync"
)

// maxLines is how many lines a Board keeps until they are taken. Nobody takes those of a detached run.
const maxLines = 4096

// Task identifies the publishing of one asset by its run and its name.
type Task struct{ Run, Name string }

// Transfer is the progress of an upload, in bytes.
type Transfer struct{ Done, Total int64 }

// Line is one line of a build's output. Name is the name of the asset.
type Line struct{ Name, Text string }

// Board collects reports until the display takes them. The zero value is ready to use, and a Board is safe for concurrent use.
type Board struct {
	// Print, if set, receives each line at once, and the Board keeps none. Calls don't overlap.
	Print func(Line)

	mu        sync.Mutex
	transfers map[Task]Transfer
	lines     []Line
}

// Take returns the uploads in progress, and the lines that have arrived since the last call.
func (b *Board) Take() (map[Task]Transfer, []Line) {
	b.mu.Lock()
	defer b.mu.Unlock()
	lines := b.lines
	b.lines = nil
	return maps.Clone(b.transfers), lines
}

func (b *Board) add(l Line) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.Print != nil {
		b.Print(l)
		return
	}
	if len(b.lines) == maxLines {
		b.lines = b.lines[1:]
	}
	b.lines = append(b.lines, l)
}

type (
	boardKey struct{}
	sentKey  struct{}
)

// With returns a context whose work reports to b.
func With(ctx context.Context, b *Board) context.Context {
	return context.WithValue(ctx, boardKey{}, b)
}

// Begin returns a context whose uploads belong to a task. Call end when the task is over.
func Begin(ctx context.Context, t Task) (_ context.Context, end func()) {
	b, ok := ctx.Value(boardKey{}).(*Board)
	if !ok {
		return ctx, func() {}
	}
	ended := false // An HTTP transport may still read a body after its request has failed.
	sent := func(done, total int64) {
		b.mu.Lock()
		defer b.mu.Unlock()
		if b.transfers == nil {
			b.transfers = map[Task]Transfer{}
		}
		if !ended {
			b.transfers[t] = Transfer{Done: done, Total: total}
		}
	}
	return context.WithValue(ctx, sentKey{}, sent), func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		ended = true
		delete(b.transfers, t)
	}
}

// Sent returns the function with which the task of ctx reports the progress of an upload.
func Sent(ctx context.Context) func(done, total int64) {
	if sent, ok := ctx.Value(sentKey{}).(func(done, total int64)); ok {
		return sent
	}
	return func(int64, int64) {}
}

// Count returns a body that reports the number of bytes of each read.
func Count(body io.ReadCloser, read func(n int64)) io.ReadCloser { return counted{body, read} }

type counted struct {
	io.ReadCloser
	read func(n int64)
}

func (c counted) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p)
	c.read(int64(n))
	return n, err
}
