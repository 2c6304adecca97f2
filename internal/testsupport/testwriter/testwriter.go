// Package testwriter lets a test prepare the files of a stack.
package testwriter

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Of returns a writer, and leaves the stack unlocked. The writer can't confirm its lock or check its fence.
func Of(t testing.TB, files stackstate.Files) stackstate.Writer {
	t.Helper()
	lock, err := files.Acquire(t.Context(), "test", "test")
	if err != nil {
		t.Fatal(err)
	}
	w, err := files.Writer(t.Context(), stackstate.Fence{Run: runlog.Header{Owner: "test"}})
	if err == nil {
		err = lock.Release(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return w
}
