package child

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

func TestACommandCanPromptOnTheTerminal(t *testing.T) {
	const atTerminal = "SLIPWAY_TEST_AT_TERMINAL"
	if os.Getenv(atTerminal) != "" {
		// The terminal stops a reader in another process group. That would hang the test, so the script compares the groups first.
		script := fmt.Sprintf(`[ "$(cut -d' ' -f5 /proc/$$/stat)" = %d ] && read answer </dev/tty && [ "$answer" = abc ]`, syscall.Getpgrp())
		if err := RunInForeground(t.Context(), exec.CommandContext(t.Context(), "sh", "-c", script)); err != nil {
			t.Fatalf("the command has not read the answer: %v", err)
		}
		return
	}
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer keyboard.Close()
	number, err := unix.IoctlGetInt(int(keyboard.Fd()), unix.TIOCGPTN)
	if err := errors.Join(err, unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0)); err != nil {
		t.Fatal(err)
	}
	terminal, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer terminal.Close()
	if _, err := keyboard.WriteString("abc\n"); err != nil {
		t.Fatal(err)
	}
	self := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	self.Env = append(os.Environ(), atTerminal+"=1")
	self.Stdin = terminal
	self.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if out, err := self.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func TestACommandWithoutAGroupIsStoppedWithItsDescendants(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	output, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close()
	cmd := exec.CommandContext(ctx, "sh", "-c", `(trap "" TERM; (echo started; exec tail -f /dev/null); echo survived) & wait`)
	cmd.Stdout = writer
	kill := stopTree(cmd)
	if err := errors.Join(cmd.Start(), writer.Close()); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewReader(output)
	if _, err := lines.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	cancel()
	if cmd.Wait() == nil {
		t.Error("the command has succeeded, want it stopped")
	}
	kill()
	// The pipe ends only when every descendant has exited.
	if rest, err := io.ReadAll(lines); err != nil || strings.Contains(string(rest), "survived") {
		t.Errorf("the output ends with %q (%v), want nothing", rest, err)
	}
}
