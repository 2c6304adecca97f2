package rollout

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"fmt"

	"go.starlark.net/starlark"
)

// Release is a version of the Starlark rollout engine together with its built-in driver.
//
// A rollout resumes by replaying its recorded calls, which works only with the program that made them. The folder "released" therefore
// keeps an exact copy of each released program that has changed since, so that a rollout in progress can finish after an upgrade. Never
// edit these copies. Do not change the format of the host calls that they make, or of those calls' results, either.
type Release struct {
	// Name is the version of Slipway that released the program, such as "0.2.0". It is "" for the current program.
	Name           string
	engine, stacks string
}

var (
	//go:embed released/0.2.0/engine.star
	engine020 string
	//go:embed released/0.2.0/stacks.star
	stacks020 string
	//go:embed released/0.3.0/engine.star
	engine030 string
	//go:embed released/0.3.0/stacks.star
	stacks030 string
)

// current holds this version's Starlark sources. New rollouts start with them.
var current = Release{engine: engineSource, stacks: stacksSource}

// releases lists the programs, oldest first. Each copy has the name of the first release with that program. The releases whose program is
// still the current one need no copy, because their rollouts have its hash.
var releases = []Release{
	{"0.2.0", engine020, stacks020},
	{"0.3.0", engine030, stacks030},
	current,
}

// Select finds the Slipway release that started a rollout, from the hash of the rollout's Starlark sources. That hash covers the release's
// own sources and userDrivers, the user's modules that add step types. Select reports false if no release matches.
func Select(hash string, userDrivers []Driver) (Release, bool) {
	for _, r := range releases {
		if r.Hash(r.Drivers(userDrivers)) == hash {
			return r, true
		}
	}
	return Release{}, false
}

// ReleaseNamed returns the release with the given Name. It reports false if there is none.
func ReleaseNamed(name string) (Release, bool) {
	for _, r := range releases {
		if r.Name == name {
			return r, true
		}
	}
	return Release{}, false
}

// Drivers returns the Starlark modules that add step types: the release's built-in module, followed by the user's modules.
func (r Release) Drivers(userDrivers []Driver) []Driver {
	return append([]Driver{{Name: stacksFile, Source: r.stacks}}, userDrivers...)
}

// Hash returns a hash of the Starlark sources that a rollout would run: the release's engine.star and exactly these drivers (modules that
// add step types). It does not run any Starlark code.
func (r Release) Hash(drivers []Driver) string {
	h := sha256.New()
	fmt.Fprintf(h, "%d:%s", len(r.engine), r.engine)
	for _, d := range drivers {
		fmt.Fprintf(h, "%d:%s%d:%s", len(d.Name), d.Name, len(d.Source), d.Source)
	}
	return hex.EncodeToString(h.Sum(nil))
}

// NewProgram checks the drivers (Starlark modules that add step types), and combines them with the engine.star of release r. An error
// includes the driver's name and, if known, the line number.
func (r Release) NewProgram(drivers []Driver) (*Program, error) {
	p := &Program{engine: r.engine, drivers: drivers, compiled: map[Driver]*starlark.Program{}, Hash: r.Hash(drivers)}
	return p, limited(context.Background(), nil, func(thread *starlark.Thread) error {
		_, err := p.load(thread)
		return err
	})
}
