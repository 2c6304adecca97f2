//go:build unix

package child

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
)

// shareTerminal leaves a command in Slipway's process group if Slipway has a terminal, because the terminal stops any other group that reads
// from it. That group can't be signalled as a whole, so the command's processes are stopped one by one. kill kills those that remain.
func shareTerminal(cmd *exec.Cmd) (kill func(), shared bool) {
	terminal, err := os.Open("/dev/tty")
	if err != nil {
		return nil, false
	}
	terminal.Close()
	return stopTree(cmd), true
}

// stopTree sends SIGTERM to a command and its descendants when its context is done. Call kill only after the command has been waited for.
func stopTree(cmd *exec.Cmd) (kill func()) {
	var descendants []int
	cmd.Cancel = func() error {
		descendants = withDescendants(cmd.Process.Pid)[1:]
		err := cmd.Process.Signal(syscall.SIGTERM)
		signalAll(descendants, syscall.SIGTERM)
		return err
	}
	return func() { signalAll(withDescendants(descendants...), syscall.SIGKILL) }
}

func signalAll(pids []int, signal syscall.Signal) {
	for _, pid := range pids {
		_ = syscall.Kill(pid, signal) // It may have exited.
	}
}

// withDescendants returns the given processes, followed by their descendants.
func withDescendants(pids ...int) []int {
	children := processChildren()
	all := slices.Clone(pids)
	for i := 0; i < len(all); i++ {
		for _, pid := range children[all[i]] {
			if !slices.Contains(all, pid) {
				all = append(all, pid)
			}
		}
	}
	return all
}

// processChildren returns the children of every process that can be listed. It reads /proc on Linux, where many containers have no ps.
func processChildren() map[int][]int {
	children := map[int][]int{}
	var pid, parent int
	if runtime.GOOS != "linux" {
		table, _ := exec.Command("ps", "-A", "-o", "pid=", "-o", "ppid=").Output()
		for line := range strings.Lines(string(table)) {
			if _, err := fmt.Sscan(line, &pid, &parent); err == nil {
				children[parent] = append(children[parent], pid)
			}
		}
		return children
	}
	files, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, file := range files {
		// The file starts with "PID (NAME) STATE PARENT", and NAME may contain anything.
		body, _ := os.ReadFile(file)
		first, _, _ := strings.Cut(string(body), " ")
		rest := string(body[strings.LastIndexByte(string(body), ')')+1:])
		if _, err := fmt.Sscan(first+rest, &pid, new(string), &parent); err == nil {
			children[parent] = append(children[parent], pid)
		}
	}
	return children
}
