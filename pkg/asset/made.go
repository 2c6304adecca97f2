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

// Check refuses, as diag.Diagnostics, what can't be published where no commands are run: files that one has to make. It looks at the asset
// alone.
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

// Make runs the command of an asset in the folder of its manifest, as the CDK CLI does, and returns the file whose path that prints. Errors
// are diag.Diagnostics, or that of the context.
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

// Include makes the file of an asset and puts it into its assembly, as a whole or not at all.
func Include(ctx context.Context, a assembly.Asset) error {
	body, size, done, err := (&Publisher{}).open(ctx, a)
	if err != nil {
		return err
	}
	defer done()
	return writeWhole(ctx, a.Path, body, size)
}
