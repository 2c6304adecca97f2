package asset

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/child"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// Made reports whether an asset is a file that a command generates.
func Made(a assembly.Asset) bool { return a.Kind != assembly.AssetImage && len(a.Executable) > 0 }

// Check returns diag.Diagnostics for an asset that a command has to generate, because a control plane runs no commands. It does not read
// any file.
func Check(a assembly.Asset) error {
	if !Made(a) {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Summary: "the asset " + label(a) + " cannot be published",
		Detail: "it is built by a command, and a control plane does not run commands",
		Next:   "Put it into the assembly with `slipway synth --images`, or use `slipway deploy`.",
	}}
}

// Make runs the command of an asset in the folder of its manifest, as the CDK CLI does, and returns the path of the file, which the command
// prints. Errors are diag.Diagnostics, or the context's error.
func Make(ctx context.Context, a assembly.Asset) (path string, err error) {
	var printed strings.Builder
	dir := filepath.Dir(a.Manifest)
	last, err := child.Command{Line: a.Executable, Dir: dir, Stdout: &printed, Silence: child.SilentFor}.Run(ctx)
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if path = strings.TrimSpace(printed.String()); !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	if err == nil {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			return path, nil
		}
		err = errors.New("it has not printed the path of a file")
	}
	return "", diag.Diagnostics{{
		Severity: diag.Error, Summary: "the asset " + label(a) + " could not be built",
		Detail: strings.TrimSpace(fmt.Sprintf("its command %s: %v\n%s", a.Executable[0], err, last)), // arguments may be secret
		Next:   "Run the command by hand in " + dir + ".",
	}}
}

// Include generates an asset's file and writes it atomically into the assembly.
func Include(ctx context.Context, a assembly.Asset) error {
	body, size, done, err := (&Publisher{}).open(ctx, a)
	if err != nil {
		return err
	}
	defer done()
	return writeAtomically(ctx, a.Path, body, size)
}
