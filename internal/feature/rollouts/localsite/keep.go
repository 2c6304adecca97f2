package localsite

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

func (s Site) folder(id string) string { return filepath.Join(s.Dir, id) }

// Keep creates the rollout's directory and copies the assembly, if there is one, into it. Production then gets exactly what staging got,
// even if the app is synthesized again in between.
func (s Site) Keep(id string, asm *assembly.Assembly) error {
	if err := os.MkdirAll(s.folder(id), 0o700); err != nil || asm == nil {
		return err
	}
	paths := asm.Documents()
	for _, stack := range asm.Stacks {
		for _, a := range stack.Assets {
			if asset.Made(a) {
				return cannotKeep("the asset "+a.ID+" is built by a command", "Make it a file of the app, or roll out through a control plane.")
			}
			paths = append(paths, a.Path)
		}
	}
	from := needed{FS: os.DirFS(asm.Dir), names: map[string]bool{}}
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
	return diag.Diagnostics{{Severity: diag.Error, Summary: "the assembly can't be kept for the rollout", Detail: why + ", and may change between the stages", Next: next}}
}

// needed is a view of an assembly's directory whose top level has only the JSON files and the entries in names. It hides the assets that
// the CDK leaves there from earlier syntheses.
type needed struct {
	fs.FS
	names map[string]bool
}

func (n needed) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(n.FS, name)
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		return name == "." && !n.names[e.Name()] && filepath.Ext(e.Name()) != ".json"
	}), err
}

func (n needed) ReadLink(name string) (string, error)   { return fs.ReadLink(n.FS, name) }
func (n needed) Lstat(name string) (fs.FileInfo, error) { return fs.Lstat(n.FS, name) }

// Keeps reports whether this machine has the directory of a rollout.
func (s Site) Keeps(id string) bool {
	_, err := os.Stat(s.folder(id))
	return err == nil
}

// Release implements durable.Site.
func (s Site) Release(id string) error { return os.RemoveAll(s.folder(id)) }
