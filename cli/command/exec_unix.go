//go:build unix

package command

import (
	"fmt"
	"syscall"
)

// replaceProcess returns only if the program can't be started.
func replaceProcess(program string, command, env []string) error {
	return fmt.Errorf("starting %s: %w", program, syscall.Exec(program, command, env))
}
