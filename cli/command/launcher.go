package command

import (
	"cmp"
	"os"
	"strconv"
)

// launch describes how this process was started. The npm package starts it through the launcher in cli/packaging/npm.
type launch struct {
	// pid is the ID of the process that the user's shell has started for this command: npx, the launcher or this process.
	pid int
	// assembly is the directory of the control plane's assembly in its npm package, or empty.
	assembly string
}

// readLaunch takes the launcher's variables out of the environment, because they don't describe the processes that this one starts.
func readLaunch() launch {
	take := func(name string) string {
		defer os.Unsetenv(name) //nolint:errcheck // it fails only for an invalid name
		return os.Getenv(name)
	}
	pid, _ := strconv.Atoi(take("SLIPWAY_LAUNCHER_PID"))
	return launch{pid: cmp.Or(pid, os.Getpid()), assembly: take("SLIPWAY_LAUNCHER_ASSEMBLY")}
}
