package command

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
)

// replaceProcess runs a program and returns its exit code, because Windows can't replace a process.
func replaceProcess(program string, command, env []string) error {
	// The console sends Ctrl-C to the program too, which decides whether to end.
	signal.Reset(os.Interrupt)
	signal.Notify(make(chan os.Signal, 1), os.Interrupt)

	child := &exec.Cmd{Path: program, Args: command, Env: env, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}

	err := child.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exitError{exit.ExitCode()}
	}

	if err != nil {
		return fmt.Errorf("starting %s: %w", program, err)
	}

	return nil
}
