//go:build !localonly

package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/slipway-cdk/slipway/cli/internal/planebuild"
	built "github.com/slipway-cdk/slipway/internal/util/version"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/bootstrap"
)

// findPlaneAssembly returns the control plane's cloud assembly. It uses the assembly that the user specified, or else the assembly installed
// with the program. Otherwise it builds the assembly from the program's source, after a question at a terminal.
func findPlaneAssembly(ctx context.Context, inv *invocation, f *bootstrapFlags) (*assembly.Assembly, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("finding slipway itself: %w", err)
	}
	workDir, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	asm, err := bootstrap.FindAssembly(cmp.Or(f.Assembly, inv.packagedAssembly), program, workDir)
	if !errors.Is(err, bootstrap.ErrNoAssembly) {
		return asm, err
	}
	cache, err := filepath.Abs(filepath.Join(processDir(), "control-plane"))
	if err != nil {
		return nil, err
	}
	builder := planebuild.Builder{
		Program: built.Read(), Release: releaseName(), Clones: []string{planebuild.CompiledIn(), workDir},
		Cache: cache, Progress: inv.streams.Notice,
	}
	if inv.streams.InTerminal && !f.change.Yes {
		builder.Confirm = inv.streams.Ask
	}
	dir, err := builder.Assembly(ctx)
	if err != nil {
		return nil, err
	}
	return bootstrap.FindAssembly(dir, program, workDir)
}
