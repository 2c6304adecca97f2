// Package version identifies a build of Slipway: its version number, and the source that it was built from.
package version

import (
	"runtime/debug"
	"strings"

	"golang.org/x/mod/module"
)

// Number is the version of this source. It ends in "-dev" between releases. CONTRIBUTING.md says how to release.
const Number = "0.4.0-dev"

// Module is the path of Slipway's Go module.
const Module = "github.com/slipway-cdk/slipway"

// Build is what the Go toolchain recorded about the source of a program.
type Build struct {
	// Commit is the full Git commit of a build from a clone, and its first 12 digits for a module's pseudo-version.
	// It is empty for a tagged module version, and for a build with -buildvcs=false.
	Commit string
	// Modified is true if the clone had uncommitted changes.
	Modified bool
	// ModuleVersion and Sum are set if Go downloaded the source as a module. Sum is the checksum of go.sum.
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
	// Slipway is a dependency in a program that embeds its command line.
	for _, m := range append([]*debug.Module{&info.Main}, info.Deps...) {
		if m.Path == Module && m.Replace == nil && m.Sum != "" {
			b.ModuleVersion = m.Version
			b.Sum = m.Sum
			b.Commit, _ = module.PseudoVersionRev(m.Version) // A tag names no commit.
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

// Release names the build so that a command line and a control plane can be compared. It is the version number.
// Between releases many commits share one number, so the commit is added: "0.3.0-dev+f579eef".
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
