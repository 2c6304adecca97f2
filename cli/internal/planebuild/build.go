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
	"runtime"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/child"
	"github.com/slipway-cdk/slipway/internal/util/version"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// installPackageAdvice is the advice that is added to every build error.
const installPackageAdvice = "install a package, which includes the assembly: https://" + version.Module + "/releases"

// Builder builds the control plane's assembly for a specific version of Slipway.
type Builder struct {
	Program version.Build
	// Release is the name that the control plane reports as its version.
	Release string
	// Clones lists the directories in which to look for a Git repository that contains the commit from which the program was built.
	Clones []string
	// Cache is the directory that keeps built assemblies, one for each version.
	Cache string
	// Progress receives one sentence before each slow step.
	Progress func(format string, args ...any)
	// Confirm, if set, is asked before a build starts.
	Confirm func(ctx context.Context, question string) (bool, error)
}

// Assembly returns the directory of the control plane's cloud assembly. It builds the assembly first if the cache does not have it. It is
// safe to call from several processes at once, and an interrupted build leaves no partial assembly.
func (b Builder) Assembly(ctx context.Context) (string, error) {
	if err := b.checkProgram(); err != nil {
		return "", err
	}
	key := sha256.Sum256([]byte(b.Release + " " + b.Program.Commit + " " + b.Program.Sum))
	dir := filepath.Join(b.Cache, fmt.Sprintf("%x", key[:16]))
	if complete(dir) {
		return dir, nil
	}
	if err := checkTools(); err != nil {
		return "", err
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

	b.Progress("Building the control plane of Slipway %s from its source. This is done once and can take 10 minutes.", b.Release)
	source := filepath.Join(work, "source")
	out := filepath.Join(work, "assembly")
	if err := b.fetch(ctx, work, source); err != nil {
		return "", failure(ctx, "the source of this version was not found", err)
	}
	if err := b.build(ctx, source, out); err != nil {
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

func (b Builder) confirm(ctx context.Context) error {
	if b.Confirm == nil {
		return nil
	}
	yes, err := b.Confirm(ctx, "The control plane has to be built from its source once, which can take 10 minutes. Build it now?")
	if err != nil || yes {
		return err
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "not_approved", Summary: "the control plane was not built", Detail: "it was not approved",
		Next: "For --direct, run `slipway bootstrap --bucket-only --assets`, which builds nothing. Otherwise " + installPackageAdvice,
	}}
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

func checkTools() error {
	var missing []string
	for _, tool := range []struct{ program, name string }{{"go", "Go"}, {"node", "Node.js"}} {
		if _, err := exec.LookPath(tool.program); err != nil {
			missing = append(missing, tool.name)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	list := strings.Join(missing, " and ")
	return buildError("building it needs "+list+" in PATH", "Install "+list)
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

// build does what `make synth` does. It does not need make.
func (b Builder) build(ctx context.Context, source, out string) error {
	b.Progress("Compiling the functions.")
	if _, err := runGo(ctx, source, nil, "run", "./functions/pack", "-out", "dist"); err != nil {
		return err
	}
	b.Progress("Synthesizing the control plane's stack.")
	_, err := runGo(ctx, filepath.Join(source, "infra"), []string{"CDK_OUTDIR=" + out, "CDK_CONTEXT_JSON={}"},
		"run", "-ldflags", "-X 'main.release="+b.Release+"'", ".")
	return err
}

// runGo runs the go command. It keeps the user's settings for proxies and private modules. It overrides any setting that could change
// which source code is built, or the target platform.
func runGo(ctx context.Context, dir string, env []string, args ...string) (stdout string, err error) {
	env = append(env, "GO111MODULE=on", "GOWORK=off", "GOFLAGS=-mod=readonly -buildvcs=false", "GOOS="+runtime.GOOS, "GOARCH="+runtime.GOARCH)
	return run(ctx, dir, env, append([]string{"go"}, args...)...)
}

func run(ctx context.Context, dir string, env []string, line ...string) (stdout string, err error) {
	var out strings.Builder
	tail, err := child.Command{Line: line, Dir: dir, Env: env, Stdout: &out, Silence: child.SilentFor}.Run(ctx)
	if err != nil {
		return out.String(), fmt.Errorf("%s: %w\n%s", strings.Join(line, " "), err, tail)
	}
	return out.String(), nil
}
