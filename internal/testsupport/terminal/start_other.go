//go:build !linux

package terminal

import (
	"os"
	"os/exec"
	"testing"
)

func start(t testing.TB, _ *exec.Cmd) *os.File {
	t.Helper()
	t.Skip("the test opens a pseudo-terminal only on Linux")
	return nil
}
