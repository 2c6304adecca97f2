package standby

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"maps"
	"sync/atomic"

	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/nodefiles"
)

// TypeCheck finds out whether a command's build only checks types. The zero value is ready for use.
type TypeCheck struct {
	// build and settings are those for which tsc has last shown that it writes code. The settings don't include the bases of tsconfig.json,
	// so the opposite is not remembered: an outdated "no" only costs time, but an outdated "yes" would run old code.
	build    string
	settings map[string]string
}

// tsconfig is the part of TypeScript's configuration that decides whether tsc writes code.
type tsconfig struct {
	Extends         any
	CompilerOptions struct{ NoEmit bool }
}

// Applies reports whether the command's build is a call of tsc that writes no code.
func (t *TypeCheck) Applies(ctx context.Context, c Command, run Runner) bool {
	if !c.onlyTsc {
		return false
	}
	if own, err := c.ownConfig(); err == nil && (own.CompilerOptions.NoEmit || own.Extends == nil) {
		return own.CompilerOptions.NoEmit
	}
	settings := c.Settings()
	if t.build == c.Build && maps.Equal(t.settings, settings) {
		return false
	}

	var shown bytes.Buffer
	err := run(ctx, c.Build+" --showConfig", "", nil, &shown)
	// npm and Node.js may print warnings around the configuration.
	shown.Next(max(bytes.IndexByte(shown.Bytes(), '{'), 0))
	var config tsconfig
	if err != nil || json.NewDecoder(&shown).Decode(&config) != nil {
		return false
	}

	if !config.CompilerOptions.NoEmit {
		*t = TypeCheck{build: c.Build, settings: settings}
	}
	return config.CompilerOptions.NoEmit
}

// ownConfig reads the tsconfig.json of the app's directory without its bases. That usually saves a start of tsc.
func (c *Command) ownConfig() (config tsconfig, err error) {
	err = nodefiles.ReadJSON(c.path("tsconfig.json"), &config)
	return config, err
}

// BesideBuild runs a command's build and the function app side by side, and waits for both. The app's output and error count only once the
// build has passed.
//
// A failed build does not stop the app. The CDK would take an asset that it had only half copied for a whole one in the next synthesis.
func BesideBuild(ctx context.Context, c Command, run Runner, out io.Writer, app func(io.Writer) error) error {
	var passed atomic.Bool
	held := &heldOutput{wanted: passed.Load, to: out}
	built := make(chan error)
	go func() {
		err := run(ctx, c.Build, "", nil, out)
		passed.Store(err == nil)
		held.release()
		built <- err
	}()
	err := app(held)
	return cmp.Or(<-built, err)
}
