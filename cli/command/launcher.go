package command

import (
	"cmp"
	"os"
	"strconv"
	"time"
)

// npmEcho is how long after a signal its copies may still arrive. The terminal sends Ctrl-C to every process of the job, and npm and the
// launcher each pass theirs on. A process can't tell those copies from a second Ctrl-C.
const npmEcho = time.Second

// launch describes how this process was started. The npm package starts it through the launcher in cli/packaging/npm.
type launch struct {
	// pid is the ID of the process that the user's shell has started for this command: npx, the launcher or this process.
	pid int
	// assembly is the directory of the control plane's assembly in its npm package, or empty.
	assembly string
	// echo is how long further signals count as copies of the last one.
	echo time.Duration
}

// readLaunch takes the launcher's variables out of the environment, because they don't describe the processes that this one starts.
func readLaunch() launch {
	take := func(name string) string {
		defer os.Unsetenv(name) //nolint:errcheck // it fails only for an invalid name
		return os.Getenv(name)
	}
	pid, _ := strconv.Atoi(take("SLIPWAY_LAUNCHER_PID"))
	l := launch{pid: cmp.Or(pid, os.Getpid()), assembly: take("SLIPWAY_LAUNCHER_ASSEMBLY")}
	if pid != 0 {
		l.echo = npmEcho
	}
	return l
}
