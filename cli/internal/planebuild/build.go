// Package planebuild builds the control plane's cloud assembly when Slipway was installed without it, for example with `go install`.
//
// The assembly holds code that will run with broad permissions in the user's account, and it must be the same version as
// the command line. The package therefore builds only from source that matches the program's build information: the
// module archive with the recorded checksum, or the recorded Git commit. It never builds from a working tree.
package planebuild

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/child"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/version"
	"github.com/slipway-cdk/slipway/pkg/setup/gobuild"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
)

// installPackageAdvice is the advice that is added to every build error.
const installPackageAdvice = "install a package, which includes the assembly: https://" + version.Module + "/releases"

// Builder builds the control plane's assembly for a specific version of Slipway.
type Builder struct {
	Program version.Build
	// Release is the name that the control plane reports as its version.
	Release string
	// Architecture is that of the functions.
	Architecture planepack.Architecture
	// Clones lists the directories in which to look for a Git repository that contains the commit from which the program was built.
	Clones []string
	// Cache is the directory that keeps built assemblies, one for each version and architecture.
	Cache string
	// Progress receives one sentence before each slow step.
	Progress func(format string, args ...any)
	// Compiling receives the progress of the compiler.
	Compiling gobuild.Reporter
	// Confirm, if set, is asked before a build starts.
	Confirm func(ctx context.Context, question string) (bool, error)
}

// Assembly returns the directory of the control plane's cloud assembly. It builds the assembly first if the cache does not have it. It is
// safe to call from several processes at once, and an interrupted build leaves no partial assembly.
func (b Builder) Assembly(ctx context.Context) (string, error) {
	if err := b.checkProgram(); err != nil {
		return "", err
	}
	key := sha256.Sum256([]byte(b.Release + " " + b.Program.Commit + " " + b.Program.Sum + " " + string(b.Architecture)))
	dir := filepath.Join(b.Cache, fmt.Sprintf("%x", key[:16]))
	if complete(dir) {
		return dir, nil
	}
	if _, err := exec.LookPath("go"); err != nil {
		return "", buildError("building it needs Go in PATH", "Install Go")
	}
	if err := b.confirm(ctx); err != nil {
		return "", err
	}
	// The work directory is in the cache so that the result can be renamed into place.
	if err := os.MkdirAll(b.Cache, 0o700); err != nil {
		return "", fmt.Errorf("creating the cache for the control plane's assembly: %w", err)
	}
	work, err := os.MkdirTemp(b.Cache, "build-")
	if err != nil {
		return "", fmt.Errorf("creating a directory to build the control plane in: %w", err)
	}
	defer os.RemoveAll(work)

	b.Progress("Building the control plane of Slipway %s from its source. This is done once for each version.", b.Release)
	source := filepath.Join(work, "source")
	out := filepath.Join(work, "assembly")
	if err := b.fetch(ctx, work, source); err != nil {
		return "", failure(ctx, "the source of this release was not found", err)
	}
	if err := b.build(ctx, source, filepath.Join(work, "archives"), out); err != nil {
		return "", failure(ctx, "the build failed", err)
	}
	if !complete(dir) {
		// Remove what a cache cleaner may have left of an earlier assembly. If the removal fails, the Rename below reports an error.
		_ = os.RemoveAll(dir)
	}
	// Rename fails if another process finished first. That is harmless, because both processes built the same assembly.
	if err := os.Rename(out, dir); err != nil && !complete(dir) {
		return "", fmt.Errorf("storing the control plane's assembly: %w", err)
	}
	return dir, nil
}

// DefaultArchitecture returns the architecture of a new installation that is built on a machine with Go's names for its system. On Linux,
// the functions can reuse what was compiled for the command line. Elsewhere nothing is reused, and arm64 costs less to run.
func DefaultArchitecture(goos, goarch string) planepack.Architecture {
	if goos == "linux" && goarch == "amd64" {
		return planepack.X8664
	}
	return planepack.ARM64
}

func (b Builder) confirm(ctx context.Context) error {
	if b.Confirm == nil {
		return nil
	}
	yes, err := b.Confirm(ctx, "The control plane has to be built from its source once, which can take several minutes. Build it now?")
	if err != nil || yes {
		return err
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "not_approved", Summary: "the control plane was not built", Detail: "it was not approved",
	}}.WithNext("For --direct, run ", diag.Slipway("bootstrap").Flags("--direct"), ", which builds nothing. Otherwise ", installPackageAdvice)
}

func complete(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "manifest.json"))
	return err == nil
}

func (b Builder) checkProgram() error {
	const ownSource = "Run `make synth` in the source and pass `--assembly infra/cdk.out`"
	switch {
	case b.Program.Modified:
		return buildError("this program was built from a clone with uncommitted changes, so no commit matches it", ownSource)
	case b.Program.Commit == "" && b.Program.Sum == "":
		return buildError("this program records neither a commit nor a checksum of its source: it was built outside Git or with -buildvcs=false", ownSource)
	}
	return nil
}

func buildError(why, next string) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "control_plane_assembly_missing", Summary: "the assembly of the control plane is not here and can't be built",
		Detail: why, Next: next + ", or " + installPackageAdvice,
	}}
}

func failure(ctx context.Context, what string, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return buildError(what+": "+err.Error(), "Correct that and run the command again")
}

// build writes the assembly of the source to out.
func (b Builder) build(ctx context.Context, source, archives, out string) error {
	packer := planepack.Packer{Go: goIn(source), Out: archives, OS: "linux", Architecture: b.Architecture, Progress: b.Compiling}
	b.Progress("Compiling the functions for %s.", b.Architecture)
	if err := packer.Compile(ctx, planepack.Functions()); err != nil {
		return err
	}
	b.Progress("Linking and compressing the functions.")
	if _, err := packer.Pack(ctx, planepack.Functions()); err != nil {
		return err
	}
	return planepack.WriteAssembly(out, archives, b.Release)
}

// goIn returns the go command for a directory. It keeps the user's settings for proxies and private modules. It overrides any setting that
// could change which source code is built, and uses the compiler flags of `make install`.
func goIn(dir string) gobuild.Tool {
	return gobuild.Tool{Dir: dir, Env: append(gobuild.Env("-mod=readonly", "-buildvcs=false"), "GO111MODULE=on", "GOWORK=off")}
}

func run(ctx context.Context, dir string, line ...string) (stdout string, err error) {
	var out strings.Builder
	tail, err := child.Command{Line: line, Dir: dir, Stdout: &out, Silence: child.SilentFor}.Run(ctx)
	if err != nil {
		return out.String(), fmt.Errorf("%s: %w\n%s", strings.Join(line, " "), err, tail)
	}
	return out.String(), nil
}
