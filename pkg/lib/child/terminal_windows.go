package child

import "os/exec"

// shareTerminal does nothing, because every process of a console can read from it, whatever its group.
func shareTerminal(*exec.Cmd) (kill func(), shared bool) { return nil, false }
