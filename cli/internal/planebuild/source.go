package planebuild

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"golang.org/x/mod/module"
	"golang.org/x/mod/sumdb/dirhash"
	"golang.org/x/mod/zip"

	"github.com/slipway-cdk/slipway/pkg/lib/version"
)

// builtIn is the directory in which make has built the program. The linker sets it, because -trimpath removes the paths of the source files.
var builtIn string

// CompiledIn returns a directory of the source that the program was compiled from, or "" if it is not known.
func CompiledIn() string {
	if _, file, _, ok := runtime.Caller(0); ok && filepath.IsAbs(file) {
		return filepath.Dir(file)
	}
	return builtIn
}

// archive is a zip file with the source, in the layout of a Go module.
type archive struct{ file, version string }

// fetch writes the program's source to dir. Temporary files go into the work directory.
func (b Builder) fetch(ctx context.Context, work, dir string) error {
	// Write a go.mod, so that the go command does not pick up a module from a parent directory of the cache.
	if err := os.WriteFile(filepath.Join(work, "go.mod"), []byte("module download\n"), 0o600); err != nil {
		return err
	}
	a, err := b.find(ctx, work)
	if err != nil {
		return err
	}
	return zip.Unzip(dir, module.Version{Path: version.Module, Version: a.version}, a.file)
}

func (b Builder) find(ctx context.Context, work string) (archive, error) {
	if b.Program.Sum != "" {
		return b.byChecksum(ctx, work)
	}
	for _, clone := range b.Clones {
		if a, err := b.fromClone(ctx, work, clone); err == nil {
			return a, nil
		}
	}
	a, err := b.byCommit(ctx, work)
	if err != nil {
		return a, fmt.Errorf("commit %s is in no clone here, and %w", b.Program.ShortCommit(), err)
	}
	return a, nil
}

// byChecksum downloads the module and verifies the archive's checksum. It does not rely on the go command for this, because the go command
// trusts its cache.
func (b Builder) byChecksum(ctx context.Context, work string) (archive, error) {
	m, err := download(ctx, work, b.Program.ModuleVersion)
	if err != nil {
		return archive{}, err
	}
	sum, err := dirhash.HashZip(m.Zip, dirhash.Hash1)
	if err != nil {
		return archive{}, err
	}
	if sum != b.Program.Sum {
		return archive{}, fmt.Errorf("module version %s has the checksum %s, but this program was built from %s", m.Version, sum, b.Program.Sum)
	}
	return archive{m.Zip, m.Version}, nil
}

// fromClone exports the commit from Git's objects. The clone's working tree and current branch don't matter.
func (b Builder) fromClone(ctx context.Context, work, clone string) (archive, error) {
	if clone == "" {
		return archive{}, errors.New("no directory")
	}
	root, err := run(ctx, clone, "git", "rev-parse", "--show-toplevel")
	if err != nil {
		return archive{}, err
	}
	a := archive{filepath.Join(work, "source.zip"), "v0.0.0"}
	// Disable Git's replace refs and line-ending conversion, because both could alter the exported files.
	_, err = run(ctx, strings.TrimSpace(root), "git", "--no-replace-objects", "-c", "core.autocrlf=false", "-c", "core.eol=lf",
		"archive", "--format=zip", "--prefix="+version.Module+"@"+a.version+"/", "--output="+a.file, b.Program.Commit+"^{commit}")
	return a, err
}

// byCommit downloads the module at the program's commit. It is used when the clone from which the program was built no longer exists.
func (b Builder) byCommit(ctx context.Context, work string) (archive, error) {
	m, err := download(ctx, work, b.Program.Commit)
	if err != nil {
		return archive{}, err
	}
	// Verify that the download is the requested commit. Not every proxy reports a module's commit in Origin.Hash. If it is missing, use the
	// abbreviated commit hash at the end of the pseudo-version.
	short, notPseudo := module.PseudoVersionRev(m.Version)
	if m.Origin.Hash != b.Program.Commit && (m.Origin.Hash != "" || notPseudo != nil || !strings.HasPrefix(b.Program.Commit, short)) {
		return archive{}, fmt.Errorf("module version %s is not known to be that commit", m.Version)
	}
	return archive{m.Zip, m.Version}, nil
}

// downloaded is the output of `go mod download -json`.
type downloaded struct {
	Version, Zip, Error string
	Origin              struct{ Hash string }
}

func download(ctx context.Context, work, query string) (downloaded, error) {
	var m downloaded
	out, err := goIn(work).Run(ctx, "mod", "download", "-json", version.Module+"@"+query)
	decodeErr := json.Unmarshal([]byte(out), &m)
	if m.Error != "" {
		err = errors.New(m.Error)
	}
	if err == nil {
		err = decodeErr
	}
	if err != nil {
		return m, fmt.Errorf("downloading the module failed: %w", err)
	}
	return m, nil
}
