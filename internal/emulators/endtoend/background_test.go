//go:build emulators

package endtoend

import (
	"bufio"
	"context"
	"os/exec"
	"strings"
	"testing"
)

// background is a command that keeps running while its test goes on.
type background struct {
	t      *testing.T
	cmd    *exec.Cmd
	cancel context.CancelFunc
	lines  *bufio.Scanner
}

// start starts a command. It is killed at the end of the test at the latest.
func (u user) start(t *testing.T, args ...string) *background {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), runTimeout)
	b := &background{t: t, cmd: exec.CommandContext(ctx, u.program, args...), cancel: cancel}
	t.Cleanup(b.kill)
	b.cmd.Dir = u.dir
	b.cmd.Env = u.env
	out, err := b.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	b.cmd.Stderr = b.cmd.Stdout
	if err := b.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	b.lines = bufio.NewScanner(out)
	return b
}

// await returns the command's further output, up to the next line that contains one of the texts.
func (b *background) await(texts ...string) string {
	b.t.Helper()
	var output strings.Builder
	for b.lines.Scan() {
		output.WriteString(b.lines.Text() + "\n")
		for _, text := range texts {
			if strings.Contains(b.lines.Text(), text) {
				return output.String()
			}
		}
	}
	b.t.Fatalf("%s has ended without printing one of %q:\n%s", b.cmd, texts, &output)
	return ""
}

// kill ends the command without giving it a chance to clean up, and waits until it is gone.
func (b *background) kill() {
	b.cancel()
	_ = b.cmd.Wait() // The error only reports the kill, or that the command has been waited for already.
}
