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
	built "github.com/slipway-cdk/slipway/pkg/lib/version"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/gobuild"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
)

// compilingInterval is the time between two lines on the progress of the control plane's build.
const compilingInterval = 10 * time.Second

// findAssembly sets in.asm to the control plane's cloud assembly. It uses the assembly that the user specified, or else the assembly installed
// with the program. Otherwise it builds the assembly from the program's source. It needs in.before.
func (in *installation) findAssembly(ctx context.Context, inv *invocation) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("finding slipway itself: %w", err)
	}
	workDir, err := os.Getwd()
	if err != nil {
		return err
	}
	in.asm, err = bootstrap.FindAssembly(cmp.Or(in.f.Assembly, inv.packagedAssembly), program, workDir)
	if errors.Is(err, bootstrap.ErrNoAssembly) {
		var dir string
		if dir, err = in.buildAssembly(ctx, workDir); err == nil {
			in.asm, err = bootstrap.FindAssembly(dir, program, workDir)
		}
	}
	if err != nil {
		return err
	}
	in.asm.Stacks[0].Name = bootstrap.StackName(in.name)
	return nil
}

// buildAssembly builds the assembly, after a question at a terminal, and returns its directory.
func (in *installation) buildAssembly(ctx context.Context, workDir string) (string, error) {
	cache, err := filepath.Abs(filepath.Join(processDir(), "control-plane"))
	if err != nil {
		return "", err
	}
	architecture, err := in.architectureToBuild(runtime.GOOS, runtime.GOARCH)
	if err != nil {
		return "", err
	}
	builder := planebuild.Builder{
		Program: built.Read(), Release: releaseName(), Architecture: architecture, Clones: []string{planebuild.CompiledIn(), workDir},
		Cache: cache, Progress: in.streams.Notice,
	}
	if in.streams.Live && !in.streams.Quiet {
		builder.Compiling = gobuild.Reporter{Every: compilingInterval, Report: func(p gobuild.Progress) { in.streams.Notice("Compiling: %s", p) }}
	}
	if in.streams.InTerminal && !in.f.change.Yes {
		builder.Confirm = in.streams.Ask
	}
	return builder.Assembly(ctx)
}

// architectureToBuild returns the architecture of the installed functions, so that an upgrade does not depend on the administrator's machine.
func (in *installation) architectureToBuild(goos, goarch string) (planepack.Architecture, error) {
	if installed := in.before.Architecture(); installed != "" {
		return planepack.ParseArchitecture(installed)
	}
	architecture := planebuild.DefaultArchitecture(goos, goarch)
	if architecture == planepack.X8664 && !in.f.Destroy {
		in.streams.Notice("The functions will run on x86-64, like this machine, because that build is faster. For arm64, which costs less to run, " +
			"run `make synth` in the source and pass `--assembly infra/cdk.out`.")
	}
	return architecture, nil
}
