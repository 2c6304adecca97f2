package goroutines

import (
	"runtime/metrics"
	"testing"
)

func TestNewGoroutinesStartWithLargeStacks(t *testing.T) {
	StartWithLargeStacks()
	size := []metrics.Sample{{Name: "/gc/stack/starting-size:bytes"}}
	metrics.Read(size)
	if got := size[0].Value.Uint64(); got < frameSize {
		t.Errorf("a goroutine starts with a stack of %d bytes, want at least %d", got, frameSize)
	}
}
