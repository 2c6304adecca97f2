// Package version identifies a build of Slipway: its version number, and the source that it was built from.
package version

import (
	"runtime/debug"
	"strings"

	"golang.org/x/mod/module"
)

// Number is the version number of this Slipway source tree. It ends in "-dev" between releases (docs/maintainers/releasing.md).
const Number = "0.13.0-dev"

// Module is the path of Slipway's Go module.
const Module = "github.com/slipway-cdk/slipway"

// Build holds the information that the Go toolchain recorded about a program's source.
type Build struct {
	// Commit is the Git commit hash. A build from a clone has the full hash, and a build from a module pseudo-version has the first 12 digits.
	// Commit is empty for a tagged module version, and for a build with -buildvcs=false.
	Commit string
	// Modified is true if the clone had uncommitted changes.
	Modified bool
	// ModuleVersion and Sum are set if Go downloaded the source as a module. Sum is the module's checksum, as it appears in go.sum.
	ModuleVersion, Sum string
}

// Read returns the build information of the running program.
func Read() Build {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return Build{}
	}
	return of(info)
}

func of(info *debug.BuildInfo) Build {
	var b Build
	// If another program embeds the Slipway CLI, Slipway is a dependency instead of the main module.
	for _, m := range append([]*debug.Module{&info.Main}, info.Deps...) {
		if m.Path == Module && m.Replace == nil && m.Sum != "" {
			b.ModuleVersion = m.Version
			b.Sum = m.Sum
			b.Commit, _ = module.PseudoVersionRev(m.Version) // A tagged version contains no commit hash.
			return b
		}
	}
	if info.Main.Path != Module {
		return b
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			b.Commit = s.Value
		case "vcs.modified":
			b.Modified = s.Value == "true"
		}
	}
	return b
}

// ShortCommit returns the first seven digits of the commit.
func (b Build) ShortCommit() string { return b.Commit[:min(len(b.Commit), 7)] }

// Release returns the name used to compare the builds of the CLI and the control plane. For a release, the name is the version number.
// Between releases, many commits share one number, so the commit is appended: "0.3.0-dev+f579eef".
func (b Build) Release() string { return b.release(Number) }

func (b Build) release(number string) string {
	switch {
	case b.Modified:
		return number + "+" + b.ShortCommit() + ".dirty"
	case b.Commit != "" && strings.HasSuffix(number, "-dev"):
		return number + "+" + b.ShortCommit()
	}
	return number
}
