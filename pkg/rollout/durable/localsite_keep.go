package durable

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
)

func (s LocalSite) folder(id string) string { return filepath.Join(s.Dir, id) }

// Copy copies a new rollout's assembly into the rollout's own directory. Production then gets exactly what staging got, even if the app is
// synthesized again in between.
func (s LocalSite) Copy(id string, asm *assembly.Assembly) error {
	if err := asm.CheckContext(); err != nil {
		return err
	}
	if err := os.MkdirAll(s.folder(id), 0o700); err != nil {
		return err
	}
	paths := asm.Documents()
	for _, stack := range asm.Stacks {
		for _, a := range stack.Assets {
			if asset.Made(a) {
				return cannotKeep("the asset "+a.ID+" is built by a command", "Make it a file of the app, or roll out through a control plane.")
			}
			// In the copy, a forbidden link may lead nowhere. The archive would then omit it without an error.
			if err := asset.CheckLinks(a); err != nil {
				return err
			}
			paths = append(paths, a.Path)
		}
	}
	from := filteredFS{FS: os.DirFS(asm.Dir), names: map[string]bool{}}
	for _, path := range slices.DeleteFunc(paths, func(path string) bool { return path == "" }) {
		name, err := asm.Rel(path)
		if err != nil || !filepath.IsLocal(name) {
			return cannotKeep(path+" is outside of it", "Synthesize the app with its assets staged.")
		}
		top, _, _ := strings.Cut(name, "/")
		from.names[top] = true
	}
	if err := os.CopyFS(s.folder(id), from); err != nil {
		return fmt.Errorf("keeping the assembly for rollout %s: %w", id, err)
	}
	return nil
}

func cannotKeep(why, next string) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "invalid_assembly", Summary: "the assembly can't be kept for the rollout",
		Detail: why + ", and may change between the stages", Next: next,
	}}
}

// filteredFS shows part of an assembly's directory, in order to hide the assets left over from earlier CDK syntheses. At the top level it
// shows only the JSON files and the entries that are listed in names.
type filteredFS struct {
	fs.FS
	names map[string]bool
}

func (n filteredFS) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(n.FS, name)
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		return name == "." && !n.names[e.Name()] && filepath.Ext(e.Name()) != ".json"
	}), err
}

func (n filteredFS) ReadLink(name string) (string, error)   { return fs.ReadLink(n.FS, name) }
func (n filteredFS) Lstat(name string) (fs.FileInfo, error) { return fs.Lstat(n.FS, name) }

// Keep implements Site. It uploads the local copy of the assembly, made by Copy, to the state bucket.
func (s LocalSite) Keep(ctx context.Context, o *spec.Order) error {
	if o.Version() != o.ID {
		m, err := versions.StoreOf(s.Runs).Manifest(ctx, o.Version())
		if errors.Is(err, versions.ErrAbsent) || err == nil && m.Whole == 0 {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: "assembly_unavailable", Summary: "the assembly of rollout " + o.Version() + " is not available",
				Detail: "the rollout ended more than a week ago, or a control plane has run it", Next: "Start a new rollout, or run this one again in the same mode.",
			}}
		}
		return err
	}
	asm, err := assembly.Read(s.folder(o.ID))
	if err != nil {
		return diag.From(err)
	}
	return versions.StoreOf(s.Runs).PutAssembly(ctx, o.ID, asm, os.DirFS(asm.Dir))
}

// fetch returns the directory that contains the assembly of a version (what one rollout deployed). It also reports whether the directory
// includes the assets. If this machine has no such directory, fetch extracts the assembly from the state bucket.
func (s LocalSite) fetch(ctx context.Context, o *spec.Order, version string) (dir string, assets bool, err error) {
	dir = s.folder(o.ID)
	assets = true
	if version != o.ID {
		m, err := versions.StoreOf(s.Runs).Manifest(ctx, version)
		if err != nil {
			return "", false, err
		}
		dir = dir + "-" + version
		assets = m.Whole > 0
	}
	if exists(dir) {
		return dir, assets, nil
	}
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return "", false, err
	}
	partial, err := os.MkdirTemp(s.Dir, o.ID+"-partial")
	if err != nil {
		return "", false, err
	}
	defer os.RemoveAll(partial)
	if assets, err = versions.StoreOf(s.Runs).Extract(ctx, version, partial, true); err == nil {
		err = os.Rename(partial, dir)
	}
	return dir, assets, err
}

func exists(dir string) bool {
	_, err := os.Stat(dir)
	return err == nil
}

// CanFetch reports whether this machine can get the assembly of a rollout. Release 0.2.0 kept it only on the machine that began the rollout.
func (s LocalSite) CanFetch(o *spec.Order) bool {
	return !o.Legacy || len(o.Stacks) == 0 || exists(s.folder(o.ID))
}

// Copied lists the rollouts whose directory on this machine is older than the given time.
func (s LocalSite) Copied(before time.Time) (ids []string) {
	entries, _ := os.ReadDir(s.Dir) // a missing directory means that there are no copies
	for _, e := range entries {
		id, _, _ := strings.Cut(e.Name(), "-")
		if info, err := e.Info(); err == nil && spec.ValidID(id) && info.ModTime().Before(before) {
			ids = append(ids, id)
		}
	}
	return slices.Compact(ids)
}

// Release implements Site. It deletes the cloud assemblies that this machine has stored for the rollout with the given ID.
func (s LocalSite) Release(id string) error {
	entries, err := os.ReadDir(s.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), id) {
			err = errors.Join(err, os.RemoveAll(s.folder(e.Name())))
		}
	}
	return err
}
