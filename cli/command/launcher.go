package command

import "os"

// takePackagedAssembly returns the directory of the control plane's assembly in its npm package, or "". The launcher in cli/packaging/npm
// passes it in a variable. That is taken out of the environment, because it does not describe the processes that this one starts.
func takePackagedAssembly() string {
	const name = "SLIPWAY_LAUNCHER_ASSEMBLY"
	defer os.Unsetenv(name) //nolint:errcheck // it fails only for an invalid name

	return os.Getenv(name)
}
