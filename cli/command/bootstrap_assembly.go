//go:build !localonly

package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/slipway-cdk/slipway/cli/internal/planebuild"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	built "github.com/slipway-cdk/slipway/pkg/lib/version"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/gobuild"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
)

// compilingInterval is the time between two lines on the progress of the control plane's build.
const compilingInterval = 10 * time.Second

// Assembly returns the assembly that the user specified, or else the assembly installed with the program. Otherwise it builds the assembly
// from the program's source.
func (h bootstrapHost) Assembly(ctx context.Context, installed string) (*assembly.Assembly, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("finding slipway itself: %w", err)
	}
	workDir, err := os.Getwd()
	if err != nil {
		return nil, err
	}

	asm, err := bootstrap.FindAssembly(cmp.Or(h.f.Assembly, h.inv.packagedAssembly), program, workDir)
	if !errors.Is(err, bootstrap.ErrNoAssembly) {
		return asm, err
	}

	dir, err := h.buildAssembly(ctx, workDir, installed)
	if err != nil {
		return nil, err
	}
	return bootstrap.FindAssembly(dir, program, workDir)
}

// buildAssembly builds the assembly, after a question at a terminal, and returns its directory.
func (h bootstrapHost) buildAssembly(ctx context.Context, workDir, installed string) (string, error) {
	cache, err := filepath.Abs(filepath.Join(processDir(), "control-plane"))
	if err != nil {
		return "", err
	}
	architecture, err := h.architectureToBuild(installed, runtime.GOOS, runtime.GOARCH)
	if err != nil {
		return "", err
	}
	builder := planebuild.Builder{
		Program: built.Read(), Release: releaseName(), Architecture: architecture, Clones: []string{planebuild.CompiledIn(), workDir},
		Cache: cache, Progress: h.inv.Streams.Notice,
	}
	if h.inv.Streams.Live && !h.inv.Streams.Quiet {
		builder.Compiling = gobuild.Reporter{Every: compilingInterval, Report: func(p gobuild.Progress) { h.inv.Streams.Notice("Compiling: %s", p) }}
	}
	if h.inv.Streams.InTerminal && !h.f.change.Yes {
		builder.Confirm = h.inv.Streams.Ask
	}
	return builder.Assembly(ctx)
}

// architectureToBuild returns the architecture of the installed functions, so that an upgrade does not depend on the administrator's machine.
func (h bootstrapHost) architectureToBuild(installed, goos, goarch string) (planepack.Architecture, error) {
	if installed != "" {
		return planepack.ParseArchitecture(installed)
	}
	architecture := planebuild.DefaultArchitecture(goos, goarch)
	if architecture == planepack.X8664 {
		h.inv.Streams.Notice("The functions will run on x86-64, like this machine, because that build is faster. For arm64, which costs less to run, " +
			"run `make synth` in the source and pass `--assembly infra/cdk.out`.")
	}
	return architecture, nil
}
